#include "controller/cli/render/status.h"
#include "common/base/words.h"
#include "controller/cli/answers.h"
#include "controller/cli/attention_list.h"
#include "controller/cli/backup/failed_uploads.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/output.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/text.h"
#include "controller/cli/unattended/last_run.h"
#include "drover/control/v1/attention.grpc.pb.h"

namespace drover::cli {
namespace {

// The newest rollouts, and all open ones.
grpc::Status FetchRecentRollouts(Session& session, const std::string& cluster,
                                 v1::ListRolloutsResponse& list) {
  v1::ListRolloutsRequest request;
  request.set_cluster(cluster);
  request.set_page_size(20);
  do {
    v1::ListRolloutsResponse page;
    const grpc::Status status = session.Call(
        session.connection().rollouts(), &v1::RolloutService::Stub::ListRollouts, request, page);
    if (!status.ok()) return status;
    list.mutable_rollouts()->MergeFrom(page.rollouts());
    list.set_next_page_token(page.next_page_token());
    request.set_page_token(page.more_open() ? page.next_page_token() : "");
  } while (!request.page_token().empty());
  return {};
}

// Items that name no cluster, such as those of the controller, concern every one.
void KeepItemsOf(const std::string& cluster, v1::GetAttentionResponse& attention) {
  auto& items = *attention.mutable_items();
  const auto is_of_others = [&cluster](const v1::AttentionItem& item) {
    return !item.clusters().empty() && std::ranges::count(item.clusters(), cluster) == 0 &&
           std::ranges::count(item.related_clusters(), cluster) == 0;
  };
  const int before = items.size();
  items.erase(std::remove_if(items.begin(), items.end(), is_of_others), items.end());
  attention.set_total(attention.total() - static_cast<uint32_t>(before - items.size()));
}

// One JSON object of the answers, under the names that their own commands use.
Exit ShowStatus(Session& session, const StatusData& data) {
  if (session.options().format == Format::kTable) {
    View view = session.OutView();
    return session.Show(data.controller, RenderStatus(data, view));
  }
  if (data.database_down)
    return session.ShowAll({{"controller", &data.controller}, {"hosts", &data.hosts}});
  Named parts = {{"controller", &data.controller},
                 {"hosts", &data.hosts},
                 {"clusters", &data.clusters},
                 {"rollouts", &data.rollouts},
                 {"campaigns", &data.campaigns}};
  if (data.attention) parts.emplace_back("attention", &*data.attention);
  return session.ShowAll(parts);
}

// Shows what the controller knows without its database, if that is why a call failed.
Exit FailOrShowOutage(Session& session, StatusData& data, const grpc::Status& failure) {
  // The failed call may have been the first to notice.
  const grpc::StatusCode code = failure.error_code();
  data.database_down =
      code != grpc::StatusCode::PERMISSION_DENIED && code != grpc::StatusCode::UNAUTHENTICATED &&
      session
          .Call(session.connection().fleet(), &v1::FleetService::Stub::GetController,
                v1::GetControllerRequest(), data.controller)
          .ok() &&
      data.controller.fault() == v1::CONTROLLER_FAULT_DATABASE;
  if (!data.database_down) return session.Fail(failure);
  data.attention.reset();
  ShowStatus(session, data);
  return Exit::kError;
}

// An unconfirmed item counts: on a single host, no second health check follows. So does planned
// downtime, which is no item.
bool NeedsAttention(const StatusData& data) {
  return !data.attention || !data.attention->items().empty() ||
         std::ranges::any_of(data.clusters.clusters(),
                             [](const v1::Cluster& one) { return !one.problem().empty(); });
}

struct StatusArgs {
  std::string cluster;  // empty: all
  bool exit_code = false;
};

Exit RunStatus(Session& session, const StatusArgs& args) {
  Connection& connection = session.connection();
  const std::string cluster = local::ClusterNamed(session.local(), args.cluster);
  if (!cluster.empty()) {
    if (const grpc::Status found = FindCluster(session, cluster); !found.ok())
      return session.Fail(found);
  }
  StatusData data;
  data.is_short = session.is_short();
  data.address = connection.target().address;
  grpc::Status status = session.Call(connection.fleet(), &v1::FleetService::Stub::GetController,
                                     v1::GetControllerRequest(), data.controller);
  if (!status.ok()) return session.Fail(status);
  status = AllHosts(connection, session.Patience(), session.is_table(), data.hosts);
  if (!status.ok()) return session.Fail(status);
  status = session.Call(connection.clusters(), &v1::ClusterService::Stub::ListClusters,
                        v1::ListClustersRequest(), data.clusters);
  if (!status.ok()) return FailOrShowOutage(session, data, status);
  auto& clusters = *data.clusters.mutable_clusters();
  const auto is_other = [&cluster](const v1::Cluster& one) {
    return !cluster.empty() && one.name() != cluster;
  };
  clusters.erase(std::remove_if(clusters.begin(), clusters.end(), is_other), clusters.end());
  // After ListClusters, whose health checks it includes.
  status = FetchAttention(session, data.attention);
  if (!status.ok()) return FailOrShowOutage(session, data, status);
  if (data.attention && !cluster.empty()) KeepItemsOf(cluster, *data.attention);
  if (data.attention) AddFailedUploads(session, data.clusters, *data.attention);
  AddLastRuns(session, cluster, data);
  status = FetchRecentRollouts(session, cluster, data.rollouts);
  if (!status.ok()) return FailOrShowOutage(session, data, status);
  for (const v1::Rollout& rollout : data.rollouts.rollouts()) {
    if (!HasEnded(rollout.state())) session.NameByCluster(rollout);
  }
  data.campaigns = KnownCampaigns(session);
  const Exit shown = ShowStatus(session, data);
  return shown == Exit::kOk && args.exit_code && NeedsAttention(data) ? Exit::kProblems : shown;
}

struct DismissArgs {
  std::vector<std::string> subject;
};

Exit RunDismiss(Session& session, const DismissArgs& args) {
  if (const Status status = session.CanShow(); !status.ok()) return session.Fail(status);
  v1::DismissAttentionRequest request;
  request.set_subject(Joined(args.subject, " "));
  v1::DismissAttentionResponse response;
  auto own = DismissFailedUpload(session, request.subject());
  if (!own) own = DismissFailedRun(session, request.subject());
  if (own) {
    *response.mutable_item() = *own;
  } else {
    const grpc::Status status = session.Call(
        *AttentionStub(session), &v1::AttentionService::Stub::DismissAttention, request, response);
    if (!status.ok()) return session.Fail(status);
  }
  return session.Show(response, {Line("dismissed: " + Sanitize(response.item().summary()))});
}

}  // namespace

void AddStatus(ArgParser& app, Command& selected) {
  ArgParser* sub =
      app.add_subcommand("status", "Show what needs attention, hosts, clusters and open rollouts");
  const auto of_status = std::make_shared<StatusArgs>();
  AddName(sub, "name", of_status->cluster, "CLUSTER", "List only this cluster")->required(false);
  sub->add_flag("--exit-code", of_status->exit_code,
                "Exit with 10 if something needs attention, or a cluster does not answer");
  OnRun(sub, selected, of_status, &RunStatus);
  Declare(sub, selected,
          {.path = local::PathUse::kHistory,
           .login = local::LoginTo::kNamedOrAll,
           .needs_login = false});
  const auto args = std::make_shared<DismissArgs>();
  sub =
      app.add_subcommand("dismiss", "Accept a problem that status lists, such as a failed rollout");
  sub->add_option("subject", args->subject, "The item, as drover status prints it")
      ->type_name("ITEM")
      ->required();
  OnRun(sub, selected, args, &RunDismiss);
}

}  // namespace drover::cli
