// The processes of `tenure drill`: verbs that no list shows (lab/README.md).
#include <cstdint>
#include <string>

#include "lab/drill/relay.h"
#include "lab/drill/sqlite_store.h"
#include "lab/drill/writer.h"
#include "lab/verbs/lab_verbs.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"

namespace tenure::verbs {
namespace {

int RunWriterPart(const config::VerbCall& call) {
  const auto options = drill::ReadWriterOptions(call.arguments.front());
  if (!options) {
    return config::Refuse(options.error().message, kExitUsage);
  }
  const config::Environment& told = call.environment;
  const auto generation =
      ReadNumber<std::int64_t>(config::Variable(told, "TENURE_GENERATION"));
  return drill::RunDrillWriter(
      *options,
      {generation.value_or(0), config::Variable(told, "TENURE_HOLDER"),
       config::Variable(told, "TENURE_SOCKET")});
}

}  // namespace

int RunDrillPart(const std::string& name, const config::VerbCall& call) {
  const auto& words = call.arguments;
  if (name == "drill-writer" && words.size() == 1) return RunWriterPart(call);
  if (name == "drill-store" && words.size() == 1) {
    return drill::RunDrillStore(words[0]);
  }
  if (name == "drill-relay" && words.size() == 2) {
    return drill::RunDrillRelay(
        ReadNumber<std::uint16_t>(words[0]).value_or(0),
        ReadNumber<std::uint16_t>(words[1]).value_or(0));
  }
  return config::Refuse(
      "unknown subcommand \"" + name.substr(0, 80) + "\"; did you mean drill?",
      kExitUsage);
}

}  // namespace tenure::verbs
