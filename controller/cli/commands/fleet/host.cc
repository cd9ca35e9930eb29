#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/cli/answers.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/host_add/command.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Fleet = v1::FleetService::Stub;

struct HostArgs {
  std::string host;
  bool yes = false;
  bool all = false;
};

Exit List(Session& session, const HostArgs& args) {
  v1::ListHostsResponse response;
  const grpc::Status status =
      AllHosts(session.connection(), session.Patience(), session.is_table(), response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderHosts(response.hosts(), session.OutView(), args.all));
}

Exit ShowOne(Session& session, const HostArgs& args) {
  v1::GetHostRequest request;
  request.set_host(args.host);
  v1::GetHostResponse response;
  const grpc::Status status =
      session.Call(session.connection().fleet(), &Fleet::GetHost, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.host(), RenderHost(response.host(), session.OutView()));
}

// The three calls that change a host differ only in their messages.
template <typename Request, typename Response>
Exit Change(Session& session, const std::string& host,
            grpc::Status (Fleet::*method)(grpc::ClientContext*, const Request&, Response*),
            const std::string& done) {
  const Status can = session.CanShow();
  if (!can.ok()) return session.Fail(can);
  Request request;
  request.set_host(host);
  Response response;
  const grpc::Status status = session.Call(session.connection().fleet(), method, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.host(), {Line("host " + Sanitize(response.host().name()) + done)});
}

Exit Cordon(Session& session, const HostArgs& args) {
  return Change(session, args.host, &Fleet::CordonHost,
                " is cordoned and accepts no new operations; to undo this: drover host uncordon " +
                    Sanitize(args.host));
}

Exit Uncordon(Session& session, const HostArgs& args) {
  return Change(session, args.host, &Fleet::UncordonHost, " accepts operations again");
}

Exit Revoke(Session& session, const HostArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::GetHostRequest request;
  request.set_host(args.host);
  v1::GetHostResponse found;
  const grpc::Status status =
      session.Call(session.connection().fleet(), &Fleet::GetHost, request, found);
  if (!status.ok()) return session.Fail(status);
  if (!session.Confirm(
          "Revoke host " + found.host().name() +
              "? Its certificate will be rejected, and it will need a new token to join again.",
          args.yes)) {
    return session.Fail("not revoked: nothing was changed");
  }
  const Exit exit =
      Change(session, args.host, &Fleet::RevokeHost,
             " is revoked: it was disconnected and its certificate is no longer accepted");
  if (exit != Exit::kOk) return exit;
  for (const local::ClusterFile& file :
       local::RegisteredClusters(session).value_or(std::vector<local::ClusterFile>())) {
    if (!file.is_service &&
        std::ranges::count(file.members, found.host().name(), &local::ServiceRef::host) > 0)
      session.Say("Cluster " + file.name + " still lists a node there. If it is gone for good: " +
                  printed::UpdateCluster(file.name));
  }
  return exit;
}

ArgParser* AddOne(ArgParser* group, Command& selected, const std::string& name,
                  const std::string& what, Exit (*run)(Session&, const HostArgs&), bool asks) {
  auto args = std::make_shared<HostArgs>();
  ArgParser* sub = group->add_subcommand(name, what);
  AddName(sub, "host", args->host, "HOST", "Host name or ID");
  if (asks) sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, run);
  return sub;
}

}  // namespace

void AddHosts(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("host", "Manage enrolled hosts");
  group->require_subcommand(1);
  host_add::AddCommand(*group, selected);
  const auto list = std::make_shared<HostArgs>();
  ArgParser* ls = group->add_subcommand("ls", "List hosts");
  ls->add_flag("--all", list->all, "Include revoked hosts in the table; JSON always has them");
  OnRun(ls, selected, list, &List);
  AddOne(group, selected, "show", "Show a host and its Compose projects", &ShowOne, false);
  AddOne(group, selected, "revoke", "Revoke a host's certificate", &Revoke, true);
  AddOne(group, selected, "cordon", "Block new operations on a host", &Cordon, false);
  AddOne(group, selected, "uncordon", "Allow operations on a cordoned host again", &Uncordon,
         false);
  AddHostMaintenance(*group, selected);
}

}  // namespace drover::cli
