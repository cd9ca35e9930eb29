#include "controller/cli/local/planning.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/short/short_plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli::local {
namespace {

const v1::CheckResult* CheckWithId(const v1::Plan& plan, const std::string& id) {
  const auto found = std::find_if(plan.checks().begin(), plan.checks().end(),
                                  [&id](const v1::CheckResult& check) { return check.id() == id; });
  return found == plan.checks().end() ? nullptr : &*found;
}

// The running services of the nodes' projects, other than the nodes.
std::vector<std::string> OtherServices(const v1::Host& host, const v1::Plan& plan) {
  std::set<std::string> projects;
  std::set<std::pair<std::string, std::string>> nodes;
  for (const v1::PlannedMember& planned : plan.members()) {
    projects.insert(planned.member().project());
    nodes.emplace(planned.member().project(), planned.member().service());
  }
  std::vector<std::string> names;
  for (const v1::HostProject& project : host.projects()) {
    if (!projects.contains(project.name())) continue;
    for (const v1::HostService& service : project.services()) {
      if (service.container_state() == "running" &&
          !nodes.contains({project.name(), service.name()})) {
        names.push_back(service.name());
      }
    }
  }
  return names;
}

// A backup has no route, and neither has a campaign between two of its hops.
bool RepeatsWorkWithoutRoute(const OpenWork& open, const PlanArgs& args) {
  if (open.is_backup || args.backup_only) return open.is_backup == args.backup_only;
  return open.is_campaign && open.kind == args.kind &&
         (args.to.empty() || args.to == "latest" ||
          (open.to_version + ".").starts_with(args.to + "."));
}

// The user may have detached, and the rollout has finished since.
std::optional<Exit> ReportFinishedUpgrade(Session& session, const PlanArgs& args) {
  v1::ListRolloutsRequest newest;
  newest.set_cluster(args.cluster);
  newest.set_page_size(1);
  const auto listed =
      Ask(session.connection().rollouts(), &v1::RolloutService::Stub::ListRollouts, newest);
  if (!listed.ok() || listed->rollouts().empty()) return std::nullopt;
  const v1::Rollout& last = listed->rollouts(0);
  if (last.kind() != v1::ROLLOUT_KIND_UPGRADE || last.state() != v1::ROLLOUT_STATE_SUCCEEDED ||
      last.to_version() != args.to) {
    return std::nullopt;
  }
  v1::GetClusterRequest request;
  request.set_name(args.cluster);
  const auto now =
      Ask(session.connection().clusters(), &v1::ClusterService::Stub::GetCluster, request);
  if (!now.ok() || now->cluster().version() != args.to ||
      !now->cluster().outdated_dashboards().empty())
    return std::nullopt;
  return session.Show(last, {Line("cluster " + Sanitize(args.cluster) + " already runs " + args.to +
                                  "; for details: drover rollout show " + Sanitize(last.id()))});
}

}  // namespace

PlanArgs WithDefaults(Session& session, PlanArgs args) {
  const Mode* mode = session.local();
  if (mode == nullptr || mode->cluster.empty() || args.adopt) return args;
  args.cluster = mode->cluster;
  args.accept_downtime = true;
  if (args.restic.given()) args.strategy = "full";
  if (args.kind == v1::ROLLOUT_KIND_UPGRADE && !mode->strategy_given && !mode->can_snapshot &&
      args.own_backup.empty()) {
    args.strategy = "full";
  }
  return args;
}

std::optional<Exit> Attach(Session& session, const PlanArgs& args, bool is_on_route) {
  if (session.local() == nullptr || args.adopt) return std::nullopt;
  const StatusOr<std::vector<OpenWork>> all = ListOpenWork(session.connection());
  if (!all.ok()) return session.Fail(all.status());
  const auto open = std::ranges::find(*all, args.cluster, &OpenWork::cluster);
  const bool from_files = session.local()->from_files;
  if (open == all->end()) {
    // Another image can have the same version.
    return args.image.empty() && !from_files ? ReportFinishedUpgrade(session, args) : std::nullopt;
  }
  const std::string what = (open->is_backup ? "backup" : KindWord(open->kind)) + " " + open->id +
                           " of " + args.cluster +
                           (open->to_version.empty() ? "" : " to " + open->to_version);
  if (!is_on_route && !RepeatsWorkWithoutRoute(*open, args)) {
    session.Fail("refused: " + what +
                 " has not finished, and continues unless it is paused. See it with: "
                 "drover rollout watch " +
                 open->id);
    return Exit::kRefused;
  }
  if (args.detach) {
    session.Say(what + " has already started; follow it with: drover rollout watch " + open->id);
    return Exit::kOk;
  }
  session.Say(what + (open->paused_at
                          ? " is paused. This command neither resumes it nor changes its options."
                          : " has already started; attaching to it"));
  if (open->images.size() == 1 && open->kind == v1::ROLLOUT_KIND_UPGRADE) {
    session.Say("its image is " + *open->images.begin() + "; to use another, add --image IMAGE");
  }
  WatchOptions options;
  options.id = open->id;
  options.attached_at = open->sequence;
  // Scripts get every event.
  if (session.is_table()) options.since = open->paused_at.value_or(0);
  return open->is_campaign ? FollowCampaign(session, options).value_or(Exit::kError)
                           : Watch(session, options);
}

Lines PlanLines(const v1::Plan& plan, const View& view) {
  if (view.verbose || ChangesNothing(plan)) return RenderPlan(plan, view);
  return RenderShortPlan(plan, view);
}

void ExplainImpact(Session& session, const v1::Plan& plan) {
  if (session.local() == nullptr || session.is_short()) return;
  const View view = session.is_table() ? session.OutView() : session.ErrView();
  Lines lines{Line(), Line("on this host")};
  const auto add = [&](const std::string& text, Tone tone) {
    AppendWrapped(lines, text, 2, tone, view);
  };
  if (plan.has_downtime()) {
    add(std::string("downtime: OpenSearch is unavailable while ") +
            (plan.strategy() == v1::STRATEGY_FULL ? "all nodes restart together"
                                                  : "its only cluster manager restarts"),
        Tone::kWarn);
    const StatusOr<v1::Host> host = GetLocalHost(session.connection());
    if (const auto others = OtherServices(host.value_or(v1::Host()), plan); !others.empty()) {
      add("these services keep running, but cannot reach it meanwhile: " + Joined(others, ", "),
          Tone::kWarn);
    }
  }
  if (const v1::CheckResult* disk = CheckWithId(plan, "P24");
      disk != nullptr && plan.strategy() == v1::STRATEGY_FULL) {
    add("disk: " + disk->evidence(), Tone::kPlain);
  }
  add("The rollout continues after Ctrl-C or a lost connection. After a reboot it does not "
      "continue "
      "by itself: run " +
          std::string(plan.undoes().empty() ? "the same command again"
                                            : "drover rollout watch " + plan.id()),
      Tone::kPlain);
  session.Explain(lines);
}

std::optional<Exit> RefuseUnacceptedDowntime(Session& session, const PlanArgs& args,
                                             const v1::Plan& plan) {
  const Mode* mode = session.local();
  // `apply` and `rollout rollback` name no cluster, and have no such option.
  if (mode == nullptr || args.cluster.empty() || args.adopt || mode->downtime_accepted ||
      !plan.has_downtime() || (!args.yes && session.env().CanAsk())) {
    return std::nullopt;
  }
  session.Fail(
      std::string("refused: this plan has downtime; nothing was changed. To start it without a "
                  "question, add ") +
      (args.yes ? "" : "--yes ") + "--accept-downtime");
  return args.yes ? Exit::kRefused : Exit::kError;
}

}  // namespace drover::cli::local
