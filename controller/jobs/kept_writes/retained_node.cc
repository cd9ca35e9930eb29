#include "controller/jobs/kept_writes/retained_node.h"

#include <utility>

#include <re2/re2.h>
#include <map>
#include "common/base/log.h"
#include "common/base/words.h"
#include "common/health/node_log.h"
#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/jobs/kept_writes/objects/cluster_settings.h"
#include "controller/jobs/temporary_node/confirmed_node.h"
#include "controller/jobs/temporary_node/node_recovery.h"
#include "controller/model/display_name.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::jobs {
namespace {

constexpr Millis kStartPoll{250};
// OpenSearch accepts requests of 100 MB.
constexpr uint64_t kLongestDocument = uint64_t{128} << 20;
constexpr int kMostRestarts = 20;
// A longer one is often an answer that is too large for the heap.
constexpr Millis kLongestBusyWait{1'000};

Status WhyEnded(const fleet::RehearsalView& view) {
  if (!view.error.ok()) return view.error;
  std::string cause =
      view.oom_killed ? "it was killed for lack of memory" : health::RootCause(view.log);
  if (cause.empty() && !view.log.empty()) cause = view.log.back();
  cause = cause.substr(0, cause.find(" (resource="));  // Lucene repeats the path there
  return FailedPrecondition("its temporary node has exited with code " +
                            std::to_string(view.exit_code) + (cause.empty() ? "" : ": " + cause));
}

// What the plans say of a node, because it may be down.
rollout::NodeView NodeOfPlan(const rollout::PlannedMember& member, const rollout::Plan& upgrade) {
  rollout::NodeView node;
  node.roles = member.roles;
  node.settings["path.home"] = member.home;
  node.plugins.emplace();
  for (const rollout::PlannedMember& one : upgrade.members) {
    for (const std::string& name : one.baseline.plugins) node.plugins->emplace(name, "");
  }
  return node;
}

// `member` is a node in the plan of a revert.
RetainedSource PlanRetainedSource(const rollout::Plan& revert, const rollout::PlannedMember& member,
                                  const rollout::NodeView& node,
                                  const rollout::Watermark& watermark) {
  rollout::TemporaryNodePlan plan;
  plan.project = member.project;
  plan.service = member.service;
  plan.image = member.to_image;
  plan.data_paths = {member.data_path};
  plan.left_out_mounts = member.repo_paths;
  plan.watermark = watermark;
  const bool is_alone = revert.members.size() == 1;
  if (!is_alone) {
    for (const char* name :
         {"cluster.initial_cluster_manager_nodes", "cluster.initial_master_nodes",
          "discovery.seed_hosts", "discovery.seed_providers", "gateway.expected_data_nodes",
          "gateway.expected_nodes", "gateway.recover_after_data_nodes",
          "gateway.recover_after_nodes", "node.data", "node.ingest", "node.master"})
      plan.settings[name] = "";
    plan.settings["discovery.type"] = "single-node";
    const bool is_old = rollout::ParseVersion(revert.TargetOf(member)) < rollout::Version{2, 0, 0};
    plan.settings["node.roles"] = is_old ? "master,data,ingest" : "cluster_manager,data,ingest";
  }
  // The same in each run, so that one replaces what an interrupted one has left.
  const std::string id = "writes" + revert.undo->reverts;
  rollout::AddCommonSettings(id, node, &plan);
  RetainedSource source{rollout::DisplayName(revert.spec, member.name, member.host, member.service),
                        member.host, id, OrderOf(plan, /*full_copy=*/true)};
  source.order.no_network = true;
  source.order.copy->retained = revert.undo->copies;
  if (!is_alone) source.order.copy->bootstrap_home = rollout::HomeOrDefault(node);
  return source;
}

}  // namespace

StatusOr<std::vector<RetainedSource>> PlanRetainedSources(const rollout::UpgradeHistory& history,
                                                          const rollout::Rollout& rollback,
                                                          const rollout::Watermark& watermark) {
  const std::string& undone = rollback.plan->undo->rollout;
  const rollout::Rollout* upgrade = history.Find(undone);
  if (upgrade == nullptr) return NotFound("there is no record of upgrade " + undone);
  std::map<std::string, std::optional<RetainedSource>> by_node;
  for (const rollout::Rollout& attempt : history.rollouts()) {
    if (attempt.created_at > rollback.created_at || !attempt.plan->ChangesVersion() ||
        !NewImageRan(attempt))
      continue;
    if (!HasReplacedData(attempt) || attempt.plan->undo->rollout != undone) break;
    if (!attempt.plan->StopsAll()) continue;
    const rollout::Plan revert = DraftRevert(PlanId(), attempt, *upgrade, rollback.plan->spec);
    for (size_t i = 0; i < attempt.members.size(); ++i) {
      if (attempt.members[i].aside.empty()) continue;
      const auto& member = *std::ranges::find(revert.members, attempt.plan->members[i].name,
                                              &rollout::PlannedMember::name);
      const rollout::NodeView node = NodeOfPlan(member, *upgrade->plan);
      const bool has_shards = !member.had_no_data && (member.roles.empty() || node.HoldsData());
      std::optional<RetainedSource>& source = by_node[member.name] = std::nullopt;
      if (!has_shards) continue;
      source = PlanRetainedSource(revert, member, node, watermark);
      source->was_down = member.was_down;
    }
  }
  std::vector<RetainedSource> sources;
  for (const auto& [name, source] : by_node) {
    if (source) sources.push_back(*source);
  }
  if (sources.empty()) return FailedPrecondition("no node had any data before the rollback");
  return sources;
}

RetainedNode::RetainedNode(const Parts& parts, RetainedSource source,
                           std::function<Status(Millis)> wait)
    : parts_(parts),
      source_(std::move(source)),
      wait_(std::move(wait)),
      host_(std::make_shared<RehearsalHost>(*parts.rehearsal_hosts, source_.host, source_.id,
                                            kLongestDocument)) {}

RetainedNode::~RetainedNode() {
  if (const Status ended = host_->End(/*keep=*/false); !ended.ok())
    LogWarning("api", Message(ended));
}

// The pull and the copy of the files count as progress.
StatusOr<fleet::RehearsalView> RetainedNode::Look() {
  DROVER_ASSIGN_OR_RETURN(fleet::RehearsalView view, host_->Look());
  if (view.state == fleet::RehearsalView::State::kPreparing)
    DROVER_RETURN_IF_ERROR(wait_(Millis(0)));
  return view;
}

// Without that, the node would wait for the votes of the others.
Status RetainedNode::Bootstrap(const std::function<Status(Millis)>& wait,
                               fleet::RehearsalOrder* order) {
  DROVER_ASSIGN_OR_RETURN(fleet::RehearsalView view, host_->Start(*order));
  while (view.state != fleet::RehearsalView::State::kEnded) {
    DROVER_RETURN_IF_ERROR(wait(kStartPoll));
    DROVER_ASSIGN_OR_RETURN(view, Look());
  }
  RE2::PartialMatch(Joined(view.log, "\n"), R"(\(term, version\) pair is \((\d+), (\d+)\))",
                    &state_version_.first, &state_version_.second);
  order->copy->bootstrap_home.clear();
  ++order->round;
  return view.error.ok() && view.exit_code == 0 ? OkStatus() : WhyEnded(view);
}

Status RetainedNode::Start() {
  const auto until = std::chrono::steady_clock::now() + rollout::kLongestNodeStart;
  const auto limited = [&](Millis delay) {
    if (std::chrono::steady_clock::now() < until) return wait_(delay);
    return FailedPrecondition("its temporary node has not started within " +
                              FormatDuration(rollout::kLongestNodeStart));
  };
  DROVER_RETURN_IF_ERROR(host_->End(/*keep=*/false));
  fleet::RehearsalOrder order = source_.order;
  if (!order.copy->bootstrap_home.empty()) DROVER_RETURN_IF_ERROR(Bootstrap(limited, &order));
  DROVER_RETURN_IF_ERROR(host_->Start(order).status());
  rollout::ClusterSpec spec;
  spec.name = source_.name + " (retained data)";
  spec.endpoints = {"its temporary node"};
  std::optional<NodeRecovery> node;
  for (;;) {
    if (node && node->StopJobs().ok()) {
      const StatusOr<bool> has_recovered = node->HasRecovered();
      if (has_recovered.value_or(false)) break;
      // It is replaying its translogs.
      if (has_recovered.ok()) DROVER_RETURN_IF_ERROR(limited(Millis(0)));
    }
    DROVER_RETURN_IF_ERROR(limited(kStartPoll));
    DROVER_ASSIGN_OR_RETURN(const fleet::RehearsalView view, Look());
    if (view.state == fleet::RehearsalView::State::kEnded) return WhyEnded(view);
    if (node) continue;
    const auto confirmed = ConfirmedNode::Confirm(host_);
    if (confirmed.status().code() == StatusCode::kFailedPrecondition) return confirmed.status();
    if (!confirmed.ok()) continue;
    client_ = std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), *confirmed);
    node.emplace(*client_);
  }
  client_->RepeatWhileBusy([this](Millis delay) {
    return delay <= kLongestBusyWait ? wait_(delay) : Unavailable("its temporary node has failed");
  });
  DROVER_ASSIGN_OR_RETURN(settings_, LiftClusterBlocks(*client_));
  const auto is_block = [](const auto& one) { return one.key().starts_with(kClusterBlocks); };
  if (const auto all = settings_.items(); std::any_of(all.begin(), all.end(), is_block))
    DROVER_RETURN_IF_ERROR(node->StopJobs());
  DROVER_ASSIGN_OR_RETURN(metadata_blocks_, LiftMetadataBlocks(*client_));
  return OkStatus();
}

StatusOr<std::shared_ptr<opensearch::RestClient>> RetainedNode::Access(bool has_failed) {
  if (!has_failed) DROVER_RETURN_IF_ERROR(wait_(Millis(0)));
  if (!has_failed || client_->Call({.path = "/"}).ok()) return client_;
  if (++restarts_ > kMostRestarts) return Unavailable("its temporary node keeps ending");
  DROVER_RETURN_IF_ERROR(Start());
  return client_;
}

}  // namespace drover::jobs
