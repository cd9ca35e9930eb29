// Calls to the cluster as remedies print them: an operator sends them as they stand.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_CALLS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_CALLS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/model/cluster_spec.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// Setting → its value; nothing: its default.
using SettingValues = std::map<std::string, std::optional<std::string>>;

// PUT _cluster/settings {"persistent": {"a": null}}; `kind` is persistent or transient.
std::string PutClusterSettings(const std::string& kind, const SettingValues& settings);

// PUT logs,metrics/_settings {"a": null}
std::string PutIndexSettings(const std::vector<std::string>& indices,
                             const SettingValues& settings);

// PUT _snapshot/backups {"type": "fs", "settings": {"location": "/snap"}}
std::string PutRepository(const std::string& name, const std::string& type,
                          const SettingValues& settings);

// POST _cluster/reroute {"commands": [{"cancel": {"index": "logs", "shard": 0, "node": "os-2"}}]}
std::string CancelCopy(const std::string& index, int shard, const std::string& node);

// For a cluster that is reached through its agents, whose port may be closed to the operator: a
// clause with a command for each request in `text` that changes something. Empty if there is none,
// and for any other cluster.
std::string HowToSend(const ClusterSpec& spec, const World& world, const std::string& text);

// For such a cluster, the end of a remedy: a clause with `purpose`, and a script that sends
// `requests` ("METHOD PATH [BODY]") in their order. Empty for any other cluster.
std::string ScriptToSend(const ClusterSpec& spec, const World& world, const std::string& purpose,
                         const std::vector<std::string>& requests);

// Adds to the text of a remedy, before its script if it has one.
void AddToRemedy(const std::string& text, std::string* remedy);

// "docker compose", or "docker-compose" if the host has only that. `host` may be null.
std::string ComposeCommand(const HostView* host);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_CALLS_H_
