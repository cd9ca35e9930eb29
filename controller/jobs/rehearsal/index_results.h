// What became of each index of the cluster in a rehearsal, and the verdict. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_INDEX_RESULTS_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_INDEX_RESULTS_H_

#include <map>
#include <set>
#include <string>

#include "controller/jobs/rehearsal/rehearsal.h"
#include "controller/jobs/rehearsal/rehearsal_node.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

struct OpenedIndex {
  opensearch::ServedIndex served = {};
  std::string failure = {};  // why it did not open
  std::string gap = {};      // why it cannot stand for the live index
};

pb::RehearsalFinding& AddFinding(const std::string& subject, const std::string& text,
                                 const std::string& remedy, pb::RehearseResponse* message);

// Each index is reported once: by OnTarget, in the plan's `left_alone`, or by Conclude.
class IndexResults {
 public:
  // `plan` must outlive it.
  explicit IndexResults(const rollout::RehearsalPlan& plan);

  void OnCurrent(const rollout::RehearsedIndex& index, const OpenedIndex& opened);
  void OnTarget(const rollout::RehearsedIndex& index, const OpenedIndex& opened,
                pb::RehearseResponse* message);

  // Empty unless it is known not to be compared.
  [[nodiscard]] std::string WhyNotCompared(const std::string& index) const;
  // Empty if a search that reads `live` on the cluster has them all among `rehearsed`.
  [[nodiscard]] std::string WhatASearchLacks(const std::set<std::string>& live,
                                             const std::set<std::string>& rehearsed) const;

  // Adds the other indexes and the verdict to the last message, which has the comparison.
  // `has_failed` says whether an earlier message had a finding that fails.
  void Conclude(bool has_failed, const std::vector<std::string>& missing_searches,
                pb::RehearseResponse* last) const;

 private:
  // One index of each kind that was not opened on both versions.
  [[nodiscard]] std::vector<std::string> AbsentKinds() const;
  [[nodiscard]] std::string HowToComplete() const;

  const rollout::RehearsalPlan& plan_;
  std::map<std::string, std::string> expected_;
  std::map<std::string, std::string> omitted_, gaps_;  // reasons: by the plan, and on a node
  std::set<std::string> unopened_;                     // by the current version
  std::map<std::string, bool> passed_;                 // of those that OnTarget has reported
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_INDEX_RESULTS_H_
