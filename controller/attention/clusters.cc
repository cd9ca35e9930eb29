#include <algorithm>
#include <array>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "common/health/node_verdict.h"
#include "controller/attention/rules.h"
#include "controller/model/local_host.h"
#include "controller/model/version.h"

namespace drover::attention {
namespace {

// A fault counts once two checks this far apart have seen it.
constexpr Millis kConfirmAfter = std::chrono::seconds(5);
// Elections and restarting endpoints interrupt a cluster briefly.
constexpr Millis kConfirmInRollout = std::chrono::minutes(2);
// A new cluster refuses requests while its Security plugin starts.
constexpr Millis kConfirmRefusal = std::chrono::seconds(30);
// A check that is this much overdue is a problem in itself.
constexpr Millis kCheckOverdue = std::chrono::minutes(5);

bool IsMixed(const Sample& sample) { return sample.version.find(',') != std::string::npos; }

pb::AttentionKind FaultOf(const Cluster& cluster, const Sample& sample) {
  if (sample.health.empty()) return pb::ATTENTION_KIND_CLUSTER_UNREACHABLE;
  if (sample.health == "red") return pb::ATTENTION_KIND_CLUSTER_RED;
  if (CountMissingNodes(cluster, sample) > 0) return pb::ATTENTION_KIND_CLUSTER_NODE_MISSING;
  return IsMixed(sample) ? pb::ATTENTION_KIND_CLUSTER_MIXED_VERSIONS
                         : pb::ATTENTION_KIND_UNSPECIFIED;
}

// No election or slow answer explains that.
bool HasExited(const AilingNode& node) {
  using enum health::Cause;
  return node.health.verdict() == Name(health::State::kFailed) &&
         std::ranges::any_of(std::array{kExited, kHangs, kRestartLoop, kCrashed, kOutOfMemory},
                             [&node](auto cause) { return node.health.cause() == Name(cause); });
}

bool IsConfirmed(const Sample& sample) {
  if (!sample.during_rollout && std::ranges::any_of(sample.ailing, HasExited)) return true;
  return sample.at - sample.since >= (sample.during_rollout ? kConfirmInRollout : kConfirmAfter);
}

bool IsUnlistedConfirmed(const Sample& sample) {
  return sample.at - sample.unlisted_since >= kConfirmAfter;
}

// Whether a rollout has paused or finished since the check.
bool IsOutdated(const Cluster& cluster, const Sample& sample) {
  if (sample.during_rollout) return !IsRestartingNodes(cluster);
  return !cluster.rollouts.empty() && sample.at < ToTime(cluster.rollouts.front().ended_at());
}

bool IsExplainedByRollout(const Cluster& cluster, const Sample& sample) {
  if (cluster.rollouts.empty()) return false;
  const pb::Rollout& rollout = cluster.rollouts.front();
  if (sample.fault == pb::ATTENTION_KIND_CLUSTER_MIXED_VERSIONS) return !rollout.has_ended_at();
  if (!sample.during_rollout || cluster.needs_repair) return false;
  if (cluster.downtime_planned && !DowntimeIsOverdue(cluster, sample.at)) return true;
  // A service is red as soon as one container is down.
  const bool lacks_nodes =
      sample.fault == (cluster.spec.service ? pb::ATTENTION_KIND_CLUSTER_RED
                                            : pb::ATTENTION_KIND_CLUSTER_NODE_MISSING);
  if (!lacks_nodes) return false;
  std::map<uint32_t, size_t> batches;
  size_t largest = 0;
  for (const auto& node : rollout.members()) largest = std::max(largest, ++batches[node.batch()]);
  return sample.nodes.size() + largest >= cluster.spec.members.size();
}

std::string DescribeNodes(const Cluster& cluster, const Sample& sample) {
  if (sample.verdict) return DescribeVerdicts(cluster, sample);
  std::set<std::string> missing;
  if (sample.nodes.size() < cluster.spec.members.size()) {
    for (const auto& member : cluster.spec.members) missing.insert(member.node);
    for (const pb::Rollout& rollout : cluster.rollouts) {
      for (const auto& node : rollout.members()) missing.insert(node.member().name());
    }
    std::erase_if(missing,
                  [&](const auto& name) { return name.empty() || sample.nodes.contains(name); });
  }
  return std::to_string(sample.nodes.size()) + " of " +
         std::to_string(cluster.spec.members.size()) + " nodes are present" +
         (missing.empty() ? ""
                          : "; missing: " + NearestInWords({missing.begin(), missing.end()}, ""));
}

// Whether a missing node has no container, or no enrolled host.
bool MayBeRetired(const State& state, const Sample& sample) {
  return std::ranges::any_of(sample.ailing, [&state](const AilingNode& node) {
    return node.health.lacks_container() ||
           std::ranges::count(state.hosts, node.member.host(), &Host::name) == 0;
  });
}

void AddFault(const State& state, const Cluster& cluster, const Sample& sample, ItemText text,
              Result* result) {
  pb::Severity severity = pb::SEVERITY_CRITICAL;
  text.reason = DescribeNodes(cluster, sample);
  if (sample.needs_credentials) {
    text.summary += sample.access_fault == pb::ACCESS_FAULT_LOGIN ? " refuses Drover's login"
                    : sample.access_fault == pb::ACCESS_FAULT_LOCAL_FILE
                        ? " cannot be checked, because the controller cannot read a file"
                        : " refuses Drover's certificate";
    text.reason = sample.error;
  } else if (sample.fault == pb::ATTENTION_KIND_CLUSTER_UNREACHABLE) {
    text.summary += " is unreachable";
    if (!sample.verdict) {
      text.reason = sample.error;
    } else if (sample.verdict->state() != "down") {
      text.reason += "\n" + sample.error;
    }
  } else if (sample.fault == pb::ATTENTION_KIND_CLUSTER_RED) {
    text.summary += " is red";
  } else if (sample.fault == pb::ATTENTION_KIND_CLUSTER_NODE_MISSING) {
    const size_t missing = CountMissingNodes(cluster, sample);
    text.summary +=
        missing == 1 ? " is missing a node" : " is missing " + std::to_string(missing) + " nodes";
    severity = pb::SEVERITY_WARNING;
  } else {
    text.summary += " runs mixed versions";
    text.reason = sample.version;
    severity = pb::SEVERITY_WARNING;
  }
  if (!cluster.spec.service) {
    text.command = sample.needs_credentials ? "" : printed::Diagnose(cluster.spec.name);
    text.next_steps = cluster.next_steps;
  }
  if (sample.fault == pb::ATTENTION_KIND_CLUSTER_NODE_MISSING &&
      !rollout::IsOnLocalHost(cluster.spec) && MayBeRetired(state, sample) &&
      std::ranges::count(text.next_steps, printed::UpdateCluster(cluster.spec.name),
                         &pb::Action::command) == 0)
    text.reason += "\nIf it is gone for good: " + printed::UpdateCluster(cluster.spec.name);
  // The health of a service comes from the agents.
  const bool agents_pending =
      cluster.spec.service && sample.at - state.started_at < kReconnectGrace;
  const bool overdue = sample.during_rollout && DowntimeIsOverdue(cluster, sample.at);
  if (overdue) {
    text.reason = "rollout " + cluster.rollouts.front().id() + " planned a downtime of " +
                  FormatDuration(cluster.expected_downtime) + "; " + text.reason;
    text.command = "drover rollout show " + cluster.rollouts.front().id();
  }
  if ((!IsConfirmed(sample) && !overdue) || agents_pending) severity = pb::SEVERITY_UNKNOWN;
  AddItem(sample.fault, severity, text, sample.since, result).add_clusters(cluster.spec.name);
}

void AddUnlisted(const Cluster& cluster, const Sample& sample, Result* result) {
  const std::string& name = cluster.spec.name;
  const ItemText text{"cluster " + name + " members", name + " has an unknown node",
                      "its file does not list " + NearestInWords(sample.unlisted, "") +
                          ", so Drover cannot upgrade, restart or drain the cluster; add the node "
                          "under members and apply the file" +
                          (rollout::IsOnLocalHost(cluster.spec)
                               ? ""
                               : ", or run drover host add USER@HOST for its host"),
                      "drover cluster show " + name};
  const bool confirmed = !sample.nodes.empty() && IsUnlistedConfirmed(sample);
  AddItem(pb::ATTENTION_KIND_CLUSTER_NODE_UNLISTED,
          confirmed ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN, text, sample.unlisted_since,
          result)
      .add_clusters(name);
}

void AddWriteBlocks(const Cluster& cluster, const Sample& sample, Result* result) {
  const std::string& name = cluster.spec.name;
  const ItemText text{"cluster " + name + " blocks", name + " refuses writes", sample.write_blocks,
                      printed::Diagnose(name)};
  AddItem(pb::ATTENTION_KIND_CLUSTER_WRITES_BLOCKED, pb::SEVERITY_WARNING, text,
          sample.write_blocks_since, result)
      .add_clusters(name);
}

void AddFillingDisk(const State& state, const Cluster& cluster, Result* result) {
  if (!cluster.filling_disk) return;
  const auto& [node, used_percent, flood_stage, oldest] = *cluster.filling_disk;
  const std::string& name = cluster.spec.name;
  const ItemText text{
      "cluster " + name + " disk",
      name + ": the disk of " + node + " is " + std::to_string(static_cast<int>(used_percent)) +
          "% full",
      "OpenSearch refuses writes at its flood stage, " + flood_stage +
          ". Drover's backups and retained data grow there; this removes the oldest",
      "drover leftovers remove " +
          ShellArguments(
              {oldest.host() + "/" + oldest.project() + "/" + oldest.service(), oldest.name()})};
  const std::string key = text.subject + " " + oldest.name();
  if (state.closed.contains(key)) return;
  auto& item =
      AddItem(pb::ATTENTION_KIND_CLUSTER_DISK_FILLING, pb::SEVERITY_WARNING, text, Time(), result);
  item.add_clusters(name);
  AllowDismissal(key, &item, result);
}

void AddEmptied(const State& state, const Cluster& cluster, Result* result) {
  if (!cluster.is_empty || cluster.filled_at.empty()) return;
  const std::string& name = cluster.spec.name;
  const std::string& id = cluster.filled_at;
  const ItemText text{
      "rollout " + id + " indexes", name + " has none of your indexes",
      "it had documents at the end of rollout " + id +
          ". Clients have deleted every index, or the nodes have started on empty volumes",
      printed::Diagnose(name)};
  if (state.closed.contains(text.subject)) return;
  auto& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_PROBLEM, pb::SEVERITY_WARNING, text, Time(), result);
  item.add_clusters(name);
  AllowDismissal(text.subject, &item, result);
}

// A rollback edits a shared file before it has reached every node.
void AddFileDowngrade(const Cluster& cluster, const Sample& sample, Result* result) {
  if (cluster.file_downgrade.empty() || sample.during_rollout) return;
  const std::string& name = cluster.spec.name;
  const ItemText text{"cluster " + name + " files",
                      name + " has an older version in its Compose file", cluster.file_downgrade,
                      printed::Diagnose(name)};
  AddItem(pb::ATTENTION_KIND_CLUSTER_FILE_DOWNGRADE, pb::SEVERITY_WARNING, text, Time(), result)
      .add_clusters(name);
}

// A file that the owner has edited for an upgrade yet to come is no problem.
void AddFilesAhead(const Cluster& cluster, Result* result) {
  std::vector<std::string> nodes;
  const rollout::FileAhead* last = nullptr;
  for (const rollout::FileAhead& one : cluster.files_ahead) {
    if (!cluster.tried_versions.contains(one.version)) continue;
    nodes.push_back(one.node.service + " on " + one.node.host);
    last = &one;
  }
  if (last == nullptr || HasRunningRollout(cluster)) return;
  const std::string& name = cluster.spec.name;
  const ItemText text{
      .subject = "cluster " + name + " newer files",
      .summary = name + " has a newer version in its Compose file",
      .reason = "`docker compose up` would upgrade " + NearestInWords(nodes, "") + " to " +
                last->version +
                " without checks or a backup. Finish the upgrade, or set the image back to " +
                last->image + " unless an upgraded node shares it",
      .command = "",
      .next_steps = cluster.next_steps};
  AddItem(pb::ATTENTION_KIND_CLUSTER_FILE_UPGRADE, pb::SEVERITY_WARNING, text, Time(), result)
      .add_clusters(name);
}

// An emptied cluster is green, so no health check shows this.
void AddBlockedRollback(const Cluster& cluster, Time now, Result* result) {
  if (cluster.rollouts.empty() || !cluster.is_request_refused) return;
  const pb::Rollout& rollback = cluster.rollouts.front();
  const ItemText text{"rollout " + rollback.id() + " wait",
                      cluster.spec.name + " refuses a request of its rollback",
                      "it waits for " + rollback.wait().reason(),
                      "drover rollout show " + rollback.id()};
  const bool is_overdue =
      std::ranges::count(result->list.items(), text.subject, &pb::AttentionItem::subject) > 0;
  if (rollback.kind() != pb::ROLLOUT_KIND_ROLLBACK || !IsRestartingNodes(cluster) || is_overdue)
    return;
  const Time since = ToTime(rollback.wait().since());
  pb::AttentionItem& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_LATE,
              now - since >= kConfirmRefusal ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN, text,
              since, result);
  item.add_clusters(cluster.spec.name);
  item.set_rollout_id(rollback.id());
  *item.mutable_actions() = rollback.actions();
}

void AddCluster(const State& state, const std::string& name, const Cluster& cluster,
                Result* result) {
  ItemText text{"cluster " + name, name, cluster.file_error, "drover cluster show " + name};
  auto& by_health = *result->list.mutable_clusters_by_health();
  auto& by_version = *result->list.mutable_clusters_by_version();
  const Time checked = cluster.sample ? cluster.sample->at : cluster.known_since;
  const bool stuck =
      !cluster.file_error.empty() || state.now - checked > state.health_interval + kCheckOverdue;
  if (!cluster.sample || stuck || (cluster.sample->during_rollout && !IsRestartingNodes(cluster))) {
    ++by_health["unknown"];
    ++by_version["unknown"];
    text.summary += stuck ? " cannot be checked" : " has not been checked yet";
    AddItem(pb::ATTENTION_KIND_CLUSTER_UNKNOWN, stuck ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN,
            text, checked, result)
        .add_clusters(name);
    return;
  }
  const Sample& sample = *cluster.sample;
  ++by_health[sample.health.empty() ? "unreachable" : sample.health];
  const std::string version = IsMixed(sample) ? "mixed" : sample.version;
  ++by_version[version.empty() ? "unknown" : version];
  if (sample.fault != pb::ATTENTION_KIND_UNSPECIFIED && !IsExplainedByRollout(cluster, sample)) {
    AddFault(state, cluster, sample, text, result);
  }
  AddUnhealthyNodes(state, cluster, sample, result);
  AddFileDowngrade(cluster, sample, result);
  if (!IsOutdated(cluster, sample)) AddFilesAhead(cluster, result);
  AddEmptied(state, cluster, result);
  AddOwnAccess(state, cluster, sample, result);
  if (!sample.unlisted.empty()) AddUnlisted(cluster, sample, result);
  if (!sample.write_blocks.empty()) AddWriteBlocks(cluster, sample, result);
}

}  // namespace

std::string NewestOfMixedVersions(const Sample& sample) {
  std::string newest;
  for (const std::string& one : SplitList(sample.version)) {
    if (rollout::ParseVersion(one) >= rollout::ParseVersion(newest)) newest = one;
  }
  return IsMixed(sample) ? newest : "";
}

bool IsRestartingNodes(const Cluster& cluster) {
  return std::ranges::any_of(cluster.rollouts, [](const pb::Rollout& rollout) {
    const pb::RolloutState state = rollout.state();
    return state == pb::ROLLOUT_STATE_ROLLING || state == pb::ROLLOUT_STATE_ROLLING_BACK ||
           state == pb::ROLLOUT_STATE_FINISHING || state == pb::ROLLOUT_STATE_RESTORING;
  });
}

Sample NextSample(const Cluster& cluster, const pb::Cluster& seen, Time now) {
  Sample next;
  next.at = next.since = next.unlisted_since = next.write_blocks_since = now;
  next.health = seen.health();
  next.version = seen.version();
  next.access_fault = seen.access_fault();
  next.needs_credentials = seen.needs_credentials();
  next.error = next.access_fault == pb::ACCESS_FAULT_CLIENT_CERTIFICATE ? seen.problem_cause()
                                                                        : seen.problem();
  next.nodes = {seen.nodes().begin(), seen.nodes().end()};
  if (seen.has_verdict()) next.verdict = seen.verdict();
  next.ailing = AilingNodesOf(cluster, seen, now);
  next.fault = FaultOf(cluster, next);
  next.during_rollout = IsRestartingNodes(cluster);
  next.unlisted.assign(seen.unlisted_nodes().begin(), seen.unlisted_nodes().end());
  if (cluster.sample && !cluster.sample->unlisted.empty()) {
    next.unlisted_since = std::min(cluster.sample->unlisted_since, now);
    if (next.nodes.empty()) next.unlisted = cluster.sample->unlisted;
  }
  next.write_blocks = seen.write_blocks();
  if (cluster.sample && !cluster.sample->write_blocks.empty()) {
    next.write_blocks_since = std::min(cluster.sample->write_blocks_since, now);
    if (!seen.has_write_blocks()) next.write_blocks = cluster.sample->write_blocks;
  }
  if (seen.has_client_certificate_expires_at())
    next.client_certificate_ends = ToTime(seen.client_certificate_expires_at());
  next.refuses_password = seen.refuses_password();
  next.certificate_is_not_admin = seen.certificate_is_not_admin();
  if (seen.has_expiring_certificate()) {
    next.expiring_certificate = seen.expiring_certificate();
  } else if (cluster.sample && next.nodes.size() < cluster.spec.members.size()) {
    next.expiring_certificate = cluster.sample->expiring_certificate;
  }
  if (!cluster.sample || next.fault == pb::ATTENTION_KIND_UNSPECIFIED) return next;
  const Sample& last = *cluster.sample;
  if (last.fault != next.fault) return next;
  // A rollout does not explain a fault that was there before it.
  if (!last.during_rollout && IsConfirmed(last) && last.nodes == next.nodes &&
      next.fault != pb::ATTENTION_KIND_CLUSTER_MIXED_VERSIONS) {
    next.during_rollout = false;
  }
  if (last.during_rollout == next.during_rollout) next.since = std::min(last.since, now);
  return next;
}

bool HealthCheckIsDue(const Cluster& cluster, Millis interval, Time now) {
  if (!cluster.file_error.empty()) return false;
  if (!cluster.sample) return true;
  const Sample& sample = *cluster.sample;
  const bool suspect = sample.fault != pb::ATTENTION_KIND_UNSPECIFIED && !sample.during_rollout &&
                       !IsConfirmed(sample);
  if (!sample.unlisted.empty() && !IsUnlistedConfirmed(sample) &&
      now - sample.unlisted_since >= kConfirmAfter)
    return true;
  return now < sample.at || now - sample.at >= interval || IsOutdated(cluster, sample) ||
         (suspect && now - sample.since >= kConfirmAfter);
}

bool HasReached(const Cluster& cluster, const std::string& version, Time after) {
  if (!cluster.sample || cluster.sample->at < after || version.empty()) return false;
  if (cluster.sample->nodes.size() < cluster.spec.members.size()) return false;
  const auto runs = rollout::ParseVersion(cluster.sample->version);
  const auto wanted = rollout::ParseVersion(version);
  // A service can also be moved to an older version.
  return cluster.sample->version == version ||
         (!cluster.spec.service && runs && wanted && *runs > *wanted);
}

void AddClusterItems(const State& state, Result* result) {
  for (const auto& [name, cluster] : state.clusters) {
    AddCluster(state, name, cluster, result);
    AddBlockedRollback(cluster, state.now, result);
    AddFillingDisk(state, cluster, result);
  }
}

}  // namespace drover::attention
