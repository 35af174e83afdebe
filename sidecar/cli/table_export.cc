#include "sidecar/cli/table_export.h"

#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>

#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/flag_rules.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/job_spec.h"
#include "sidecar/support/http/json.h"

namespace tenure::cli {
namespace {

using nlohmann::json;

json ExportedFlag(const config::FlagSpec& spec) {
  return {{"name", spec.name},
          {"short", std::string(spec.short_name == 0 ? 0 : 1, spec.short_name)},
          {"value", spec.value},
          {"choices", Split(spec.choices, '|')},
          {"repeatable", false},
          {"least", 0},
          {"most", 0},
          {"unlimited", ""}};
}

json ExportedRunFlags() {
  json flags = json::array();
  // This includes --config, which has no row in the table.
  for (const config::FlagSpec& spec : config::SettingFlags()) {
    json& flag = flags.emplace_back(ExportedFlag(spec));
    for (const config::SettingSpec& row : config::SettingTable()) {
      if (spec.name != row.flag) continue;
      flag["repeatable"] = config::IsList(row);
      flag["most"] = row.most;
      flag["unlimited"] = row.unlimited;
    }
  }
  return flags;
}

json ExportedExecFlags() {
  json flags = json::array();
  for (const config::ExecFlag& row : config::ExecFlagTable()) {
    json& flag = flags.emplace_back(ExportedFlag(row.spec));
    flag["repeatable"] = row.repeatable;
    flag["least"] = row.least;
    flag["most"] = row.most;
    flag["unlimited"] = row.unlimited;
  }
  return flags;
}

json ExportedRules() {
  json all = json::array();
  for (const auto& rules :
       {config::ExecFlagRules(), config::AdmissionRules()}) {
    for (const config::FlagRule& rule : rules) {
      all.push_back({{"flag", rule.flag},
                     {"value", rule.value},
                     {"with", rule.with},
                     {"unless", rule.unless},
                     {"conflict", rule.conflict},
                     {"reason", rule.reason},
                     {"valid", rule.valid}});
    }
  }
  return all;
}

}  // namespace

int RunExportTables() {
  json tables{{"run", ExportedRunFlags()},
              {"exec", ExportedExecFlags()},
              {"rules", ExportedRules()}};
  for (const workload::AnnotationSpec& spec : workload::AnnotationTable()) {
    tables["annotations"].push_back(std::string(workload::kAnnotationPrefix) +
                                    spec.name);
  }
  for (const workload::HazardSpec& spec : workload::HazardTable()) {
    tables["hazards"][spec.name] = {
        {"problem", spec.problem},
        {"remedy", spec.remedy},
        {"refused", spec.severity == workload::Severity::kRefusal}};
  }
  tables["acceptAnnotation"] = workload::kAcceptAnnotation;
  for (const cron::JobOption& option : cron::kJobOptions) {
    tables["jobOptions"].push_back(
        {{"flag", option.flag}, {"argument", option.parameter}});
  }
  std::puts(http::JsonText(tables).c_str());
  return kExitOk;
}

}  // namespace tenure::cli
