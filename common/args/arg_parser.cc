#include "common/args/arg_parser.h"

#include <CLI/CLI.hpp>
#include <map>
#include <sstream>

#include "common/args/help_formatter.h"

namespace drover {

using std::string;
using std::string_view;

ArgOption* ArgOption::description(string_view text) {
  option_->description(string(text));
  return this;
}

ArgOption* ArgOption::type_name(string_view name) {
  option_->type_name(string(name));
  return this;
}

ArgOption* ArgOption::envname(string_view variable) {
  option_->envname(string(variable));
  return this;
}

ArgOption* ArgOption::capture_default_str() {
  option_->capture_default_str();
  return this;
}

ArgOption* ArgOption::required(bool value) {
  option_->required(value);
  return this;
}

ArgOption* ArgOption::delimiter(char separator) {
  option_->delimiter(separator);
  return this;
}

ArgOption* ArgOption::allow_extra_args(bool value) {
  option_->allow_extra_args(value);
  return this;
}

ArgOption* ArgOption::trigger_on_parse() {
  option_->trigger_on_parse();
  return this;
}

ArgOption* ArgOption::needs(const ArgOption* other) {
  option_->needs(other->option_);
  return this;
}

void ArgOption::remove_needs(const ArgOption* other) { option_->remove_needs(other->option_); }

ArgOption* ArgOption::excludes(const ArgOption* other) {
  option_->excludes(other->option_);
  return this;
}

ArgOption* ArgOption::check(const ArgCheck& problem) {
  option_->check(problem);
  return this;
}

size_t ArgOption::count() const { return option_->count(); }

ArgOption* ArgOption::group(string_view heading) {
  option_->group(string(heading));
  return this;
}

ArgOption* ArgOption::Hide() {
  option_->group("");
  return this;
}

ArgOption* ArgOption::Repeatable() {
  option_->expected(1)->allow_extra_args(false)->take_all();
  return this;
}

ArgOption* ArgOption::OneOf(std::initializer_list<const char*> values) {
  option_->check(CLI::IsMember(std::vector<string>(values.begin(), values.end())));
  return this;
}

ArgOption* ArgOption::InRange(int least, int most) {
  option_->check(CLI::Range(least, most));
  return this;
}

ArgOption* ArgOption::InUnlistedRange(int least, int most) {
  option_->check(CLI::Range(least, most).description(""));
  return this;
}

ArgOption* ArgOption::ExistingDirectory() {
  option_->check(CLI::ExistingDirectory);
  return this;
}

bool ArgOption::IsHidden() const { return option_->get_group().empty(); }
bool ArgOption::IsPositional() const { return option_->get_positional(); }
bool ArgOption::TakesValue() const { return option_->get_items_expected_max() > 0; }

string ArgOption::TypeName() const {
  // CLI11 appends the checks: "STRATEGY:{rolling,full}".
  const string full = option_->get_type_name();
  return full.substr(0, full.find(':'));
}

std::vector<string> ArgOption::LongNames() const {
  std::vector<string> names = option_->get_lnames();
  for (string& name : names) name.insert(0, "--");
  return names;
}

string ArgOption::LastValue() const { return count() == 0 ? "" : option_->results().back(); }

void ArgOption::ReplaceValue(const string& value) {
  option_->clear();
  option_->add_result(value);
  option_->run_callback();
}

struct ArgParser::State {
  std::unique_ptr<CLI::App> root;  // null in a subcommand
  std::vector<std::unique_ptr<ArgParser>> subcommands;
  std::map<CLI::Option*, ArgOption> options;
  std::vector<std::function<string()>> validators;
};

ArgParser::ArgParser(string_view description, string_view name)
    : state_(new State{std::make_unique<CLI::App>(string(description), string(name)), {}, {}, {}}),
      app_(state_->root.get()) {
  app_->formatter(std::make_shared<HelpFormatter>());
}

ArgParser::ArgParser(CLI::App* subcommand) : state_(new State), app_(subcommand) {}

ArgParser::~ArgParser() = default;

ArgOption* ArgParser::Wrap(CLI::Option* option) const {
  return option == nullptr ? nullptr : &state_->options.try_emplace(option, option).first->second;
}

ArgParser* ArgParser::add_subcommand(string_view name, string_view help) {
  CLI::App* const subcommand = app_->add_subcommand(string(name), string(help));
  return state_->subcommands.emplace_back(new ArgParser(subcommand)).get();
}

ArgOption* ArgParser::add_option(string_view name, string& value, string_view help) {
  return Wrap(app_->add_option(string(name), value, string(help)));
}

ArgOption* ArgParser::add_option(string_view name, std::vector<string>& values, string_view help) {
  return Wrap(app_->add_option(string(name), values, string(help)));
}

ArgOption* ArgParser::add_option(string_view name, std::optional<string>& value, string_view help) {
  return Wrap(app_->add_option(string(name), value, string(help)));
}

ArgOption* ArgParser::add_option(string_view name, int& value, string_view help) {
  return Wrap(app_->add_option(string(name), value, string(help)));
}

ArgOption* ArgParser::add_option(string_view name, uint32_t& value, string_view help) {
  return Wrap(app_->add_option(string(name), value, string(help)));
}

ArgOption* ArgParser::add_option(string_view name, uint64_t& value, string_view help) {
  return Wrap(app_->add_option(string(name), value, string(help)));
}

ArgOption* ArgParser::add_option_function(string_view name, const ArgCheck& read,
                                          string_view help) {
  // Of "-o,--output", an error names the last.
  const auto take = [read, last = string(name.substr(name.rfind(',') + 1))](const string& value) {
    const string problem = read(value);
    if (!problem.empty()) throw CLI::ValidationError(last, problem);
  };
  return Wrap(app_->add_option_function<string>(string(name), take, string(help)));
}

ArgOption* ArgParser::add_flag(string_view name) { return Wrap(app_->add_flag(string(name))); }

ArgOption* ArgParser::add_flag(string_view name, bool& value, string_view help) {
  return Wrap(app_->add_flag(string(name), value, string(help)));
}

ArgOption* ArgParser::add_flag_callback(string_view name, const std::function<void()>& given,
                                        string_view help) {
  return Wrap(app_->add_flag_callback(string(name), given, string(help)));
}

void ArgParser::set_version_flag(string_view name, string_view version) {
  app_->set_version_flag(string(name), string(version));
}

void ArgParser::footer(string_view text) { app_->footer(string(text)); }
void ArgParser::fallthrough() { app_->fallthrough(); }
void ArgParser::require_subcommand(size_t count) { require_subcommand(count, count); }
void ArgParser::require_subcommand(size_t least, size_t most) {
  app_->require_subcommand(least, most);
}
void ArgParser::callback(const std::function<void()>& selected) { app_->callback(selected); }

void ArgParser::Validate(const std::function<string()>& problem) {
  state_->validators.push_back(problem);
  app_->parse_complete_callback([this] {
    for (const auto& validator : state_->validators) {
      if (const string text = validator(); !text.empty()) throw CLI::ValidationError(text);
    }
  });
}

// It falls through to the program, which would exit with 0 without running the command.
string ArgParser::MisplacedVersion() const {
  const CLI::Option* version = app_->get_version_ptr();
  if (version == nullptr || version->count() == 0 || ParsedSubcommand() == nullptr) return "";
  return version->get_name() + " prints Drover's own version, and cannot be used with a command";
}

std::optional<ParseStop> ArgParser::Parse(const std::vector<string>& arguments) {
  try {
    // CLI11 takes them in reverse order.
    app_->parse(std::vector<string>(arguments.rbegin(), arguments.rend()));
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    if (const string text = MisplacedVersion(); !text.empty())
      return ParseStop{ParseStop::Kind::kMisplacedVersion, text};
    if (dynamic_cast<const CLI::RequiredError*>(&error) != nullptr)
      return ParseStop{ParseStop::Kind::kMissingArgument, error.what()};
    if (error.get_exit_code() != 0) return ParseStop{ParseStop::Kind::kInvalid, error.what()};
    std::ostringstream text;
    app_->exit(error, text, text);
    return ParseStop{ParseStop::Kind::kHelpOrVersion, text.str()};
  }
}

std::optional<int> ArgParser::ParseOrExplain(int argc, const char* const* argv, int error_status) {
  try {
    app_->parse(argc, argv);
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    const string misplaced = MisplacedVersion();
    const int status =
        misplaced.empty() ? app_->exit(error) : app_->exit(CLI::ValidationError(misplaced));
    return status == 0 ? 0 : error_status;
  }
}

const string& ArgParser::get_name() const { return app_->get_name(); }
string ArgParser::help() const { return app_->help(); }
bool ArgParser::parsed() const { return app_->parsed(); }
bool ArgParser::RequiresSubcommand() const { return app_->get_require_subcommand_min() > 0; }
std::vector<string> ArgParser::Unused() const { return app_->remaining(true); }

std::vector<ArgOption*> ArgParser::Options() const {
  std::vector<ArgOption*> options;
  for (CLI::Option* option : app_->get_options()) options.push_back(Wrap(option));
  return options;
}

std::vector<ArgParser*> ArgParser::Subcommands() const {
  std::vector<ArgParser*> all;
  all.reserve(state_->subcommands.size());
  for (const auto& subcommand : state_->subcommands) all.push_back(subcommand.get());
  return all;
}

ArgOption* ArgParser::get_option(string_view name) const {
  return Wrap(app_->get_option_no_throw(string(name)));
}

ArgParser* ArgParser::get_subcommand(string_view name) const {
  for (const auto& subcommand : state_->subcommands) {
    if (subcommand->get_name() == name) return subcommand.get();
  }
  return nullptr;
}

ArgParser* ArgParser::ParsedSubcommand() const {
  const std::vector<CLI::App*> parsed = app_->get_subcommands();
  return parsed.empty() ? nullptr : get_subcommand(parsed.front()->get_name());
}

const ArgParser& ArgParser::Innermost() const {
  const ArgParser* const subcommand = ParsedSubcommand();
  return subcommand == nullptr ? *this : subcommand->Innermost();
}

}  // namespace drover
