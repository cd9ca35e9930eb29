// One node's data from a snapshot. It is kept inside the node's data directory, so that putting it
// in place needs no second copy.
#ifndef DROVER_AGENT_RESTIC_DOWNLOAD_H_
#define DROVER_AGENT_RESTIC_DOWNLOAD_H_

#include <string>

#include "agent/restic/task.h"
#include "agent/volumes/descriptor.h"
#include "agent/volumes/kept_volumes.h"

namespace drover::agent::restic {

class Download {
 public:
  // `place` has the snapshot's ID as its name.
  Download(const Task& task, VolumePlace place) : task_(task), place_(std::move(place)) {}
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;
  // Removes the downloaded files.
  ~Download();

  // Also verifies it. The node may be running.
  Status Fetch(const std::string& data_directory, uint64_t bytes);
  // Retains what the directory has under the name `aside`.
  Status Install(const std::string& data_directory, const std::string& aside,
                 const StillStopped& still_stopped);

 private:
  const Task& task_;
  const VolumePlace place_;
  // The node's user can rename these directories, so they are never opened by path again.
  Descriptor parent_, directory_;
};

}  // namespace drover::agent::restic

#endif  // DROVER_AGENT_RESTIC_DOWNLOAD_H_
