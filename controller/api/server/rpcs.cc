#include "controller/api/server/rpcs.h"

#include "controller/api/access_service.h"
#include "controller/api/attention_service.h"
#include "controller/api/campaigns/campaign_service.h"
#include "controller/api/clusters/cluster_service.h"
#include "controller/api/clusters/index_service.h"
#include "controller/api/clusters/rehearsal_service.h"
#include "controller/api/event_service.h"
#include "controller/api/hosts/fleet_service.h"
#include "controller/api/metrics_service.h"
#include "controller/api/rollouts/rollout_service.h"
#include "controller/api/snapshots/snapshot_service.h"

#define DROVER_RPC(service, method, role, pool)                                               \
  Rpc {                                                                                       \
    "/drover.control.v1." #service "/" #method, #service "/" #method, Role::role, Pool::pool, \
        static_cast<Handler (Service::*)()>(&service::method)                                 \
  }

namespace drover::api {

const std::vector<Rpc>& Rpcs() {
  // A cluster file names files of this machine (passwords) and where they are sent: admin. A
  // container's log may hold anything: not for viewers. Verifying a repository writes to it.
  static const std::vector<Rpc> rpcs{
      DROVER_RPC(FleetService, GetController, kViewer, kLocal),
      DROVER_RPC(FleetService, HandOver, kAdmin, kRemote),
      DROVER_RPC(FleetService, ListHosts, kViewer, kLocal),
      DROVER_RPC(FleetService, StreamHosts, kViewer, kLocal),
      DROVER_RPC(FleetService, GetHost, kViewer, kRemote),
      DROVER_RPC(FleetService, WatchHosts, kViewer, kLocal),
      DROVER_RPC(FleetService, CreateJoinToken, kAdmin, kLocal),
      DROVER_RPC(FleetService, ListJoinTokens, kAdmin, kLocal),
      DROVER_RPC(FleetService, RevokeJoinToken, kAdmin, kLocal),
      DROVER_RPC(FleetService, RevokeHost, kAdmin, kLocal),
      DROVER_RPC(FleetService, CordonHost, kOperator, kLocal),
      DROVER_RPC(FleetService, UncordonHost, kOperator, kLocal),
      DROVER_RPC(FleetService, DrainHost, kOperator, kRemote),
      DROVER_RPC(FleetService, UndrainHost, kOperator, kCommand),
      DROVER_RPC(FleetService, TailLog, kOperator, kRemote),
      DROVER_RPC(FleetService, ListLeftovers, kViewer, kRemote),
      DROVER_RPC(FleetService, ListExpiredBackups, kViewer, kRemote),
      // Like a snapshot, it may be the only backup.
      DROVER_RPC(FleetService, RemoveLeftover, kAdmin, kRemote),
      DROVER_RPC(FleetService, StreamClusters, kOperator, kRemote),
      DROVER_RPC(ClusterService, DiscoverClusters, kOperator, kRemote),
      DROVER_RPC(ClusterService, ApplyCluster, kAdmin, kLocal),
      DROVER_RPC(ClusterService, ValidateCluster, kAdmin, kLocal),
      DROVER_RPC(ClusterService, TryClusterAccess, kAdmin, kRemote),
      DROVER_RPC(ClusterService, StorePassword, kAdmin, kLocal),
      DROVER_RPC(ClusterService, RetryPassword, kAdmin, kLocal),
      DROVER_RPC(ClusterService, RemoveCluster, kAdmin, kLocal),
      DROVER_RPC(ClusterService, GetCluster, kViewer, kRemote),
      DROVER_RPC(ClusterService, ListClusters, kViewer, kStatus),
      DROVER_RPC(ClusterService, CheckCluster, kOperator, kRemote),
      DROVER_RPC(ClusterService, CheckClusters, kOperator, kRemote),
      DROVER_RPC(ClusterService, ListChecks, kViewer, kLocal),
      // It uses up the registries' rate limits.
      DROVER_RPC(ClusterService, ListVersions, kOperator, kRemote),
      DROVER_RPC(ClusterService, PlanRepair, kOperator, kRemote),
      DROVER_RPC(CampaignService, StartCampaign, kOperator, kRemote),
      DROVER_RPC(CampaignService, GetCampaign, kViewer, kLocal),
      DROVER_RPC(CampaignService, ListCampaigns, kViewer, kLocal),
      DROVER_RPC(CampaignService, WatchCampaign, kViewer, kLocal),
      DROVER_RPC(CampaignService, AskCampaign, kOperator, kCommand),
      DROVER_RPC(RolloutService, FindRoute, kOperator, kRemote),
      DROVER_RPC(RolloutService, CreatePlan, kOperator, kRemote),
      DROVER_RPC(RolloutService, GetPlan, kViewer, kLocal),
      DROVER_RPC(RolloutService, StartRollout, kOperator, kRemote),
      DROVER_RPC(RolloutService, GetRollout, kViewer, kLocal),
      DROVER_RPC(RolloutService, ListRollouts, kViewer, kLocal),
      DROVER_RPC(RolloutService, WatchRollout, kViewer, kLocal),
      DROVER_RPC(RolloutService, PauseRollout, kOperator, kCommand),
      DROVER_RPC(RolloutService, ResumeRollout, kOperator, kLocal),
      DROVER_RPC(RolloutService, AbortRollout, kOperator, kAbort),
      DROVER_RPC(RolloutService, ApproveRollout, kOperator, kLocal),
      DROVER_RPC(RolloutService, DenyRollout, kOperator, kLocal),
      DROVER_RPC(RolloutService, CloseRollout, kAdmin, kCommand),
      DROVER_RPC(RolloutService, WaiveUndo, kAdmin, kCommand),
      DROVER_RPC(RolloutService, RollBackRollout, kAdmin, kRemote),
      DROVER_RPC(RolloutService, WaiveCheck, kAdmin, kLocal),
      DROVER_RPC(IndexService, ListIndexes, kViewer, kRemote),
      DROVER_RPC(IndexService, KeepWrites, kAdmin, kRemote),
      // Old indexes are deleted.
      DROVER_RPC(IndexService, ReindexIndexes, kAdmin, kRemote),
      DROVER_RPC(SnapshotService, CreateSnapshot, kOperator, kRemote),
      DROVER_RPC(SnapshotService, GetSnapshot, kViewer, kRemote),
      DROVER_RPC(SnapshotService, ListSnapshots, kViewer, kRemote),
      DROVER_RPC(SnapshotService, PrepareRepository, kViewer, kRemote),
      DROVER_RPC(SnapshotService, VerifyRepository, kOperator, kRemote),
      DROVER_RPC(SnapshotService, ListExpiredSnapshots, kViewer, kRemote),
      DROVER_RPC(SnapshotService, DeleteSnapshots, kAdmin, kRemote),
      DROVER_RPC(SnapshotService, PlanRestore, kOperator, kRemote),
      DROVER_RPC(SnapshotService, RestoreSnapshot, kAdmin, kRemote),
      DROVER_RPC(SnapshotService, ProveSnapshot, kOperator, kRemote),
      DROVER_RPC(RehearsalService, Rehearse, kOperator, kRemote),
      // Whoever has an operator's certificate has its role.
      DROVER_RPC(AccessService, CreateOperator, kAdmin, kLocal),
      DROVER_RPC(AccessService, ListOperators, kViewer, kLocal),
      DROVER_RPC(AccessService, RevokeOperator, kAdmin, kLocal),
      DROVER_RPC(AccessService, GetCaller, kViewer, kLocal),
      DROVER_RPC(AccessService, CreateSignIn, kViewer, kLocal),
      DROVER_RPC(AccessService, RedeemSignIn, kViewer, kLocal),
      DROVER_RPC(AccessService, AnnouncePage, kViewer, kLocal),
      DROVER_RPC(AccessService, RenewOperator, kViewer, kLocal),
      DROVER_RPC(AttentionService, GetAttention, kViewer, kStatus),
      DROVER_RPC(AttentionService, DismissAttention, kOperator, kLocal),
      DROVER_RPC(AttentionService, ReportNotifier, kViewer, kLocal),
      DROVER_RPC(MetricsService, GetMetrics, kViewer, kLocal),
      DROVER_RPC(EventService, ListEvents, kViewer, kLocal),
      DROVER_RPC(EventService, WatchEvents, kViewer, kLocal),
  };
  return rpcs;
}

}  // namespace drover::api

#undef DROVER_RPC
