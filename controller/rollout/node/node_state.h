// What a rollout knows about a node's container, data and Compose file. Each method that changes it
// is named after the event that justifies the change.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_NODE_STATE_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_NODE_STATE_H_

#include <string>
#include <utility>

namespace drover::store {
template <typename Struct>
struct StoredFields;
}

namespace drover::rollout {

// Whether the new image has opened a node's volume. It is kMaybe from the moment that its start is
// ordered until the host proves otherwise. The old image may start only with kNever.
enum class NewImage { kNever, kMaybe, kYes };

class NodeState {
 public:
  // The node is down, or its stop was ordered, and it has not been seen running since.
  bool stopped() const { return stopped_; }
  // Its container was recreated since the last stop.
  bool renewed() const { return renewed_; }
  // A backup on demand has started the same container again.
  bool restarted() const { return restarted_; }
  bool StartedSinceStop() const { return renewed_ || restarted_; }
  // The ID of the container that was stopped; empty if unknown.
  const std::string& former() const { return former_; }
  // Its Compose file may name either image.
  bool file_uncertain() const { return file_uncertain_; }
  // A rollback has ordered its data to be replaced.
  bool volume_changed() const { return volume_changed_; }
  // It was running when a full-cluster rollback, a revert or a repair came to stop it.
  bool ran_before_stop() const { return ran_before_stop_; }
  NewImage new_image() const { return new_image_; }
  bool NewImageRan() const { return new_image_ != NewImage::kNever; }
  // Whether the container that was stopped may be started as it is.
  bool CanStartFormer() const { return !former_.empty() && !NewImageRan() && !renewed_; }

  void SeenBeforeStop(bool runs) { ran_before_stop_ = runs; }
  void StopOrdered();
  void StopRefused() { stopped_ = false; }
  void FoundDown() { stopped_ = true; }
  void FoundRunning() { stopped_ = false; }
  // The node no longer belongs to the cluster, so nothing has to start it.
  void Removed() { stopped_ = false; }

  void FormerIdentified(std::string container) { former_ = std::move(container); }
  void FormerLost() { former_.clear(); }

  // `changes_data`: the old image may be unable to read what the new container writes.
  void StartOrdered(bool changes_data);
  // Guarantee 4. Call it before any order that starts the old image.
  void OldImageOrdered() const;
  void Recreated() { renewed_ = true; }
  void Restarted() { restarted_ = true; }
  // The node is in the cluster with the target version.
  void Joined(bool has_new_image);

  void NewImageSeen() { new_image_ = NewImage::kYes; }
  // The start that was ordered has happened, or nothing can prove that it has not.
  void StartConfirmed();
  // The host shows that the start that was ordered has not happened.
  void StartDisproved();
  // The new container could not start, and the agent has started the previous one again.
  void FormerStartedInstead(std::string container);
  // The new image has run, but has left nothing that the old one cannot read.
  void DataFitsOldImage();
  // The old version serves in `container`. OpenSearch refuses data that a newer one has opened.
  void OldVersionServes(std::string container);
  // Its data is that of the backup again, and `container` has the previous definition.
  void BackupRestored(std::string container);
  // The volume may be half replaced from now on, so the previous image never starts on it again.
  void VolumeChangeOrdered();
  // Its agent reports that no such order has moved anything.
  void VolumeChangeDisproved();

  void FileMayHaveChanged() { file_uncertain_ = true; }
  void FileWritten() { file_uncertain_ = false; }

  bool operator==(const NodeState&) const = default;

 private:
  friend struct store::StoredFields<NodeState>;

  bool stopped_ = false;
  bool renewed_ = false;
  bool restarted_ = false;
  std::string former_;
  bool file_uncertain_ = false;
  bool volume_changed_ = false;
  NewImage new_image_ = NewImage::kNever;
  bool ran_before_stop_ = false;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_NODE_STATE_H_
