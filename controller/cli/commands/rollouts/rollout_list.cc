#include "controller/cli/commands/rollouts/rollout_list.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"
#include "drover/control/v1/campaign.grpc.pb.h"

namespace drover::cli {
namespace {

constexpr uint32_t kLargestListPage = 500;

struct RolloutListArgs {
  std::string cluster;
  std::vector<std::string> states;
  uint32_t limit = 0;
  bool all = false;
  // "ROLLOUTS/CAMPAIGNS": the API's tokens for the two lists. An empty part is a complete list.
  std::string page_token;
};

// "ROLLED-BACK" becomes "rolled_back".
std::string StateKey(const std::string& name) {
  return Replaced(Replaced(Lower(name), "-", "_"), " ", "_");
}

Status AddStateFilter(const std::string& name, v1::ListRolloutsRequest* request) {
  constexpr std::string_view kEnumPrefix = "ROLLOUT_STATE_";
  // Tables show RESTORING as CLEANING UP.
  const std::string wanted = StateKey(name) == "cleaning_up" ? "restoring" : StateKey(name);
  const int before = request->states_size();
  std::string known = "open";
  for (int number = 1; number <= v1::RolloutState_MAX; ++number) {
    const auto state = static_cast<v1::RolloutState>(number);
    const std::string key = StateKey(v1::RolloutState_Name(state).substr(kEnumPrefix.size()));
    if (wanted == key || (wanted == "open" && !HasEnded(state))) request->add_states(state);
    known += ", " + key;
  }
  if (request->states_size() > before) return OkStatus();
  return InvalidArgument("--state: unknown state '" + name + "'; expected one of " + known);
}

// Fetches one page, or with --all every page. Continues in any case while open entries remain.
template <typename Stub, typename Request, typename Response>
grpc::Status FetchPages(Session& session, const RolloutListArgs& args, Stub& stub,
                        grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                     Response*),
                        Request request, Response* list) {
  if (!args.page_token.empty() && request.page_token().empty()) return grpc::Status::OK;
  request.set_page_size(args.all ? kLargestListPage : args.limit);
  while (true) {
    Response page;
    grpc::Status status = session.Call(stub, method, request, page);
    if (!status.ok()) return status;
    list->clear_next_page_token();
    list->clear_more_open();
    list->MergeFrom(page);
    const std::string& next = page.next_page_token();
    if (next.empty() || next == request.page_token() || !(args.all || page.more_open()))
      return status;
    request.set_page_token(next);
  }
}

grpc::Status FetchCampaigns(Session& session, const RolloutListArgs& args,
                            v1::ListCampaignsResponse* list) {
  v1::ListCampaignsRequest request;
  request.set_open_only(std::ranges::count(args.states, "open", StateKey) > 0);
  if (!args.cluster.empty() || (!args.states.empty() && !request.open_only()))
    return grpc::Status::OK;
  request.set_page_token(args.page_token.substr(args.page_token.find('/') + 1));
  const auto stub = v1::CampaignService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &session.connection().channel()));
  return FetchPages(session, args, *stub, &v1::CampaignService::Stub::ListCampaigns, request, list);
}

Exit ShowLists(Session& session, const RolloutListArgs& args,
               const v1::ListRolloutsResponse& rollouts,
               const v1::ListCampaignsResponse& campaigns) {
  if (!session.is_table() && args.cluster.empty())
    return session.ShowAll({{"", &rollouts}, {"", &campaigns}});
  Lines lines = RenderRollouts(rollouts.rollouts(), session.OutView());
  if (rollouts.rollouts().empty() && !args.states.empty()) lines = {Line("no rollouts match")};
  if (campaigns.campaigns_size() > 0) {
    if (rollouts.rollouts().empty()) lines.clear();
    if (!lines.empty()) lines.emplace_back();
    Append(lines, RenderCampaigns(campaigns, session.OutView()));
  }
  return session.Show(rollouts, lines);
}

Exit RunRolloutList(Session& session, const RolloutListArgs& args) {
  const size_t slash = args.page_token.find('/');
  if (!args.page_token.empty() && (slash == std::string::npos || args.page_token == "/")) {
    return session.Fail("--page-token is not valid; use the one from the previous page");
  }
  v1::ListRolloutsRequest request;
  request.set_cluster(args.cluster);
  request.set_page_token(args.page_token.substr(0, slash));
  for (const std::string& state : args.states) {
    if (const Status added = AddStateFilter(state, &request); !added.ok())
      return session.Fail(added);
  }
  v1::ListRolloutsResponse rollouts;
  v1::ListCampaignsResponse campaigns;
  grpc::Status status = FetchPages(session, args, session.connection().rollouts(),
                                   &v1::RolloutService::Stub::ListRollouts, request, &rollouts);
  if (status.ok()) status = FetchCampaigns(session, args, &campaigns);
  if (!status.ok()) return session.Fail(status);
  const std::string next = rollouts.next_page_token() + "/" + campaigns.next_page_token();
  if (next == "/") return ShowLists(session, args, rollouts, campaigns);
  // In JSON and YAML the two lists share one object, and so this field.
  rollouts.set_next_page_token(next);
  campaigns.set_next_page_token(next);
  const Exit exit = ShowLists(session, args, rollouts, campaigns);
  session.Explain({Line("More finished entries are not shown. Add --all, or --page-token " +
                        Sanitize(next) + " for the next page.")});
  return exit;
}

}  // namespace

void AddRolloutList(ArgParser* group, Command& selected) {
  auto args = std::make_shared<RolloutListArgs>();
  ArgParser* sub = group->add_subcommand("ls", "List open and recent rollouts and campaigns");
  sub->add_option("--cluster", args->cluster, "List only rollouts of this cluster")
      ->type_name("CLUSTER");
  sub->add_option("--state", args->states,
                  "List only rollouts in these states, such as paused,failed. The state open "
                  "selects all unfinished rollouts and campaigns")
      ->type_name("STATE")
      ->delimiter(',');
  ArgOption* limit = sub->add_option("--limit", args->limit,
                                     "Entries per page (default 50); open ones are always listed")
                         ->type_name("N")
                         ->InUnlistedRange(1, kLargestListPage);
  sub->add_flag("--all", args->all, "List the whole history")->excludes(limit);
  sub->add_option("--page-token", args->page_token, "Continue from the previous page")
      ->type_name("TOKEN");
  OnRun(sub, selected, args, &RunRolloutList);
}

}  // namespace drover::cli
