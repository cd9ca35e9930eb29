// Settings that a version no longer knows: a rule table with its sources.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_REMOVED_SETTINGS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_REMOVED_SETTINGS_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/model/version.h"

namespace drover::rollout {

struct RemovedSetting {
  // A name; with a * at its end, or in it, any text stands there.
  const char* name;
  // Only where it has this value; empty: any.
  const char* value;
  // The first version without it.
  Version removed_in;
  const char* source;
  // What that version calls it; empty: it has nothing like it.
  const char* successor = "";
  // A plugin writes it into the cluster's settings by itself, and again where it was taken away.
  bool own_note = false;
  // What to do about clients that rely on it.
  const char* clients = "";
  // The first later version that accepts it again.
  std::optional<Version> restored_in = std::nullopt;
};

const std::vector<RemovedSetting>& RemovedSettings();

// The rule that a cluster going from `from` to `to` breaks with this setting; null where none.
const RemovedSetting* FindRemoved(const std::string& name, const std::string& value,
                                  const Version& from, const Version& to);

// The rule by which `version` does not know the setting, whatever its value is; null where none.
const RemovedSetting* FindUnknown(const std::string& name, const Version& version);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_REMOVED_SETTINGS_H_
