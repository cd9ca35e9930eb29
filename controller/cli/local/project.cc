#include "controller/cli/local/project.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/files.h"
#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/cli/answers.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/login.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/text_file.h"

namespace drover::cli::local {
namespace {

using ClusterFiles = std::vector<ClusterFile>;

constexpr size_t kLongestNameStem = 56;

struct Found {
  ClusterFile file;  // under its local name
  v1::DiscoveredCluster discovered;
};

struct Discovery {
  std::vector<Found> clusters;  // of the inspected projects
  std::vector<std::string> left_out;
};

// --cluster takes the cluster's name or one of its services.
bool IsChosen(const ClusterFile& file, const std::string& choice) {
  return choice.empty() || file.name == choice ||
         std::ranges::count(file.members, choice, &ServiceRef::service) > 0;
}

StatusOr<Discovery> DiscoverIn(Session& session, const std::set<std::string>& projects,
                               const ClusterFiles& registered, const v1::DiscoveryLogin* login) {
  v1::DiscoverClustersResponse all;
  DROVER_RETURN_IF_ERROR(
      rpc::FromGrpc(AllClusters(session.connection(), kObserveTimeout, all, "", login)));
  Discovery discovery;
  for (const v1::DiscoveredCluster& cluster : all.clusters()) {
    DROVER_ASSIGN_OR_RETURN(auto file, ClusterFile::Parse(cluster.file(), cluster.name()));
    if (!file.HasMemberIn(projects)) continue;
    // The image's default, perhaps with a suffix from the discovery.
    if (file.name.starts_with("docker-cluster"))
      file.name = file.members.front().project.substr(0, kLongestNameStem);
    DROVER_ASSIGN_OR_RETURN(ClusterFile named, file.AsGenerated(LocalName(registered, file)));
    discovery.clusters.push_back({std::move(named), cluster});
  }
  for (const std::string& sentence : all.left_out()) {
    const auto is_about = [&sentence](const std::string& project) {
      const std::string place = std::string(kLocalHost) + "/" + project;
      return sentence.starts_with(place + "/") || sentence.starts_with(place + " ");
    };
    if (std::ranges::any_of(projects, is_about)) discovery.left_out.push_back(sentence);
  }
  return discovery;
}

StatusOr<Found> ChooseFound(const Discovery& discovery, const std::string& choice) {
  if (discovery.clusters.empty()) {
    return FailedPrecondition(discovery.left_out.empty()
                                  ? "found no OpenSearch node that Drover can manage; see: drover "
                                    "cluster discover"
                                  : Joined(discovery.left_out, "\n"));
  }
  std::vector<const Found*> chosen;
  std::string list;
  for (const Found& found : discovery.clusters) {
    if (IsChosen(found.file, choice) || found.discovered.name() == choice) chosen.push_back(&found);
    std::vector<std::string> services;
    services.reserve(found.file.members.size());
    for (const ServiceRef& member : found.file.members) services.push_back(member.service);
    const auto has_its_name = [&found](const Found& one) {
      return one.file.name == found.file.name;
    };
    const bool is_unique = std::ranges::count_if(discovery.clusters, has_its_name) == 1;
    list += "\n  " + ShellOption("--cluster", is_unique ? found.file.name : services.front()) +
            "   (project " + found.file.members.front().project + ": " + Joined(services, ", ") +
            ")";
  }
  if (chosen.size() == 1) return *chosen.front();
  return InvalidArgument(
      (chosen.empty() ? "no cluster " + choice + " runs here" : "several clusters run here") +
      "; choose one:" + list);
}

AccessError AccessErrorOf(const Found& found) {
  return AccessError(found.discovered.access_error(), found.discovered.access_fault());
}

// Discovers the cluster again with a password: only then does it list its nodes and repositories.
StatusOr<Found> DiscoverWithLogin(Session& session, const std::set<std::string>& projects,
                                  const ClusterFiles& registered, Found found) {
  const ClusterFile first = found.file;
  v1::DiscoveryLogin login;
  login.set_password_file(PasswordPath(session.local()->state, first.name));
  for (const ServiceRef& member : first.members) {
    if (!projects.contains(member.project)) continue;
    login.add_containers(member.host + "/" + member.project + "/" + member.service);
  }
  const auto ask = [&](const std::string& user) -> StatusOr<AccessError> {
    login.set_username(user);
    DROVER_ASSIGN_OR_RETURN(Discovery again, DiscoverIn(session, projects, registered, &login));
    std::erase_if(again.clusters,
                  [&](const Found& one) { return !one.file.SharesMemberWith(first); });
    // Nodes that looked like one cluster can turn out to be several.
    DROVER_ASSIGN_OR_RETURN(
        found, ChooseFound(again, again.clusters.size() > 1 ? session.options().cluster : ""));
    return AccessErrorOf(found);
  };
  const auto attempt = [&](const std::string& user) {
    StatusOr<AccessError> error = ask(user);
    for (int i = 1; i < kLoginTries && error.ok() && !error->text.empty() && !error->IsOfLogin();
         ++i) {
      error = ask(user);
    }
    return error;
  };
  const ClusterFile* known = SameCluster(registered, first);
  std::string user = known == nullptr ? "" : known->username;
  if (user.empty() || !session.has_logged_in() ||
      !attempt(user).value_or(AccessError("failed")).text.empty()) {
    DROVER_ASSIGN_OR_RETURN(user, LogIn(session, first, user, attempt));
  }
  DROVER_ASSIGN_OR_RETURN(const ClusterFile named, found.file.AsGenerated(first.name));
  DROVER_ASSIGN_OR_RETURN(found.file, named.WithLogin(user, login.password_file()));
  return found;
}

// Its nodes may be stopped, so it cannot be discovered.
StatusOr<std::optional<ClusterFile>> BusyCluster(Session& session, const ClusterFiles& registered,
                                                 const std::set<std::string>& projects) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<OpenWork> open, ListOpenWork(session.connection()));
  for (const ClusterFile& file : registered) {
    if (file.HasMemberIn(projects) && IsChosen(file, session.options().cluster) &&
        std::ranges::count(open, file.name, &OpenWork::cluster) > 0) {
      return std::optional(file);
    }
  }
  return std::optional<ClusterFile>();
}

}  // namespace

std::set<std::string> Inspection::Projects() const {
  std::set<std::string> names;
  for (const auto& [name, directory] : directories) names.insert(name);
  return names;
}

bool Inspection::AllAreDown() const {
  return !nodes.empty() && std::ranges::count(nodes, "", &InspectedNode::down) == 0;
}

std::string Inspection::DescribeDown(const std::string& path) const {
  std::vector<std::string> parts;
  for (const InspectedNode& node : nodes) {
    if (!node.down.empty()) parts.push_back(node.service.service + " " + node.down);
  }
  return parts.empty() ? ""
                       : ListInWords(parts) +
                             ". To see why, and to start it safely: " + printed::Repair(path);
}

const ClusterFile* SameCluster(const ClusterFiles& registered, const ClusterFile& file) {
  const auto same = std::ranges::find_if(
      registered, [&file](const ClusterFile& one) { return one.SharesMemberWith(file); });
  return same == registered.end() ? nullptr : &*same;
}

// A cluster keeps its name, and with it its history.
std::string LocalName(const ClusterFiles& registered, const ClusterFile& file) {
  if (const ClusterFile* same = SameCluster(registered, file)) return same->name;
  std::string name = file.name;
  for (int i = 2; std::ranges::count(registered, name, &ClusterFile::name) > 0; ++i) {
    name = file.name.substr(0, kLongestNameStem) + "-" + std::to_string(i);
  }
  return name;
}

StatusOr<ClusterFile> RegisterDiscovered(Session& session, const std::set<std::string>& projects,
                                         const std::string& choice,
                                         const std::vector<ServiceRef>& more_members,
                                         bool keeps_nodes) {
  DROVER_ASSIGN_OR_RETURN(const ClusterFiles registered, RegisteredClusters(session));
  DROVER_ASSIGN_OR_RETURN(const Discovery discovery,
                          DiscoverIn(session, projects, registered, nullptr));
  DROVER_ASSIGN_OR_RETURN(Found found, ChooseFound(discovery, choice));
  const ClusterFile* known = SameCluster(registered, found.file);
  if (known != nullptr && !known->is_generated) {
    session.Say(
        "using the cluster file that you applied earlier; to generate one again, first run: "
        "drover cluster remove " +
        known->name);
    DROVER_RETURN_IF_ERROR(EnsureLogin(session, *known, true));
    return *known;
  }
  if (AccessErrorOf(found).IsOfLogin() && SkipsLogin(session, found.file.name)) {
    if (known != nullptr) return *known;
    found.discovered.clear_access_error();
  } else if (AccessErrorOf(found).IsOfLogin()) {
    DROVER_ASSIGN_OR_RETURN(found, DiscoverWithLogin(session, projects, registered, found));
  }
  for (const std::string& sentence : discovery.left_out) {
    if (more_members.empty()) session.Say("skipped: " + sentence, Tone::kWarn);
  }
  // The file would be a guess, and must not replace one that a rollback needs.
  if (const std::string& error = found.discovered.access_error(); !error.empty()) {
    return Unavailable(
        "cannot examine cluster " + found.file.name + ": " + error +
        "\nIf it is still starting, wait and try again. Otherwise, to see why: " +
        printed::Repair(session.local()->path.empty() ? "." : session.local()->path) +
        "\nIf it needs other connection "
        "settings, edit the output of drover cluster discover, and pass it as --cluster-file");
  }
  if (const auto& absent = found.discovered.absent_nodes(); !absent.empty()) {
    return FailedPrecondition(
        "cluster " + found.file.name + " has nodes that do not run in this project: " +
        ListInWords({absent.begin(), absent.end()}) +
        ". If they run in another project on this host, name a directory that contains both. If "
        "they run on other hosts, set up a controller and enroll each host");
  }
  DROVER_ASSIGN_OR_RETURN(found.file, found.file.WithMembers(more_members));
  // A rollback may need them.
  if (keeps_nodes && known != nullptr &&
      (!std::ranges::is_permutation(known->members, found.file.members) ||
       (known->has_repository && !found.file.has_repository)))
    return *known;
  // A rollback has asked for it. Files that are gone would cut Drover off.
  if (known != nullptr && IsFile(known->client_certificate) && IsFile(known->client_key)) {
    DROVER_ASSIGN_OR_RETURN(
        found.file, found.file.WithAdminCertificate(known->client_certificate, known->client_key));
  }
  DROVER_RETURN_IF_ERROR(Register(session, found.file, "the generated cluster file"));
  return found.file;
}

StatusOr<ClusterFile> DiscoverAgain(Session& session, const ClusterFile& known) {
  if (known.is_generated && !known.members.empty()) {
    std::set<std::string> projects;
    for (const ServiceRef& member : known.members) projects.insert(member.project);
    StatusOr<ClusterFile> found = RegisterDiscovered(
        session, projects, known.members.front().service, known.members, /*keeps_nodes=*/true);
    if ((found.ok() && found->name == known.name) || IsRefusedLogin(found.status())) return found;
  }
  DROVER_RETURN_IF_ERROR(EnsureLogin(session, known, false));
  return known;
}

StatusOr<Inspection> Inspect(const Environment& env, const ProcessVariables& variables,
                             const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string agent, FindProgram(env, "drover-agent"));
  DROVER_ASSIGN_OR_RETURN(const ProcessOutput output,
                          RunProcess({agent, "inspect", "--", path}, variables));
  const std::string prefix = "drover-agent: ";
  if (!output.ok && output.text.starts_with(prefix)) {
    return FailedPrecondition(output.text.substr(prefix.size()));
  }
  try {
    const nlohmann::json document = nlohmann::json::parse(output.text);
    Inspection inspection;
    document.at("projects").get_to(inspection.directories);
    document.at("project_roots").get_to(inspection.grants.project_roots);
    document.at("images").get_to(inspection.grants.images);
    document.at("reach").get_to(inspection.grants.reach);
    document.at("starting").get_to(inspection.starting);
    document.at("problem").get_to(inspection.problem);
    for (const nlohmann::json& node : document.at("nodes")) {
      inspection.nodes.push_back({{kLocalHost, node.at("project"), node.at("service")},
                                  node.at("cluster"),
                                  node.at("down"),
                                  node.at("failed")});
    }
    if (inspection.AllAreDown()) inspection.problem = inspection.DescribeDown(path);
    return inspection;
  } catch (const nlohmann::json::exception&) {
    return FailedPrecondition(agent + " cannot inspect a project; install version " + env.version +
                              " of it. It said: " + output.text);
  }
}

StatusOr<ClusterFile> ReadOwnClusterFile(const std::string& path, const Inspection& inspection) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadClusterFileText(path));
  DROVER_ASSIGN_OR_RETURN(const ClusterFile file, ClusterFile::Parse(text, path));
  const std::set<std::string> projects = inspection.Projects();
  if (file.HasMemberIn(projects)) return file.OnLocalHost();
  return InvalidArgument(path + " has no entry under members with project: " +
                         Joined({projects.begin(), projects.end()}, " or "));
}

StatusOr<ClusterFile> RegisterProject(Session& session, const Inspection& inspection,
                                      bool prefers_known, bool needs_login) {
  const std::set<std::string> projects = inspection.Projects();
  DROVER_ASSIGN_OR_RETURN(const ClusterFiles registered, RegisteredClusters(session));
  DROVER_ASSIGN_OR_RETURN(auto known, BusyCluster(session, registered, projects));
  const auto is_meant = [&](const ClusterFile& file) {
    return file.HasMemberIn(projects) && IsChosen(file, session.options().cluster);
  };
  if (prefers_known && std::ranges::count_if(registered, is_meant) == 1) {
    if (!needs_login) return *std::ranges::find_if(registered, is_meant);
    const bool all_serve = !inspection.nodes.empty() && inspection.starting.empty() &&
                           inspection.DescribeDown("").empty();
    if (!known && all_serve)
      return DiscoverAgain(session, *std::ranges::find_if(registered, is_meant));
    known = *std::ranges::find_if(registered, is_meant);
  }
  if (known) {
    DROVER_RETURN_IF_ERROR(EnsureLogin(session, *known, false));
    return *known;
  }
  if (!inspection.problem.empty()) return FailedPrecondition(inspection.problem);
  const std::string& path = session.options().cluster_file;
  if (path.empty()) return RegisterDiscovered(session, projects, session.options().cluster);
  DROVER_ASSIGN_OR_RETURN(ClusterFile file, ReadOwnClusterFile(path, inspection));
  if (const std::string name = LocalName(registered, file); name != file.name) {
    return InvalidArgument(path + ": write name: " + name + ", because " +
                           (SameCluster(registered, file) != nullptr
                                ? "this cluster is already registered under that name"
                                : "another cluster on this host is called " + file.name));
  }
  DROVER_RETURN_IF_ERROR(Register(session, file, path));
  DROVER_RETURN_IF_ERROR(GrantCluster(session, file, ""));
  DROVER_RETURN_IF_ERROR(EnsureLogin(session, file, true));
  return file;
}

}  // namespace drover::cli::local
