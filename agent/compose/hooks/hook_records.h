// What the agent must remember about a hook across its own restarts and edits of the policy.
#ifndef DROVER_AGENT_COMPOSE_HOOKS_HOOK_RECORDS_H_
#define DROVER_AGENT_COMPOSE_HOOKS_HOOK_RECORDS_H_

#include <optional>
#include <string>
#include <utility>

#include "agent/policy/hooks.h"
#include "common/base/status.h"

namespace drover::agent {

struct HookRecord {
  Hook hook = {};  // without its conditions
  // Of a command that was started: its process, and what tells it from a later one with that ID.
  int pid = 0;
  std::string started = {};  // of a unit: its previous start
};

// One file for each record, named after the hash of its key. Thread safe for different keys.
class HookRecords {
 public:
  explicit HookRecords(std::string directory) : directory_(std::move(directory)) {}

  // Durable when it returns.
  Status Save(const std::string& key, const HookRecord& record) const;
  // Nothing if there is none; DATA_LOSS if it is damaged.
  StatusOr<std::optional<HookRecord>> Load(const std::string& key) const;
  void Remove(const std::string& key) const;

 private:
  std::string PathOf(const std::string& key) const;

  const std::string directory_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_HOOKS_HOOK_RECORDS_H_
