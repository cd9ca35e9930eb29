#ifndef DROVER_CONTROLLER_API_CLUSTERS_INDEX_SERVICE_H_
#define DROVER_CONTROLLER_API_CLUSTERS_INDEX_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/reindex/reindex_care.h"
#include "drover/control/v1/index.pb.h"

namespace drover::api {

class IndexService final : public Service {
 public:
  // `poll` is how often a copy that runs is looked at.
  IndexService(Desk& desk, const jobs::Parts& parts, jobs::ReindexCare& care,
               Millis poll = Millis(1'000))
      : desk_(desk), parts_(parts), care_(care), poll_(poll) {}

  Handler ListIndexes();
  Handler ReindexIndexes();
  Handler KeepWrites();

 private:
  Desk& desk_;
  const jobs::Parts& parts_;
  jobs::ReindexCare& care_;
  const Millis poll_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_INDEX_SERVICE_H_
