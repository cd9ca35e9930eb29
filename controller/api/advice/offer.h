#ifndef DROVER_CONTROLLER_API_ADVICE_OFFER_H_
#define DROVER_CONTROLLER_API_ADVICE_OFFER_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/api/advice/actions.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollback/choice.h"

namespace drover::api {

// Actions of one rollout, in the order in which they are added.
class Offer {
 public:
  Offer(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history)
      : rollout_(rollout), history_(history), id_(rollout.id.str()) {}

  // Nothing where the engine would refuse it.
  void Ask(const rollout::Asked& asked, const std::string& text, const std::string& cost = "",
           const std::string& member = "");
  void Add(control::v1::ActionPurpose purpose, const std::string& text, const std::string& command,
           const std::string& cost = "");
  void Show();
  void Watch();
  void Events();
  void Revert();
  void Close();
  // A repair that kept the version can be rolled back too, but only `drover repair` advises that.
  bool CanRollBack() const { return rollout_.plan->ChangesVersion() && Choose(id_).has_value(); }
  bool CanRebuild() const { return Choose(id_) == rollout::RollbackMethod::kReplicas; }

  void RollBack();
  // For a rollback that has left the cluster down between two versions.
  void RollBackToSnapshot();
  void RollBack(const std::string& text, const std::string& id, int wanted = 0,
                control::v1::ActionKind kind = control::v1::ACTION_KIND_OTHER);
  // After an automatic revert.
  void RollBackAtAnyPrice();
  // When a repair cannot start the version that an upgrade has installed.
  void RollBackLastUpgrade();
  // Whether a later rollout has upgraded all nodes.
  bool IsSuperseded() const;
  std::vector<control::v1::Action> Take() { return std::move(actions_); }

 private:
  const rollout::Rollout* Known(const std::string& id) const;
  // No value if there is no such rollback.
  std::optional<rollout::RollbackMethod> Choose(const std::string& id, int wanted = 0) const;
  // Of the upgraded nodes, or of all. A rollback's check B1 blocks without them.
  bool HasAgents(bool of_all) const;

  const rollout::Rollout& rollout_;
  const rollout::UpgradeHistory* history_;  // may be null
  const std::string id_;
  std::vector<control::v1::Action> actions_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ADVICE_OFFER_H_
