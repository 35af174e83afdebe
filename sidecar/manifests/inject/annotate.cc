#include "sidecar/manifests/inject/annotate.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/unguarded_work.h"
#include "sidecar/support/base/text.h"

namespace tenure::inject {
namespace {

using yaml::Node;

std::vector<std::string> WordsOf(std::string text) {
  std::ranges::replace_if(text, IsSpace, ' ');
  std::vector<std::string> words = Split(text, ' ');
  std::erase(words, "");
  return words;
}

// The long name of the flag that `word` begins; "" for a value. The result for
// an unknown flag does not matter, because that is refused later.
std::string FlagName(std::string_view word) {
  // These include the sidecar's.
  static const auto kKnown = config::DirectExecFlags();
  if (word.size() < 2 || word[0] != '-') return "";
  if (word[1] != '-') {
    const auto flag =
        std::ranges::find(kKnown, word[1], &config::FlagSpec::short_name);
    return flag == kKnown.end() ? "" : flag->name;
  }
  word.remove_prefix(word.starts_with("--no-") ? 5 : 2);
  return std::string(TakeUntil(&word, "="));
}

std::string WithFlags(const std::string& own, const std::string& more) {
  const std::vector<std::string> added = WordsOf(more);
  std::set<std::string> replaced;
  for (const std::string& word : added) replaced.insert(FlagName(word));
  std::vector<std::string> words;
  bool keep = true;  // a value goes with its flag
  for (const std::string& word : WordsOf(own)) {
    const std::string name = FlagName(word);
    if (!name.empty()) keep = !replaced.contains(name);
    if (keep) words.push_back(word);
  }
  words.insert(words.end(), added.begin(), added.end());
  return Joined(words, " ");
}

}  // namespace

Result<void> Annotate(std::span<const workload::Annotation> annotations,
                      Node* pod) {
  if (annotations.empty()) return {};
  Node* parent = pod;
  for (const char* field : {"metadata", "annotations"}) {
    parent = &parent->Ensure(field);
    if (parent->IsNull() || parent->IsMap()) continue;
    return workload::FieldError(
        parent == pod->Find("metadata") ? "metadata" : "metadata.annotations",
        "expected a mapping, found " + parent->Description());
  }
  for (const auto& [name, value] : annotations) {
    if (name == "exec") parent->Erase(workload::kGuessAnnotation);
    const std::string key = workload::kAnnotationPrefix + name;
    const workload::AnnotationSpec* spec = workload::FindAnnotation(name);
    const Node* own = parent->Find(key);
    const bool joins = own != nullptr && spec != nullptr &&
                       std::string_view(spec->value) == "FLAGS";
    parent->Set(key, Node::String(joins ? WithFlags(own->text, value) : value));
  }
  return {};
}

std::string FlagFor(const workload::Annotation& annotation,
                    const Object& object, const Options& options) {
  const bool alone = object.selected && options.selected.size() <= 1;
  std::string flag = "--";
  if (!alone || annotation.name.contains('.')) flag += "annotation=";
  if (!alone) flag += object.workload.Selector() + ":";
  const bool plain =
      annotation.value.find_first_of(" ,\"") == std::string::npos;
  const char* const quote = plain ? "" : "'";
  return OneLine(
      flag + annotation.name + "=" + quote + annotation.value + quote, 1000);
}

}  // namespace tenure::inject
