// A rollout store whose process may die before or after each commit, and whose disk may be full.
#ifndef DROVER_TESTS_SIMULATION_SIM_STORE_H_
#define DROVER_TESTS_SIMULATION_SIM_STORE_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/rollout/writes/automatic_revert.h"
#include "controller/store/rollout_store.h"
#include "tests/simulation/standbys/machine.h"

namespace drover::simulation {

// Thrown where a controller dies; only SimController catches it.
struct ControllerDied {};

class SimStore final : public store::RolloutStore {
 public:
  // `inner` must outlive this; `on_commit` is told of each state that is durable now.
  SimStore(store::RolloutStore& inner, std::function<void(const rollout::Rollout&)> on_commit)
      : inner_(inner), on_commit_(std::move(on_commit)) {}

  void DieBeforeCommit(int n) { die_before_.insert(n); }
  void DieAfterCommit(int n) { die_after_.insert(n); }
  void SetFull(bool full) { full_ = full; }
  // Calls now come from that machine, and need its lease. Null: from the only controller.
  void UseFrom(ControllerMachine* machine) { machine_ = machine; }
  // The database forgets everything after `earlier`.
  Status Rewind(rollout::Rollout earlier, Time at) {
    committed_ = std::move(earlier);
    return inner_.Commit(&committed_, at, {}, nullptr);
  }
  // The last commit failed.
  bool failing() const { return failing_; }
  int commits() const { return commits_; }
  // The newest state that is durable.
  const rollout::Rollout& committed() const { return committed_; }

  Status Commit(rollout::Rollout* next, Time at, const std::vector<rollout::Record>& records,
                std::vector<store::StoredRecord>* new_records) override {
    ++commits_;
    if (die_before_.contains(commits_)) throw ControllerDied{};
    failing_ = true;
    if (full_) return MakeStatus(StatusCode::kResourceExhausted, "database or disk is full");
    const auto write = [&] { return Write(next, at, records, new_records); };
    const auto detach = [&]() -> ControllerMachine::Write {
      return [this, copy = *next, at, records]() mutable {
        return Write(&copy, at, records, nullptr);
      };
    };
    DROVER_RETURN_IF_ERROR(machine_ == nullptr ? write() : machine_->Commit(write, detach));
    failing_ = false;
    if (die_after_.contains(commits_)) throw ControllerDied{};
    return OkStatus();
  }

  Status SavePlan(const rollout::Plan& plan) override {
    if (machine_ == nullptr) return inner_.SavePlan(plan);
    return machine_->Commit([&] { return inner_.SavePlan(plan); },
                            [&] { return [this, plan] { return inner_.SavePlan(plan); }; });
  }
  StatusOr<std::shared_ptr<const rollout::Plan>> LoadPlan(const PlanId& id) override {
    DROVER_RETURN_IF_ERROR(CheckReadable());
    return inner_.LoadPlan(id);
  }
  StatusOr<rollout::Rollout> LoadRollout(const RolloutId& id) override {
    DROVER_RETURN_IF_ERROR(CheckReadable());
    return inner_.LoadRollout(id);
  }
  StatusOr<std::vector<rollout::Rollout>> LoadUnfinished() override {
    DROVER_RETURN_IF_ERROR(CheckReadable());
    return inner_.LoadUnfinished();
  }
  StatusOr<std::vector<rollout::Rollout>> ListRollouts(const std::string& cluster,
                                                       size_t limit) override {
    DROVER_RETURN_IF_ERROR(CheckReadable());
    return inner_.ListRollouts(cluster, limit);
  }
  StatusOr<std::vector<store::Entry>> FindEntries(const store::EntryQuery& query) override {
    DROVER_RETURN_IF_ERROR(CheckReadable());
    return inner_.FindEntries(query);
  }
  StatusOr<rollout::History> TimingsOf(const std::string& cluster) override {
    return inner_.TimingsOf(cluster);
  }
  StatusOr<std::vector<store::StoredRecord>> AppendRecords(
      Time at, const std::vector<rollout::Record>& records) override {
    return inner_.AppendRecords(at, records);
  }
  StatusOr<size_t> ForgetRecords(Time before, size_t limit) override {
    return inner_.ForgetRecords(before, limit);
  }
  StatusOr<std::vector<store::StoredRecord>> ListRecords(const RolloutId& rollout, uint64_t since,
                                                         size_t limit) override {
    return inner_.ListRecords(rollout, since, limit);
  }

 private:
  Status CheckReadable() { return machine_ == nullptr ? OkStatus() : machine_->CheckReadable(); }
  Status Write(rollout::Rollout* next, Time at, const std::vector<rollout::Record>& records,
               std::vector<store::StoredRecord>* new_records) {
    DROVER_RETURN_IF_ERROR(inner_.Commit(next, at, records, new_records));
    // It has only handed the undo of its hooks to its revert.
    if (committed_.id == rollout::IdOfRevert(next->id)) return OkStatus();
    committed_ = *next;
    on_commit_(committed_);
    return OkStatus();
  }

  store::RolloutStore& inner_;
  std::function<void(const rollout::Rollout&)> on_commit_;
  ControllerMachine* machine_ = nullptr;
  int commits_ = 0;
  bool full_ = false, failing_ = false;
  std::set<int> die_before_, die_after_;
  rollout::Rollout committed_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_STORE_H_
