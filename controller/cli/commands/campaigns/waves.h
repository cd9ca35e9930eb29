// What --waves and the options beside it ask for.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_WAVES_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_WAVES_H_

#include <cstdint>
#include <string>

#include "common/base/status.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::cli {

struct WaveArgs {
  std::string waves;  // "1,10%,rest", or a file
  std::string soak;
  uint32_t at_once = 0;
  std::string max_failed, max_unreachable;  // "2" or "5%"
  bool ask = false;

  bool empty() const {
    return waves.empty() && soak.empty() && at_once == 0 && max_failed.empty() &&
           max_unreachable.empty() && !ask;
  }
};

// An option goes before the file. INVALID_ARGUMENT names what is wrong and what is expected.
StatusOr<drover::control::v1::CampaignOptions> ReadWaves(const WaveArgs& args);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CAMPAIGNS_WAVES_H_
