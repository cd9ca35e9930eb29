// Command-line parsing for all programs. CLI11 does the work, but is slow to compile, so only
// arg_parser.cc includes it. Methods in lower case mean what those of CLI::App and CLI::Option do.
#ifndef DROVER_COMMON_ARGS_ARG_PARSER_H_
#define DROVER_COMMON_ARGS_ARG_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace drover {

// Returns what is wrong with a value, or an empty string.
using ArgCheck = std::function<std::string(const std::string& value)>;

// An option, flag or positional argument, owned by its parser.
class ArgOption {
 public:
  explicit ArgOption(CLI::Option* option) : option_(option) {}

  ArgOption* description(std::string_view text);
  ArgOption* type_name(std::string_view name);
  ArgOption* group(std::string_view heading);
  ArgOption* envname(std::string_view variable);
  ArgOption* capture_default_str();
  ArgOption* required(bool value = true);
  ArgOption* delimiter(char separator);
  ArgOption* allow_extra_args(bool value);
  ArgOption* trigger_on_parse();
  ArgOption* needs(const ArgOption* other);
  void remove_needs(const ArgOption* other);
  ArgOption* excludes(const ArgOption* other);
  ArgOption* check(const ArgCheck& problem);
  size_t count() const;

  // Leaves the option out of the help and of completion.
  ArgOption* Hide();
  // Each occurrence takes exactly one value, and all are kept.
  ArgOption* Repeatable();
  ArgOption* OneOf(std::initializer_list<const char*> values);
  // The bounds are inclusive.
  ArgOption* InRange(int least, int most);
  // The same, but the help does not show the range.
  ArgOption* InUnlistedRange(int least, int most);
  ArgOption* ExistingDirectory();

  bool IsHidden() const;
  bool IsPositional() const;
  bool TakesValue() const;
  // As given to type_name.
  std::string TypeName() const;
  // With their dashes: "--output".
  std::vector<std::string> LongNames() const;
  // Empty if the option was not given.
  std::string LastValue() const;
  // After parsing: as if `value` had been given instead.
  void ReplaceValue(const std::string& value);

 private:
  CLI::Option* const option_;
};

// Why a command line selects nothing to run.
struct ParseStop {
  enum class Kind { kHelpOrVersion, kMissingArgument, kMisplacedVersion, kInvalid };
  Kind kind = Kind::kInvalid;
  // For kHelpOrVersion, what to print.
  std::string text;
};

// A program or one of its subcommands. It owns its options and subcommands. Variables that receive
// values must outlive the parsing.
class ArgParser {
 public:
  // Without a name, the help shows argv[0].
  explicit ArgParser(std::string_view description, std::string_view name = "");
  ~ArgParser();
  ArgParser(const ArgParser&) = delete;
  ArgParser& operator=(const ArgParser&) = delete;

  ArgParser* add_subcommand(std::string_view name, std::string_view help);
  ArgOption* add_option(std::string_view name, std::string& value, std::string_view help = "");
  ArgOption* add_option(std::string_view name, std::vector<std::string>& values,
                        std::string_view help);
  ArgOption* add_option(std::string_view name, std::optional<std::string>& value,
                        std::string_view help);
  ArgOption* add_option(std::string_view name, int& value, std::string_view help);
  ArgOption* add_option(std::string_view name, uint32_t& value, std::string_view help);
  ArgOption* add_option(std::string_view name, uint64_t& value, std::string_view help);
  // `read` stores the value, or returns what is wrong with it.
  ArgOption* add_option_function(std::string_view name, const ArgCheck& read,
                                 std::string_view help);
  ArgOption* add_flag(std::string_view name);
  ArgOption* add_flag(std::string_view name, bool& value, std::string_view help);
  ArgOption* add_flag_callback(std::string_view name, const std::function<void()>& given,
                               std::string_view help);
  void set_version_flag(std::string_view name, std::string_view version);
  void footer(std::string_view text);
  void fallthrough();
  void require_subcommand(size_t count);
  void require_subcommand(size_t least, size_t most);
  void callback(const std::function<void()>& selected);
  // Runs when this command's arguments are parsed. A result that is not empty refuses them.
  void Validate(const std::function<std::string()>& problem);

  // `arguments` do not include the program's name. Prints nothing.
  std::optional<ParseStop> Parse(const std::vector<std::string>& arguments);
  // Prints the help, the version or an error, and returns the exit status, if the program must end.
  std::optional<int> ParseOrExplain(int argc, const char* const* argv, int error_status);

  const std::string& get_name() const;
  std::string help() const;
  bool parsed() const;
  bool RequiresSubcommand() const;
  // The words that no option or subcommand took.
  std::vector<std::string> Unused() const;

  // In the order of the help, --help and --version included.
  std::vector<ArgOption*> Options() const;
  std::vector<ArgParser*> Subcommands() const;
  // These return null if there is none.
  ArgOption* get_option(std::string_view name) const;
  ArgParser* get_subcommand(std::string_view name) const;
  ArgParser* ParsedSubcommand() const;
  // The innermost command that the command line names; this one if it names none.
  const ArgParser& Innermost() const;

 private:
  struct State;
  explicit ArgParser(CLI::App* subcommand);
  ArgOption* Wrap(CLI::Option* option) const;
  // The error if the version flag was given with a command; otherwise empty.
  std::string MisplacedVersion() const;

  const std::unique_ptr<State> state_;
  CLI::App* const app_;
};

}  // namespace drover

#endif  // DROVER_COMMON_ARGS_ARG_PARSER_H_
