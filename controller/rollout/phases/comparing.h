// The inventory of a rollout: recorded at its start, compared at its end.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_COMPARING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_COMPARING_H_

#include <map>
#include <string>
#include <vector>
#include "controller/rollout/engine.h"

namespace drover::rollout {

void RecordInventory(Engine& e, const World& world);
// Volume backups contain what the cluster has when it stops, which can be long after the start.
// The settings and the running services stay those from before the rollout.
bool RenewsInventory(const Engine& e);
void RenewInventory(Engine& e, const World& world);

// What the cluster should contain at the end.
Inventory ExpectedInventory(const Rollout& rollout);

// Returns `line`, which a short outcome then leaves out: it only confirms what the plan said.
std::string Routine(Engine& e, std::string line);

// Lines for the outcome. `now` is the inventory of `world`.
std::string CompareSettings(Engine& e, const World& world, const Inventory& now);
std::vector<std::string> CompareContents(Engine& e, const World& world, const Inventory& now);
std::vector<std::string> CompareDocuments(Engine& e, const World& world);
// Adds a problem if clients have deleted all user indexes. To delete some of them is routine.
void ReportEmptiedCluster(Engine& e, const World& world);
// A problem for each alias or data stream that no longer takes writes.
void ReportRefusedWrites(Engine& e, const World& world, const Inventory& now);

// True while a rollback has repositories to register or indexes to close.
bool RestoresMetadata(Engine& e);
void OnMetadataRestored(Engine& e, const CallEnded& ended);

// Updates the repositories in the inventory of `upgrade` to those that earlier rollbacks of it
// found, since its cluster may be gone by now. `newest` has the newest rollout first.
void TakeRepositoriesOfAttempts(const std::vector<Rollout>& newest, Rollout* upgrade);

// Sums up the indexes of users, which they can check: not those that OpenSearch writes itself.
void SummarizeDocuments(Engine& e, const std::map<std::string, uint64_t>& counts);

// False if the inventory has no list of indexes.
bool IsNewIndex(const Inventory& inventory, const std::string& index);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_COMPARING_H_
