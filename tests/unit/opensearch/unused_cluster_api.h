// A cluster of which a test uses a few calls: it overrides those, and every other one fails.
#ifndef DROVER_TESTS_UNIT_OPENSEARCH_UNUSED_CLUSTER_API_H_
#define DROVER_TESTS_UNIT_OPENSEARCH_UNUSED_CLUSTER_API_H_

#include <string>
#include <vector>

#include "controller/opensearch/cluster_api.h"

namespace drover::opensearch {

class UnusedClusterApi : public ClusterApi {
 public:
  StatusOr<rollout::ClusterObservation> Observe() override { return None(); }
  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string&, const std::string&) override {
    return None();
  }
  Status DeleteIndex(const std::string&) override { return None(); }
  Status BeginRestore(const rollout::RestorePlan&, bool) override { return None(); }
  StatusOr<std::vector<rollout::NodeView>> Nodes() override { return None(); }
  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition&, Millis,
                                            const std::vector<std::string>&) override {
    return None();
  }
  Status PutSettings(const SettingChanges&, const SettingChanges&) override { return None(); }
  StatusOr<std::vector<std::string>> ClearArchivedSettings() override { return None(); }
  Status Flush() override { return None(); }
  Status AddVotingExclusions(const std::vector<std::string>&) override { return None(); }
  Status ClearVotingExclusions() override { return None(); }
  Status RetryFailedShards() override { return None(); }
  StatusOr<rollout::AllocationExplanation> ExplainAllocation() override { return None(); }
  StatusOr<rollout::RepositoryView> GetRepository(const std::string&) override { return None(); }
  Status RegisterRepository(const rollout::RepositorySpec&) override { return None(); }
  StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() override { return None(); }
  Status DeleteRepository(const std::string&) override { return None(); }
  Status CleanUpRepository(const std::string&) override { return None(); }
  StatusOr<rollout::RepositoryView> VerifyRepository(const std::string&) override { return None(); }
  Status BeginSnapshot(const std::string&, const std::string&) override { return None(); }
  StatusOr<std::vector<rollout::SnapshotView>> ListSnapshots(const std::string&) override {
    return None();
  }
  Status DeleteSnapshot(const std::string&, const std::string&) override { return None(); }
  StatusOr<RestoreProgress> LookAtRestore(const std::vector<std::string>&) override {
    return None();
  }
  StatusOr<uint64_t> CountDocuments(const std::string&) override { return None(); }
  Status StopSnapshotPolicy(const std::string&) override { return None(); }
  Status StartSnapshotPolicy(const std::string&) override { return None(); }

 private:
  static Status None() { return Unimplemented("not used by this test"); }
};

}  // namespace drover::opensearch

#endif  // DROVER_TESTS_UNIT_OPENSEARCH_UNUSED_CLUSTER_API_H_
