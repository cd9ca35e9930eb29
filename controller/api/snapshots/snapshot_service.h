#ifndef DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_SERVICE_H_
#define DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/snapshot.pb.h"

namespace drover::api {

class SnapshotService final : public Service {
 public:
  // `poll` is how often a running snapshot is looked at.
  SnapshotService(Desk& desk, const jobs::Parts& parts, Millis poll = Millis(500))
      : desk_(desk), parts_(parts), poll_(poll) {}

  Handler CreateSnapshot();
  Handler GetSnapshot();
  Handler ListSnapshots();
  Handler PrepareRepository();
  Handler VerifyRepository();
  Handler ListExpiredSnapshots();
  Handler DeleteSnapshots();
  Handler PlanRestore();
  Handler RestoreSnapshot();
  Handler ProveSnapshot();

 private:
  Desk& desk_;
  const jobs::Parts& parts_;
  const Millis poll_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SNAPSHOTS_SNAPSHOT_SERVICE_H_
