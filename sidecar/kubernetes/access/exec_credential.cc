#include "sidecar/kubernetes/access/exec_credential.h"

#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/kubernetes/access/yaml_values.h"
#include "sidecar/support/base/base64.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/child_process.h"

namespace tenure::access {
namespace {

using nlohmann::json;

constexpr char kV1[] = "client.authentication.k8s.io/v1";
constexpr char kV1Beta1[] = "client.authentication.k8s.io/v1beta1";
constexpr std::chrono::seconds kPluginLimit{60};
constexpr std::chrono::minutes kLoginLimit{15};  // a person may be signing in
constexpr std::size_t kMaxPluginOutput = 256 * 1024;

// The KUBERNETES_EXEC_INFO of the plugin.
std::string ExecInfo(const KubeExec& exec, const KubeCluster& cluster,
                     const std::string& ca_pem, bool interactive) {
  json info = {{"apiVersion", exec.api_version},
               {"kind", "ExecCredential"},
               {"spec", {{"interactive", interactive}}}};
  if (exec.provide_cluster_info) {
    json& told = info["spec"]["cluster"];
    told["server"] = cluster.server;
    if (!cluster.tls_server_name.empty()) {
      told["tls-server-name"] = cluster.tls_server_name;
    }
    if (cluster.insecure) told["insecure-skip-tls-verify"] = true;
    if (!ca_pem.empty()) {
      told["certificate-authority-data"] = EncodeBase64(ca_pem);
    }
    if (!cluster.proxy_url.empty()) told["proxy-url"] = cluster.proxy_url;
    if (cluster.disable_compression) told["disable-compression"] = true;
    told["config"] = http::JsonOrNull(cluster.exec_config);
  }
  return http::JsonText(info);
}

Result<void> CheckRequest(const KubeExec& exec, const KubeCluster& cluster,
                          bool interactive) {
  const auto refused = [&](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, exec.where + why);
  };
  if (exec.command.empty()) {
    return refused(".command: expected a program, found nothing; name it");
  }
  if (exec.api_version != kV1 && exec.api_version != kV1Beta1) {
    return refused(std::string(".apiVersion: expected ") + kV1 + " or " +
                   kV1Beta1 + ", found \"" + OneLine(exec.api_version, 60) +
                   "\"; update the plugin's entry");
  }
  if (exec.interactive_mode == "Always" && !interactive) {
    return refused(
        ".interactiveMode: found Always, but standard input is no terminal "
        "that the plugin can use; run Tenure in the foreground of one, or use "
        "other credentials");
  }
  if (exec.provide_cluster_info) {
    if (const auto fits = http::WithinJsonLimits(cluster.exec_config); !fits) {
      return Fail(ErrorCode::kInvalidArgument,
                  cluster.where + ".extensions: " + fits.error().message);
    }
  }
  return {};
}

// JSON or, as kubectl also accepts, YAML. Null if it is neither: a parser's
// message could show a token.
json ParseAnswer(const std::string& output) {
  if (Trimmed(output).starts_with('{')) return http::JsonOrNull(output);
  const Result<yaml::Node> document = LoadYaml(output, "");
  return document ? http::JsonOrNull(YamlAsJson(*document)) : json();
}

Result<ExecCredential> ReadCredential(const KubeExec& exec,
                                      const std::string& output) {
  const std::string where = exec.where + ": the answer of " + exec.command;
  const auto refused = [&](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, where + why);
  };
  const json answer = ParseAnswer(output);
  if (!answer.is_object()) {
    return refused(
        ": expected an ExecCredential in JSON or YAML, found something else; "
        "run it by hand to see");
  }
  const std::string kind = http::TextMember(answer, "kind");
  if (!kind.empty() && kind != "ExecCredential") {
    return refused(".kind: expected ExecCredential, found \"" +
                   OneLine(kind, 40) + "\"; run it by hand to see");
  }
  const std::string version = http::TextMember(answer, "apiVersion");
  if (version != exec.api_version) {
    return refused(".apiVersion: expected " + exec.api_version + ", found \"" +
                   OneLine(version, 60) +
                   "\"; set apiVersion to what the plugin speaks");
  }
  const auto status = answer.find("status");
  if (status == answer.end() || !status->is_object()) {
    return refused(
        ".status: expected a token or a client certificate, found "
        "nothing; is the plugin logged in?");
  }
  ExecCredential credential;
  credential.client_cert_pem =
      http::TextMember(*status, "clientCertificateData");
  credential.client_key_pem = http::TextMember(*status, "clientKeyData");
  const std::string token = http::TextMember(*status, "token");
  if (credential.client_cert_pem.empty() != credential.client_key_pem.empty()) {
    return refused(
        ".status: expected clientCertificateData and clientKeyData "
        "together, found one of them; update the plugin");
  }
  if (!token.empty() || credential.client_cert_pem.empty()) {
    auto clean = CleanToken(token, where + ".status.token");
    if (!clean.has_value()) return std::unexpected(clean.error());
    credential.token = *std::move(clean);
  }
  const std::string expires = http::TextMember(*status, "expirationTimestamp");
  // The zero time of Go means no expiry.
  if (!expires.empty() && expires != "0001-01-01T00:00:00Z") {
    const auto time = ParseMicroTime(expires);
    if (!time.has_value()) {
      return refused(".status.expirationTimestamp: " + time.error().message);
    }
    credential.expires = *time;
  }
  return credential;
}

}  // namespace

bool PluginConsole::HasTerminal() const {
  return borrows_terminal || os::IsForegroundJob(job);
}

Result<ExecCredential> RunCredentialPlugin(
    const KubeExec& exec, const KubeCluster& cluster, const std::string& ca_pem,
    const PluginConsole& console,
    const std::function<std::string()>& why_to_stop) {
  const bool foreground = console.HasTerminal();
  const bool interactive = foreground && exec.interactive_mode != "Never" &&
                           ::isatty(STDIN_FILENO) == 1;
  if (auto checked = CheckRequest(exec, cluster, interactive);
      !checked.has_value()) {
    return std::unexpected(checked.error());
  }
  os::ChildCommand command;
  command.command = exec.command;
  command.args = exec.args;
  command.env = exec.env;
  command.env.emplace_back("KUBERNETES_EXEC_INFO",
                           ExecInfo(exec, cluster, ca_pem, interactive));
  command.limit = foreground ? kLoginLimit : kPluginLimit;
  command.job = foreground ? console.job : 0;
  command.pass_input = interactive;
  command.pass_errors = console.show_errors || ::isatty(STDERR_FILENO) == 1;
  command.max_output = kMaxPluginOutput;
  if (!foreground) command.why_to_stop = why_to_stop;
  const auto end = os::RunChild(command);
  if (!end.has_value()) {
    std::string message = exec.where + ": " + end.error().message;
    if (end.error().code == ErrorCode::kNotFound) {
      message += "; install it or correct command";
      if (!exec.install_hint.empty()) {
        message += ": " + OneLine(exec.install_hint, 200);
      }
    }
    return Fail(ErrorCode::kUnavailable, std::move(message));
  }
  if (end->exit_code != 0) {
    return Fail(ErrorCode::kUnavailable,
                exec.where + ": expected " + exec.command +
                    " to give credentials, found exit code " +
                    std::to_string(end->exit_code) +
                    (end->errors.empty() ? "" : ": ") +
                    OneLine(end->errors, 200) + "; run it by hand to see");
  }
  return ReadCredential(exec, end->output);
}

}  // namespace tenure::access
