// What a plan can know of the changes to users, policies and other objects of plugins. Pure.
#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_CHANGED_OBJECTS_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_CHANGED_OBJECTS_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/undo.h"
#include "controller/rollout/planning/world/world.h"

namespace drover::rollout {

inline constexpr char kObjectsNotCopied[] = "Drover does not copy their changes to another version";

struct ChangedObjects {
  // "3 users"; "users and roles" if they could not be counted. No API shows a new password.
  std::vector<std::string> kept = {};
  std::vector<Loss> lost = {};
};

// Since the backup. The copy finds the rest.
ChangedObjects FindObjectChanges(const Undo& undo, const World& world);

// False if the users were not read both times.
bool IsNewUser(const std::string& name, const Inventory& before, const Inventory& now);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_CHANGED_OBJECTS_H_
