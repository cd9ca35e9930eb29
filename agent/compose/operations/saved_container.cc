#include "agent/compose/operations/saved_container.h"

#include <nlohmann/json.hpp>

#include "agent/compose/operations/image_holder.h"
#include "agent/docker/image_store.h"
#include "common/base/files.h"
#include "common/base/log.h"

namespace drover::agent {
namespace {

nlohmann::json FilesToJson(const std::vector<InlineFile>& files) {
  nlohmann::json list = nlohmann::json::array();
  for (const InlineFile& file : files) {
    list.push_back({{"path", file.path},
                    {"bytes", std::vector<uint8_t>(file.content.begin(), file.content.end())},
                    {"mode", file.mode},
                    {"uid", file.uid},
                    {"gid", file.gid},
                    {"for_user", file.for_user}});
  }
  return list;
}

std::vector<InlineFile> FilesFromJson(const nlohmann::json& list) {
  std::vector<InlineFile> files;
  for (const nlohmann::json& file : list) {
    const std::vector<uint8_t> bytes = file.at("bytes");
    files.push_back({file.at("path"),
                     {bytes.begin(), bytes.end()},
                     file.at("mode"),
                     file.at("uid"),
                     file.at("gid"),
                     file.at("for_user")});
  }
  return files;
}

}  // namespace

Status SaveContainer(Engine* engine, ContainerDetail container, const ResolvedService& service,
                     const ProjectFiles& files, const std::string& backup_directory) {
  const std::string path = backup_directory + "/container.json";
  if (IsFile(path)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const ContainerPreview definition,
                          ExistingDefinition(engine, container, service, files));
  container.image_id = LocalImageId(engine, container);
  ImageDetail image = engine->InspectImage(container.image_id).value_or(ImageDetail());
  // The containerd store has a digest also for an image that no registry has.
  if (service.built) image.repo_digests.clear();
  if (!image.id.empty() && image.repo_digests.empty()) {
    const Status held = HoldImage(engine, container, backup_directory);
    if (!held.ok()) LogWarning("compose", container.image + " may be pruned: " + Message(held));
  }
  const nlohmann::json saved = {{"id", container.id},
                                {"name", container.name},
                                {"image", container.image},
                                {"image_id", container.image_id},
                                {"manifest", container.manifest},
                                {"image_sources", image.repo_digests},
                                {"platform", image.platform},
                                {"started_at", ToUnixMillis(container.started_at)},
                                {"fields", container.fields},
                                {"files", FilesToJson(definition.files)},
                                {"request", definition.request}};
  return WriteFileAtomically(path, saved.dump() + "\n", 0600);
}

StatusOr<SavedContainer> LoadContainer(const std::string& backup_directory) {
  const std::string path = backup_directory + "/container.json";
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
  try {
    const nlohmann::json stored = nlohmann::json::parse(text);
    SavedContainer saved;
    ContainerDetail& container = saved.container;
    stored.at("id").get_to(container.id);
    stored.at("name").get_to(container.name);
    stored.at("image").get_to(container.image);
    stored.at("image_id").get_to(container.image_id);
    stored.at("request").get_to(saved.request);
    container.manifest = stored.value("manifest", "");
    container.started_at = FromUnixMillis(stored.value("started_at", int64_t{0}));
    container.fields = stored.value("fields", ContainerFields());
    saved.image_sources = stored.value("image_sources", std::vector<std::string>());
    saved.platform = stored.value("platform", "");
    if (stored.contains("files")) saved.files = FilesFromJson(stored.at("files"));
    return saved;
  } catch (const nlohmann::json::exception&) {
    return DataLoss(path + " is damaged");
  }
}

}  // namespace drover::agent
