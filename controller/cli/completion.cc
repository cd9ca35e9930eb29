#include "controller/cli/completion.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "controller/cli/answers.h"
#include "drover/control/v1/access.grpc.pb.h"

namespace drover::cli {
namespace {

// Nobody waits longer for a word.
constexpr Millis kPatience{500};

constexpr char kBash[] = R"(# drover completion for bash: source <(drover completion bash)
_drover() {
  local IFS=$'\n' word words=() last=-1 glued=
  # To bash env=prod is three words, and it completes the one behind the "=".
  for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
    if ((last >= 0)) && [[ $word == = || $glued ]]; then words[last]+=$word; else words[++last]=$word; fi
    [[ $word == = ]] && glued=1 || glued=
  done
  COMPREPLY=($(drover __complete -- "${words[@]}" 2>/dev/null))
  [[ ${words[last]} == *=* ]] && COMPREPLY=("${COMPREPLY[@]#"${words[last]%=*}="}")
}
complete -o default -F _drover drover
)";

constexpr char kZsh[] = R"(#compdef drover
# drover completion for zsh: source <(drover completion zsh)
_drover() {
  local -a candidates
  candidates=("${(@f)$(drover __complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  candidates=(${candidates:#})
  if (( ${#candidates} )); then
    compadd -- "${candidates[@]}"
  else
    _files
  fi
}
compdef _drover drover
)";

constexpr char kFish[] = R"(# drover completion for fish: drover completion fish | source
function __drover_complete
  set -l words (commandline -opc)
  set -e words[1]
  drover __complete -- $words (commandline -ct) 2>/dev/null
end
complete -c drover -a '(__drover_complete)'
)";

ArgOption* FindOption(ArgParser& app, ArgParser& root, const std::string& name) {
  ArgOption* option = app.get_option(name);
  return option != nullptr ? option : root.get_option(name);
}

void AddMatching(std::vector<std::string>& out, const std::vector<std::string>& words,
                 const std::string& begin) {
  for (const std::string& word : words) {
    if (word.rfind(begin, 0) == 0 && word.find('\n') == std::string::npos) out.push_back(word);
  }
}

std::vector<std::string> OptionNames(const ArgParser& app) {
  std::vector<std::string> names;
  for (const ArgOption* option : app.Options()) {
    if (option->IsHidden()) continue;
    for (const std::string& name : option->LongNames()) names.push_back(name);
  }
  return names;
}

std::vector<std::string> SubcommandNames(const ArgParser& app) {
  std::vector<std::string> names;
  for (const ArgParser* sub : app.Subcommands()) names.push_back(sub->get_name());
  return names;
}

// What can follow the last comma of `begin`, each behind what stands before it.
std::vector<std::string> NextConditions(const std::string& begin, std::vector<std::string> labels) {
  const std::string head = begin.substr(0, begin.rfind(',') + 1);
  for (std::string& label : labels) label.insert(0, head);
  return labels;
}

std::vector<std::string> ValuesOf(const ArgOption& option, const std::vector<std::string>& before,
                                  const std::string& begin, const NameSource& names) {
  const std::string type = option.TypeName();
  if (type == "FORMAT") return {"table", "json", "yaml", "ndjson"};
  if (option.LongNames() == std::vector<std::string>{"--to"}) return {"patch", "latest"};
  if (type == "STRATEGY") return {"rolling", "full"};
  if (type == "ROLE") return {"viewer", "operator", "admin"};
  if (type == "SHELL") return {"bash", "zsh", "fish"};
  if (type == "SELECTOR") return NextConditions(begin, names(type, before));
  return names(type, before);
}

// Where the typed words have led to.
struct Position {
  ArgParser* app;
  std::vector<std::string> positionals;
  // The option whose value comes next, if any.
  ArgOption* awaited = nullptr;
};

Position Walk(ArgParser& root, const std::vector<std::string>& words) {
  Position at{&root, {}, nullptr};
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& word = words[i];
    if (at.awaited != nullptr) {
      at.awaited = nullptr;
    } else if (word.size() > 1 && word[0] == '-') {
      ArgOption* option = FindOption(*at.app, root, word);
      if (option != nullptr && option->TakesValue()) at.awaited = option;
    } else if (ArgParser* sub = at.app->get_subcommand(word);
               sub != nullptr && at.positionals.empty()) {
      at.app = sub;
    } else {
      at.positionals.push_back(word);
    }
  }
  return at;
}

template <typename Stub, typename Request, typename Response>
bool Ask(Stub& stub, grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
         const Request& request, Response& response) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kPatience);
  return (stub.*method)(&context, request, &response).ok();
}

std::vector<std::string> HostNames(Connection& connection, bool services) {
  std::vector<std::string> out;
  v1::ListHostsResponse response;
  AllHosts(connection, kPatience, !services, response);
  for (const v1::Host& host : response.hosts()) {
    if (!services) out.push_back(host.name());
    for (const v1::HostProject& project : host.projects()) {
      for (const v1::HostService& service : project.services()) {
        if (services) out.push_back(host.name() + "/" + project.name() + "/" + service.name());
      }
    }
  }
  return out;
}

std::vector<std::string> RolloutIds(Connection& connection) {
  std::vector<std::string> out;
  v1::ListRolloutsResponse response;
  Ask(connection.rollouts(), &v1::RolloutService::Stub::ListRollouts, v1::ListRolloutsRequest(),
      response);
  for (const v1::Rollout& rollout : response.rollouts()) out.push_back(rollout.id());
  return out;
}

std::vector<std::string> OperatorNames(Connection& connection) {
  const auto stub = v1::AccessService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &connection.channel()));
  std::vector<std::string> out;
  v1::ListOperatorsResponse response;
  Ask(*stub, &v1::AccessService::Stub::ListOperators, v1::ListOperatorsRequest(), response);
  for (const v1::Operator& one : response.operators()) out.push_back(one.name());
  return out;
}

v1::ListClustersResponse KnownClusters(Connection& connection) {
  v1::ListClustersRequest request;
  request.set_files_only(true);
  v1::ListClustersResponse response;
  Ask(connection.clusters(), &v1::ClusterService::Stub::ListClusters, request, response);
  return response;
}

std::vector<std::string> ClusterNames(Connection& connection) {
  std::vector<std::string> out;
  const v1::ListClustersResponse known = KnownClusters(connection);
  for (const v1::Cluster& cluster : known.clusters()) out.push_back(cluster.name());
  return out;
}

// "env=prod", each once.
std::vector<std::string> Labels(Connection& connection) {
  std::set<std::string> out;
  const v1::ListClustersResponse known = KnownClusters(connection);
  for (const v1::Cluster& cluster : known.clusters()) {
    for (const auto& [name, value] : cluster.labels()) out.insert(name + "=" + value);
  }
  return {out.begin(), out.end()};
}

std::vector<std::string> WaivableChecks(Connection& connection) {
  std::vector<std::string> out;
  v1::ListChecksResponse response;
  Ask(connection.clusters(), &v1::ClusterService::Stub::ListChecks, v1::ListChecksRequest(),
      response);
  for (const v1::CheckDefinition& check : response.checks()) {
    if (check.waivable()) out.push_back(check.id());
  }
  return out;
}

std::vector<std::string> SnapshotNames(Connection& connection, const std::string& cluster) {
  std::vector<std::string> out;
  v1::ListSnapshotsRequest request;
  request.set_cluster(cluster);
  v1::ListSnapshotsResponse response;
  Ask(connection.snapshots(), &v1::SnapshotService::Stub::ListSnapshots, request, response);
  for (const v1::Snapshot& snapshot : response.snapshots()) out.push_back(snapshot.name());
  return out;
}

}  // namespace

StatusOr<std::string> CompletionScript(const std::string& shell) {
  if (shell == "bash") return std::string(kBash);
  if (shell == "zsh") return std::string(kZsh);
  if (shell == "fish") return std::string(kFish);
  return InvalidArgument("no completion for `" + shell + "`; expected bash, zsh or fish");
}

std::vector<std::string> Complete(ArgParser& app, const std::vector<std::string>& words,
                                  const NameSource& names) {
  std::vector<std::string> out;
  const std::string begin = words.empty() ? "" : words.back();
  const Position at = Walk(app, words);
  if (at.awaited != nullptr) {
    AddMatching(out, ValuesOf(*at.awaited, at.positionals, begin, names), begin);
  } else if (!begin.empty() && begin[0] == '-') {
    AddMatching(out, OptionNames(*at.app), begin);
    if (at.app != &app) AddMatching(out, OptionNames(app), begin);
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
  } else {
    AddMatching(out, SubcommandNames(*at.app), begin);
    size_t position = 0;
    for (const ArgOption* option : at.app->Options()) {
      if (!option->IsPositional() || position++ != at.positionals.size()) continue;
      AddMatching(out, ValuesOf(*option, at.positionals, begin, names), begin);
    }
  }
  return out;
}

std::vector<std::string> LiveNames(Connection& connection, const std::string& type,
                                   const std::vector<std::string>& before) {
  if (type == "HOST") return HostNames(connection, false);
  if (type == "SERVICE") return HostNames(connection, true);
  if (type == "CLUSTER") return ClusterNames(connection);
  if (type == "SELECTOR") return Labels(connection);
  if (type == "CHECK") return WaivableChecks(connection);
  if (type == "OPERATOR") return OperatorNames(connection);
  if (type == "ROLLOUT") return RolloutIds(connection);
  if (type == "SNAPSHOT" && !before.empty()) return SnapshotNames(connection, before.front());
  return {};
}

}  // namespace drover::cli
