// What a rollout has changed in the cluster and must undo, however it ends: settings, lost
// transient settings, voting exclusions and snapshot policies. A change is pending from before its
// request is sent until the cluster confirms the request that undoes it.
#ifndef DROVER_CONTROLLER_ROLLOUT_PENDING_CLEANUP_H_
#define DROVER_CONTROLLER_ROLLOUT_PENDING_CLEANUP_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/action.h"

namespace drover::store {
template <typename Struct>
struct StoredFields;
}

namespace drover::rollout {

// A cluster setting that the rollout changes: what it was before, durable before the first change.
struct RecordedSetting {
  std::string name;
  std::optional<std::string> before;  // nothing: it was not set
  std::optional<std::string> now;     // what the rollout put last; nothing: default
  bool changed = false;               // now differs from before in the cluster, as far as we know
  // The value of ours that was put last. Seen again after it was put back, it landed late.
  std::optional<std::string> ours = std::nullopt;
  bool operator==(const RecordedSetting&) const = default;
};

// A node whose vote the rollout moved away: durable before the call.
struct VotingExclusion {
  std::string node;
  bool set = false;  // in the cluster, as far as we know
  bool operator==(const VotingExclusion&) const = default;
};

// The persistent and the transient ones of the settings that a rollout changes.
struct SettingsByKind {
  Settings persistent, transient;
};
SettingsByKind ByKind(const Settings& settings);
// The value that the cluster has for one of them.
std::optional<std::string> ValueOf(const ClusterObservation& cluster, const std::string& name);

class PendingCleanup {
 public:
  const std::vector<RecordedSetting>& settings() const { return settings_; }
  const std::vector<VotingExclusion>& exclusions() const { return exclusions_; }
  // The snapshot policies that were running before the rollout.
  const std::vector<std::string>& policies() const { return stopped_policies_; }
  bool policies_stopped() const { return policies_stopped_; }

  const RecordedSetting* Find(const std::string& name) const;
  // The original values of the settings that may differ from them.
  Settings SettingsToRestore() const;
  const SettingTexts& transient() const { return transient_; }
  // The owner's transient settings, if the cluster has lost them.
  SettingTexts LostTransient() const { return transient_lost_ ? transient_ : SettingTexts(); }
  bool HasExclusions() const;
  // Settings come first, then voting exclusions, then policies. No value: nothing is pending.
  std::optional<Action> NextRequest() const;

  // The first record of a setting stands: an original value is never replaced.
  void Record(RecordedSetting setting);
  void RecordPolicies(std::vector<std::string> names, bool stopped);
  // Those that the cluster has now. Lost ones stay recorded.
  void RecordTransient(SettingTexts settings);

  // Call these before the request is sent, or when its effect shows late.
  void Changes(const std::string& name, const std::optional<std::string>& value);
  void Excludes(const std::string& node);
  // OpenSearch forgets them when all cluster managers stop.
  void LosesTransient() { transient_lost_ = !transient_.empty(); }
  void StopsPolicies() { policies_stopped_ = !stopped_policies_.empty(); }
  // The request failed, and the caller sends it again.
  void RetriesStoppingPolicies() { policies_stopped_ = false; }
  // The setting must be restored again, although its current value is unknown.
  void MayHaveChanged(const std::string& name);
  // If the setting shows this value, the rollout has set it.
  void Claims(const std::string& name, const std::string& value);

  // The cluster has accepted `request`.
  void Confirm(const Action& request);

 private:
  friend struct store::StoredFields<PendingCleanup>;

  std::vector<RecordedSetting> settings_;
  std::vector<VotingExclusion> exclusions_;
  std::vector<std::string> stopped_policies_;
  bool policies_stopped_ = false;
  SettingTexts transient_;
  bool transient_lost_ = false;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PENDING_CLEANUP_H_
