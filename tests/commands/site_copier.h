// The copy of a rollback's writes, between the simulator's retained data and its cluster.
#ifndef DROVER_TESTS_COMMANDS_SITE_COPIER_H_
#define DROVER_TESTS_COMMANDS_SITE_COPIER_H_

#include <memory>

#include "controller/driver/write_copier.h"
#include "controller/store/store.h"
#include "tests/commands/site_hosts.h"

namespace drover::commands {

class SiteCopier final : public driver::WriteCopier {
 public:
  SiteCopier(Fleet& all, SiteHosts& hosts, store::Store& store)
      : fleet_(all), hosts_(hosts), store_(store) {}

  rollout::CopyPreview Preview(const rollout::Plan& plan, const rollout::World& world) override;
  void Copy(const rollout::Rollout& rollback, const rollout::ActionId& id, rollout::CopyStage stage,
            Report report) override;
  // It reports nothing afterwards.
  void Stop();

 private:
  // No value while it waits for a primary.
  StatusOr<std::optional<rollout::CopyResult>> Perform(const rollout::Rollout& rollback,
                                                       rollout::CopyStage stage,
                                                       rollout::CopyEnded* ended);

  Fleet& fleet_;
  SiteHosts& hosts_;
  store::Store& store_;
  const std::shared_ptr<bool> is_stopped_ = std::make_shared<bool>(false);
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SITE_COPIER_H_
