// Keeps the layout of --help the same with every version of CLI11. Version 2.5 and later wrap
// examples, which then cannot be pasted, and rename the headings that the man pages are made from.
#ifndef DROVER_COMMON_ARGS_HELP_FORMATTER_H_
#define DROVER_COMMON_ARGS_HELP_FORMATTER_H_

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <vector>

namespace drover {

class HelpFormatter : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode /*mode*/) const override {
    std::string usage = "Usage: " + name + " [OPTIONS]";
    std::string positionals;
    for (const CLI::Option* option : app->get_options()) {
      if (!option->get_positional()) continue;
      const std::string word = ValueName(option) + (option->get_expected_max() > 1 ? "..." : "");
      usage += option->get_required() ? " " + word : " [" + word + "]";
      if (!option->get_group().empty()) positionals += OptionRow(option);
    }
    std::string commands;
    for (const CLI::App* command : app->get_subcommands({})) {
      commands += Row(command->get_name(), command->get_description());
    }
    if (!commands.empty())
      usage += app->get_require_subcommand_min() > 0 ? " SUBCOMMAND" : " [SUBCOMMAND]";
    const std::string footer = app->get_footer();
    return app->get_description() + "\n" + usage + "\n" + Section("Arguments", positionals) +
           OptionSections(app) + Section("Subcommands", commands) + "\n" +
           (footer.empty() ? "" : footer + "\n");
  }

 private:
  static std::string Section(const std::string& heading, const std::string& rows) {
    return rows.empty() ? "" : "\n" + heading + ":\n" + rows;
  }

  // CLI11 appends the checks to the type: "STRATEGY:{rolling,full}".
  static std::string ValueName(const CLI::Option* option) {
    std::string name = option->get_type_name();
    const size_t choices = name.find(":{");
    if (choices == std::string::npos) return name.substr(0, name.find(':'));
    name = name.substr(choices + 2, name.find('}') - choices - 2);
    std::ranges::replace(name, ',', '|');
    return name;
  }

  static std::string Row(const std::string& term, const std::string& description) {
    constexpr size_t kColumn = 30;
    const std::string next_line = "\n" + std::string(kColumn, ' ');
    std::string row = "  " + term;
    if (row.size() < kColumn) {
      row.resize(kColumn, ' ');
    } else if (!description.empty()) {
      row += next_line;
    }
    for (const char c : description) row += c == '\n' ? next_line : std::string(1, c);
    return row + "\n";
  }

  std::string OptionRow(const CLI::Option* option) const {
    std::string term = option->get_positional() ? "" : make_option_name(option, false);
    std::string description = option->get_description();
    if (option->get_items_expected_max() > 0) term += (term.empty() ? "" : " ") + ValueName(option);
    if (!option->get_default_str().empty())
      description += " (default " + option->get_default_str() + ")";
    if (!option->get_envname().empty()) description += " (variable " + option->get_envname() + ")";
    if (option->get_required() && !option->get_positional()) description += " (required)";
    return Row(term, description);
  }

  std::string OptionSections(const CLI::App* app) const {
    const std::vector<std::string> groups = app->get_groups();
    std::string text;
    for (const std::string& group : groups) {
      std::string rows;
      for (const CLI::Option* option : app->get_options()) {
        if (option->get_group() == group && !option->get_positional()) rows += OptionRow(option);
      }
      if (group.empty() || rows.empty()) continue;
      text += Section(group == "OPTIONS" ? "Options" : group, rows);
      if (group != groups.back()) text += "\n";
    }
    return text;
  }
};

}  // namespace drover

#endif  // DROVER_COMMON_ARGS_HELP_FORMATTER_H_
