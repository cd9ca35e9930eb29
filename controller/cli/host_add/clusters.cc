#include "controller/cli/host_add/clusters.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/cli/answers.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/host_add/retired_nodes.h"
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
  // Nodes that looked like its own, but are not in it, and their answer.
  std::vector<local::ServiceRef> unjoined = {};
  std::string unjoined_answer = {};

  local::AccessError Error() const {
    return local::AccessError(discovered.access_error(), discovered.access_fault());
  }
};

class ClusterRegistrar {
 public:
  ClusterRegistrar(Session& session, const std::set<std::string>& hosts,
                   const RegisterOptions& options)
      : session_(session), hosts_(hosts), options_(options) {}

  StatusOr<std::vector<ClusterResult>> RegisterAll() {
    DROVER_ASSIGN_OR_RETURN(registered_, local::RegisteredClusters(session_));
    DROVER_ASSIGN_OR_RETURN(queue_, Discover(nullptr));
    std::vector<ClusterResult> results;
    std::vector<local::ServiceRef> handled;
    while (!queue_.empty()) {
      SeenCluster cluster = std::move(queue_.front());
      queue_.pop_front();
      if (ServicesNotIn(cluster.file.members, handled).empty()) continue;
      // A node that is starting can look like a second part of a registered cluster.
      const std::string name = local::LocalName(registered_, cluster.file);
      if (local::SameCluster(registered_, cluster.file) != nullptr &&
          std::ranges::count(results, name, &ClusterResult::name) > 0)
        continue;
      if (!options_.cluster.empty() && name != options_.cluster) continue;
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
        for (const SeenCluster& part : parts) {
          if (part.Error().text.empty() || part.Error().IsOfLogin()) {
            queue_.push_back(part);
          } else if (local::SameCluster(registered_, part.file) == nullptr) {
            cluster.unjoined.insert(cluster.unjoined.end(), part.file.members.begin(),
                                    part.file.members.end());
            cluster.unjoined_answer = part.Error().text;
          }
        }
        return local::AccessError();
      }
      if (parts.front().Error().IsOfLogin() || tries == local::kLoginTries)
        return parts.front().Error();
    }
  }

  static bool Reaches(const v1::TryClusterAccessResponse& answer) {
    const local::AccessError error(answer.access_error(), answer.access_fault());
    return error.text.empty() || error.IsOfLogin();
  }

  // The owner's file may verify certificates, which discovery does not.
  StatusOr<local::AccessError> TryLoginOf(const ClusterFile* known, SeenCluster& cluster,
                                          const std::string& user,
                                          const std::string& password_file) {
    local::RetryPassword(session_, password_file);
    if (known == nullptr || known->is_generated) return TryLogin(cluster, user, password_file);
    DROVER_ASSIGN_OR_RETURN(const ClusterFile file, known->WithLogin(user, password_file));
    cluster.file.username = user;
    // With the admin certificate, the cluster ignores the password. But it may require a
    // certificate.
    if (!file.client_certificate.empty()) {
      DROVER_ASSIGN_OR_RETURN(const ClusterFile plain, file.WithAdminCertificate("", ""));
      DROVER_ASSIGN_OR_RETURN(const auto answer, TryAccess(session_, plain));
      if (Reaches(answer)) return local::AccessError(answer.access_error(), answer.access_fault());
    }
    DROVER_ASSIGN_OR_RETURN(const v1::TryClusterAccessResponse answer, TryAccess(session_, file));
    return local::AccessError(answer.access_error(), answer.access_fault());
  }

  void RemovePassword(const std::string& path) {
    ClusterFile file;
    file.password_file = path;
    if (!path.empty()) RemoveSecrets(session_, file);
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

  // `nodes` are HOST/PROJECT/SERVICE.
  static Status NotJoined(const std::vector<std::string>& nodes, const std::string& cluster,
                          const std::string& answer) {
    return FailedPrecondition(
        ListInWords(nodes) + " has not joined cluster " + cluster +
        (answer.empty() ? "" : " (" + answer + ")") +
        ". With security, the other nodes must list its certificate in plugins.security.nodes_dn. "
        "Once it has joined, run this command again. To see why it has not: drover logs " +
        ShellWord(nodes.front()));
  }

  Status LogIn(SeenCluster& cluster, const ClusterFile* known, ClusterResult& result) {
    std::string user = "admin";
    const bool has_login = known != nullptr && !known->username.empty();
    if (has_login) user = known->username;
    if (has_login && (session_.options().user.empty() || session_.options().user == user)) {
      DROVER_ASSIGN_OR_RETURN(const auto refusal,
                              TryLoginOf(known, cluster, user, known->password_file));
      if (refusal.text.empty()) {
        if (!session_.options().password_file.empty())
          session_.Say("The stored password for " + result.name + " works, and stays.");
        return OkStatus();
      }
      if (const auto added = ServicesNotIn(cluster.file.members, known->members);
          !added.empty() && refusal.fault == v1::ACCESS_FAULT_OTHER)
        return NotJoined(added, known->name, refusal.text);
      const bool lacks_file = refusal.fault == v1::ACCESS_FAULT_LOCAL_FILE;
      if (!refusal.IsOfLogin() && !lacks_file)
        return local::ExplainRefusal(result.name, {user, ""}, refusal);
      session_.Say(
          lacks_file ? refusal.text : result.name + " refuses the stored password of " + user + ".",
          Tone::kWarn);
    }
    if (!session_.options().user.empty()) user = session_.options().user;
    for (int prompts = 1;; ++prompts) {
      DROVER_ASSIGN_OR_RETURN(const local::Login login, ReadLogin(result.name, user));
      user = login.user;
      if (has_login) session_.Say("Trying the password on the nodes of " + result.name + ".");
      DROVER_ASSIGN_OR_RETURN(result.password_file,
                              StoreSecret(session_, result.name, "", login.password));
      DROVER_ASSIGN_OR_RETURN(const auto refusal,
                              TryLoginOf(known, cluster, user, result.password_file));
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
    if (known != nullptr) DROVER_RETURN_IF_ERROR(ReplaceBrokenCertificate(*known, result));
    const bool is_edited = known != nullptr && !known->is_generated;
    if (is_edited ? !known->username.empty() : cluster.needs_login)
      DROVER_RETURN_IF_ERROR(LogIn(cluster, known, result));
    if (const std::string error = cluster.Error().text; !is_edited && !error.empty()) {
      return Unavailable("cannot examine cluster " + result.name + ": " + error +
                         ". If it is still starting, run this command again. Otherwise complete "
                         "and apply the file from: " +
                         DiscoverCommand(cluster));
    }
    known = local::SameCluster(registered_, cluster.file);
    result.name = local::LocalName(registered_, cluster.file);
    const v1::DiscoveredCluster& seen = cluster.discovered;
    for (int i = 0; i < std::min(seen.absent_nodes_size(), seen.absent_addresses_size()); ++i)
      result.missing[seen.absent_nodes(i)] = seen.absent_addresses(i);
    if (known == nullptr) {
      result.notes.assign(seen.notes().begin(), seen.notes().end());
      DROVER_ASSIGN_OR_RETURN(const ClusterFile file, Generated(cluster.file, result.name));
      DROVER_RETURN_IF_ERROR(Apply(file, result));
    } else {
      result.nodes = known->members.size();
      // First, because only a cluster that answers can confirm a change of its nodes.
      if (!result.password_file.empty()) {
        DROVER_ASSIGN_OR_RETURN(const ClusterFile file,
                                known->WithLogin(cluster.file.username, result.password_file));
        DROVER_RETURN_IF_ERROR(Apply(file, result));
      }
    }
    DROVER_RETURN_IF_ERROR(UpdateAdminCertificate(result));
    if (result.change != ClusterChange::kRegister)
      DROVER_RETURN_IF_ERROR(UpdateNodes(cluster, result));
    if (cluster.unjoined.empty()) return OkStatus();
    return NotJoined(ServicesNotIn(cluster.unjoined, {}), result.name, cluster.unjoined_answer);
  }

  [[nodiscard]] ClusterFile Registered(const std::string& name) const {
    return *std::ranges::find(registered_, name, &ClusterFile::name);
  }

  static StatusOr<ClusterFile> Generated(const ClusterFile& found, const std::string& name) {
    DROVER_ASSIGN_OR_RETURN(ClusterFile file, found.AsGenerated(name));
    file.text = local::MarkGenerated(file.text, "After an edit, run drover cluster apply.");
    return file;
  }

  // It is sent with every request, so one that has expired or cannot be read cuts Drover off.
  Status ReplaceBrokenCertificate(const ClusterFile& known, ClusterResult& result) {
    if (known.client_certificate.empty()) return OkStatus();
    const auto with = TryAccess(session_, known);
    if (!with.ok() || Reaches(*with)) return OkStatus();
    DROVER_ASSIGN_OR_RETURN(const ClusterFile plain, known.WithAdminCertificate("", ""));
    DROVER_ASSIGN_OR_RETURN(const auto without, TryAccess(session_, plain));
    if (!Reaches(without) && options_.admin.certificate.empty()) return OkStatus();
    session_.Say(
        "The stored certificate of " + known.name + " does not work: " + with->access_error(),
        Tone::kWarn);
    DROVER_ASSIGN_OR_RETURN(const ClusterFile file,
                            WithAdminCertificate(session_, plain, options_.admin, !options_.yes));
    if (file.client_certificate.empty())
      return FailedPrecondition(
          "fix that, or replace the certificate: " + UpdateCommand(known.name) +
          " --admin-certificate FILE --admin-key FILE");
    result.stored_certificate = true;
    return Apply(file, result);
  }

  std::string UpdateCommand(const std::string& cluster) {
    return local::Hints(session_.env()).Rewrite("drover host add --cluster ") + ShellWord(cluster);
  }

  // Empty if none is known.
  std::string FaultOfStoredCertificate(const ClusterFile& known) {
    if (const auto access = TryAccess(session_, known);
        access.ok() && access->has_is_admin() && !access->is_admin())
      return "is not in plugins.security.authcz.admin_dn of the nodes";
    const std::optional<v1::Cluster> now = FetchClusterNow(session_, known.name);
    return now && now->has_client_certificate_expires_at() ? "expires soon" : "";
  }

  Status UpdateAdminCertificate(ClusterResult& result) {
    const ClusterFile known = Registered(result.name);
    if (result.stored_certificate || (known.username.empty() && known.client_certificate.empty()))
      return OkStatus();
    const std::string fault =
        known.client_certificate.empty() ? "" : FaultOfStoredCertificate(known);
    if (!fault.empty())
      session_.Say("The stored certificate of " + known.name + " " + fault + ".", Tone::kWarn);
    DROVER_ASSIGN_OR_RETURN(
        const ClusterFile file,
        WithAdminCertificate(session_, known, options_.admin, !fault.empty() && !options_.yes));
    result.stored_certificate = file.text != known.text;
    if (result.stored_certificate) return Apply(file, result);
    if (!fault.empty())
      result.notes.push_back("to replace its admin certificate: " + UpdateCommand(result.name) +
                             " --admin-certificate FILE --admin-key FILE");
    return OkStatus();
  }

  Status UpdateNodes(const SeenCluster& cluster, ClusterResult& result) {
    const ClusterFile known = Registered(result.name);
    const bool lacks_services = !ServicesNotIn(known.members, cluster.file.members).empty() ||
                                !ServicesNotIn(known.companions, cluster.file.companions).empty();
    std::vector<local::ServiceRef> gone;
    if (lacks_services) {
      DROVER_ASSIGN_OR_RETURN(gone, FindRetiredServices(session_, known));
    }
    DROVER_ASSIGN_OR_RETURN(ClusterFile file, known.WithoutServices(gone));
    const std::vector<std::string> added = ServicesNotIn(cluster.file.members, known.members);
    if (PlanCluster(cluster.file, &file) == ClusterChange::kUpdate) {
      DROVER_ASSIGN_OR_RETURN(file, Generated(cluster.file, known.name));
      if (!known.client_certificate.empty()) {
        DROVER_ASSIGN_OR_RETURN(
            file, file.WithAdminCertificate(known.client_certificate, known.client_key));
      }
    } else if (!added.empty()) {
      // Without a login, discovery can only guess which nodes form a cluster.
      const v1::Cluster now = FetchClusterNow(session_, known.name).value_or(v1::Cluster());
      if (std::cmp_less(now.unlisted_nodes_size(), added.size()))
        return NotJoined(added, known.name, "");
      DROVER_ASSIGN_OR_RETURN(file, file.WithMembers(cluster.file.members));
    } else if (gone.empty()) {
      return OkStatus();
    }
    for (const std::string& one : added) session_.Say("Cluster " + known.name + ": add " + one);
    for (const std::string& one : ServicesNotIn(gone, {}))
      session_.Say("Cluster " + known.name + ": remove " + one +
                   ", which is gone and has no data that the cluster needs");
    // Scripts have never needed --yes to add to a generated file.
    const bool is_allowed =
        options_.yes || (known.is_generated && gone.empty() && !session_.env().CanAsk());
    if (!session_.Confirm("Update its cluster file?", is_allowed))
      return FailedPrecondition("not confirmed: the nodes in the file of cluster " + known.name +
                                " stay as they are");
    if (!file.uses_agents && (!known.is_generated || !gone.empty()))
      result.notes.emplace_back("its endpoints stay as they are; check them in the cluster file");
    return Apply(file, result);
  }

  std::string DiscoverCommand(const SeenCluster& cluster) {
    return local::Hints(session_.env()).Rewrite("drover cluster discover ") +
           ShellWord(cluster.discovered.name());
  }

  Status Apply(const ClusterFile& file, ClusterResult& result) {
    const auto known = std::ranges::find(registered_, file.name, &ClusterFile::name);
    const bool is_new = known == registered_.end();
    DROVER_ASSIGN_OR_RETURN(
        const SavedClusterFile saved,
        ApplyAndSave(session_, file, is_new ? nullptr : &*known, /*creates=*/true));
    if (result.change == ClusterChange::kNone)
      result.change = is_new ? ClusterChange::kRegister : ClusterChange::kUpdate;
    result.nodes = file.members.size();
    result.path = saved.path;
    for (const std::string& note : saved.notes) {
      if (std::ranges::count(result.notes, note) == 0) result.notes.push_back(note);
    }
    (is_new ? registered_.emplace_back() : *known) = file;
    return OkStatus();
  }

  Session& session_;
  const std::set<std::string>& hosts_;
  const RegisterOptions& options_;
  std::vector<ClusterFile> registered_;
  std::deque<SeenCluster> queue_;
  std::optional<local::Login> given_;  // from --password-file
};

}  // namespace

StatusOr<std::vector<ClusterResult>> RegisterClusters(Session& session,
                                                      const std::set<std::string>& hosts,
                                                      const RegisterOptions& options) {
  return ClusterRegistrar(session, hosts, options).RegisterAll();
}

}  // namespace drover::cli::host_add
