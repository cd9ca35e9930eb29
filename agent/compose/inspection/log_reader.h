// Reads the log of a service's container.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_LOG_READER_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_LOG_READER_H_

#include <functional>
#include <string>

#include "agent/compose/project/project_catalog.h"
#include "agent/compose/verbs.h"

namespace drover::agent {

// Thread safe.
class LogReader {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    Clock* clock = nullptr;
  };

  explicit LogReader(Parts parts) : parts_(parts) {}

  StatusOr<v1::LogTail> ReadLogTail(const v1::TailLog& query);
  // As in HostVerbs.
  Status FollowLog(const v1::TailLog& request, const StopRequest& stop,
                   const std::function<bool(const std::string& bytes)>& sink);

 private:
  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_LOG_READER_H_
