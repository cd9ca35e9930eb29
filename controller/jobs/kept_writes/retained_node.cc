#include "controller/jobs/kept_writes/retained_node.h"

#include <utility>

#include "common/base/log.h"
#include "common/health/node_log.h"
#include "controller/jobs/temporary_node/confirmed_node.h"
#include "controller/jobs/temporary_node/node_recovery.h"
#include "controller/model/display_name.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/checks/mounts.h"

namespace drover::jobs {
namespace {

constexpr Millis kStartPoll{250};
// OpenSearch accepts requests of 100 MB.
constexpr uint64_t kLongestDocument = uint64_t{128} << 20;
constexpr int kMostRestarts = 20;
// It may have to pull an image, copy files that cannot be linked, and replay translogs.
constexpr Millis kLongestStart = std::chrono::minutes(30);

Status WhyEnded(const fleet::RehearsalView& view) {
  if (!view.error.ok()) return view.error;
  std::string cause =
      view.oom_killed ? "it was killed for lack of memory" : health::RootCause(view.log);
  if (cause.empty() && !view.log.empty()) cause = view.log.back();
  return FailedPrecondition("its temporary node has exited with code " +
                            std::to_string(view.exit_code) + ": " + cause);
}

// One such block refuses the statistics of all indexes.
Status LiftMetadataBlocks(opensearch::RestClient& node) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(node, {.path = "/_cluster/state/blocks?filter_path=blocks.indices.*.9"}));
  for (const auto& index : opensearch::At(state, {"blocks", "indices"}).items()) {
    const opensearch::RestRequest lift{"PUT", "/" + opensearch::Escape(index.key()) + "/_settings",
                                       R"({"index.blocks.metadata":false})"};
    DROVER_RETURN_IF_ERROR(AskJson(node, lift).status());
  }
  return OkStatus();
}

}  // namespace

StatusOr<RetainedSource> PlanRetainedSource(const rollout::Plan& revert,
                                            const rollout::PlannedMember& member,
                                            const rollout::Match& match,
                                            const rollout::ClusterObservation& cluster) {
  if (match.node == nullptr || match.service == nullptr)
    return FailedPrecondition(member.name + " is not in the cluster");
  rollout::TemporaryNodePlan plan;
  plan.project = member.project;
  plan.service = member.service;
  plan.image = member.to_image;
  plan.data_paths = rollout::DataPaths(*match.service, match.node);
  plan.left_out_mounts = match.node->repo_paths;
  plan.watermark = rollout::WatermarkOf(cluster);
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
  rollout::AddCommonSettings(id, *match.node, &plan);
  RetainedSource source{rollout::DisplayName(revert.spec, member.name, member.host, member.service),
                        member.host, id, OrderOf(plan, /*full_copy=*/true)};
  source.order.no_network = true;
  source.order.copy->retained = revert.undo->copies;
  if (!is_alone) source.order.copy->bootstrap_home = rollout::HomeOrDefault(*match.node);
  return source;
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

// Without that, the node would wait for the votes of the others.
Status RetainedNode::Bootstrap(const std::function<Status(Millis)>& wait,
                               fleet::RehearsalOrder* order) {
  DROVER_ASSIGN_OR_RETURN(fleet::RehearsalView view, host_->Start(*order));
  while (view.state != fleet::RehearsalView::State::kEnded) {
    DROVER_RETURN_IF_ERROR(wait(kStartPoll));
    DROVER_ASSIGN_OR_RETURN(view, host_->Look());
  }
  order->copy->bootstrap_home.clear();
  ++order->round;
  return view.error.ok() && view.exit_code == 0 ? OkStatus() : WhyEnded(view);
}

Status RetainedNode::Start() {
  const auto until = std::chrono::steady_clock::now() + kLongestStart;
  const auto limited = [&](Millis delay) {
    if (std::chrono::steady_clock::now() < until) return wait_(delay);
    return Unavailable("its temporary node has not started within " +
                       FormatDuration(kLongestStart));
  };
  DROVER_RETURN_IF_ERROR(host_->End(/*keep=*/false));
  fleet::RehearsalOrder order = source_.order;
  if (!order.copy->bootstrap_home.empty()) DROVER_RETURN_IF_ERROR(Bootstrap(limited, &order));
  DROVER_RETURN_IF_ERROR(host_->Start(order).status());
  rollout::ClusterSpec spec;
  spec.name = "the retained data of " + source_.name;
  spec.endpoints = {spec.name};
  std::optional<NodeRecovery> node;
  while (!node || !node->StopJobs().ok() || !node->HasRecovered().value_or(false)) {
    DROVER_RETURN_IF_ERROR(limited(kStartPoll));
    DROVER_ASSIGN_OR_RETURN(const fleet::RehearsalView view, host_->Look());
    if (view.state == fleet::RehearsalView::State::kEnded) return WhyEnded(view);
    if (node) continue;
    const auto confirmed = ConfirmedNode::Confirm(host_);
    if (confirmed.status().code() == StatusCode::kFailedPrecondition) return confirmed.status();
    if (!confirmed.ok()) continue;
    client_ = std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), *confirmed);
    node.emplace(*client_);
  }
  return LiftMetadataBlocks(*client_);
}

StatusOr<std::shared_ptr<opensearch::RestClient>> RetainedNode::Access(bool has_failed) {
  if (!has_failed || client_->Call({.path = "/"}).ok()) return client_;
  if (++restarts_ > kMostRestarts) return Unavailable("its temporary node keeps ending");
  DROVER_RETURN_IF_ERROR(Start());
  return client_;
}

}  // namespace drover::jobs
