// The manifests of `tenure inject`.
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/inject/inject.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/unicode.h"
#include "sidecar/support/yaml/write.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {
namespace {

// No text of the input can begin a line of its own.
void ExpectLines(const std::string& message) {
  const std::vector<std::string> lines = Split(message, '\n');
  for (const std::string& line : lines) {
    ExpectOneLine(line);
    Expect(lines.size() == 1 || line.starts_with("input:"),
           "each of several causes names its place", message);
  }
}

}  // namespace

void Manifests(std::string_view bytes) {
  yaml::ParseOptions small;
  small.max_values = 20'000;
  small.max_bytes = 1 << 20;
  const Result<std::string> text = yaml::DecodeFile("input", bytes);
  if (text) {
    Expect(yaml::ValidUtf8(*text) == *text, "decoded text is UTF-8", *text);
    Expect(bytes.ends_with(*text) || bytes.starts_with("\xff\xfe") ||
               bytes.starts_with("\xfe\xff"),
           "only UTF-16 is converted", *text);
  }
  if (const auto parsed = ParseYaml(text.value_or(""), small)) {
    const std::string written = WriteYaml(*parsed);
    Expect(
        yaml::ParseYaml(written).value_or(yaml::Node::String("?")) == *parsed,
        "written YAML reads back as the same value", written);
  }

  inject::Options options;
  options.image = "tenure:1";
  // Otherwise few inputs would get as far as the output.
  options.accepted = {"missing-gate", "application-token", "default-account"};
  const auto first = inject::Inject({{"input", std::string(bytes)}}, options);
  if (!first) {
    ExpectLines(first.error().message);
    return;
  }
  const auto second = inject::Inject({{"output", first->text}}, options);
  Expect(second.has_value(), "the output is valid input",
         second ? "" : second.error().message);
  Expect(second->text == first->text, "a second pass changes nothing",
         second->text);
  options.output = inject::OutputKind::kKustomize;
  const auto patch = inject::Inject({{"input", std::string(bytes)}}, options);
  if (!patch) ExpectLines(patch.error().message);
}

}  // namespace tenure::fuzz
