#include "controller/cli/local/login.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <istream>
#include <nlohmann/json.hpp>
#include <system_error>

#include "common/base/files.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/render/text.h"

namespace drover::cli::local {
namespace {

constexpr std::streamsize kLongestPassword = 4096;
constexpr char kPasswordVariable[] = "OPENSEARCH_INITIAL_ADMIN_PASSWORD";

std::string SourceRecord(const LocalState& state, const std::string& cluster) {
  return state.Clusters() + "/" + cluster + ".password-source";
}

std::string FirstLine(std::istream& in) {
  std::string line(kLongestPassword, '\0');
  in.getline(line.data(), kLongestPassword);
  line.erase(line.find('\0'));
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

// As Compose reads it, except that no variable is expanded.
std::string EnvFileValue(std::string text) {
  text.erase(0, text.find_first_not_of(" \t"));
  if (text.starts_with('\'')) return text.substr(1, text.find('\'', 1) - 1);
  const bool is_quoted = text.starts_with('"');
  if (!is_quoted) text.erase(text.find_last_not_of(" \t", text.find(" #")) + 1);
  std::string value;
  for (size_t i = is_quoted ? 1 : 0; i < text.size() && !(is_quoted && text[i] == '"'); ++i) {
    const std::string two = text.substr(i, 2);
    if (two == "$$" || (is_quoted && (two == "\\\"" || two == "\\\\" || two == "\\$"))) ++i;
    value += text[i];
  }
  return value;
}

// The variables of an env file that may have the cluster's password. Those of other programs must
// not be sent to it.
std::map<std::string, std::string> PasswordVariables(std::string line, std::istream& in) {
  std::map<std::string, std::string> found;
  for (; in; line = FirstLine(in)) {
    if (line.starts_with("export ")) line.erase(0, line.find(' ') + 1);
    const size_t end = line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    if (end == std::string::npos || line[end] != '=') continue;
    const std::string name = line.substr(0, end);
    const std::string word = name.substr(0, name.find('_'));
    const bool is_ours = word == "OPENSEARCH" || word == "OS" || word == "INDEXER" ||
                         word == "ADMIN" || word == "PASSWORD";
    if (!is_ours || name.find("PASS") == std::string::npos) continue;
    if (name == kPasswordVariable) return {{name, EnvFileValue(line.substr(end + 1))}};
    found[name] = EnvFileValue(line.substr(end + 1));
  }
  return found;
}

// Empty if no running node of the cluster has one.
std::string PasswordInContainer(Session& session, const ClusterFile& file) {
  const Mode& mode = *session.local();
  const auto agent = FindProgram(session.env(), "drover-agent");
  const auto variables = ChildVariables(session.env(), mode.state);
  if (mode.path.empty() || !agent.ok() || !variables.ok()) return "";
  const auto output = RunProcess({*agent, "inspect", "--passwords", "--", mode.path}, *variables);
  const auto report = nlohmann::json::parse(output.value_or(ProcessOutput()).text, nullptr, false);
  if (!report.contains("passwords")) return "";
  for (const ServiceRef& node : file.members) {
    std::string password = report["passwords"].value(node.project + "/" + node.service, "");
    if (!password.empty()) return password;
  }
  return "";
}

StatusOr<std::string> StoreIfAccepted(Session& session, const std::string& cluster,
                                      const Login& login, const TryLogin& attempt) {
  const LocalState& state = session.local()->state;
  const std::string path = PasswordPath(state, cluster);
  for (const std::string& directory : {state.Passwords(), state.Clusters()}) {
    ::mkdir(directory.c_str(), 0700);
  }
  const StatusOr<std::string> before = ReadFile(path);
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, login.password + "\n", 0600));
  // A timer, or a file that was named earlier, would repeat it without end.
  if (session.env().CanAsk() && (login.source.empty() || !session.options().password_file.empty()))
    RetryPassword(session, path);
  const StatusOr<AccessError> refusal = attempt(login.user);
  if (refusal.ok() && refusal->text.empty()) {
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(SourceRecord(state, cluster), login.source, 0600));
    session.has_logged_in() = true;
    return login.user;
  }
  if (before.ok()) {
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, *before, 0600));
  } else {
    ::unlink(path.c_str());
  }
  DROVER_RETURN_IF_ERROR(refusal.status());
  return ExplainRefusal(cluster, login, *refusal);
}

}  // namespace

std::string AskPassword(Environment& env, const std::string& prompt) {
  env.hide_input(true);
  *env.err << Sanitize(prompt) << ": " << std::flush;
  std::string password = FirstLine(*env.in);
  env.hide_input(false);
  *env.err << "\n";
  return password;
}

StatusOr<Login> LoginFromFile(Session& session, const std::string& user, const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path);
  if (path != "-" && !file) return NotFound("cannot read the password file " + path);
  Login login{user, FirstLine(path == "-" ? *session.env().in : file)};
  if (path != "-" && IsFile(path)) {
    const auto variables = PasswordVariables(login.password, file);
    if (variables.size() > 1 || (variables.empty() && path.ends_with(".env") &&
                                 ReadFile(path).value_or("").find('=') != std::string::npos)) {
      return InvalidArgument("cannot tell which line of " + path + " has the password: name it " +
                             kPasswordVariable + ", or use a file with only the password");
    }
    if (!variables.empty()) login.password = variables.begin()->second;
  }
  if (login.password.empty()) {
    return InvalidArgument("the password file " + path + " has no password on its first line");
  }
  std::error_code ignored;
  if (path != "-" && IsFile(path)) login.source = std::filesystem::canonical(path, ignored);
  return login;
}

StatusOr<Login> LoginFromTerminal(Session& session, const std::string& cluster, Login login) {
  Environment& env = session.env();
  if (!env.CanAsk()) {
    return Unauthenticated("cluster " + cluster +
                           " requires a user and password, but there is no terminal to ask on: add "
                           "--user " +
                           login.user + " --password-file FILE");
  }
  if (session.options().user.empty()) {
    *env.err << "OpenSearch user for " << Sanitize(cluster) << " [" << Sanitize(login.user)
             << "]: " << std::flush;
    if (const std::string typed = FirstLine(*env.in); !typed.empty()) login.user = typed;
  }
  login.password = AskPassword(env, "Password of " + login.user);
  if (login.password.empty()) return Unauthenticated("no password was entered");
  return login;
}

Status ExplainRefusal(const std::string& cluster, const Login& login, const AccessError& refusal) {
  if (!refusal.IsOfLogin())
    return Unavailable("cannot examine cluster " + cluster + ": " + refusal.text);
  if (refusal.fault == v1::ACCESS_FAULT_PERMISSION) {
    return PermissionDenied("user " + login.user + " lacks a permission in cluster " + cluster +
                            ": " + refusal.text);
  }
  return Unauthenticated("cluster " + cluster + " refused user " + login.user +
                         " with the password " +
                         (login.source.empty() ? "given" : "in " + login.source) +
                         " (401): check both, and pass them with --user and --password-file");
}

void RetryPassword(Session& session, const std::string& password_file) {
  v1::RetryPasswordRequest request;
  request.set_password_file(password_file);
  Ask(session.connection().clusters(), &v1::ClusterService::Stub::RetryPassword, request)
      .IgnoreError();
}

bool IsRefusedLogin(const Status& status) {
  return status.code() == StatusCode::kUnauthenticated ||
         status.code() == StatusCode::kPermissionDenied;
}

std::string PasswordPath(const LocalState& state, const std::string& cluster) {
  return state.Passwords() + "/" + cluster + ".password";
}

bool HasStoredLogin(Session& session, const ClusterFile& file) {
  const GlobalOptions& options = session.options();
  if (!options.user.empty() && options.user != file.username) return false;
  if (!IsFile(options.password_file)) return options.password_file.empty();
  const StatusOr<Login> given = LoginFromFile(session, file.username, options.password_file);
  return given.ok() && ReadFile(file.password_file).value_or("") == given->password + "\n";
}

bool SkipsLogin(Session& session, const std::string& cluster) {
  const Mode& mode = *session.local();
  return !mode.asks_for_password && session.options().user.empty() &&
         session.options().password_file.empty() &&
         !IsFile(ReadFile(SourceRecord(mode.state, cluster)).value_or(""));
}

StatusOr<std::string> LogIn(Session& session, const ClusterFile& file, const std::string& last_user,
                            const TryLogin& attempt) {
  const LocalState& state = session.local()->state;
  const std::string& cluster = file.name;
  const GlobalOptions& options = session.options();
  const std::string user = !options.user.empty() ? options.user
                           : !last_user.empty()  ? last_user
                                                 : "admin";
  if (!options.password_file.empty()) {
    DROVER_ASSIGN_OR_RETURN(const Login login, LoginFromFile(session, user, options.password_file));
    return StoreIfAccepted(session, cluster, login, attempt);
  }
  const std::string source = ReadFile(SourceRecord(state, cluster)).value_or("");
  if (user == last_user && IsFile(source)) {
    const StatusOr<Login> login = LoginFromFile(session, user, source);
    StatusOr<std::string> stored =
        login.ok() ? StoreIfAccepted(session, cluster, *login, attempt) : login.status();
    if (stored.ok() || !session.env().CanAsk()) return stored;
    session.Say(Message(stored.status()), Tone::kWarn);
  }
  const std::string initial =
      user == "admin" && session.env().CanAsk() ? PasswordInContainer(session, file) : "";
  if (!initial.empty() &&
      session.Confirm(
          std::string("Log in as admin with the container's ") + kPasswordVariable + "?", false)) {
    StatusOr<std::string> stored = StoreIfAccepted(session, cluster, {user, initial}, attempt);
    if (stored.status().code() != StatusCode::kUnauthenticated) return stored;
    session.Say("The cluster has refused it: admin has another password.", Tone::kWarn);
  }
  DROVER_ASSIGN_OR_RETURN(const Login login, LoginFromTerminal(session, cluster, {user, ""}));
  return StoreIfAccepted(session, cluster, login, attempt);
}

}  // namespace drover::cli::local
