#include "controller/api/control_server.h"

#include <optional>
#include <utility>

#include "common/rpc/channel.h"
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

namespace drover::api {
namespace {

IdentifyFunction ByCertificate(const std::string& fleet, fleet::OperatorAdmin& operators) {
  return [fleet, &operators](const grpc::CallbackServerContext& context) {
    return IdentifyCaller(fleet, operators, context);
  };
}

}  // namespace

struct ControlServer::Rooms {
  Rooms(const jobs::Parts& the_parts, fleet::OperatorAdmin& operators,
        const ControlOptions& options)
      : parts(the_parts),
        desk(options.identify ? options.identify
                              : ByCertificate(the_parts.fleet->FleetName(), operators),
             options.count),
        access(desk, parts, operators, sign_ins),
        monitor(parts, operators, options),
        metrics([this, others = options.metrics]() -> StatusOr<std::string> {
          DROVER_ASSIGN_OR_RETURN(const std::string text,
                                  monitor.Metrics([this](const auto& spec, const auto& version) {
                                    return clusters.releases().NewestPatch(spec, version);
                                  }));
          return (others ? others() : "") + text;
        }) {
    clusters.looks().ObserveHealth(
        [this](const auto& cluster, const auto& seen) { monitor.RecordHealth(cluster, seen); });
    clusters.AnnotateLists([this](pb::ListClustersResponse* response) {
      const auto list = monitor.List();
      if (list.ok()) AttachAttention(*list, response);
      return list.status();
    });
    Serve(fleet, "FleetService");
    Serve(clusters, "ClusterService");
    Serve(rollouts, "RolloutService");
    Serve(snapshots, "SnapshotService");
    Serve(events, "EventService");
    Serve(indexes, "IndexService");
    Serve(rehearsals, "RehearsalService");
    Serve(access, "AccessService");
    Serve(metrics, "MetricsService");
    Serve(attention, "AttentionService");
    if (options.campaigns != nullptr) {
      Serve(campaigns.emplace(parts, *options.campaigns, clusters.looks()), "CampaignService");
    }
  }

  void Serve(Service& service, const std::string& name) {
    service.AddRpcs(desk, name);
    services.push_back(&service);
  }

  const jobs::Parts parts;
  Desk desk;
  SignIns sign_ins{*parts.clock};
  AccessService access;
  AttentionMonitor monitor;
  AttentionService attention{parts, monitor};
  FleetService fleet{parts, sign_ins};
  ClusterService clusters{parts};
  RolloutService rollouts{parts};
  jobs::ReindexCare care{desk.pools().remote(), parts};
  IndexService indexes{desk, parts, care};
  SnapshotService snapshots{desk, parts};
  RehearsalService rehearsals{desk, parts};
  EventService events{parts};
  MetricsService metrics;
  std::optional<CampaignService> campaigns;
  std::vector<grpc::Service*> services;
};

ControlServer::ControlServer(const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                             const ControlOptions& options)
    : rooms_(std::make_unique<Rooms>(parts, operators, options)) {}

ControlServer::~ControlServer() { Shutdown(); }

std::vector<grpc::Service*> ControlServer::Services() { return rooms_->services; }

void ControlServer::PutReindexesRight() { rooms_->care.LookAtAll(); }

void ControlServer::StartHealthChecks(Millis interval) {
  rooms_->monitor.StartHealthChecks(rooms_->clusters.looks(), interval);
}

void ControlServer::StartVersionChecks(Millis interval) {
  rooms_->clusters.releases().StartChecks(interval);
}

void ControlServer::Refuse(const Status& why) { rooms_->desk.Refuse(rpc::ToGrpc(why)); }

void ControlServer::Shutdown() {
  rooms_->monitor.StopHealthChecks();
  rooms_->desk.Shutdown();
  rooms_->fleet.Shutdown();
  rooms_->clusters.Shutdown();
}

}  // namespace drover::api
