#include "agent/compose/operations/saved_container.h"

#include <nlohmann/json.hpp>

#include "common/base/files.h"

namespace drover::agent {

Status SaveContainer(Engine* engine, const ContainerDetail& container,
                     const std::string& backup_directory) {
  const std::string path = backup_directory + "/container.json";
  if (IsFile(path)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const std::string request, engine->ReadDefinition(container.id));
  const nlohmann::json saved = {{"id", container.id},
                                {"name", container.name},
                                {"image", container.image},
                                {"image_id", container.image_id},
                                {"request", request}};
  return WriteFileAtomically(path, saved.dump() + "\n", 0600);
}

StatusOr<SavedContainer> LoadContainer(const std::string& backup_directory) {
  const std::string path = backup_directory + "/container.json";
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
  try {
    const nlohmann::json saved = nlohmann::json::parse(text);
    return SavedContainer{saved.at("id"), saved.at("name"), saved.at("image"), saved.at("image_id"),
                          saved.at("request")};
  } catch (const nlohmann::json::exception&) {
    return DataLoss(path + " is damaged");
  }
}

}  // namespace drover::agent
