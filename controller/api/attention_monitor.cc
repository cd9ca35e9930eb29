#include "controller/api/attention_monitor.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "controller/api/campaigns/campaign_view.h"
#include "controller/api/convert/convert.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/targets.h"
#include "controller/jobs/controllers.h"
#include "controller/rollout/phases/interrupting.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::api {
namespace {

using store::AttentionSet;

constexpr size_t kMaxNotifiers = 100;

bool PlansDowntime(const rollout::Plan& plan) {
  return plan.HasDowntime() || (plan.OfService() && !plan.request.drain);
}

bool AwaitsAgent(const attention::Cluster& cluster) {
  return !cluster.lost_hosts.empty() && !cluster.rollouts.front().has_ended_at();
}

// Nothing is known while a rollout is open, or after one that has replaced the data without a
// count.
std::string LastWithDocuments(const rollout::UpgradeHistory& history) {
  for (const rollout::Rollout& one : history.rollouts()) {
    if (!HasEnded(one.phase)) break;
    if (one.summary.documents) return *one.summary.documents > 0 ? one.id.str() : "";
    if (one.plan->undo) break;
  }
  return "";
}

void DropServicesThatRun(fleet::FleetAdmin& fleet, pb::Rollout* rollout) {
  const auto runs = [&fleet](const pb::StackProblem& problem) {
    if (!problem.has_service()) return false;
    const StatusOr<fleet::HostStatus> host = fleet.GetHost(problem.service().host());
    const auto* project = host.ok() ? host->view.Project(problem.service().project()) : nullptr;
    const auto* service =
        project == nullptr ? nullptr : project->Service(problem.service().service());
    return service != nullptr && service->container && service->container->state == "running";
  };
  auto& problems = *rollout->mutable_problems();
  problems.erase(std::remove_if(problems.begin(), problems.end(), runs), problems.end());
}

Status ReadRejectedPatch(store::RolloutStore& store, const std::string& name,
                         attention::Cluster* cluster) {
  DROVER_ASSIGN_OR_RETURN(const auto rejected, driver::FindRejected(store, name));
  cluster->rejected_patch.clear();
  for (const auto& [release, rejection] : rejected) {
    if (rejection.patch.empty()) continue;
    cluster->rejected_patch = rejection.patch;
    cluster->rejected_by = rejection.rollout;
  }
  return OkStatus();
}

}  // namespace

AttentionMonitor::AttentionMonitor(const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                                   const ControlOptions& options)
    : parts_(parts),
      operators_(operators),
      campaigns_(options.campaigns),
      store_(options.attention) {
  state_.started_at = parts.info.started_at;
  state_.ca_expires = options.ca_expires_at;
}

AttentionMonitor::~AttentionMonitor() {
  timer_.Stop();
  if (subscription_) parts_.coordinator->Unsubscribe(*subscription_);
}

void AttentionMonitor::OnRecord(const store::StoredRecord& stored) {
  const std::string& kind = stored.record.kind;
  const std::lock_guard lock(changes_mutex_);
  if (kind.starts_with("campaign.")) {
    changes_.campaigns.insert(stored.rollout.str());
  } else if (!stored.cluster.empty()) {
    changes_.clusters.insert(stored.cluster);
  }
  if (kind == "rollout.state" || kind == "cluster.applied" || kind == "cluster.removed")
    changes_.affects_health = true;
}

Status AttentionMonitor::Store(AttentionSet set, const std::set<std::string>& add,
                               const std::set<std::string>& remove) {
  return store_ == nullptr ? OkStatus() : store_->ChangeKeys(set, add, remove);
}

Status AttentionMonitor::Load() {
  if (loaded_) return OkStatus();
  if (!subscription_) {
    subscription_ = parts_.coordinator->SubscribeRecords(
        [this](const store::StoredRecord& stored) { OnRecord(stored); });
  }
  if (store_ != nullptr) {
    DROVER_ASSIGN_OR_RETURN(state_.closed, store_->ListKeys(AttentionSet::kClosed));
    DROVER_ASSIGN_OR_RETURN(const auto names, store_->ListKeys(AttentionSet::kNotifiers));
    for (const std::string& name : names) state_.notifiers.try_emplace(name);
  }
  if (campaigns_ != nullptr) {
    DROVER_ASSIGN_OR_RETURN(const auto all, campaigns_->List(INT32_MAX));
    for (const campaign::Campaign& campaign : all) KeepCampaign(campaign);
  }
  for (auto& [name, cluster] : state_.clusters)
    DROVER_RETURN_IF_ERROR(ReadRollouts(name, &cluster));
  loaded_ = true;
  return OkStatus();
}

Status AttentionMonitor::ReadClusters() {
  DROVER_ASSIGN_OR_RETURN(const auto records, parts_.clusters->ListClusters());
  std::set<std::string> names;
  for (const store::ClusterRecord& record : records) {
    names.insert(record.name);
    const auto known = state_.clusters.find(record.name);
    if (known != state_.clusters.end() && known->second.file == record.file) continue;
    attention::Cluster cluster;
    cluster.file = record.file;
    cluster.known_since = parts_.clock->Now();
    if (auto spec = parts_.parse_cluster_file(record.file, record.name); spec.ok()) {
      cluster.spec = *std::move(spec);
    } else {
      cluster.file_error = Message(spec.status());
    }
    DROVER_RETURN_IF_ERROR(ReadRollouts(record.name, &cluster));
    state_.clusters[record.name] = std::move(cluster);
  }
  const auto is_removed = [&](const auto& entry) { return !names.contains(entry.first); };
  std::erase_if(state_.clusters, is_removed);
  std::erase_if(recorded_steps_, is_removed);
  return OkStatus();
}

Status AttentionMonitor::ReadRollouts(const std::string& name, attention::Cluster* cluster) {
  DROVER_ASSIGN_OR_RETURN(auto rollouts, parts_.coordinator->List(name, 1));
  if (!rollouts.empty()) {
    const rollout::Plan& plan = *rollouts.front().plan;
    cluster->is_request_refused =
        WaitsFor(rollouts.front().wait, rollout::WaitKind::kRefusedRequest);
    cluster->holds_writes =
        std::ranges::any_of(rollouts.front().cleanup.settings(), [](const auto& setting) {
          return setting.changed && rollout::IsWriteHoldSetting(setting.name);
        });
    if (cluster->rollouts.empty() || cluster->rollouts.front().id() != rollouts.front().id.str())
      cluster->is_empty = false;
    cluster->downtime_planned = PlansDowntime(plan);
    cluster->expected_downtime =
        plan.downtime_of.empty() ? plan.expected - plan.preparation : plan.downtime;
    DROVER_ASSIGN_OR_RETURN(const auto open,
                            parts_.rollouts->FindEntries({.open = true, .cluster = name}));
    for (const store::Entry& entry : open) {
      if (entry.id == rollouts.front().id.str()) continue;
      DROVER_ASSIGN_OR_RETURN(auto older, parts_.rollouts->LoadRollout(RolloutId(entry.id)));
      rollouts.push_back(std::move(older));
    }
  }
  const bool is_at_rest = !rollouts.empty() && (HasEnded(rollouts.front().phase) ||
                                                rollouts.front().phase == rollout::Phase::kPaused);
  if (is_at_rest) {
    DROVER_RETURN_IF_ERROR(ReadRejectedPatch(*parts_.rollouts, name, cluster));
    DROVER_ASSIGN_OR_RETURN(cluster->unfinished_restore,
                            driver::FindUnfinishedRestore(*parts_.rollouts, name));
  } else if (rollouts.empty() || rollouts.front().plan->undo) {
    cluster->unfinished_restore.reset();
    cluster->unkept_writes.clear();
  }
  cluster->rollouts.clear();
  cluster->lost_hosts.clear();
  DROVER_ASSIGN_OR_RETURN(
      const rollout::UpgradeHistory history,
      is_at_rest ? driver::LoadHistory(*parts_.rollouts, name) : rollout::UpgradeHistory(rollouts));
  cluster->filled_at = LastWithDocuments(history);
  cluster->tried_versions.clear();
  for (const rollout::Rollout& one : history.rollouts()) {
    if (one.plan->ChangesVersion()) cluster->tried_versions.insert(one.plan->Target());
  }
  if (is_at_rest) cluster->unkept_writes = FindUnkeptWrites(history);
  recorded_steps_[name] = FindRecordedSteps(history, /*is_ending=*/false);
  for (rollout::Rollout& rollout : rollouts) {
    pb::Rollout view;
    ToProto(rollout, parts_.clock->Now(), &view, &history);
    for (const std::string& host : rollout.lost_hosts)
      cluster->lost_hosts[host] += AdviseOnLostHost(rollout, host);
    view.clear_checks();
    cluster->rollouts.push_back(view);  // a copy does not keep the memory of the checks
  }
  Advise(cluster);
  return OkStatus();
}

void AttentionMonitor::Advise(attention::Cluster* cluster) {
  const rollout::ClusterSpec& spec = cluster->spec;
  const RecordedSteps& recorded = recorded_steps_[spec.name];
  rollout::ClusterCondition condition = rollout::ReportedCondition(
      spec, driver::ReportedWorld(*parts_.agents, spec, "").hosts, parts_.clock->Now());
  if (const auto& sample = cluster->sample) {
    condition.is_cut_off = sample->needs_credentials;
    condition.is_search_down = sample->health.empty();
    condition.has_node_starting = attention::HasNodeStarting(*sample);
    condition.newest_of_mixed_versions = attention::NewestOfMixedVersions(*sample);
  }
  cluster->next_steps = spec.service ? recorded.steps : NextSteps(spec, recorded, condition);
  cluster->needs_repair =
      !spec.service && ChooseAdvice(recorded.progress, condition) == rollout::Advised::kRepair;
}

void AttentionMonitor::KeepCampaign(const campaign::Campaign& campaign) {
  attention::Campaign& kept = state_.campaigns[campaign.id];
  pb::Campaign view;
  ToProto(campaign, parts_.clock->Now(), &view);
  for (const campaign::ClusterState& cluster : campaign.clusters)
    ToProto(parts_, cluster, view.add_clusters());
  for (int i = 0; i < std::min(view.clusters_size(), kept.view.clusters_size()); ++i) {
    if (!view.has_ended_at())
      attention::ContinueWait(kept.view.clusters(i), view.mutable_clusters(i));
  }
  const bool still_stopped = view.state() == pb::CAMPAIGN_STATE_STOPPED &&
                             kept.view.state() == view.state() &&
                             kept.view.reason() == view.reason();
  kept.view = std::move(view);
  if (still_stopped) return;
  const auto last = parts_.rollouts->ListRecords(RolloutId(campaign.id), campaign.sequence - 1, 1);
  kept.changed_at = last.ok() && !last->empty() ? last->front().at : campaign.created_at;
}

Status AttentionMonitor::ReadCampaign(const std::string& id) {
  const auto campaign = campaigns_->Get(id);
  if (campaign.ok()) KeepCampaign(*campaign);
  if (campaign.status().code() != StatusCode::kNotFound) return campaign.status();
  state_.campaigns.erase(id);
  return OkStatus();
}

Status AttentionMonitor::ReadChanges() {
  DROVER_RETURN_IF_ERROR(Load());
  Changes changes;
  {
    const std::lock_guard lock(changes_mutex_);
    std::swap(changes, changes_);
  }
  loaded_ = false;  // if a read fails, the next call reads everything
  DROVER_RETURN_IF_ERROR(ReadClusters());
  for (auto& [name, cluster] : state_.clusters) {
    // Without an event, a wait can get a new deadline, and a rollout can hear from a lost agent.
    if (changes.clusters.contains(name) || attention::HasRunningRollout(cluster) ||
        AwaitsAgent(cluster))
      DROVER_RETURN_IF_ERROR(ReadRollouts(name, &cluster));
  }
  for (const auto& [id, campaign] : state_.campaigns) {
    // Its rows show the state of their rollouts.
    if (!campaign.view.has_ended_at() && !changes.clusters.empty()) changes.campaigns.insert(id);
  }
  for (const std::string& id : changes.campaigns) {
    if (campaigns_ != nullptr) DROVER_RETURN_IF_ERROR(ReadCampaign(id));
  }
  loaded_ = true;
  return OkStatus();
}

void AttentionMonitor::ReadInfrastructure() {
  state_.hosts.clear();
  state_.silent_hosts = silent_hosts_.List();
  parts_.fleet->WalkHosts({}, [this](const fleet::HostStatus& host) {
    const rollout::HostView& view = host.view;
    if (!host.revoked) {
      state_.hosts.push_back({view.name, view.connected, view.cordoned, view.engine_error,
                              view.last_seen.value_or(host.enrolled_at), host.certificate_ends});
    }
    return true;
  });
  for (auto& [name, cluster] : state_.clusters) {
    for (pb::Rollout& rollout : cluster.rollouts) DropServicesThatRun(*parts_.fleet, &rollout);
  }
  state_.operators.clear();
  for (const store::OperatorRecord& record : operators_.List()) {
    if (!record.revoked_at)
      state_.operators.push_back({record.name, record.created_at, record.certificate_ends});
    if (const auto notifier = state_.notifiers.find(record.name);
        notifier != state_.notifiers.end()) {
      notifier->second.locked_out = record.revoked_at || record.certificate_ends <= state_.now;
    }
  }
  const auto problem = parts_.info.problem ? parts_.info.problem() : jobs::ControllerProblem();
  state_.controller_problem = problem.text;
  state_.database_failing = problem.of_database;
  pb::GetControllerResponse described;
  if (parts_.info.controllers != nullptr) parts_.info.controllers->Describe(&described);
  state_.controllers.assign(described.controllers().begin(), described.controllers().end());
}

StatusOr<attention::Result> AttentionMonitor::Evaluate() {
  state_.now = parts_.clock->Now();
  DROVER_RETURN_IF_ERROR(ReadChanges());
  ReadInfrastructure();
  attention::Result result = attention::Evaluate(state_);
  if (!result.resolved.empty()) {
    // A full disk must not hide the list.
    const Status stored = Store(AttentionSet::kClosed, result.resolved, {});
    if (!stored.ok()) LogWarning("attention", Message(stored));
    state_.closed.insert(result.resolved.begin(), result.resolved.end());
  }
  std::set<std::string> listed;
  for (const pb::AttentionItem& item : result.list.items()) listed.insert(item.campaign_id());
  std::erase_if(state_.campaigns, [&](const auto& entry) {
    return entry.second.view.has_ended_at() && !listed.contains(entry.first);
  });
  return result;
}

StatusOr<pb::GetAttentionResponse> AttentionMonitor::List() {
  const std::lock_guard lock(mutex_);
  DROVER_ASSIGN_OR_RETURN(attention::Result result, Evaluate());
  return std::move(result.list);
}

StatusOr<std::string> AttentionMonitor::Metrics(const PatchFinder& newest_patch) {
  const std::lock_guard lock(mutex_);
  DROVER_ASSIGN_OR_RETURN(const attention::Result result, Evaluate());
  for (auto& [name, cluster] : state_.clusters) {
    if (newest_patch && cluster.sample)
      cluster.newest_patch = newest_patch(cluster.spec, cluster.sample->version);
  }
  return attention::MetricsText(state_, result.list);
}

StatusOr<pb::AttentionItem> AttentionMonitor::Dismiss(const std::string& subject,
                                                      const std::string& by) {
  const std::lock_guard lock(mutex_);
  DROVER_ASSIGN_OR_RETURN(const attention::Result result, Evaluate());
  for (const pb::AttentionItem& item : result.list.items()) {
    if (item.subject() != subject) continue;
    if (!item.dismissible()) {
      return FailedPrecondition(
          "'" + subject +
          "' cannot be dismissed. It disappears when its cause is fixed: " + item.summary());
    }
    if (item.kind() == pb::ATTENTION_KIND_NOTIFIER_SILENT) {
      DROVER_RETURN_IF_ERROR(Store(AttentionSet::kNotifiers, {}, {item.name()}));
      state_.notifiers.erase(item.name());
    } else if (!result.dismiss_keys.contains(subject)) {
      DROVER_ASSIGN_OR_RETURN(const auto rollback, parts_.coordinator->Get(item.rollout_id()));
      DROVER_RETURN_IF_ERROR(
          parts_.coordinator->UpdateWrites(rollback.id, GiveUpWrites(rollback, by)));
    } else {
      const std::string& key = result.dismiss_keys.at(subject);
      DROVER_RETURN_IF_ERROR(Store(AttentionSet::kClosed, {key}, {}));
      state_.closed.insert(key);
    }
    return item;
  }
  return NotFound(
      "no item has this subject. Run drover status, which prints the command for each item that "
      "can be dismissed");
}

Status AttentionMonitor::Report(const std::string& notifier,
                                const pb::ReportNotifierRequest& report) {
  const std::lock_guard lock(mutex_);
  DROVER_RETURN_IF_ERROR(Load());
  const bool known = state_.notifiers.contains(notifier);
  if (report.targets().empty()) {
    if (known) DROVER_RETURN_IF_ERROR(Store(AttentionSet::kNotifiers, {}, {notifier}));
    state_.notifiers.erase(notifier);
    return OkStatus();
  }
  if (!known) {
    if (state_.notifiers.size() >= kMaxNotifiers) {
      return FailedPrecondition(
          "too many notifiers are registered: remove unused ones with drover dismiss notifier "
          "NAME");
    }
    DROVER_RETURN_IF_ERROR(Store(AttentionSet::kNotifiers, {notifier}, {}));
  }
  state_.notifiers[notifier] = {parts_.clock->Now(), report};
  return OkStatus();
}

}  // namespace drover::api
