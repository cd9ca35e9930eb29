#include "agent/compose/operations/image_holder.h"

#include "agent/compose/project/discovery.h"
#include "common/base/log.h"

namespace drover::agent {
namespace {

constexpr char kHolderLabel[] = "drover.backup";

}  // namespace

Status HoldImage(Engine* engine, const ContainerDetail& container,
                 const std::string& backup_directory) {
  NewContainer holder;
  holder.name = "drover-kept-" + container.name;
  holder.image = container.image_id;
  holder.network = "none";
  // An image that Compose has built passes the last two on.
  holder.labels = {{kHolderLabel, backup_directory}, {kProjectLabel, ""}, {kServiceLabel, ""}};
  DROVER_ASSIGN_OR_RETURN(const auto holders, engine->ListContainers({kHolderLabel}));
  for (const ContainerSummary& older : holders) {
    if (older.name == holder.name) DROVER_RETURN_IF_ERROR(engine->RemoveContainer(older.id));
  }
  return engine->CreateContainer(holder).status();
}

void ReleaseImage(Engine* engine, const std::string& directory_or_id) {
  const auto holders = engine->ListContainers({kHolderLabel});
  Status status = holders.status();
  for (const ContainerSummary& holder : holders.value_or(std::vector<ContainerSummary>())) {
    if (Label(holder.labels, kHolderLabel) == directory_or_id || holder.image_id == directory_or_id)
      status.Update(engine->RemoveContainer(holder.id));
  }
  if (!status.ok()) LogWarning("compose", "a held image was not released: " + Message(status));
}

}  // namespace drover::agent
