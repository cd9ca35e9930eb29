// The controllers that share a PostgreSQL database, as their leader sees them.
#ifndef DROVER_CONTROLLER_JOBS_CONTROLLERS_H_
#define DROVER_CONTROLLER_JOBS_CONTROLLERS_H_

#include <string>

#include "common/base/status.h"
#include "drover/control/v1/fleet.pb.h"

namespace drover::jobs {

// Thread safe, and never waits for the database.
class Controllers {
 public:
  virtual ~Controllers() = default;

  // Those of all controllers, separated by commas.
  virtual std::string Addresses() = 0;
  // Sets `controllers` and `warnings`.
  virtual void Describe(control::v1::GetControllerResponse* response) = 0;
  // The address of the standby that may lead next. Can wait seconds for that standby.
  virtual StatusOr<std::string> ChooseSuccessor(const control::v1::HandOverRequest& request) = 0;
  // Ends the term in a moment, which leaves time to answer the caller.
  virtual void HandOver(const std::string& successor) = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_CONTROLLERS_H_
