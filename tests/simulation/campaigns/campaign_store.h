// Campaigns in a store whose process may die before or after each commit, and whose disk may be
// full: SimStore's sister.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_CAMPAIGN_STORE_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_CAMPAIGN_STORE_H_

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/store/campaign_store.h"
#include "tests/simulation/sim_store.h"

namespace drover::simulation {

class SimCampaignStore final : public store::CampaignStore {
 public:
  // `inner` must outlive this; `on_commit` is told of each state that is durable now.
  SimCampaignStore(store::CampaignStore& inner,
                   std::function<void(const campaign::Campaign&)> on_commit)
      : inner_(inner), on_commit_(std::move(on_commit)) {}

  void DieBeforeCommit(int n) { die_before_.insert(n); }
  void DieAfterCommit(int n) { die_after_.insert(n); }
  void SetFull(bool full) { full_ = full; }
  void UseFrom(ControllerMachine* machine) { machine_ = machine; }
  // The newest state that is durable; its id is empty before there is one.
  const campaign::Campaign& committed() const { return committed_; }

  Status CommitCampaign(campaign::Campaign* next, Time at,
                        const std::vector<rollout::Record>& records,
                        std::vector<store::StoredRecord>* new_records) override {
    ++commits_;
    if (die_before_.contains(commits_)) throw ControllerDied{};
    if (full_) return MakeStatus(StatusCode::kResourceExhausted, "database or disk is full");
    const auto write = [&] { return Write(next, at, records, new_records); };
    const auto detach = [&]() -> ControllerMachine::Write {
      return [this, copy = *next, at, records]() mutable {
        return Write(&copy, at, records, nullptr);
      };
    };
    DROVER_RETURN_IF_ERROR(machine_ == nullptr ? write() : machine_->Commit(write, detach));
    if (die_after_.contains(commits_)) throw ControllerDied{};
    return OkStatus();
  }
  StatusOr<campaign::Campaign> LoadCampaign(const std::string& id) override {
    return inner_.LoadCampaign(id);
  }
  StatusOr<std::vector<campaign::Campaign>> LoadUnfinishedCampaigns() override {
    if (machine_ != nullptr) DROVER_RETURN_IF_ERROR(machine_->CheckReadable());
    return inner_.LoadUnfinishedCampaigns();
  }
  StatusOr<std::vector<campaign::Campaign>> ListCampaigns(size_t limit) override {
    return inner_.ListCampaigns(limit);
  }

 private:
  Status Write(campaign::Campaign* next, Time at, const std::vector<rollout::Record>& records,
               std::vector<store::StoredRecord>* new_records) {
    DROVER_RETURN_IF_ERROR(inner_.CommitCampaign(next, at, records, new_records));
    committed_ = *next;
    on_commit_(committed_);
    return OkStatus();
  }

  store::CampaignStore& inner_;
  const std::function<void(const campaign::Campaign&)> on_commit_;
  ControllerMachine* machine_ = nullptr;
  int commits_ = 0;
  bool full_ = false;
  std::set<int> die_before_, die_after_;
  campaign::Campaign committed_;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_CAMPAIGN_STORE_H_
