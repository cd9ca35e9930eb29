// A cluster in memory, as far as making an index anew goes.
#ifndef DROVER_TESTS_UNIT_API_FAKE_REINDEX_H_
#define DROVER_TESTS_UNIT_API_FAKE_REINDEX_H_

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/reindex/reindex_api.h"

namespace drover::api {

struct FakeIndex {
  std::string uuid, created_version;
  bool open = true;
  std::optional<std::string> write_block;
  rollout::IndexSettings settings = {{"index.hidden", {}}, {"index.number_of_replicas", "2"}};
  std::string cloned_from;
  std::optional<rollout::ReindexRecord> record;
  std::set<std::string> aliases;
  std::string policy, state;
  uint64_t documents = 0;
  uint64_t updates = 0;  // that were acknowledged, and are in it
};

// Thread safe.
class FakeReindexApi final : public opensearch::ReindexApi {
 public:
  static constexpr uint64_t kDocuments = 1'000;

  // "logs" of 1.3.20 with two aliases, in a cluster at 2.19.4.
  FakeReindexApi();

  StatusOr<rollout::ReindexView> Look(const std::string& index, const std::string& task) override;
  StatusOr<std::vector<std::string>> Unfinished() override;
  Status CreateTemporary(const std::string& index) override;
  Status Open(const std::string& index) override;
  Status Close(const std::string& index) override;
  Status BlockWrites(const std::string& index) override;
  Status RestoreBlock(const std::string& index, const std::optional<std::string>& value) override;
  StatusOr<std::string> BeginCopy(const std::string& index) override;
  Status CancelCopy(const std::string& task) override;
  StatusOr<rollout::ContentProof> Compare(const std::string& index) override;
  Status BlockTemporary(const std::string& index) override;
  Status UnblockTemporary(const std::string& index) override;
  Status KeepOld(const std::string& index) override;
  Status HandOver(const std::string& index) override;
  Status FreeName(const std::string& index) override;
  Status Clone(const std::string& index) override;
  Status PutSettings(const std::string& index, const rollout::IndexSettings& settings) override;
  Status MoveAliases(const std::string& index) override;
  Status ForgetRecord(const std::string& index) override;
  Status AttachPolicy(const std::string& index, const std::string& policy,
                      const std::string& state) override;
  Status DeleteTemporary(const std::string& index) override;
  Status GiveName(const std::string& index) override;

  // A client's update, as the cluster takes it: by an alias too, and an index that is missing is
  // made. False where it is refused; `acknowledged` counts the others.
  bool Write(const std::string& name);
  // Those of the index, and those that are in an index that somebody made while its name was free.
  uint64_t UpdatesIn(const std::string& name);
  // The calls so far; for tests of what runs in the background.
  std::vector<std::string> Calls();

  // What a test looks at and changes while no call runs.
  std::map<std::string, FakeIndex> indices;
  std::vector<std::string> calls;   // that changed something
  int lost_answer = 0;              // the n-th change takes effect and answers with an error
  uint64_t copied_each_look = 500;  // how far a copy gets between two looks
  std::string copy_failure;         // how the copy ends
  uint64_t documents_lost = 0;      // by the copy, silently
  std::string content_difference;   // what comparing finds
  std::vector<std::string> obstacles;
  Status refusal;             // of AttachPolicy and PutSettings
  uint64_t acknowledged = 0;  // updates
  // Set once no index held every document.
  bool data_lost = false;

 private:
  Status Changed(const std::string& call);
  rollout::ReindexSide SideOf(const std::string& index) const;
  std::string NewUuid() { return "uuid-" + std::to_string(++uuids_); }

  std::mutex mutex_;
  int uuids_ = 0;
  std::string copying_;  // to this index
  uint64_t copied_ = 0, copied_updates_ = 0;
  std::set<std::string> kept_names_;
  std::set<std::string> proved_;
};

}  // namespace drover::api

#endif  // DROVER_TESTS_UNIT_API_FAKE_REINDEX_H_
