// The fuzz targets: each feeds one input to one border of the program and
// checks what must hold of it. What does not hold ends the process.
//
// Thread safety: one thread; libFuzzer and the corpus test call them in turn.
#ifndef TENURE_TESTS_FUZZ_TARGETS_H_
#define TENURE_TESTS_FUZZ_TARGETS_H_

#include <array>
#include <string_view>

namespace tenure::fuzz {

void LeaseCodec(std::string_view bytes);
void LeaseNotes(std::string_view bytes);
void GroupCodec(std::string_view bytes);
void JobCodec(std::string_view bytes);
void CronSchedule(std::string_view bytes);
void GrantQuery(std::string_view bytes);
void MicroTime(std::string_view bytes);
void SocksReply(std::string_view bytes);
void WatchStream(std::string_view bytes);
void KubeconfigFile(std::string_view bytes);
void ConfigFile(std::string_view bytes);
void Manifests(std::string_view bytes);
void LabelSelector(std::string_view bytes);
void DurationText(std::string_view bytes);
void LocalHttp(std::string_view bytes);
void CheckedWorkload(std::string_view bytes);
void Core(std::string_view bytes);
void GroupMember(std::string_view bytes);
void GrantResponseText(std::string_view bytes);
void AttemptsAnnotation(std::string_view bytes);
void EnclosingExecs(std::string_view bytes);
void PostgresOptionsText(std::string_view bytes);
void WrappedProbeInput(std::string_view bytes);

struct Target {
  std::string_view name;  // also of its folder in tests/fuzz/corpus
  void (*run)(std::string_view bytes);
};

inline constexpr std::array<Target, 23> kTargets = {{
    {"lease_codec", LeaseCodec},
    {"lease_notes", LeaseNotes},
    {"group_codec", GroupCodec},
    {"job_codec", JobCodec},
    {"cron_schedule", CronSchedule},
    {"grant_query", GrantQuery},
    {"micro_time", MicroTime},
    {"socks_reply", SocksReply},
    {"watch_stream", WatchStream},
    {"kubeconfig", KubeconfigFile},
    {"config_file", ConfigFile},
    {"manifests", Manifests},
    {"label_selector", LabelSelector},
    {"duration_text", DurationText},
    {"wrapped_probe", WrappedProbeInput},
    {"local_http", LocalHttp},
    {"checked_workload", CheckedWorkload},
    {"grant_response", GrantResponseText},
    {"attempts", AttemptsAnnotation},
    {"enclosing", EnclosingExecs},
    {"postgres_options", PostgresOptionsText},
    {"core", Core},
    {"member", GroupMember},
}};

}  // namespace tenure::fuzz

#endif  // TENURE_TESTS_FUZZ_TARGETS_H_
