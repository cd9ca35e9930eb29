// `drover status`: controller, hosts, clusters and what runs now on one screen.
#ifndef DROVER_CONTROLLER_CLI_RENDER_STATUS_H_
#define DROVER_CONTROLLER_CLI_RENDER_STATUS_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/cli/control.h"
#include "controller/cli/render/line.h"
#include "drover/control/v1/campaign.pb.h"

namespace drover::cli {

struct StatusData {
  // How this command reached the controller.
  std::string address;
  v1::GetControllerResponse controller;
  v1::ListHostsResponse hosts;
  v1::ListClustersResponse clusters;
  v1::ListRolloutsResponse rollouts;
  v1::ListCampaignsResponse campaigns;
  // Not set if the database is down.
  std::optional<v1::GetAttentionResponse> attention;
  // Set if the controller cannot read its database: only `controller` and `hosts` are known.
  bool database_down = false;
  // Single-host mode: its controller and its host are of interest only if they need attention.
  bool is_short = false;
  std::vector<std::string> last_runs;  // a line for each unattended one
};

Lines RenderStatus(const StatusData& data, const View& view);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_STATUS_H_
