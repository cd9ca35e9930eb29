// What a rollout is for. Plans and messages store that as several fields, which overlap.
#ifndef DROVER_COMMON_BASE_ROLLOUT_TYPE_H_
#define DROVER_COMMON_BASE_ROLLOUT_TYPE_H_

#include <cstdint>

namespace drover {

enum class RolloutType : uint8_t {
  kUpgrade,
  kRestart,
  kRepair,
  kRestore,
  kRollback,
  kRevert,
  kBackup,
  kDrain,
  kCompanions
};

struct RolloutFields {
  bool restores = false, repairs = false, reverts = false, rolls_back = false, backs_up = false;
  bool drains = false, upgrades = false, has_only_companions = false;

  [[nodiscard]] constexpr RolloutType Type() const {
    if (restores) return RolloutType::kRestore;
    if (repairs) return RolloutType::kRepair;
    if (reverts) return RolloutType::kRevert;
    if (rolls_back) return RolloutType::kRollback;
    if (backs_up) return RolloutType::kBackup;
    if (drains) return RolloutType::kDrain;
    if (upgrades) return RolloutType::kUpgrade;
    return has_only_companions ? RolloutType::kCompanions : RolloutType::kRestart;
  }
};

constexpr const char* NounOf(RolloutType type) {
  switch (type) {
    case RolloutType::kUpgrade:
    case RolloutType::kCompanions:
      return "upgrade";
    case RolloutType::kRestart:
      return "restart";
    case RolloutType::kRepair:
      return "repair";
    case RolloutType::kRestore:
      return "restore";
    case RolloutType::kRollback:
      return "rollback";
    case RolloutType::kRevert:
      return "revert";
    case RolloutType::kBackup:
      return "backup";
    case RolloutType::kDrain:
      return "drain";
  }
  return "rollout";
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_ROLLOUT_TYPE_H_
