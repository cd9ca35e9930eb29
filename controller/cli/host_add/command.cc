#include "controller/cli/host_add/command.h"

#include <google/protobuf/struct.pb.h>
#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/cli/answers.h"
#include "controller/cli/controller_protocol.h"
#include "controller/cli/host_add/clusters.h"
#include "controller/cli/host_add/controller_service.h"
#include "controller/cli/host_add/examine.h"
#include "controller/cli/host_add/install.h"
#include "controller/cli/host_add/report.h"
#include "controller/cli/host_add/this_machine.h"
#include "controller/cli/local/login.h"
#include "controller/cli/render/text.h"

namespace drover::cli::host_add {
namespace {

// Each keeps an ssh process and two descriptors until the command ends.
constexpr int kMostDestinations = 200;

struct HostAddArgs {
  std::vector<std::string> destinations;
  std::string controller_address, agent, sudo_password_file, user, password_file;
  int parallel = 10;  // a jump host's sshd drops connections above this by default
  bool plan_only = false;
  bool yes = false;
  bool ssh_as_root = false;
  std::string cluster;
  AdminCertificateArgs admin;
};

Status CheckHostAddArgs(const GlobalOptions& options, const HostAddArgs& args) {
  if (options.local) return InvalidArgument("single-host mode has no other hosts: omit --local");
  if (args.destinations.empty() && (args.cluster.empty() || args.plan_only))
    return InvalidArgument("name the hosts, as in: drover host add USER@HOST");
  for (const std::string& file : {args.admin.certificate, args.admin.key}) {
    if (!file.empty() && ::access(file.c_str(), R_OK) != 0) return NotFound("cannot read " + file);
  }
  if (args.destinations.size() > kMostDestinations)
    return InvalidArgument("too many hosts: add at most " + std::to_string(kMostDestinations) +
                           " at a time");
  for (const std::string& one : args.destinations) DROVER_RETURN_IF_ERROR(CheckDestination(one));
  if (!args.controller_address.empty() &&
      !RE2::FullMatch(args.controller_address + ",",
                      R"(((\w[\w.-]*|\[[[:xdigit:]:.]+\]):\d{1,5},)+)")) {
    return InvalidArgument("--controller-address `" + args.controller_address +
                           "` is not HOST:PORT, such as controller.example:7441");
  }
  const std::string& path = options.password_file;
  if (!path.empty() && path != "-" && ::access(path.c_str(), R_OK) != 0)
    return NotFound("cannot read the password file " + path);
  return OkStatus();
}

grpc::Status ReadFleet(Session& session, FleetFacts& fleet) {
  using Stub = v1::FleetService::Stub;
  Connection& connection = session.connection();
  v1::GetControllerResponse controller;
  grpc::Status status = session.Call(connection.fleet(), &Stub::GetController,
                                     v1::GetControllerRequest(), controller);
  if (!status.ok()) return status;
  if (status = CheckProtocol(session, controller); !status.ok()) return status;
  // Refuses anybody but an admin before a host is changed.
  v1::ListJoinTokensResponse tokens;
  status =
      session.Call(connection.fleet(), &Stub::ListJoinTokens, v1::ListJoinTokensRequest(), tokens);
  if (!status.ok()) return status;
  fleet = {controller.version(),
           controller.ca_digest(),
           controller.agent_address(),
           {},
           controller.controllers_size() > 1};
  v1::ListHostsResponse all;
  status = AllHosts(connection, session.Patience(), true, all);
  for (const v1::Host& host : all.hosts()) {
    if (!host.revoked()) fleet.hosts.push_back({host.id(), host.name(), host.connected()});
  }
  return status;
}

class HostAddition {
 public:
  HostAddition(Session& session, const HostAddArgs& args) : session_(session), args_(args) {
    hosts_.parallel = static_cast<size_t>(args.parallel);
    for (const std::string& one : args.destinations) {
      if (std::ranges::count(hosts_.all, one, &Host::destination) == 0)
        hosts_.all.emplace_back(one, hosts_.interrupted);
    }
  }

  Exit Run() {
    if (args_.destinations.empty()) return UpdateCluster();
    if (const Status status = Prepare(); !status.ok()) return session_.Fail(status);
    if (!start_) {
      if (const auto status = ReadFleet(session_, setup_.fleet); !status.ok())
        return session_.Fail(status);
    }
    ExamineHosts(session_, setup_, hosts_);
    if (hosts_.interrupted) return Interrupted("Nothing was changed.");
    session_.Explain(RenderHostPlans(hosts_.all, start_, session_.OutView()));
    if (args_.plan_only) return Finish({});
    std::vector<const Host*> changing;
    for (const Host& host : hosts_.all) {
      if (host.status.ok() && !host.plan.Steps().empty()) changing.push_back(&host);
    }
    if (changing.empty()) return RegisterAndFinish();
    if (!session_.Confirm("Set up " + Count(changing.size(), "host") + "?", args_.yes))
      return session_.Fail("not confirmed: nothing was changed");
    if (start_) {
      if (const Status status = StartController(*start_); !status.ok())
        return session_.Fail(status);
      if (const auto status = ReadFleet(session_, setup_.fleet); !status.ok())
        return session_.Fail(status);
    }
    InstallHosts(session_, setup_, hosts_);
    if (hosts_.interrupted) return Interrupted("Run the same command to finish.");
    for (const Host* host : changing) session_.Explain({RenderHostResult(*host)});
    return RegisterAndFinish();
  }

 private:
  // Everything that can fail on this machine.
  Status Prepare() {
    const Environment& env = session_.env();
    const Target& target = session_.connection().target();
    DROVER_RETURN_IF_ERROR(session_.CanShow());
    if (IsNewController(target)) {
      DROVER_ASSIGN_OR_RETURN(start_, PlanControllerStart(env));
    }
    const bool is_denied =
        target.is_unix() && ::access(target.socket_path().c_str(), W_OK) != 0 && errno == EACCES;
    if (!env.is_root && (is_denied || (start_ && !args_.plan_only))) {
      return PermissionDenied(
          std::string(start_ ? "only root can start" : "only root and the group drover can use") +
          " this machine's controller: repeat the command with sudo. Your own SSH keys and "
          "settings still apply");
    }
    DROVER_ASSIGN_OR_RETURN(setup_.ssh, FindSsh(env, args_.ssh_as_root));
    DROVER_ASSIGN_OR_RETURN(setup_.agent, LoadAgent(env, args_.agent));
    setup_.addresses = {args_.controller_address, target.is_unix() ? "" : target.address,
                        OwnAddresses()};
    if (args_.sudo_password_file.empty()) return OkStatus();
    DROVER_ASSIGN_OR_RETURN(const local::Login sudo,
                            local::LoginFromFile(session_, "", args_.sudo_password_file));
    setup_.sudo_password = sudo.password;
    return OkStatus();
  }

  Exit Interrupted(const std::string& state) {
    session_.Say("Interrupted. " + state, Tone::kWarn);
    return Exit::kAborted;
  }

  Exit UpdateCluster() {
    if (const grpc::Status found = FindCluster(session_, args_.cluster); !found.ok())
      return session_.Fail(found);
    if (const auto status = ReadFleet(session_, setup_.fleet); !status.ok())
      return session_.Fail(status);
    std::set<std::string> names;
    for (const auto& host : setup_.fleet.hosts) names.insert(host.name);
    return RegisterAndFinish(names);
  }

  Exit RegisterAndFinish(std::set<std::string> names = {}) {
    for (const Host& host : hosts_.all) {
      if (host.status.ok()) names.insert(host.plan.name);
    }
    if (names.empty()) return Finish({});
    StatusOr<std::vector<ClusterResult>> clusters =
        RegisterClusters(session_, names, {args_.cluster, args_.admin, args_.yes});
    if (!clusters.ok())
      return session_.Fail("cannot discover the clusters: " + Message(clusters.status()) +
                           ". Run the same command to finish");
    if (clusters->empty() && !args_.cluster.empty())
      return session_.Fail("no node of cluster " + args_.cluster +
                           " runs. To see why: drover status " + args_.cluster);
    if (clusters->empty())
      session_.Say(
          "Found no running cluster that Drover can manage there. Once there is one, run this "
          "command again.",
          Tone::kWarn);
    for (ClusterResult& cluster : *clusters) {
      if (setup_.fleet.has_standbys &&
          (!cluster.password_file.empty() || cluster.stored_certificate))
        cluster.notes.emplace_back(
            "copy the stored files that it names to each standby controller");
      session_.Explain(
          RenderClusterResult(cluster, local::Hints(session_.env()), session_.OutView()));
    }
    return Finish(*clusters);
  }

  Exit Finish(const std::vector<ClusterResult>& clusters) {
    google::protobuf::Struct report;
    const Status converted = FromJson(ReportJson(hosts_.all, clusters), "the report", report);
    if (!converted.ok()) return session_.Fail(converted);
    session_.Show(report, {});
    const auto has_failed = [](const auto& one) { return !one.status.ok(); };
    if (const auto failed = std::ranges::count_if(hosts_.all, has_failed); failed > 0) {
      return session_.Fail(std::to_string(failed) + " of " + Count(hosts_.all.size(), "host") +
                           " failed. Fix the cause, and run the command again");
    }
    return std::ranges::any_of(clusters, has_failed) ? Exit::kError : Exit::kOk;
  }

  Session& session_;
  const HostAddArgs& args_;
  std::optional<ControllerStart> start_;
  Setup setup_;
  Hosts hosts_;
};

Exit RunHostAdd(Session& offline, const HostAddArgs& args) {
  GlobalOptions options = offline.options();
  if (!args.user.empty()) options.user = args.user;
  if (!args.password_file.empty()) options.password_file = args.password_file;
  if (const Status usage = CheckHostAddArgs(options, args); !usage.ok()) return offline.Fail(usage);
  const StatusOr<Target> target = ChooseTarget(options, offline.env().variable);
  if (!target.ok()) return offline.Fail(target.status());
  const StatusOr<std::unique_ptr<Connection>> connection = Connection::Open(*target);
  if (!connection.ok()) return offline.Fail(connection.status());
  Session session(offline.env(), options, connection->get());
  return HostAddition(session, args).Run();
}

}  // namespace

void AddCommand(ArgParser& hosts, Command& selected) {
  const auto args = std::make_shared<HostAddArgs>();
  ArgParser* add = hosts.add_subcommand(
      "add", "Install or update agents over SSH, and register the hosts' clusters");
  add->add_option("destinations", args->destinations, "HOST, USER@HOST or ssh://USER@HOST:PORT")
      ->type_name("DESTINATION");
  add->add_option("--cluster", args->cluster,
                  "Update only this cluster: its password, admin certificate and nodes. Needs no "
                  "destination")
      ->type_name("NAME");
  add->add_flag("--dry-run,--plan", args->plan_only, "Show the plan, and change nothing");
  add->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  add->add_option("--user", args->user, "OpenSearch user (default admin)")->type_name("USER");
  add->add_option("--password-file", args->password_file,
                  "File with that user's password; - is standard input")
      ->type_name("FILE");
  AddAdminCertificateOptions(add, args->admin);
  add->add_option("--sudo-password-file", args->sudo_password_file,
                  "File with the password for sudo on the hosts; - is standard input")
      ->type_name("FILE");
  add->add_flag("--ssh-as-root", args->ssh_as_root,
                "Under sudo, use root's SSH keys and settings instead of your own");
  add->add_option("--controller-address", args->controller_address,
                  "HOST:PORT that new agents connect to (default: the first that works)")
      ->type_name("ADDRESS");
  add->add_option("--agent", args->agent, "The drover-agent to install (default: this machine's)")
      ->type_name("FILE");
  add->add_option("--parallel", args->parallel, "Hosts to work on at a time (default 10)")
      ->type_name("N")
      ->InUnlistedRange(1, kMostDestinations);
  // It connects by itself, because single-host mode must neither start nor claim --user.
  add->callback([&selected, args] {
    selected = {[args](Session& session) { return RunHostAdd(session, *args); }, /*local=*/true};
  });
}

}  // namespace drover::cli::host_add
