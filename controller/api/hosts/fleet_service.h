#ifndef DROVER_CONTROLLER_API_HOSTS_FLEET_SERVICE_H_
#define DROVER_CONTROLLER_API_HOSTS_FLEET_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/api/sign_ins.h"
#include "controller/jobs/discovery/discovery.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/fleet.pb.h"

namespace drover::api {

// What agents and remote operators dial: the address of each controller, separated by commas.
std::string ControllerAddresses(const jobs::ControllerInfo& info);

class FleetService final : public Service {
 public:
  FleetService(const jobs::Parts& parts, SignIns& sign_ins)
      : parts_(parts), sign_ins_(sign_ins), discovery_(parts, kMostSurveys) {}

  // To be called when the desk has shut down.
  void Shutdown() { discovery_.Shutdown(); }

  Handler GetController();
  Handler HandOver();
  Handler ListHosts();
  Handler StreamHosts();
  Handler GetHost();
  Handler WatchHosts();
  Handler CreateJoinToken();
  Handler ListJoinTokens();
  Handler RevokeJoinToken();
  Handler RevokeHost();
  Handler CordonHost();
  Handler UncordonHost();
  Handler DrainHost();
  Handler UndrainHost();
  Handler TailLog();
  Handler ListLeftovers();
  Handler ListExpiredBackups();
  Handler RemoveLeftover();
  Handler StreamClusters();

 private:
  static constexpr size_t kMostSurveys = 10'000;

  // A line of the fleet's history: who did what.
  void Record(const std::string& kind, const std::string& host, const std::string& text,
              const Caller& caller);

  const jobs::Parts& parts_;
  SignIns& sign_ins_;
  jobs::Discovery discovery_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_HOSTS_FLEET_SERVICE_H_
