// The control services of drover.control.v1, ready to be registered with a gRPC server.
#ifndef DROVER_CONTROLLER_API_CONTROL_SERVER_H_
#define DROVER_CONTROLLER_API_CONTROL_SERVER_H_

#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controller/api/server/desk.h"
#include "controller/driver/campaigns/campaigns.h"
#include "controller/fleet/operator_admin.h"
#include "controller/jobs/parts.h"
#include "controller/store/attention_store.h"

namespace drover::api {

// Serves every service of drover.control.v1 with the callback API. The services may be registered
// with several servers at once: the unix socket's and the TLS port's.
//
// To stop: Shutdown(), then grpc::Server::Shutdown on each server, then destroy this, then the
// parts.
// What may be missing.
struct ControlOptions {
  // For tests; the default is IdentifyCaller with the fleet's name.
  IdentifyFunction identify = nullptr;
  // Without it there is no CampaignService.
  driver::Campaigns* campaigns = nullptr;
  // The controller's numbers in Prometheus' text format; may block.
  std::function<std::string()> metrics = nullptr;
  // Hears of each call's end; must not block.
  CountFunction count = nullptr;
  // Without it, dismissed items and known notifiers are forgotten at a restart.
  store::AttentionStore* attention = nullptr;
  std::optional<Time> ca_expires_at = {};
};

class ControlServer {
 public:
  // What `parts` and `options` point to and `operators` must outlive this object.
  ControlServer(const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                const ControlOptions& options = {});
  ~ControlServer();
  ControlServer(const ControlServer&) = delete;
  ControlServer& operator=(const ControlServer&) = delete;

  // Owned by this object, which must outlive the servers.
  std::vector<grpc::Service*> Services();

  // Puts right, in the background, what reindexes of a controller that died have left in the
  // clusters. To be called once, when the coordinator has recovered.
  void PutReindexesRight();

  // Checks the health of each cluster at this interval. Call it once, after recovery.
  void StartHealthChecks(Millis interval);
  // The same for the lookup of newer releases.
  void StartVersionChecks(Millis interval);

  // Ends every open call with `why` and refuses new ones with it: another controller commands.
  void Refuse(const Status& why);

  // Ends every open call with UNAVAILABLE "the controller is stopping", refuses new ones and joins
  // the workers; blocks as long as what they do now takes. May be called again.
  void Shutdown();

 private:
  struct Rooms;
  std::unique_ptr<Rooms> rooms_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONTROL_SERVER_H_
