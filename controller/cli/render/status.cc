#include "controller/cli/render/status.h"

#include <algorithm>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/cli/render/attention.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/member_grid.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"

namespace drover::cli {
namespace {

// More hosts or clusters than these do not fit one screen.
constexpr int kMostRows = 10;
constexpr int kMostLooks = 3;
// As for the event rollout.waits.
constexpr Millis kLastingWait{30'000};

bool IsFine(const v1::Host& host) {
  return host.revoked() || (host.connected() && !host.cordoned() && !host.has_drain() &&
                            host.engine_error().empty() && !host.has_protocol_mismatch());
}

// One that rolls is shown with its rollout.
bool IsFine(const v1::Cluster& cluster) {
  return cluster.problem().empty() && cluster.attention().empty() &&
         ((cluster.health() == "green" && !HasBadVerdict(cluster)) ||
          !cluster.active_rollout().empty());
}

// All of a few; of many just those that need a look, where a terminal is to show them.
template <typename Thing>
google::protobuf::RepeatedPtrField<Thing> Notable(
    const google::protobuf::RepeatedPtrField<Thing>& all, const View& view) {
  if (all.size() <= kMostRows || view.width == 0) return all;
  google::protobuf::RepeatedPtrField<Thing> notable;
  for (const Thing& thing : all) {
    if (!IsFine(thing)) *notable.Add() = thing;
  }
  return notable;
}

void AppendHosts(Lines& out, const google::protobuf::RepeatedPtrField<v1::Host>& all,
                 const View& view) {
  const auto notable = Notable(all, view);
  if (!notable.empty() || all.empty()) Append(out, RenderHosts(notable, view));
  if (notable.size() < all.size()) out.emplace_back("full list: drover host ls");
}

void AppendClusters(Lines& out, const google::protobuf::RepeatedPtrField<v1::Cluster>& all,
                    const View& view) {
  const auto notable = Notable(all, view);
  const int others = all.size() - notable.size();
  if (!notable.empty() || all.empty()) Append(out, RenderClusters(notable, view));
  if (others == 0) return;
  out.emplace_back((notable.empty() ? "all " : "and ") + std::to_string(others) +
                   " are green or in a rollout; full list: drover cluster ls");
}

void AppendDrift(Lines& out, const v1::ListClustersResponse& list, const View& view) {
  int drifted = 0;
  std::string name;
  for (const v1::Cluster& cluster : list.clusters()) {
    if (cluster.drift().empty() || (++drifted > kMostRows && view.width > 0)) continue;
    name = drifted == 1 ? cluster.name() : "CLUSTER";
    const std::string drift = Joined({cluster.drift().begin(), cluster.drift().end()}, "; ");
    AppendWrapped(out, cluster.name() + ": " + drift, 0, Tone::kWarn, view);
  }
  if (drifted > kMostRows && view.width > 0) {
    out.emplace_back("and " + std::to_string(drifted - kMostRows) +
                     " more; full list: drover status -o json");
  }
  // A node would not start with such a file.
  const auto names_older_version = [](const v1::Cluster& cluster) {
    return std::ranges::count(cluster.attention(), v1::ATTENTION_KIND_CLUSTER_FILE_DOWNGRADE,
                              &v1::AttentionItem::kind) > 0;
  };
  if (drifted > 0 && std::ranges::none_of(list.clusters(), names_older_version))
    out.emplace_back("to roll out the files: " + printed::UpgradeFromFiles(name));
}

Lines Controller(const StatusData& data, const View& view) {
  const v1::GetControllerResponse& controller = data.controller;
  const std::string word = "controller ";
  std::string text = word + controller.version() + " at " + data.address;
  if (controller.has_started_at()) {
    text += " · up since " + Moment(controller.started_at(), view.now);
  }
  if (!controller.agent_address().empty())
    text += " · agents connect to " + controller.agent_address();
  if (!controller.fleet().empty()) text += " · fleet " + controller.fleet();
  Lines lines;
  for (const std::string& part : Wrap(Sanitize(text), view.width)) {
    if (lines.empty() && part.starts_with(word)) {
      lines.push_back(Line(word, Tone::kBold).Add(part.substr(word.size())));
    } else {
      lines.emplace_back(part);
    }
  }
  return lines;
}

std::pair<std::string, Tone> StateOf(const v1::ControllerStatus& controller, Time now) {
  switch (controller.state()) {
    case v1::CONTROLLER_STATE_LEADS:
      return {"leads", Tone::kPlain};
    case v1::CONTROLLER_STATE_STANDS_BY:
      return {"stands by", Tone::kPlain};
    case v1::CONTROLLER_STATE_CANNOT_LEAD:
      return {"cannot lead: " + controller.problem(), Tone::kWarn};
    case v1::CONTROLLER_STATE_ABSENT:
      return {"is absent since " + Moment(controller.last_seen(), now), Tone::kWarn};
    default:
      return {"is in an unknown state", Tone::kWarn};
  }
}

void AppendControllers(Lines& out, const v1::GetControllerResponse& controller, const View& view) {
  for (const v1::ControllerStatus& one : controller.controllers()) {
    const auto [state, tone] = StateOf(one, view.now);
    AppendWrapped(out, one.address() + " (" + one.version() + ") " + state, 2, tone, view);
  }
  for (const std::string& warning : controller.warnings()) {
    AppendWrapped(out, "warning: " + warning, 2, Tone::kWarn, view);
  }
}

Line HostsHead(const v1::ListHostsResponse& hosts) {
  size_t enrolled = 0;
  size_t connected = 0;
  for (const v1::Host& host : hosts.hosts()) {
    if (host.revoked()) continue;
    ++enrolled;
    if (host.connected()) ++connected;
  }
  Line line("hosts ", Tone::kBold);
  line.Add(std::to_string(connected) + " of " + std::to_string(enrolled) + " connected",
           connected == enrolled ? Tone::kGood : Tone::kBad);
  return line;
}

void AppendRollouts(Lines& out, const v1::ListRolloutsResponse& rollouts, const View& view) {
  google::protobuf::RepeatedPtrField<v1::Rollout> running;
  google::protobuf::RepeatedPtrField<v1::Rollout> last;
  for (const v1::Rollout& rollout : rollouts.rollouts()) {
    if (!HasEnded(rollout.state())) {
      *running.Add() = rollout;
    } else if (last.empty()) {
      *last.Add() = rollout;
    }
  }
  out.emplace_back();
  if (!running.empty()) {
    out.emplace_back("in progress", Tone::kBold);
    Append(out, RenderRollouts(running, view));
    if (running.size() > kMostLooks) out.emplace_back("follow: drover rollout watch ROLLOUT");
    for (const v1::Rollout& rollout : running) {
      if (running.size() > kMostLooks || rollout.state() == v1::ROLLOUT_STATE_PAUSED) continue;
      out.emplace_back("follow: drover rollout watch " + Sanitize(rollout.id()));
    }
    return;
  }
  out.emplace_back(last.empty() ? "no upgrade yet" : "nothing is in progress; the last change was",
                   Tone::kBold);
  if (!last.empty()) Append(out, RenderRollouts(last, view));
}

// Empty if there is none. A node's wait says more than that of its rollout.
std::string DescribeLastingWait(const v1::Rollout& rollout, Time now) {
  const auto lasts = [now](const v1::Wait& wait) {
    return wait.has_since() && !wait.fixed_length() && now - ToTime(wait.since()) >= kLastingWait;
  };
  const std::string& cluster = rollout.cluster();
  for (const auto* list : {&rollout.members(), &rollout.companions()}) {
    for (const v1::MemberProgress& node : *list) {
      if (lasts(node.wait()))
        return cluster + ": " + MemberName(node.member()) + " " + WaitText(node.wait(), now);
    }
  }
  return lasts(rollout.wait()) ? cluster + " " + WaitText(rollout.wait(), now) : "";
}

// A wait becomes an item, and so an alert, only near its timeout.
Lines RenderHeadOfStatus(const StatusData& data, const v1::GetAttentionResponse& list,
                         const View& view) {
  Lines waits;
  int count = 0;
  for (const v1::Rollout& rollout : data.rollouts.rollouts()) {
    if (HasEnded(rollout.state()) || rollout.state() == v1::ROLLOUT_STATE_PAUSED ||
        std::ranges::count(list.items(), rollout.id(), &v1::AttentionItem::rollout_id) > 0)
      continue;
    const std::string wait = DescribeLastingWait(rollout, view.now);
    if (!wait.empty() && ++count <= kMostRows) AppendWrapped(waits, wait, 0, Tone::kBusy, view);
  }
  if (count > kMostRows) waits.emplace_back("and " + std::to_string(count - kMostRows) + " more");
  return RenderHealthAndAttention(data.clusters, list, view, waits);
}

// Those that have not ended.
void AppendCampaigns(Lines& out, const v1::ListCampaignsResponse& campaigns, const View& view) {
  v1::ListCampaignsResponse running;
  for (const v1::Campaign& campaign : campaigns.campaigns()) {
    if (!HasEnded(campaign.state())) *running.add_campaigns() = campaign;
  }
  if (running.campaigns_size() == 0) return;
  out.emplace_back();
  out.emplace_back("campaigns", Tone::kBold);
  Append(out, RenderCampaigns(running, view));
  for (const v1::Campaign& campaign : running.campaigns()) {
    out.emplace_back("follow: drover rollout watch " + Sanitize(campaign.id()));
  }
}

void AppendKeptRehearsals(Lines& out, const v1::ListHostsResponse& hosts) {
  for (const v1::Host& host : hosts.hosts()) {
    if (!host.has_kept_rehearsal()) continue;
    out.emplace_back(Sanitize(host.kept_rehearsal() + " is kept on host " + host.name()) +
                         "; see: drover leftovers",
                     Tone::kWarn);
  }
}

}  // namespace

Lines RenderStatus(const StatusData& data, const View& view) {
  if (data.is_short && data.attention) {
    View named = view;
    for (const v1::Rollout& rollout : data.rollouts.rollouts())
      named = WithServiceNames(named, rollout.members());
    Lines out = RenderHeadOfStatus(data, *data.attention, named);
    out.emplace_back();
    AppendClusters(out, data.clusters.clusters(), named);
    AppendDrift(out, data.clusters, named);
    Append(out, RenderProtocolMismatches(data.hosts.hosts(), named));
    AppendKeptRehearsals(out, data.hosts);
    AppendRollouts(out, data.rollouts, named);
    for (const std::string& run : data.last_runs) out.emplace_back(Sanitize(run));
    for (Line& line : out) line = line.Rewritten(named);
    return out;
  }
  Lines out = Controller(data, view);
  AppendControllers(out, data.controller, view);
  if (!data.controller.page().empty()) {
    out.emplace_back("web UI " + Sanitize(data.controller.page()) + " · sign in: drover web login");
  }
  if (data.attention) {
    out.emplace_back();
    Append(out, RenderHeadOfStatus(data, *data.attention, view));
  } else if (!data.controller.problem().empty()) {
    AppendWrapped(out, data.controller.problem(), 0, Tone::kBad, view);
  }
  out.emplace_back();
  out.push_back(HostsHead(data.hosts));
  AppendHosts(out, data.hosts.hosts(), view);
  out.emplace_back();
  if (data.database_down) {
    out.emplace_back("clusters, rollouts and campaigns cannot be listed without the database",
                     Tone::kBad);
    return out;
  }
  out.emplace_back("clusters", Tone::kBold);
  AppendClusters(out, data.clusters.clusters(), view);
  AppendDrift(out, data.clusters, view);
  AppendKeptRehearsals(out, data.hosts);
  AppendRollouts(out, data.rollouts, view);
  for (const std::string& run : data.last_runs) out.emplace_back(Sanitize(run));
  AppendCampaigns(out, data.campaigns, view);
  return out;
}

}  // namespace drover::cli
