// The store over SQLite or PostgreSQL. One connection and one mutex: a commit is one short
// transaction, and readers wait for it. The methods are in epochs.cc, rollouts.cc, campaigns.cc,
// records.cc, entries.cc, fleet.cc, operators.cc, clusters.cc and vitals.cc.
#ifndef DROVER_CONTROLLER_STORE_SQL_STORE_H_
#define DROVER_CONTROLLER_STORE_SQL_STORE_H_

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "controller/store/data_folder.h"
#include "controller/store/database.h"
#include "controller/store/store.h"
#include "drover/store/v1/rollout.pb.h"

namespace drover::store {

// The cluster that a campaign's record is about; empty: the campaign as a whole.
std::string ClusterOf(const rollout::Record& record);

class SqlStore final : public Store {
 public:
  // `folder` is null for a store in memory. The schema must be up to date. Throws as Use does.
  SqlStore(std::unique_ptr<DataFolder> folder, std::unique_ptr<Database> database);

  // Leaves a gap before the next event. Call it before the store is shared.
  void SkipSequences(uint64_t count) { last_sequence_ += count; }

  Status SavePlan(const rollout::Plan& plan) override;
  StatusOr<std::shared_ptr<const rollout::Plan>> LoadPlan(const PlanId& id) override;
  Status Commit(rollout::Rollout* next, Time at, const std::vector<rollout::Record>& records,
                std::vector<StoredRecord>* new_records) override;
  StatusOr<rollout::Rollout> LoadRollout(const RolloutId& id) override;
  StatusOr<std::vector<rollout::Rollout>> LoadUnfinished() override;
  StatusOr<std::vector<rollout::Rollout>> ListRollouts(const std::string& cluster,
                                                       size_t limit) override;
  StatusOr<std::vector<Entry>> FindEntries(const EntryQuery& query) override;
  StatusOr<size_t> RemoveEntries(EntryKind kind, const std::vector<std::string>& ids) override;
  StatusOr<rollout::History> TimingsOf(const std::string& cluster) override;
  StatusOr<std::vector<StoredRecord>> AppendRecords(
      Time at, const std::vector<rollout::Record>& records) override;
  StatusOr<size_t> ForgetRecords(Time before, size_t limit) override;
  StatusOr<std::vector<StoredRecord>> ListRecordsBackwards(const std::string& cluster,
                                                           uint64_t since, uint64_t before,
                                                           size_t limit) override;
  StatusOr<std::vector<StoredRecord>> ListRecords(const RolloutId& rollout, uint64_t since,
                                                  size_t limit) override;

  Status CommitCampaign(campaign::Campaign* next, Time at,
                        const std::vector<rollout::Record>& records,
                        std::vector<StoredRecord>* new_records) override;
  StatusOr<campaign::Campaign> LoadCampaign(const std::string& id) override;
  StatusOr<std::vector<campaign::Campaign>> LoadUnfinishedCampaigns() override;
  StatusOr<std::vector<campaign::Campaign>> ListCampaigns(size_t limit) override;

  StatusOr<EpochHistory> Epochs() override;
  StatusOr<uint64_t> NextEpoch(uint64_t at_least) override;
  Status RecordFenced(uint64_t by) override;
  Status RecordMoved() override;

  Status AddToken(const TokenRecord& token) override;
  StatusOr<std::vector<TokenRecord>> ListTokens() override;
  Status RevokeToken(const std::string& secret_sha256) override;
  Status Enroll(const std::string& secret_sha256, Time now, const HostRecord& host) override;
  StatusOr<std::vector<HostRecord>> ListHosts() override;
  Status UpdateHost(const HostRecord& host) override;
  Status SetLastSeen(const std::vector<HostId>& hosts, Time at) override;

  Status PutOperator(const OperatorRecord& record) override;
  StatusOr<std::vector<OperatorRecord>> ListOperators() override;

  StatusOr<std::set<std::string>> ListKeys(AttentionSet set) override;
  Status ChangeKeys(AttentionSet set, const std::set<std::string>& add,
                    const std::set<std::string>& remove) override;

  Status PutCluster(const ClusterRecord& cluster) override;
  StatusOr<ClusterRecord> GetCluster(const std::string& name) override;
  Status RemoveCluster(const std::string& name) override;
  StatusOr<std::vector<ClusterRecord>> ListClusters() override;

  uint64_t SizeInBytes() override;
  BackupHistory Backups() override;
  void ObserveCommits(std::function<void(double seconds)> observer) override;

 private:
  // What is known of a rollout's row without reading it.
  struct Row {
    int64_t number = 0;
    std::optional<int64_t> ended_as;
    // As stored; nothing: not known.
    std::optional<std::vector<rollout::CheckResult>> checks;
    std::shared_ptr<const rollout::Inventory> inventory;
  };

  struct RolloutStatements {
    explicit RolloutStatements(Database& db);
    Statement find_plan, add_plan, find, add, set_state, set_state_and_end, set_checks, load,
        unfinished, list, list_of_cluster, succeeded;
  };
  struct RecordStatements {
    explicit RecordStatements(Database& db);
    Statement last, add, list, list_of_rollout, list_of_campaign, list_backwards, forget;
  };
  struct CampaignStatements {
    explicit CampaignStatements(Database& db);
    Statement find, add, set_state, load, unfinished, list, add_record;
  };
  struct FleetStatements {
    explicit FleetStatements(Database& db);
    Statement add_token, find_token, use_token, list_tokens, revoke_token, find_host, add_host,
        list_hosts, update_host, set_last_seen;
  };
  struct OperatorStatements {
    explicit OperatorStatements(Database& db);
    Statement put, list;
  };
  struct EpochStatements {
    explicit EpochStatements(Database& db);
    Statement read, raise, forget, set;
  };
  struct ClusterStatements {
    explicit ClusterStatements(Database& db);
    Statement put, get, remove, list;
  };

  // The methods below are called with mutex_ held; those that say so throw as Use does.

  StatusOr<std::shared_ptr<const rollout::Plan>> LoadPlanLocked(const PlanId& id);  // throws
  // The row of `rollout`, looked up where it is not known; number 0: there is none yet. Throws.
  Row* FindRow(const RolloutId& id);
  Status AddRow(const rollout::Rollout& rollout, Row* row);             // throws
  void UpdateRow(const rollout::Rollout& rollout, Row* row);            // throws
  Status WriteState(const rollout::Rollout& rollout, int64_t* number);  // throws
  // `add` is the statement for the fleet's and rollouts' records, or for campaigns'. Throws.
  void WriteRecord(Statement* add, uint64_t sequence, Time at, const std::optional<int64_t>& owner,
                   const rollout::Record& record);
  int64_t CampaignNumber(const std::string& id);                        // throws; 0: none
  StatusOr<int64_t> WriteCampaign(const campaign::Campaign& campaign);  // throws
  // A row of the columns state, checks, plan. Throws.
  StatusOr<rollout::Rollout> ReadRollout(const Use& row);
  StatusOr<std::vector<rollout::Rollout>> ReadRollouts(Use* rows);  // throws
  Status NoSuchCluster(const std::string& name);                    // throws
  StatusOr<EpochHistory> ReadEpochs();                              // throws

  const std::unique_ptr<DataFolder> folder_;  // outlives the database: the lock goes last
  const std::unique_ptr<Database> database_;
  std::mutex& mutex_;  // the database's
  EpochStatements epochs_;
  RolloutStatements rollouts_;
  RecordStatements records_;
  CampaignStatements campaigns_;
  FleetStatements fleet_;
  OperatorStatements operators_;
  ClusterStatements clusters_;

  uint64_t last_sequence_ = 0;
  std::unordered_map<RolloutId, Row> rows_;  // of rollouts that have not ended
  std::unordered_map<PlanId, std::weak_ptr<const rollout::Plan>> plans_;
  // Kept between commits for their memory.
  v1::RolloutState state_message_;
  v1::Record record_message_;
  std::string state_bytes_, record_bytes_;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_SQL_STORE_H_
