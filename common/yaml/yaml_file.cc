#include "common/yaml/yaml_file.h"

#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "common/base/log.h"

namespace drover::yaml {
namespace {

struct Invisible {
  std::string_view bytes;
  const char* advice;
};

constexpr std::array<Invisible, 5> kInvisible = {{
    {"\t", "a tab, which YAML does not accept as indentation; replace it with spaces"},
    {"\u00A0", "a no-break space (U+00A0); replace it with an ordinary space"},
    {"\u202F", "a narrow no-break space (U+202F); replace it with an ordinary space"},
    {"\u3000", "an ideographic space (U+3000); replace it with an ordinary space"},
    {"\u200B", "a zero-width space (U+200B); remove it"},
}};

constexpr std::string_view kLineEnds("\r\n\0", 3);  // NUL is their other byte in UTF-16
constexpr char kCarriageReturn[] = "a CR-only line ending; save the file with LF or CRLF endings";

std::string Position(const std::string& file_name, const YAML::Mark& mark) {
  return file_name + ":" + std::to_string(std::max(mark.line, 0) + 1) + ":" +
         std::to_string(std::max(mark.column, 0) + 1) + ": ";
}

std::string Found(const std::string& file_name, int line, size_t column, const char* advice) {
  YAML::Mark mark;
  mark.line = line;
  mark.column = static_cast<int>(column);
  return Position(file_name, mark) + "found " + advice;
}

std::string_view TrimLineEnds(std::string_view text) {
  return text.substr(0, text.find_last_not_of(kLineEnds) + 1);
}

// Describes the first invisible character outside comments, or returns "".
std::string FindInvisible(std::string_view text, const std::string& file_name) {
  for (int number = 0; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    const std::string_view line = TrimLineEnds(text.substr(0, end));
    text.remove_prefix(end);
    if (const size_t at = line.find('\r'); at != std::string_view::npos) {
      return Found(file_name, number, at, kCarriageReturn);
    }
    const std::string_view content = line.substr(0, line.find('#'));
    for (const Invisible& character : kInvisible) {
      const size_t at = content.find(character.bytes);
      if (at == std::string_view::npos) continue;
      if (character.bytes == "\t" && content.find_first_not_of(" -") < at) continue;
      return Found(file_name, number, at, character.advice);
    }
  }
  return "";
}

struct Starts : YAML::EventHandler {
  using Text = const std::string&;
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark& mark, Text, YAML::anchor_t, Text) override { last_scalar = mark; }
  void OnSequenceStart(const YAML::Mark&, Text, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, Text, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}
  void OnDocumentStart(const YAML::Mark& mark) override { last = mark; }
  std::optional<YAML::Mark> last;
  YAML::Mark last_scalar;
};

// yaml-cpp takes the rest of the file for the value, unless the last line has no line break.
std::optional<YAML::Mark> UnclosedQuote(const std::string& text) {
  std::istringstream stream(text + "\n");
  Starts starts;
  try {
    YAML::Parser(stream).HandleNextDocument(starts);
    YAML::Load(text + "\n#");
  } catch (const YAML::Exception& error) {
    if (error.msg == YAML::ErrorMsg::EOF_IN_SCALAR) return starts.last_scalar;
  }
  return std::nullopt;
}

}  // namespace

Status Read(const std::string& text, const std::string& file_name,
            const std::function<Status(const YAML::Node&)>& read) {
  // yaml-cpp takes such a file for one line, so its first comment would hide everything after it.
  const std::string_view body = TrimLineEnds(text);
  if (body.find('\n') == std::string_view::npos && body.find('\r') != std::string_view::npos) {
    return InvalidArgument(Found(file_name, 0, body.find('\r'), kCarriageReturn));
  }
  Status status;
  try {
    status = read(YAML::Load(text));
    // No error, because released versions accept such a file.
    if (const auto second = status.ok() ? SecondDocument(text) : std::nullopt) {
      LogWarning(
          "config",
          Position(file_name, *second) +
              "a second YAML document starts here, and is ignored; move its keys into the first");
    }
  } catch (const YAML::ParserException& error) {
    // yaml-cpp has this text for its limit on depth.
    const bool is_too_deep = error.msg == YAML::ErrorMsg::BAD_FILE;
    status = InvalidArgument(
        Position(file_name, error.mark) +
        (is_too_deep ? "the YAML is nested too deeply" : "not valid YAML: " + error.msg));
  } catch (const YAML::Exception& error) {
    status = InvalidArgument(Position(file_name, error.mark) +
                             "this value has the wrong type: " + error.msg);
  }
  if (status.code() != StatusCode::kInvalidArgument) return status;
  if (const auto quote = UnclosedQuote(text))
    return InvalidArgument(Position(file_name, *quote) + "this quote is not closed");
  const std::string cause = FindInvisible(text, file_name);
  return cause.empty() ? status : InvalidArgument(cause + "\n" + Message(status));
}

std::optional<YAML::Mark> SecondDocument(const std::string& text) {
  std::istringstream stream(text);
  YAML::Parser parser(stream);
  Starts starts;
  parser.HandleNextDocument(starts);
  starts.last.reset();
  try {
    parser.HandleNextDocument(starts);
  } catch (const YAML::ParserException& error) {
    return starts.last.value_or(error.mark);
  }
  return starts.last;
}

Status RequireValue(const std::string& file_name, const YAML::Node& key, const YAML::Node& value) {
  if (!value.IsNull()) return OkStatus();
  return InvalidArgument(Position(file_name, key.Mark()) + key.Scalar() +
                         " has no value; give it one or remove the key");
}

Status WrongValue(const std::string& file_name, const YAML::Node& value, const std::string& key,
                  const std::string& expected) {
  std::string found = " has no value";
  if (value.IsScalar()) found = ": '" + value.Scalar() + "' is wrong";
  // It may be a private key.
  if (value.IsScalar() && value.Scalar().find('\n') != std::string::npos)
    found = " has several lines";
  if (value.IsSequence()) found = value.size() == 0 ? " is an empty list" : " is a list";
  if (value.IsMap()) found = " is a map";
  return InvalidArgument(Position(file_name, value.Mark()) + key + found + "; expected " +
                         expected);
}

Status ReadBool(const std::string& file_name, const YAML::Node& value, const std::string& key,
                bool* out) {
  if (YAML::convert<bool>::decode(value, *out)) return OkStatus();
  return WrongValue(file_name, value, key, "true or false");
}

}  // namespace drover::yaml
