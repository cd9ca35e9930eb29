#include "controller/rollout/pending_cleanup.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/planning/snapshots/write_hold.h"

namespace drover::rollout {

SettingsByKind ByKind(const Settings& settings) {
  SettingsByKind kinds;
  for (const auto& setting : settings)
    (IsWriteHoldSetting(setting.first) ? kinds.transient : kinds.persistent).insert(setting);
  return kinds;
}

std::optional<std::string> ValueOf(const ClusterObservation& cluster, const std::string& name) {
  const auto& settings =
      IsWriteHoldSetting(name) ? cluster.transient_settings : cluster.persistent_settings;
  const auto found = settings.find(name);
  return found == settings.end() ? std::nullopt : std::optional(found->second);
}

const RecordedSetting* PendingCleanup::Find(const std::string& name) const {
  const auto found = std::ranges::find(settings_, name, &RecordedSetting::name);
  return found == settings_.end() ? nullptr : &*found;
}

Settings PendingCleanup::SettingsToRestore() const {
  Settings original;
  for (const RecordedSetting& setting : settings_) {
    if (setting.changed) original[setting.name] = setting.before;
  }
  return original;
}

bool PendingCleanup::HasExclusions() const {
  return std::ranges::any_of(exclusions_, &VotingExclusion::set);
}

std::optional<Action> PendingCleanup::NextRequest() const {
  if (Settings original = SettingsToRestore(); !original.empty()) {
    return PutSettings{std::move(original)};
  }
  if (transient_lost_) return PutSettings{.persistent = {}, .transient = transient_};
  if (HasExclusions()) return ClearVotingExclusions{};
  if (policies_stopped_) return StartPolicies{stopped_policies_};
  return std::nullopt;
}

void PendingCleanup::Record(RecordedSetting setting) {
  if (Find(setting.name) == nullptr) settings_.push_back(std::move(setting));
}

void PendingCleanup::RecordPolicies(std::vector<std::string> names, bool stopped) {
  policies_stopped_ = stopped && !names.empty();
  stopped_policies_ = std::move(names);
}

void PendingCleanup::RecordTransient(SettingTexts settings) {
  settings.merge(LostTransient());
  transient_ = std::move(settings);
}

void PendingCleanup::Changes(const std::string& name, const std::optional<std::string>& value) {
  for (RecordedSetting& setting : settings_) {
    if (setting.name != name) continue;
    setting.now = value;
    setting.changed = true;
    if (value != setting.before) setting.ours = value;
  }
}

void PendingCleanup::Excludes(const std::string& node) {
  const auto known = std::ranges::find(exclusions_, node, &VotingExclusion::node);
  if (known == exclusions_.end()) return exclusions_.push_back({node, true});
  known->set = true;
}

void PendingCleanup::MayHaveChanged(const std::string& name) {
  for (RecordedSetting& setting : settings_) {
    if (setting.name == name) setting.changed = true;
  }
}

void PendingCleanup::Claims(const std::string& name, const std::string& value) {
  for (RecordedSetting& setting : settings_) {
    if (setting.name == name && !setting.ours && value != setting.before) setting.ours = value;
  }
}

void PendingCleanup::Confirm(const Action& request) {
  if (std::holds_alternative<StartPolicies>(request)) policies_stopped_ = false;
  if (std::holds_alternative<ClearVotingExclusions>(request)) {
    for (VotingExclusion& exclusion : exclusions_) exclusion.set = false;
  }
  const auto* put = std::get_if<PutSettings>(&request);
  if (put == nullptr) return;
  if (!put->transient.empty()) transient_lost_ = false;
  for (RecordedSetting& setting : settings_) {
    const auto value = put->persistent.find(setting.name);
    if (value == put->persistent.end() || value->second != setting.before) continue;
    setting.now = setting.before;
    setting.changed = false;
  }
}

}  // namespace drover::rollout
