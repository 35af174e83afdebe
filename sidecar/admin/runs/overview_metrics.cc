#include "sidecar/admin/runs/overview_metrics.h"

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/lock_list.h"
#include "sidecar/admin/runs/failure_history.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/last_runs.h"
#include "sidecar/admin/runs/overview_text.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

// Prometheus renames a label `namespace` or not, depending on honor_labels.
constexpr char kNamespaceLabel[] = "exported_namespace";

// Keeps one family in memory at a time.
class GaugeWriter {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  // Of two series with the same labels, the first counts.
  void Add(Labels labels, double value) {
    for (auto& label : labels) {
      // Invalid UTF-8 in one key would fail the whole scrape.
      if (OneLine(label.value, label.value.size()) != label.value) {
        label.value = KeyText(label.value);
      }
    }
    // The rules select it, and so ignore other exporters of these names.
    labels.push_back({"source", "tenure-monitor"});
    labels.shrink_to_fit();
    series_.emplace(std::move(labels), value);
  }

  void Add(Labels labels, const std::optional<WallTime>& time) {
    if (!time) return;
    const auto seconds =
        std::chrono::floor<std::chrono::seconds>(time->since_epoch);
    Add(std::move(labels), static_cast<double>(seconds.count()));
  }

  // Writes the series that were added since the last call.
  void Write(const char* name, const char* help) {
    if (series_.empty()) return;
    std::vector<prometheus::MetricFamily> families{
        {name, help, prometheus::MetricType::Gauge, {}}};
    families[0].metric.reserve(series_.size());
    while (!series_.empty()) {
      auto one = series_.extract(series_.begin());
      prometheus::ClientMetric& metric = families[0].metric.emplace_back();
      metric.label = std::move(one.key());
      metric.gauge.value = one.mapped();
    }
    prometheus::TextSerializer().Serialize(out_, families);
  }

  std::string Text() && { return std::move(out_).str(); }

 private:
  std::map<Labels, double> series_;
  std::ostringstream out_;
};

void WriteFreshness(bool up_to_date, WallTime read, GaugeWriter* out) {
  out->Add({}, up_to_date ? 1.0 : 0.0);
  out->Write("tenure_monitor_up_to_date",
             "1 while the monitor has a current reading, and so serves jobs.");
  out->Add({}, read);
  out->Write("tenure_monitor_last_read_timestamp_seconds",
             "When the last complete reading began, or 0.");
}

GaugeWriter::Labels LabelsOfJob(const JobSummary& job) {
  return {{kNamespaceLabel, job.name_space},
          {"kind", SummaryKindName(job.kind)},
          {"name", JobTitle(job)}};
}

GaugeWriter::Labels LabelsWithKey(const JobSummary& job) {
  GaugeWriter::Labels labels = LabelsOfJob(job);
  labels.insert(labels.end(), {{"group", job.group},
                               {"key", job.group.empty() ? "" : job.name}});
  return labels;
}

// Returns how many it has left out. Problems come first, so they stay.
std::size_t WriteJobs(const std::vector<JobSummary>& all,
                      const FailureHistory& failures, GaugeWriter* out) {
  const auto jobs = all | std::views::take(kMostServedJobs);
  for (const JobSummary& job : jobs) {
    GaugeWriter::Labels labels = LabelsWithKey(job);
    labels.insert(labels.end(),
                  {{"state", HealthName(job.health)},
                   {"problem", IsProblem(job.health) ? "true" : "false"}});
    out->Add(std::move(labels), 1.0);
  }
  out->Write("tenure_job_state", "The state of a job, as in `tenure runs -A`.");
  for (const JobSummary& job : jobs) {
    out->Add(LabelsOfJob(job), job.last_success);
  }
  out->Write("tenure_job_last_success_timestamp_seconds",
             "When a job last succeeded.");
  for (const JobSummary& job : jobs) out->Add(LabelsOfJob(job), job.next);
  out->Write("tenure_job_next_firing_timestamp_seconds",
             "When a job fires next.");
  for (const JobSummary& job : jobs) {
    out->Add(LabelsWithKey(job), failures.ThirdNewest(job));
  }
  out->Write("tenure_job_third_failure_timestamp_seconds",
             "A schedule's third newest failure before its last success.");
  for (const JobSummary& job : jobs) {
    if (job.remove_command.empty()) continue;
    GaugeWriter::Labels labels = LabelsOfJob(job);
    labels.push_back({"command", job.remove_command});
    out->Add(std::move(labels), 1.0);
  }
  out->Write("tenure_job_removal_info",
             "The command that removes a job that seems retired.");
  return all.size() - jobs.size();
}

void WriteSubjects(const std::vector<CronJobSubject>& all, GaugeWriter* out) {
  for (const CronJobSubject& one : all | std::views::take(kMostServedJobs)) {
    out->Add({{kNamespaceLabel, one.name_space},
              {"name", "cronjob/" + one.cronjob},
              {"uses", one.subject}},
             1.0);
  }
  out->Write("tenure_cronjob_info", "A lease or shown key of a CronJob.");
}

// Returns how many it has left out.
std::size_t WriteLastRuns(const JobOverview& overview, GaugeWriter* out) {
  std::size_t count = 0;
  const auto write = [&](std::optional<WallTime> LastRuns::* time,
                         const char* name, const char* help) {
    count = 0;
    for (const auto& [name_space, all] : overview.last_runs) {
      for (const LastRuns& last : all) {
        if (++count > kMostServedJobs) continue;
        out->Add({{kNamespaceLabel, name_space},
                  {"name", last.name},
                  {"key", last.key}},
                 last.*time);
      }
    }
    out->Write(name, help);
  };
  write(&LastRuns::success, "tenure_run_last_success_timestamp_seconds",
        "When a run of a lease or key last succeeded.");
  write(&LastRuns::failure, "tenure_run_last_failure_timestamp_seconds",
        "When a run of a lease or key last failed.");
  write(&LastRuns::overdue, "tenure_job_overdue_timestamp_seconds",
        "From when a schedule is overdue unless it succeeds.");
  return count - std::min(count, kMostServedJobs);
}

}  // namespace

std::string OverviewMetrics(const JobOverview& overview,
                            const FailureHistory& failures, WallTime read) {
  GaugeWriter out;
  WriteFreshness(true, read, &out);
  for (const auto& [name_space, resources] : overview.forbidden) {
    out.Add({{kNamespaceLabel, name_space}}, 1.0);
  }
  out.Write("tenure_monitor_forbidden",
            "1 for a namespace in which a list is forbidden; * is all others.");
  const std::size_t jobs = WriteJobs(overview.jobs, failures, &out);
  WriteSubjects(overview.subjects, &out);
  const std::size_t keys = WriteLastRuns(overview, &out);
  out.Add({}, static_cast<double>(std::max(jobs, keys)));
  out.Write("tenure_monitor_omitted_jobs", "Jobs beyond the limit of series.");
  return std::move(out).Text();
}

std::string OutOfDateMetrics(WallTime read) {
  GaugeWriter out;
  WriteFreshness(false, read, &out);
  return std::move(out).Text();
}

}  // namespace tenure::admin
