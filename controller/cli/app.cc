#include "controller/cli/app.h"

#include <algorithm>
#include <map>
#include <memory>

#include "controller/cli/backup/backup.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/completion.h"
#include "controller/cli/controller_protocol.h"
#include "controller/cli/examples.h"
#include "controller/cli/help.h"
#include "controller/cli/local/default_mode.h"
#include "controller/cli/local/local.h"
#include "controller/cli/local/supervisor.h"
#include "controller/cli/session.h"
#include "controller/cli/suggest.h"

namespace drover::cli {
namespace {

const std::map<std::string, Format> kFormats = {{"table", Format::kTable},
                                                {"json", Format::kJson},
                                                {"yaml", Format::kYaml},
                                                {"ndjson", Format::kNdjson}};

struct LocalArgs {
  std::string shell;
};

void AddGlobals(ArgParser& app, GlobalOptions& options) {
  app.add_option("--context", options.context, "Use this controller from contexts.yaml")
      ->type_name("CONTEXT");
  app.add_option("--address", options.address, "Controller address: unix:///path or host:port")
      ->type_name("ADDRESS");
  app.add_option("--ca", options.ca, "CA certificate (PEM), for host:port")->type_name("FILE");
  app.add_option("--certificate", options.certificate, "Client certificate (PEM), for host:port")
      ->type_name("FILE");
  app.add_option("--key", options.key, "Client key (PEM), for host:port")->type_name("FILE");
  app.add_option_function(
         "-o,--output",
         [&options](const std::string& name) -> std::string {
           const auto found = kFormats.find(name);
           if (found == kFormats.end()) {
             return "`" + name + "` is not an output format; expected table, json, yaml or ndjson";
           }
           options.format = found->second;
           return "";
         },
         "table (default), json, yaml; ndjson for events and watches")
      ->type_name("FORMAT");
  app.add_option_function(
         "--timeout",
         [&options](const std::string& text) -> std::string {
           options.timeout = ParseDuration(text);
           if (options.timeout && options.timeout->count() != 0) return "";
           return "`" + text + "` is not a duration; for example 30s, 15m, 1h30m";
         },
         "Time limit for a request or a watch")
      ->type_name("DURATION");
  app.add_flag("--no-color", options.no_color, "Disable colors");
  app.add_flag("-v,--verbose", options.verbose,
               "Show every step and check, and gRPC error details");
}

Exit PrintVersion(Session& session, const LocalArgs&) {
  *session.env().out << "drover " << session.env().version << "\n";
  return Exit::kOk;
}

Exit PrintCompletion(Session& session, const LocalArgs& args) {
  const StatusOr<std::string> script = CompletionScript(args.shell);
  if (!script.ok()) return session.Fail(script.status());
  *session.env().out << *script;
  return Exit::kOk;
}

void OnRunLocally(ArgParser* sub, Command& selected, const std::shared_ptr<LocalArgs>& args,
                  Exit (*run)(Session&, const LocalArgs&)) {
  sub->callback([&selected, args, run] {
    selected.run = [args, run](Session& session) { return run(session, *args); };
    selected.local = true;
  });
}

void AddCommands(ArgParser& app, Command& selected) {
  AddStatus(app, selected);
  AddHosts(app, selected);
  AddToken(app, selected);
  AddOperators(app, selected);
  AddWeb(app, selected);
  AddController(app, selected);
  AddMetrics(app, selected);
  AddClusters(app, selected);
  AddOutdated(app, selected);
  AddPlans(app, selected);
  AddRollBack(app, selected);
  AddRepair(app, selected);
  AddBackup(app, selected);
  AddBackupRestore(app, selected);
  AddIndexes(app, selected);
  AddRollouts(app, selected);
  AddSnapshots(app, selected);
  AddLeftovers(app, selected);
  AddRehearsals(app, selected);
  AddEvents(app, selected);
  AddLogs(app, selected);
  auto args = std::make_shared<LocalArgs>();
  ArgParser* sub = app.add_subcommand("completion", "Print a shell completion script");
  AddName(sub, "shell", args->shell, "SHELL", "bash, zsh or fish");
  OnRunLocally(sub, selected, args, &PrintCompletion);
  OnRunLocally(app.add_subcommand("version", "Print the version"), selected, args, &PrintVersion);
}

// Scripts pass --yes without knowing which commands ask.
void AcceptYesEverywhere(ArgParser& app) {
  const auto commands = app.Subcommands();
  for (ArgParser* command : commands) AcceptYesEverywhere(*command);
  if (commands.empty() && app.get_option("--yes") == nullptr) {
    app.add_flag("-y,--yes")->Hide();
  }
}

void AddExamples(ArgParser& app, const std::string& command) {
  app.footer(GlobalOptionsSection(command) + ExampleFooter(command) +
             (command == "drover" ? "\n\n" + ReferenceSections() : ""));
  for (ArgParser* sub : app.Subcommands()) {
    AddExamples(*sub, command + " " + sub->get_name());
  }
}

std::string UnknownOption(const ArgParser& app, const ArgParser& at) {
  std::vector<std::string> known;
  for (const ArgParser* one : {&at, &app}) {
    for (const ArgOption* option : one->Options()) {
      for (const std::string& name : option->LongNames()) known.push_back(name);
    }
  }
  for (const std::string& word : app.Unused()) {
    if (word.size() < 2 || word[0] != '-') continue;
    const std::string option = word.substr(0, word.find('='));
    if (option == "--to" && at.get_name() == "rollback")
      return "a rollback takes no version: it returns to the one before the upgrade";
    const std::string nearest = Nearest(option == "--plan" ? "--dry-run" : option, known);
    if (nearest == option) return option + " must follow the command";
    return "unknown option `" + option + "`" +
           (nearest.empty() ? "" : "; did you mean `" + nearest + "`?");
  }
  return "";
}

// For a word that is no command of the program itself, but that people expect to be one.
std::string CommandMeantBy(const ArgParser& app, const std::string& word) {
  if (word == "update") return "upgrade";
  if (word == "downgrade" || word == "undo") return "rollback";
  if (word == "start") return "repair";
  if (word == "list" || word == "ls" || word == "show") return "status";
  for (const char* group : {"rollout", "cluster", "host"}) {
    if (app.get_subcommand(group)->get_subcommand(word) != nullptr) return group + (" " + word);
  }
  return "";
}

std::string Suggestion(ArgParser& app) {
  const ArgParser* at = &app.Innermost();
  std::vector<std::string> known;
  for (const ArgParser* sub : at->Subcommands()) {
    known.push_back(sub->get_name());
  }
  if (known.empty()) return UnknownOption(app, *at);
  for (const std::string& word : app.Unused()) {
    if (word.empty() || word[0] == '-') continue;
    std::string text = "unknown command `" + word + "`";
    std::string nearest = at == &app ? CommandMeantBy(app, word) : "";
    if (nearest.empty()) nearest = Nearest(word == "list" ? "ls" : word, known);
    if (!nearest.empty()) return text + "; did you mean `" + nearest + "`?";
    if (at == &app) return text;
    for (size_t i = 0; i < known.size(); ++i)
      text += (i == 0 ? "; expected one of " : ", ") + known[i];
    return text;
  }
  return UnknownOption(app, *at);
}

// Empty unless the command lacks a positional argument.
std::string MissingArgument(const ArgParser& at, const ParseStop& stop,
                            const std::string& command) {
  for (const ArgOption* option : at.Options()) {
    if (!option->IsPositional() || option->count() > 0) continue;
    if (option->TypeName() == "CLUSTER" || option->TypeName() == "ROLLOUT")
      return "name a cluster, or a project's directory on this host: " + command + " .";
    if (!stop.text.starts_with('-')) return option->TypeName() + " is missing";
  }
  return "";
}

Exit ExplainParseError(ArgParser& app, const ParseStop& stop, bool wants_whole_help,
                       Environment& env) {
  const ArgParser* at = &app.Innermost();
  std::string command = "drover";
  for (const ArgParser* sub = &app; sub != at;) {
    sub = sub->ParsedSubcommand();
    command += " " + sub->get_name();
  }
  const bool may_mean_to =
      stop.kind == ParseStop::Kind::kMisplacedVersion && at->get_option("--to") != nullptr;
  std::string suggestion = may_mean_to ? stop.text + "; did you mean `--to`?" : Suggestion(app);
  if (stop.kind == ParseStop::Kind::kHelpOrVersion && (!wants_whole_help || suggestion.empty())) {
    const bool is_short = !wants_whole_help && app.get_option("--version")->count() == 0 &&
                          !ShortHelp(command).empty();
    *env.out << (is_short ? ShortHelp(command) : stop.text);
    return Exit::kOk;
  }
  if (suggestion.empty() && stop.kind == ParseStop::Kind::kMissingArgument) {
    // `drover`, or `drover cluster`: what there is below it is the question.
    if (at->RequiresSubcommand()) {
      *env.err << (at == &app ? ShortHelp(command) : app.help());
      return Exit::kError;
    }
    suggestion = MissingArgument(*at, stop, command);
  }
  *env.err << "error: " << (suggestion.empty() ? stop.text : suggestion) << "\n"
           << "see: " << command << " --help\n";
  return Exit::kError;
}

// `drover help`, `drover help all` and `drover help COMMAND`.
Exit PrintHelp(ArgParser& app, std::vector<std::string> words, Environment& env) {
  const bool wants_whole_help = !words.empty();
  if (std::ranges::count(words, "all") + std::ranges::count(words, "help") > 0) words.clear();
  words.emplace_back("--help");
  return ExplainParseError(app, app.Parse(words).value_or(ParseStop()), wants_whole_help, env);
}

std::unique_ptr<ArgParser> MakeApp(GlobalOptions& options, Command& selected,
                                   const std::string& version) {
  auto app = std::make_unique<ArgParser>(kDescription, "drover");
  // Global options may stand anywhere on the line.
  app->fallthrough();
  app->require_subcommand(1);
  app->set_version_flag("--version", "drover " + version);
  AddGlobals(*app, options);
  AddCommands(*app, selected);
  local::AddOptions(*app, options, selected.needs);
  AcceptYesEverywhere(*app);
  GroupOptions(*app);
  AddExamples(*app, "drover");
  return app;
}

// Quick, and silent whatever goes wrong: it runs while somebody types.
Exit CompleteWords(std::vector<std::string> words, Environment& env) {
  if (!words.empty() && words.front() == "--") words.erase(words.begin());
  GlobalOptions options;
  Command unused;
  const std::unique_ptr<ArgParser> app = MakeApp(options, unused, "");
  // The line being typed may choose the controller.
  for (size_t i = 0; i + 2 < words.size(); ++i) {
    if (words[i] == "--address") options.address = words[i + 1];
    if (words[i] == "--context") options.context = words[i + 1];
  }
  // Completion starts nothing: it finds names only while the local controller runs.
  if (std::find(words.begin(), words.end(), "--local") != words.end() ||
      local::IsSingleHost(env, options)) {
    options.address = "unix://" + local::StateOf(env).Socket();
  }
  const NameSource names = [&](const std::string& type, const std::vector<std::string>& before) {
    std::vector<std::string> found;
    if (type == "CONTEXT") return found;
    const StatusOr<Target> target = ChooseTarget(options, env.variable);
    if (!target.ok()) return found;
    const StatusOr<std::unique_ptr<Connection>> connection = Connection::Open(*target);
    return connection.ok() ? LiveNames(**connection, type, before) : found;
  };
  for (const std::string& word : Complete(*app, words, names)) *env.out << word << "\n";
  return Exit::kOk;
}

// What a command does not take falls through to its group, which would ignore it.
Status CheckNothingFellThrough(const ArgParser& app) {
  for (const ArgParser* group = app.ParsedSubcommand(); group->ParsedSubcommand() != nullptr;
       group = group->ParsedSubcommand()) {
    for (const ArgOption* option : group->Options()) {
      if (option->count() == 0) continue;
      return InvalidArgument(
          "drover " + group->get_name() + " " + app.Innermost().get_name() + " does not take `" +
          (option->IsPositional() ? option->LastValue() : option->LongNames().front()) +
          "`; nothing was done");
    }
  }
  return OkStatus();
}

// `plan -o json` means a format to most people, but would write a file of that name.
Status CheckOutFile(const std::vector<std::string>& arguments) {
  for (size_t i = 0; i + 1 < arguments.size(); ++i) {
    if (arguments[i] != "-o" || kFormats.count(arguments[i + 1]) == 0) continue;
    const auto before = [&](const char* word) {
      const auto end = arguments.begin() + static_cast<std::ptrdiff_t>(i);
      return std::find(arguments.begin(), end, word) != end;
    };
    const bool is_plan = arguments[arguments.front() == "--local" ? 1 : 0] == "plan";
    if ((before("plan") && is_plan) || before("discover")) {
      return InvalidArgument("here -o names a file; for " + arguments[i + 1] +
                             " on stdout use --output " + arguments[i + 1]);
    }
  }
  return OkStatus();
}

}  // namespace

Exit Run(const std::vector<std::string>& arguments, Environment& env) {
  if (!arguments.empty() && arguments.front() == "__complete") {
    return CompleteWords({arguments.begin() + 1, arguments.end()}, env);
  }
  if (!arguments.empty() && arguments.front() == local::kSuperviseCommand) {
    return local::Supervise(env);
  }
  GlobalOptions options;
  Command selected;
  const std::unique_ptr<ArgParser> app = MakeApp(options, selected, env.version);
  if (!arguments.empty() && arguments.front() == "help")
    return PrintHelp(*app, {arguments.begin() + 1, arguments.end()}, env);
  if (const auto stop = app->Parse(arguments)) {
    if (std::ranges::count(app->Unused(), "help") == 0)
      return ExplainParseError(*app, *stop, false, env);
    std::vector<std::string> words = arguments;  // as in `drover host help add`
    std::erase(words, "help");
    return PrintHelp(*MakeApp(options, selected, env.version), words, env);
  }
  for (const ArgParser* command : app->Subcommands()) env.commands.insert(command->get_name());
  Session offline(env, options, nullptr);
  for (const Status& usage : {CheckNothingFellThrough(*app), CheckOutFile(arguments)}) {
    if (!usage.ok()) return offline.Fail(usage);
  }
  if (selected.local) {
    // `version` and `completion` use none, but a wrapper may pass them to every command.
    for (const ArgOption* option : app->Options()) {
      if (option->count() > 0 && option->TakesValue() &&
          app->ParsedSubcommand() == &app->Innermost())
        offline.Say("warning: this command does not use " + option->LongNames().front(),
                    Tone::kWarn);
    }
    return selected.run(offline);
  }
  if (const auto exit =
          local::RunIfLocal(env, options, *app, selected.needs, arguments, selected.run))
    return *exit;
  const StatusOr<Target> target = ChooseTarget(options, env.variable);
  if (!target.ok()) return offline.Fail(target.status());
  const StatusOr<std::unique_ptr<Connection>> connection = Connection::Open(*target);
  if (!connection.ok()) return offline.Fail(connection.status());
  Session session(env, options, connection->get());
  return RunUnlessControllerIsOlder(session, selected.run);
}

}  // namespace drover::cli
