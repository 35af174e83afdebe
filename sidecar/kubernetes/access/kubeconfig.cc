#include "sidecar/kubernetes/access/kubeconfig.h"

#include <filesystem>
#include <span>

#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/kubernetes/access/yaml_values.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::access {
namespace {

constexpr std::size_t kMaxKubeconfigMebibytes = 16;

// Reads typed members of one YAML mapping; keeps the first complaint.
class Section {
 public:
  // `joint` stands between `where` and a member's name in messages.
  // `node` must outlive the section.
  Section(const yaml::Node& node, std::string where, std::string* complaint,
          const char* joint = ".")
      : node_(&node),
        where_(std::move(where)),
        complaint_(complaint),
        joint_(joint) {
    if (!node.IsNull() && !node.IsMap()) Complain("", "a mapping");
  }

  const std::string& where() const { return where_; }
  const yaml::Node& node() const { return *node_; }
  bool Has(const char* key) const { return !Member(key).IsNull(); }

  std::string Text(const char* key) const {
    const yaml::Node& value = Member(key);
    if (value.IsList() || value.IsMap()) Complain(key, "a text");
    return ScalarText(value);
  }

  bool Flag(const char* key) const {
    const std::string text = Text(key);
    const std::optional<bool> flag = yaml::Node::Unquoted(text).Boolean();
    if (!text.empty() && !flag) Complain(key, "true or false");
    return flag.value_or(false);
  }

  // A path in the file is relative to the file.
  std::string Path(const char* key, const std::string& file) const {
    std::string text = Text(key);
    if (text.empty() || text.starts_with('/')) return text;
    // Like kubectl, resolve ".." without following symbolic links.
    std::error_code ignored;
    return (std::filesystem::absolute(file, ignored).parent_path() / text)
        .lexically_normal()
        .string();
  }

  // Null if it is missing.
  const yaml::Node& Member(const char* key) const {
    static const yaml::Node kAbsent;
    const yaml::Node* found = node_->Find(key);
    return found != nullptr ? *found : kAbsent;
  }
  Section Child(const yaml::Node& node, std::string where) const {
    return Section(node, std::move(where), complaint_);
  }
  Section Inner(const char* key) const {
    return Child(Member(key), where_ + "." + key);
  }

  std::span<const yaml::Node> List(const char* key) const {
    return ListOf(Member(key), key);
  }

  std::vector<std::string> Texts(const char* key) const {
    return TextsOf(Member(key), key);
  }

  std::vector<std::string> TextsOf(const yaml::Node& list,
                                   const std::string& key) const {
    std::vector<std::string> texts;
    for (const yaml::Node& item : ListOf(list, key)) {
      if (item.IsList() || item.IsMap()) Complain(key, "a list of texts");
      texts.push_back(ScalarText(item));
    }
    return texts;
  }

  void Complain(const std::string& key, const std::string& expected) const {
    if (!complaint_->empty()) return;
    *complaint_ = where_ + (key.empty() ? "" : joint_ + OneLine(key, 80)) +
                  ": expected " + expected +
                  ", found something else; correct the file";
  }

 private:
  std::span<const yaml::Node> ListOf(const yaml::Node& list,
                                     const std::string& key) const {
    if (!list.IsNull() && !list.IsList()) Complain(key, "a list");
    return Items(list, "");
  }

  const yaml::Node* node_;
  std::string where_;
  std::string* complaint_;
  std::string joint_;
};

std::string ReadExecConfig(const Section& cluster) {
  for (const yaml::Node& entry : Items(cluster.node(), "extensions")) {
    if (entry.TextAt("name") != "client.authentication.k8s.io/exec") continue;
    const yaml::Node* extension = entry.Find("extension");
    return extension != nullptr ? YamlAsJson(*extension) : "null";
  }
  return "";
}

KubeCluster ReadCluster(const Section& cluster, const std::string& file) {
  return KubeCluster{
      .where = cluster.where(),
      .server = cluster.Text("server"),
      .ca_file = cluster.Path("certificate-authority", file),
      .ca_data = cluster.Text("certificate-authority-data"),
      .tls_server_name = cluster.Text("tls-server-name"),
      .proxy_url = cluster.Text("proxy-url"),
      .exec_config = ReadExecConfig(cluster),
      .insecure = cluster.Flag("insecure-skip-tls-verify"),
      .disable_compression = cluster.Flag("disable-compression")};
}

KubeExec ReadExec(const Section& exec, const std::string& file) {
  KubeExec read{.where = exec.where(),
                .api_version = exec.Text("apiVersion"),
                .command = exec.Text("command"),
                .args = exec.Texts("args"),
                .env = {},
                .install_hint = exec.Text("installHint"),
                .interactive_mode = exec.Text("interactiveMode"),
                .provide_cluster_info = exec.Flag("provideClusterInfo")};
  // As in kubectl: a bare name uses PATH, a path is relative to the kubeconfig.
  if (read.command.find('/') != std::string::npos) {
    read.command = exec.Path("command", file);
  }
  std::map<std::string, std::string> env;  // the last value of a name wins
  for (const yaml::Node& entry : exec.List("env")) {
    const Section pair = exec.Child(entry, exec.where() + ".env[]");
    env[pair.Text("name")] = pair.Text("value");
  }
  read.env.assign(env.begin(), env.end());
  return read;
}

KubeUser ReadUser(const Section& user, const std::string& file) {
  KubeUser read{.where = user.where(),
                .client_cert_file = user.Path("client-certificate", file),
                .client_cert_data = user.Text("client-certificate-data"),
                .client_key_file = user.Path("client-key", file),
                .client_key_data = user.Text("client-key-data"),
                .token = user.Text("token"),
                .token_file = user.Path("tokenFile", file),
                .exec = std::nullopt,
                .username = user.Text("username"),
                .password = user.Text("password"),
                .auth_provider = std::nullopt,
                .id_token = "",
                .as = user.Text("as"),
                .as_uid = user.Text("as-uid"),
                .as_groups = user.Texts("as-groups"),
                .as_extra = {}};
  const Section extra = user.Inner("as-user-extra");
  for (std::size_t i = 0; i < extra.node().keys.size(); ++i) {
    const std::string key = ScalarText(extra.node().keys[i]);
    read.as_extra.emplace(key, extra.TextsOf(extra.node().items[i], key));
  }
  if (user.Has("auth-provider")) {
    const Section provider = user.Inner("auth-provider");
    read.auth_provider = provider.Text("name");
    read.id_token = provider.Inner("config").Text("id-token");
  }
  if (user.Has("exec")) {
    read.exec = ReadExec(user.Inner("exec"), file);
  }
  return read;
}

KubeContext ReadContext(const Section& context) {
  return KubeContext{.where = context.where(),
                     .cluster = context.Text("cluster"),
                     .user = context.Text("user"),
                     .name_space = context.Text("namespace")};
}

// Adds the entries of `list` that no file before has named.
template <typename T, typename Read>
void Merge(const Section& root, const char* list, const char* member,
           std::string* complaint, std::map<std::string, T>* merged,
           const Read& read) {
  std::map<std::string, T> added;
  for (const yaml::Node& node : root.List(list)) {
    const std::string where = root.where() + ": " + list;
    const Section entry = root.Child(node, where + "[]");
    const std::string name = entry.Text("name");
    const std::string path = where + "[" + OneLine(name, 80) + "]." + member;
    if (added.contains(name) && complaint->empty()) {
      *complaint = where + ": expected a name used once, found \"" +
                   OneLine(name, 80) + "\" twice; remove or rename one";
    }
    added.emplace(name, read(root.Child(entry.Member(member), path)));
  }
  merged->merge(added);
}

std::string MergeFile(const std::string& file, const std::string& text,
                      Kubeconfig* config) {
  std::string complaint;
  const Result<yaml::Node> document = LoadYaml(text, file);
  if (!document) return document.error().message;
  const Section root(*document, file, &complaint, ": ");
  if (config->current_context.empty()) {
    config->current_context = root.Text("current-context");
  }
  Merge(root, "clusters", "cluster", &complaint, &config->clusters,
        [&](const Section& s) { return ReadCluster(s, file); });
  Merge(root, "users", "user", &complaint, &config->users,
        [&](const Section& s) { return ReadUser(s, file); });
  Merge(root, "contexts", "context", &complaint, &config->contexts,
        [&](const Section& s) { return ReadContext(s); });
  return complaint;
}

Result<std::string> ReadKubeconfigText(const std::string& path,
                                       PipedFiles* piped) {
  if (piped != nullptr && piped->contains(path)) return piped->at(path);
  std::error_code ignored;
  const bool pipe = std::filesystem::is_fifo(path, ignored);
  Result<std::string> text = ReadFileOrPipe(path, kMaxKubeconfigMebibytes);
  if (!text || !pipe) return text;
  // Treating it as an empty kubeconfig could select another cluster.
  if (text->empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                path +
                    ": expected a kubeconfig, found an empty pipe; its writer "
                    "failed or it was read before, so use a file");
  }
  if (piped != nullptr) piped->emplace(path, *text);
  return text;
}

}  // namespace

std::vector<std::string> KubeconfigPaths(const std::string& path) {
  if (!path.empty()) return {path};
  std::vector<std::string> paths = Split(os::Variable("KUBECONFIG"), ':');
  if (paths.empty()) {
    return {std::filesystem::path(os::Variable("HOME")) / ".kube/config"};
  }
  std::erase(paths, "");
  return paths;
}

Result<Kubeconfig> ReadKubeconfig(const std::vector<std::string>& paths,
                                  PipedFiles* piped) {
  Kubeconfig config;
  for (const std::string& path : paths) {
    const auto text = ReadKubeconfigText(path, piped);
    if (!text.has_value()) {
      if (text.error().code == ErrorCode::kNotFound) continue;
      return std::unexpected(text.error());
    }
    config.files.push_back(path);
    const std::string complaint = MergeFile(path, *text, &config);
    if (!complaint.empty()) {
      return Fail(ErrorCode::kInvalidArgument, complaint);
    }
  }
  if (!config.files.empty()) return config;
  if (paths.empty()) {
    return Fail(ErrorCode::kNotFound,
                "KUBECONFIG: expected a list of files, found only colons; name "
                "a file or give --kubeconfig");
  }
  return Fail(ErrorCode::kNotFound,
              "expected a kubeconfig at " + Joined(paths) +
                  ", found none; set KUBECONFIG or give --kubeconfig");
}

}  // namespace tenure::access
