#include "agent/restic/download.h"

namespace drover::agent::restic {
namespace {

constexpr char kDownloadName[] = ".download";

}  // namespace

Download::~Download() {
  std::error_code ignored;
  if (parent_.open()) fs::remove_all(parent_.ProcPath() + "/" + kDownloadName, ignored);
}

Status Download::Fetch(const std::string& data_directory, uint64_t bytes) {
  DROVER_ASSIGN_OR_RETURN(const Descriptor data, OpenFolder(data_directory));
  DROVER_ASSIGN_OR_RETURN(parent_, MakeFolderIn(data, kKeptFolder, data_directory));
  fs::remove_all(parent_.ProcPath() + "/" + kDownloadName);
  DROVER_RETURN_IF_ERROR(CheckRoom(data_directory, bytes, "the data of " + place_.service));
  DROVER_ASSIGN_OR_RETURN(directory_, MakeFolderIn(parent_, kDownloadName, data_directory));
  const std::string top = directory_.ProcPath(), node = "/nodes/" + place_.service;
  Emit("say", "Downloading and verifying the data of " + place_.service + "…");
  DROVER_RETURN_IF_ERROR(task_.repository.Restore(place_.name, "--include=" + node, top));
  const ColdCopies copies(top + "/copies");
  fs::create_directories(fs::path(copies.PathOf(place_)).parent_path());
  fs::rename(top + node, copies.PathOf(place_));
  DROVER_ASSIGN_OR_RETURN(const ColdCopies::Copy copy, copies.Find(place_));
  fs::create_directory(top + "/verified");
  Status verified = ColdCopies::Extract(copy, top + "/verified", {});
  fs::remove_all(top + "/verified");
  if (verified.code() != StatusCode::kDataLoss) return verified;
  return DataLoss("the data of " + place_.service + " does not match its checksums");
}

Status Download::Install(const std::string& data_directory, const std::string& aside,
                         const StillStopped& still_stopped) {
  SystemClock clock;
  KeptVolumes volumes(task_.agent_files + "/kept", &clock);
  const VolumePlace retained{place_.project, place_.service, aside};
  DROVER_ASSIGN_OR_RETURN(
      const KeptVolumes::Kept kept,
      volumes.Restore(retained, data_directory, place_.name,
                      ColdCopies(directory_.ProcPath() + "/copies"), {}, still_stopped));
  for (const VolumePlace& interrupted : volumes.UnfinishedRestores(place_))
    DROVER_RETURN_IF_ERROR(volumes.Abandon(interrupted));
  if (fs::is_empty(kept.path)) return volumes.Remove(retained);
  Emit("say", "The previous data of " + place_.service + " is in " + kept.path);
  return OkStatus();
}

}  // namespace drover::agent::restic
