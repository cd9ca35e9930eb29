#include "controller/cli/host_add/clusters.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/answers.h"
#include "controller/cli/host_add/this_machine.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/hints.h"
#include "controller/cli/local/login.h"
#include "controller/cli/local/project.h"
#include "controller/cli/local/registry.h"

namespace drover::cli::host_add {
namespace {

using local::ClusterFile;

constexpr int kPasswordPrompts = 3;

struct SeenCluster {
  ClusterFile file;
  v1::DiscoveredCluster discovered;
  bool needs_login = false;

  local::AccessError Error() const {
    return local::AccessError(discovered.access_error(), discovered.access_fault());
  }
};

class ClusterRegistrar {
 public:
  ClusterRegistrar(Session& session, const std::set<std::string>& hosts)
      : session_(session), hosts_(hosts) {}

  StatusOr<std::vector<ClusterResult>> RegisterAll() {
    DROVER_ASSIGN_OR_RETURN(registered_, local::RegisteredClusters(session_));
    DROVER_ASSIGN_OR_RETURN(queue_, Discover(nullptr));
    std::vector<ClusterResult> results;
    std::vector<local::ServiceRef> handled;
    while (!queue_.empty()) {
      SeenCluster cluster = std::move(queue_.front());
      queue_.pop_front();
      if (ServicesNotIn(cluster.file.members, handled).empty()) continue;
      ClusterResult& result = results.emplace_back();
      result.status = Handle(cluster, result);
      if (result.change == ClusterChange::kNone)
        RemovePassword(std::exchange(result.password_file, ""));
      handled.insert(handled.end(), cluster.file.members.begin(), cluster.file.members.end());
    }
    return results;
  }

 private:
  // The clusters with a node on one of the hosts.
  StatusOr<std::deque<SeenCluster>> Discover(const v1::DiscoveryLogin* login) {
    v1::DiscoverClustersResponse all;
    DROVER_RETURN_IF_ERROR(rpc::FromGrpc(
        AllClusters(session_.connection(), session_.Patience(kObserveTimeout), all, "", login)));
    std::deque<SeenCluster> clusters;
    for (const v1::DiscoveredCluster& one : all.clusters()) {
      DROVER_ASSIGN_OR_RETURN(ClusterFile file, ClusterFile::Parse(one.file(), one.name()));
      const auto is_added = [this](const auto& member) { return hosts_.contains(member.host); };
      if (std::ranges::none_of(file.members, is_added)) continue;
      clusters.push_back({std::move(file), one});
      clusters.back().needs_login = login != nullptr || clusters.back().Error().IsOfLogin();
    }
    for (const std::string& sentence : all.left_out()) {
      if (login == nullptr && hosts_.contains(sentence.substr(0, sentence.find_first_of("/: "))))
        session_.Say("skipped: " + sentence, Tone::kWarn);
    }
    return clusters;
  }

  // Only with a login does a cluster list its nodes, so what looked like one can be several.
  StatusOr<local::AccessError> TryLogin(SeenCluster& cluster, const std::string& user,
                                        const std::string& password_file) {
    v1::DiscoveryLogin login;
    login.set_username(user);
    login.set_password_file(password_file);
    for (const std::string& node : ServicesNotIn(cluster.file.members, {}))
      login.add_containers(node);
    for (int tries = 1;; ++tries) {
      DROVER_ASSIGN_OR_RETURN(std::deque<SeenCluster> parts, Discover(&login));
      std::erase_if(parts,
                    [&](const auto& one) { return !one.file.SharesMemberWith(cluster.file); });
      if (parts.empty()) return local::AccessError("its nodes have stopped");
      const auto open =
          std::ranges::find_if(parts, [](const auto& one) { return one.Error().text.empty(); });
      if (open != parts.end()) {
        cluster.discovered = open->discovered;
        DROVER_ASSIGN_OR_RETURN(cluster.file, open->file.WithLogin(user, password_file));
        queue_.insert(queue_.end(), parts.begin(), parts.end());
        return local::AccessError();
      }
      if (parts.front().Error().IsOfLogin() || tries == local::kLoginTries)
        return parts.front().Error();
    }
  }

  StatusOr<std::string> StorePassword(const std::string& name, const std::string& password) {
    v1::StorePasswordRequest request;
    request.set_name(name);
    request.set_password(password);
    DROVER_ASSIGN_OR_RETURN(const v1::StorePasswordResponse response,
                            local::Ask(session_.connection().clusters(),
                                       &v1::ClusterService::Stub::StorePassword, request));
    return response.password_file();
  }

  void RemovePassword(const std::filesystem::path& path) {
    if (!path.empty()) StorePassword(path.filename(), "").IgnoreError();
  }

  StatusOr<local::Login> ReadLogin(const std::string& cluster, const std::string& user) {
    const std::string& path = session_.options().password_file;
    if (path.empty()) return local::LoginFromTerminal(session_, cluster, {user, ""});
    // A pipe can be read only once.
    if (!given_) {
      DROVER_ASSIGN_OR_RETURN(given_, local::LoginFromFile(session_, user, path));
    }
    return local::Login{user, given_->password, given_->source};
  }

  Status LogIn(SeenCluster& cluster, const ClusterFile* known, ClusterResult& result) {
    std::string user = "admin";
    const bool has_login = known != nullptr && !known->username.empty();
    if (has_login) user = known->username;
    if (has_login && (session_.options().user.empty() || session_.options().user == user)) {
      DROVER_ASSIGN_OR_RETURN(const auto refusal, TryLogin(cluster, user, known->password_file));
      if (refusal.text.empty()) {
        if (!session_.options().password_file.empty())
          session_.Say("The stored password for " + result.name + " works, and stays.");
        return OkStatus();
      }
      if (!refusal.IsOfLogin()) return local::ExplainRefusal(result.name, {user, ""}, refusal);
      session_.Say(result.name + " refuses the stored password of " + user + ".", Tone::kWarn);
    }
    if (!session_.options().user.empty()) user = session_.options().user;
    // A new file, so that a wrong password never replaces one that is in use.
    const std::string name = result.name + "-" + crypto::RandomHex(4);
    for (int prompts = 1;; ++prompts) {
      DROVER_ASSIGN_OR_RETURN(const local::Login login, ReadLogin(result.name, user));
      user = login.user;
      DROVER_ASSIGN_OR_RETURN(result.password_file, StorePassword(name, login.password));
      DROVER_ASSIGN_OR_RETURN(const auto refusal, TryLogin(cluster, user, result.password_file));
      if (refusal.text.empty()) return OkStatus();
      RemovePassword(std::exchange(result.password_file, ""));
      Status error = local::ExplainRefusal(result.name, login, refusal);
      if (given_ || !refusal.IsOfLogin() || prompts == kPasswordPrompts) return error;
      session_.Say(
          refusal.fault == v1::ACCESS_FAULT_LOGIN ? "Wrong user or password." : Message(error),
          Tone::kWarn);
    }
  }

  Status Handle(SeenCluster& cluster, ClusterResult& result) {
    const ClusterFile* known = local::SameCluster(registered_, cluster.file);
    result.name = local::LocalName(registered_, cluster.file);
    // The owner's file may verify certificates, which discovery does not: its password is not used.
    if (known == nullptr || known->is_generated) {
      if (cluster.needs_login) DROVER_RETURN_IF_ERROR(LogIn(cluster, known, result));
      if (const std::string error = cluster.Error().text; !error.empty()) {
        return Unavailable("cannot examine cluster " + result.name + ": " + error +
                           ". If it is still starting, run this command again. Otherwise complete "
                           "and apply the file from: " +
                           DiscoverCommand(cluster));
      }
      known = local::SameCluster(registered_, cluster.file);
      result.name = local::LocalName(registered_, cluster.file);
    }
    const v1::DiscoveredCluster& seen = cluster.discovered;
    for (int i = 0; i < std::min(seen.absent_nodes_size(), seen.absent_addresses_size()); ++i)
      result.missing[seen.absent_nodes(i)] = seen.absent_addresses(i);
    if (PlanCluster(cluster.file, known) != ClusterChange::kNone) {
      result.notes.assign(seen.notes().begin(), seen.notes().end());
      return Apply(cluster.file, known, result);
    }
    result.nodes = known->members.size();
    if (known->is_generated && !result.password_file.empty()) {
      DROVER_ASSIGN_OR_RETURN(const ClusterFile file,
                              known->WithLogin(cluster.file.username, result.password_file));
      return Apply(file, known, result);
    }
    const std::vector<std::string> unlisted = ServicesNotIn(cluster.file.members, known->members);
    if (unlisted.empty()) return OkStatus();
    return FailedPrecondition("cluster " + result.name +
                              " keeps its registered file, because that was edited or lists nodes "
                              "that were not found. It lacks " +
                              ListInWords(unlisted) +
                              ". Correct its members, and apply it; the present ones are in: " +
                              DiscoverCommand(cluster));
  }

  std::string DiscoverCommand(const SeenCluster& cluster) {
    return local::Hints(session_.env()).Rewrite("drover cluster discover ") +
           ShellWord(cluster.discovered.name());
  }

  Status Apply(const ClusterFile& found, const ClusterFile* known, ClusterResult& result) {
    DROVER_ASSIGN_OR_RETURN(ClusterFile file, found.AsGenerated(result.name));
    file.text = local::MarkGenerated(file.text, "After an edit, run drover cluster apply.");
    v1::ApplyClusterRequest request;
    request.set_file(file.text);
    request.set_file_name("the generated file of cluster " + file.name);
    DROVER_RETURN_IF_ERROR(local::Ask(session_.connection().clusters(),
                                      &v1::ClusterService::Stub::ApplyCluster, request)
                               .status());
    result.change = known == nullptr ? ClusterChange::kRegister : ClusterChange::kUpdate;
    result.nodes = file.members.size();
    if (known != nullptr && known->password_file != file.password_file)
      RemovePassword(known->password_file);
    if (const Status written = WriteCopy(file, result); !written.ok())
      result.notes.push_back("the cluster file was not saved here: " + Message(written));
    std::erase_if(registered_, [&](const ClusterFile& one) { return one.name == file.name; });
    registered_.push_back(std::move(file));
    return OkStatus();
  }

  Status WriteCopy(const ClusterFile& file, ClusterResult& result) {
    // The controller has checked that the name is safe in a path. NAME.yaml may be a Compose file.
    for (const char* suffix : {".yaml", ".drover.yaml"}) {
      const std::string path = file.name + suffix;
      std::error_code ignored;
      const bool exists = std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
      const auto old = ClusterFile::Parse(ReadFile(path).value_or(""), path);
      if (exists && !(old.ok() && old->is_generated && old->SharesMemberWith(file))) continue;
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, file.text));
      if (!exists) GiveToSudoUser(session_.env(), path);
      result.path = path;
      if (path != file.name + ".yaml")
        result.notes.push_back(file.name +
                               ".yaml is your own or edited, and was not updated; do not apply it "
                               "without the members of " +
                               path);
      return OkStatus();
    }
    return AlreadyExists(file.name + ".yaml already exists");
  }

  Session& session_;
  const std::set<std::string>& hosts_;
  std::vector<ClusterFile> registered_;
  std::deque<SeenCluster> queue_;
  std::optional<local::Login> given_;  // from --password-file
};

}  // namespace

StatusOr<std::vector<ClusterResult>> RegisterClusters(Session& session,
                                                      const std::set<std::string>& hosts) {
  return ClusterRegistrar(session, hosts).RegisterAll();
}

}  // namespace drover::cli::host_add
