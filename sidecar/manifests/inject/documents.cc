#include "sidecar/manifests/inject/documents.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "sidecar/manifests/inject/limits.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/line_ends.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/unicode.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::inject {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct Piece {
  std::string_view separator;
  std::string_view text;
};

std::size_t CountLines(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

// The length of the object that `text` begins with, if its braces match.
std::optional<std::size_t> JsonObjectLength(std::string_view text) {
  if (!text.starts_with('{')) return std::nullopt;
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') in_string = !in_string;
    if (in_string) {
      if (text[i] == '\\') ++i;
    } else if (text[i] == '{') {
      ++depth;
    } else if (text[i] == '}' && --depth == 0) {
      return i + 1;
    }
  }
  return std::nullopt;
}

// Takes the next object, or the final white space with an empty text.
std::optional<Piece> TakeJsonPiece(std::string_view* rest) {
  const std::string_view space =
      rest->substr(0, rest->find_first_not_of(kBlanks));
  rest->remove_prefix(space.size());
  const auto length = rest->empty() ? 0 : JsonObjectLength(*rest);
  if (!length) return std::nullopt;
  const Piece piece{space, rest->substr(0, *length)};
  rest->remove_prefix(*length);
  return piece;
}

// Takes a separator line, if there is one, and the text up to the next.
Piece TakeYamlPiece(std::string_view* rest) {
  const std::string_view all = *rest;
  if (rest->starts_with("---")) TakeUntil(rest, "\n");
  const std::size_t start = all.size() - rest->size();
  while (!rest->empty() && !rest->starts_with("---")) TakeUntil(rest, "\n");
  return {all.substr(0, start),
          all.substr(start, all.size() - rest->size() - start)};
}

bool IsPlainSeparator(std::string_view line) {
  if (line.empty()) return true;
  const std::string_view after = Trimmed(line.substr(3));
  return !after.contains('\r') && (after.empty() || after.starts_with('#'));
}

yaml::Parsed ParseManifest(std::string_view text, bool json,
                           yaml::Usage* usage) {
  yaml::ParseOptions options;
  options.protected_prefix = "tenure.dev/";
  return json ? ParseJson(text, options, usage)
              : ParseYaml(text, options, usage);
}

std::string Explained(const yaml::ParseError& error, bool json) {
  if (error.kind == yaml::ParseError::Kind::kRefused) return error.message;
  if (json) return "invalid JSON";
  if (error.kind == yaml::ParseError::Kind::kSyntax) {
    return "invalid YAML at column " +
           std::to_string(error.position.column + 1) + ": " + error.message;
  }
  return "found text after the end of the document; check the indentation, or "
         "put a line with --- before it";
}

// Common mistakes, for which the parser's message does not name the cause.
std::string Hint(std::string_view text, const yaml::ParseError& error) {
  for (std::size_t line = 0; !text.empty() && line <= error.position.line;
       ++line) {
    const std::string_view one = TakeUntil(&text, "\n");
    // A separator that was missed shows as an error in the next document.
    if (one.starts_with("\xef\xbb\xbf---"))
      return "; remove the byte order mark before ---";
    if (one.contains("\r---")) return "; end the lines with LF or CRLF, not CR";
    // Text before a JSON object shows as an error inside it.
    if (line > 0 && line + 1 < error.position.line) continue;
    if (Trimmed(one).starts_with("//"))
      return "; neither JSON nor YAML has // comments";
    if (one.starts_with("```")) return "; remove the ``` lines of Markdown";
    if (one.contains(":\xc2\xa0")) {
      return "; replace the no-break space after the colon with a space";
    }
    if (error.kind == yaml::ParseError::Kind::kSyntax &&
        one.substr(0, one.find_first_not_of(" \t")).contains('\t')) {
      return "; indent with spaces, not with tabs";
    }
    if (line == error.position.line &&
        (one.contains(": */") || one.contains(": * "))) {
      return "; put a value that begins with * in quotes";
    }
  }
  return "";
}

// Appends the documents of one file. `syntax` tells whether a failure was a
// syntax error.
Result<void> ReadFile(const std::string& name, std::string_view rest, bool json,
                      yaml::Usage* usage, std::vector<Document>* documents,
                      bool* syntax) {
  std::size_t line = 1;
  std::size_t number = 1;
  const auto place = [&](std::size_t at) {
    return OneLine(name, 200) + ":" + std::to_string(at) + ": document " +
           std::to_string(number);
  };
  const auto refuse = [&](std::size_t at, const std::string& problem) {
    return Fail(ErrorCode::kInvalidArgument, place(at) + ": " + problem);
  };
  while (!rest.empty()) {
    const std::optional<Piece> piece =
        json ? TakeJsonPiece(&rest) : TakeYamlPiece(&rest);
    *syntax = !piece;
    if (!piece) return refuse(line, "invalid JSON");
    if (!json && !IsPlainSeparator(piece->separator)) {
      return refuse(line, "found text after ---; move it to the next line");
    }
    line += CountLines(piece->separator);
    yaml::Parsed root;
    if (!Trimmed(piece->text).empty()) {
      root = ParseManifest(piece->text, json, usage);
    }
    if (!root) {
      *syntax = root.error().kind != yaml::ParseError::Kind::kRefused;
      return refuse(line + root.error().position.line,
                    Explained(root.error(), json) +
                        (json ? "" : Hint(piece->text, root.error())));
    }
    const bool empty = root->IsNull();
    if (empty && !documents->empty() && documents->back().root.IsNull()) {
      // One entry for a run of empty documents, which no budget limits.
      documents->back().text.append(piece->separator).append(piece->text);
    } else {
      documents->push_back({place(line),
                            std::string(piece->separator),
                            std::string(piece->text),
                            json,
                            *std::move(root),
                            {}});
    }
    line += CountLines(piece->text);
    if (!empty) ++number;
  }
  return {};
}

// Like kubectl: text that begins with a brace is JSON, or else flow-style YAML.
Result<std::vector<Document>> ReadJsonOrYaml(const InputFile& file,
                                             yaml::Usage* usage) {
  const auto decoded = yaml::DecodeFile(OneLine(file.name, 200), file.bytes);
  if (!decoded) return std::unexpected(decoded.error());
  const std::string& text = *decoded;
  const yaml::Usage before = *usage;
  std::vector<Document> documents;
  bool syntax = false;
  const bool json = Trimmed(text).starts_with('{');
  auto read = ReadFile(file.name, text, json, usage, &documents, &syntax);
  if (!read && json && syntax) {
    *usage = before;
    documents.clear();
    read = ReadFile(file.name, text, false, usage, &documents, &syntax);
  }
  if (!read) return std::unexpected(read.error());
  return documents;
}

// Keeps a licence header, or the "# Source:" line of Helm.
std::string LeadingComments(const std::string& text) {
  const std::string lines = yaml::PreparedYaml(text);
  std::string comments;
  for (std::string_view rest = lines; !rest.empty();) {
    const std::string_view line = Trimmed(TakeUntil(&rest, "\n"));
    if (!line.empty() && !line.starts_with('#')) break;
    if (!line.empty()) comments.append(line).push_back('\n');
  }
  return comments;
}

void EndLine(std::string* text) {
  if (!text->empty() && !text->ends_with('\n')) text->push_back('\n');
}

std::string JsonReplacement(const Document& document) {
  // One object stays one, for tools that read a single JSON value. kubectl does
  // not accept a list within a list.
  if (document.replacement.size() == 1 ||
      document.replacement.back().Find("items") != nullptr) {
    std::vector<std::string> texts;
    texts.reserve(document.replacement.size());
    for (const Node& one : document.replacement)
      texts.push_back(WriteJson(one));
    return Joined(texts, "\n");
  }
  return WriteJson(Node::Map({{"apiVersion", Node::String("v1")},
                              {"kind", Node::String("List")},
                              {"items", Node::List(document.replacement)}}));
}

}  // namespace

Result<std::vector<Document>> ReadDocuments(
    const std::vector<InputFile>& files) {
  std::vector<Document> all;
  yaml::Usage usage;
  std::size_t bytes = 0;
  for (const InputFile& file : files) {
    bytes += file.bytes.size();
    if (bytes > kMaxInputBytes) {
      return Fail(ErrorCode::kInvalidArgument,
                  OneLine(file.name, 200) +
                      ": expected at most 16 MiB of input, found more; inject "
                      "the files one at a time, or split them");
    }
    Result<std::vector<Document>> documents = ReadJsonOrYaml(file, &usage);
    if (!documents) return documents;
    for (Document& document : *documents) {
      // Several files become one YAML stream.
      if (files.size() > 1 && document.json) {
        if (document.root.IsNull()) continue;
        document.json = false;
        document.separator.clear();
        document.text = WriteYaml(document.root);
      }
      if (!all.empty() && !document.json && document.separator.empty()) {
        document.separator = "---\n";
      }
      all.push_back(std::move(document));
    }
  }
  return all;
}

Result<std::string> WriteDocuments(std::vector<Document> documents) {
  std::string out;
  for (Document& next : documents) {
    const Document document = std::move(next);  // freed as the output grows
    if (!document.json) EndLine(&out);
    out += document.separator;
    if (document.replacement.empty()) {
      out += document.text;
    } else if (document.json) {
      out += JsonReplacement(document);
    } else if (document.text.contains("\xe2\x80\xa8") ||
               document.text.contains("\xe2\x80\xa9")) {
      // kubectl keeps them in a value, whereas PreparedYaml replaces them.
      return Fail(
          ErrorCode::kInvalidArgument,
          document.place +
              ": found the invisible character U+2028 or U+2029; remove "
              "it, or write \\u2028 or \\u2029 in double quotes");
    } else {
      for (const Node& object : document.replacement) {
        const bool last = &object == &document.replacement.back();
        if (last) out += LeadingComments(document.text);
        out += WriteYaml(object) + (last ? "" : "---\n");
      }
    }
  }
  return out;
}

}  // namespace tenure::inject
