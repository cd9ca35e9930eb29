#include "controller/rollout/planning/plan.h"

#include <algorithm>
#include <utility>

#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/model/display_name.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/removed_settings.h"
#include "controller/rollout/planning/batches.h"
#include "controller/rollout/planning/drain_plan.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/paths.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/planning/snapshots/restore_obstacles.h"
#include "controller/rollout/planning/snapshots/snapshot_cost.h"
#include "controller/rollout/planning/unattended/checks.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

// What a part takes where no rollout of the cluster has been seen; the plan says that it is a
// guess.
constexpr Millis kGuessSnapshot{5'000};
constexpr Millis kGuessPrefetch{10'000};
constexpr Millis kGuessMember{15'000};
// What an adoption would do.
constexpr char kByHand[] =
    "To recover manually, start every stopped node with the image in its Compose file, restore "
    "cluster.routing.allocation.enable, cluster.routing.rebalance.enable and "
    "cluster.routing.allocation.exclude._id (the default is null), "
    "restart the snapshot policies, and upgrade to the version of the newest nodes";
// In an image reference: the version of the hop.

Status CheckRestart(const PlanRequest& request) {
  if (!request.to_version.empty() && request.image.empty() && !request.MovesCompanions()) {
    return InvalidArgument("a restart does not change the version; to change it: " +
                           printed::Upgrade(request.cluster) + " --to VERSION");
  }
  // A restart needs no way back, and a snapshot that hangs may be what it is to mend.
  std::vector<Waiver> waivers = request.waivers;
  std::erase_if(waivers, [](const Waiver& w) { return w.check == "P17" && !w.reason.empty(); });
  return CheckWaivers(waivers);
}

Status CheckRequest(const PlanRequest& request) {
  if (request.kind == Kind::kRollback) {
    return InvalidArgument("a rollback is planned from the rollout that it undoes");
  }
  if (request.from_files && !request.via.empty()) {
    return InvalidArgument("--via does not apply to files that Drover does not edit: put " +
                           request.via.front() + " into them and roll that out first");
  }
  const bool full = request.strategy == Strategy::kFull;
  if (request.backup_only &&
      (!full || request.kind != Kind::kRestart || request.HasTarget() || request.from_files ||
       request.adopt || request.own_backup || !request.members.empty()))
    return InvalidArgument("a backup is a full-cluster restart of all nodes, with their images");
  if (full && !request.backup_only && (request.kind == Kind::kRestart || request.adopt)) {
    return InvalidArgument(std::string("--strategy full applies only to new upgrades. ") +
                           (request.adopt ? "An adopted upgrade continues as a rolling upgrade"
                                          : "A restart is always rolling"));
  }
  DROVER_RETURN_IF_ERROR(CheckOwnBackup(request));
  if (request.kind == Kind::kRestart) return CheckRestart(request);
  if (!request.members.empty()) {
    return InvalidArgument("an upgrade covers every node: --members applies only to restarts");
  }
  if (request.to_version.empty()) {
    return InvalidArgument("the target version is missing: --to VERSION");
  }
  if (!ParseVersion(request.to_version)) {
    return InvalidArgument("'" + request.to_version +
                           "' is not a version: expected three numbers such as 2.19.1");
  }
  return CheckWaivers(request.waivers);
}

// An adopting request gets its target from the snapshot.
StatusOr<PlanRequest> CompleteRequest(const PlanRequest& wanted, const ClusterSpec& spec,
                                      const World& world) {
  if (!wanted.adopt) return wanted;
  if (spec.snapshot.repository.empty()) {
    return FailedPrecondition(
        "nothing to adopt: Drover reads the upgrade from its snapshot, but the cluster file of " +
        spec.name + " has no repository. " + kByHand);
  }
  if (!world.cluster_error.empty()) return Unavailable(world.cluster_error);
  if (!world.adoptable_error.empty()) {
    return FailedPrecondition("cannot determine the latest snapshot: " + world.adoptable_error +
                              "; make the repository readable, or unregister it if it is lost");
  }
  if (!world.adoptable || !world.adoptable->origin) {
    return FailedPrecondition("nothing to adopt: repository " + spec.snapshot.repository +
                              " has no finished snapshot from a rollout of this cluster. " +
                              kByHand);
  }
  PlanRequest request = wanted;
  const std::string& target = world.adoptable->origin->to_version;
  if (target == world.adoptable->origin->from_version && wanted.to_version.empty()) {
    request.kind = Kind::kRestart;
    if (request.from_files || !request.image.empty()) request.to_version = target;
    return request;
  }
  if (request.to_version.empty()) request.to_version = target;
  // A newer patch may fix what the upgrade has failed on.
  const auto first = ParseVersion(target), to = ParseVersion(request.to_version);
  const bool is_newer_patch = first && to && *to > *first && to->major == first->major &&
                              to->minor == first->minor &&
                              target != world.adoptable->origin->from_version;
  if (request.to_version == target || is_newer_patch) return request;
  return InvalidArgument("the upgrade in progress targets " + target + ", not " +
                         request.to_version + ": finish it first, then plan the next one");
}

bool IsPartlyAt(const std::string& version, const ClusterObservation& cluster) {
  const auto is_at = [&version](const NodeView& node) { return node.version == version; };
  return std::any_of(cluster.nodes.begin(), cluster.nodes.end(), is_at) &&
         !std::all_of(cluster.nodes.begin(), cluster.nodes.end(), is_at);
}

bool ManagersAnswer(const ClusterObservation& cluster) {
  return std::any_of(cluster.endpoints.begin(), cluster.endpoints.end(),
                     [&](const EndpointView& endpoint) {
                       const NodeView* node = cluster.NodeNamed(endpoint.node_name);
                       return node != nullptr && node->ManagerEligible();
                     });
}

// What the plan lets happen, so that it can be read in it: downtime, replicas without a home.
void Admit(const ClusterObservation& cluster, const History& history, Plan* plan) {
  plan->homeless = FindHomeless(cluster);
  // P2 decides whether a plan with red shards can start. An adopted upgrade waits for them.
  if (plan->Startable() && !plan->request.adopt) {
    for (HomelessReplicas& shard : FindRedShards(cluster))
      plan->homeless.push_back(std::move(shard));
  }
  const NodeView* sole = cluster.SoleManager();
  if (sole == nullptr || !plan->request.accept_downtime) return;
  for (const PlannedMember& member : plan->members) {
    if (member.node_id != sole->id) continue;
    plan->downtime_of = member.name;
    plan->downtime = history.rollouts > 0 ? history.member : kGuessMember;
  }
}

// What there is to go back to. Nothing of a newer version is written where a restart's snapshot
// goes.
void PlanBackup(const std::vector<Match>& matches, const World& world, Plan* plan) {
  if (plan->OfService()) {
    plan->backup = Backup::kNone;
    return;
  }
  plan->backup = ChooseBackup({plan->request, plan->spec, world, matches});
  if (plan->backup != Backup::kSnapshot) return;
  plan->snapshot = "drover-" + plan->id.str();
  if (!UsesOwnRepository(plan->request, plan->spec, world)) return;
  const bool is_retry = world.snapshot_base && !world.snapshot_base->name.empty();
  plan->own_repository = is_retry
                             ? world.snapshot_base->repository
                             : OwnRepositoryName(plan->spec.snapshot.repository, plan->snapshot);
}

// The snapshot takes the place of a new one.
void Adopt(const World& world, Plan* plan) {
  plan->adopted = world.adoptable->origin;
  plan->snapshot = world.adoptable->name;
  const std::string& repository = world.adoptable->repository;
  plan->own_repository = repository == plan->spec.snapshot.repository ? "" : repository;
  plan->from_version = plan->adopted->from_version;
  plan->mixed_versions = plan->adopted->mixed_versions;
  for (const PlannedMember& member : plan->members) {
    if (member.node_id.empty()) ++plan->observed_nodes;
  }
}

StatusOr<std::vector<Version>> ParseVia(const PlanRequest& request) {
  std::vector<Version> via;
  for (const std::string& text : request.via) {
    const auto version = ParseVersion(text);
    if (!version) {
      return InvalidArgument("--via '" + text +
                             "' is not a version: expected three numbers such as 2.19.4");
    }
    via.push_back(*version);
  }
  return via;
}

Status AddHops(const World& world, Plan* plan) {
  const PlanRequest& request = plan->request;
  const std::string& last =
      request.final_version.empty() ? request.to_version : request.final_version;
  const auto from = ParseVersion(plan->from_version);
  const auto to = ParseVersion(last);
  if (!from || !to) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const std::vector<Version> via, ParseVia(request));
  if (request.follow_path) {
    DROVER_ASSIGN_OR_RETURN(plan->hops, PlanHops(*from, *to, IsSecured(plan->spec), via));
  } else {
    plan->hops = {{plan->from_version, last, {}}};
  }
  AddNeeds(plan->spec.name, world.cluster, &plan->hops);
  if (plan->StopsAll()) {
    // All nodes stop together, so there is no last one to pause before.
    for (Hop& hop : plan->hops) {
      if (hop.needs.empty() || hop.needs.back().kind != HopNeedKind::kNoReturn) continue;
      hop.needs.back().text =
          hop.from + " cannot open the data after " + hop.to + ", so a rollback restores a backup";
    }
    return OkStatus();
  }
  for (HopNeed& need : plan->hops.front().needs) {
    if (need.kind != HopNeedKind::kNoReturn) continue;
    plan->pauses_while_free = true;
    need.text += request.accept_no_return ? ". Accepted: the rollout does not pause before it"
                                          : ". The rollout pauses before it; continue with " +
                                                printed::Approve(request.cluster);
  }
  return OkStatus();
}

void Expect(const World& world, const History& history, Plan* plan) {
  const bool known = history.rollouts > 0;
  const bool takes_snapshot = !plan->snapshot.empty() && !plan->adopted;
  if (takes_snapshot) plan->snapshot_cost = EstimateSnapshot(*plan, world, history);
  const std::optional<Millis> by_size = plan->snapshot_cost.expected;
  // Earlier ones may have had another backup.
  const Millis snapshot = !takes_snapshot                ? Millis(0)
                          : by_size                      ? *by_size
                          : history.snapshot > Millis(0) ? history.snapshot
                                                         : kGuessSnapshot;
  const Millis prefetch = !plan->ChangesImages() ? Millis(0)
                          : known                ? history.prefetch
                                                 : kGuessPrefetch;
  const Millis member = known ? history.member : kGuessMember;
  plan->preparation = std::max(snapshot, prefetch);
  plan->expected = plan->preparation + member * plan->batches + plan->min_healthy_time;
  if (plan->request.unattended && plan->batches > 1) plan->expected += plan->min_healthy_time;
  plan->expected_from = known ? "earlier rollouts of this cluster"
                              : "rough estimate: this cluster has no earlier rollout";
  if (takes_snapshot && !by_size) plan->expected_from += "; the snapshot's time is unknown";
}

// Only the checks that the claim "nothing differs" rests on remain.
Plan WithoutWork(const World& world, Plan plan) {
  std::erase_if(plan.checks,
                [](const CheckResult& check) { return !Declares(check, &Check::without_work); });
  plan.backup = Backup::kNone;
  plan.observed_nodes = static_cast<int>(world.cluster.nodes.size());
  if (plan.OfService()) CompleteServicePlan(world, &plan);
  return plan;
}

}  // namespace

const HostView* World::Host(const std::string& name) const {
  const auto it =
      std::find_if(hosts.begin(), hosts.end(), [&](const HostView& h) { return h.name == name; });
  return it == hosts.end() ? nullptr : &*it;
}

const ProjectView* World::Project(const std::string& host, const std::string& project) const {
  const auto it = projects.find({host, project});
  return it == projects.end() ? nullptr : &it->second;
}

const ProjectView* World::KnownProject(const std::string& host, const std::string& project) const {
  const ProjectView* fresh = Project(host, project);
  return fresh != nullptr || Host(host) == nullptr ? fresh : Host(host)->Project(project);
}

const ServiceView* World::Service(const std::string& host, const std::string& project,
                                  const std::string& service) const {
  const ProjectView* found = Project(host, project);
  return found == nullptr ? nullptr : found->Service(service);
}

bool PlanRequest::Waives(const std::string& check) const {
  return std::any_of(waivers.begin(), waivers.end(),
                     [&check](const Waiver& waiver) { return waiver.check == check; });
}

bool Plan::Startable() const {
  return std::none_of(checks.begin(), checks.end(),
                      [](const CheckResult& c) { return c.verdict == Verdict::kBlock; });
}

const std::string& PluginFolder() {
  static const std::string folder = "/usr/share/opensearch/plugins";
  return folder;
}

const std::vector<std::string>& WantedEnvironment() {
  static const std::vector<std::string> keys = [] {
    std::vector<std::string> names = {"node.name",
                                      "cluster.name",
                                      "node.roles",
                                      "network.publish_host",
                                      "cluster.initial_cluster_manager_nodes",
                                      "cluster.initial_master_nodes",
                                      "discovery.type",
                                      "discovery.seed_hosts",
                                      "discovery.seed_providers",
                                      "path.repo",
                                      "path.data",
                                      "DISABLE_INSTALL_DEMO_CONFIG",
                                      "DISABLE_SECURITY_PLUGIN"};
    for (const RemovedSetting& rule : RemovedSettings()) {
      const std::string name = rule.name;
      if (name.find('*') == std::string::npos) names.push_back(name);
    }
    return names;
  }();
  return keys;
}

StatusOr<PlanRequest> FirstHop(const PlanRequest& wanted, const ClusterSpec& spec,
                               const World& world) {
  const auto from = LowestVersion(world.cluster);
  const auto to = ParseVersion(wanted.to_version);
  if (!wanted.follow_path || !from || !to) return wanted;
  DROVER_ASSIGN_OR_RETURN(const std::vector<Version> via, ParseVia(wanted));
  DROVER_ASSIGN_OR_RETURN(const std::vector<Hop> hops, PlanHops(*from, *to, IsSecured(spec), via));
  PlanRequest request = wanted;
  request.to_version = hops.front().to;
  if (hops.size() > 1) request.final_version = wanted.to_version;
  if (request.image.contains(kVersionMark)) {
    request.image_pattern = wanted.image;
    request.image = FillVersion(request.image, request.to_version);
  } else if (hops.size() > 1 && !request.image.empty()) {
    return InvalidArgument(
        "--image " + wanted.image + " is a single image, but the upgrade to " + wanted.to_version +
        " has " + std::to_string(hops.size()) +
        " hops: use {version} in the reference, or upgrade one hop at a time with --to " +
        hops.front().to);
  }
  return request;
}

Plan MakeEmptyPlan(const PlanId& id, const PlanRequest& request, const ClusterSpec& spec,
                   const World& world) {
  Plan plan;
  plan.id = id;
  plan.request = request;
  plan.spec = spec;
  plan.created_at = world.at;
  plan.from_version = request.to_version;
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  plan.checks = RunChecks(restart, spec, world);
  return WithoutWork(world, std::move(plan));
}

StatusOr<Plan> MakePlan(const PlanId& id, const PlanRequest& wanted, const ClusterSpec& named,
                        const World& world, const History& history) {
  DROVER_RETURN_IF_ERROR(CheckServiceRequest(wanted, named));
  DROVER_ASSIGN_OR_RETURN(PlanRequest request,
                          CompleteRequest(CompletedByFile(wanted, named), named, world));
  request = ResolveTarget(std::move(request), named, world);
  for (const Match& one :
       request.members.empty() ? std::vector<Match>() : MatchMembers(named, world))
    std::ranges::replace(request.members,
                         DisplayName(named, one.Name(), one.spec->host, one.spec->service),
                         one.Name());
  const bool changes = SelectChanged(named, world, &request);
  SelectDrained(named, world, &request);
  DROVER_RETURN_IF_ERROR(CheckRequest(request));
  const ClusterSpec spec = WithSharingDashboards(named, request, world);
  Plan plan;
  plan.id = id;
  plan.request = request;
  plan.spec = spec;
  plan.created_at = world.at;
  plan.checks = RunChecks(request, spec, world);
  if (const auto from = LowestVersion(world.cluster)) plan.from_version = from->ToString();
  const std::vector<Match> matches = MatchMembers(spec, world);
  for (const Match& match : matches) {
    plan.members.push_back(ToPlanned(match, request, world.cluster));
  }
  DROVER_RETURN_IF_ERROR(SelectMembers(request.members, &plan));
  if (!changes && plan.members.empty()) return WithoutWork(world, std::move(plan));
  plan.mixed_versions = !plan.OfService() && IsPartlyAt(request.to_version, world.cluster);
  plan.batches =
      plan.StopsAll()    ? 1
      : plan.OfService() ? AssignServiceBatches(spec.rules, &plan.members)
      : request.adopt || plan.mixed_versions
          ? AssignAdoptedBatches(world.cluster, spec.rules, request.to_version, &plan.members)
          : AssignBatches(world.cluster, spec.rules, request.kind, &plan.members);
  if (!plan.StopsAll()) plan.slowed_by = WhatSlows(world.cluster, spec.rules, plan.members);
  plan.repository = world.repository;
  plan.repositories_in_use = world.repositories_in_use;
  PlanBackup(matches, world, &plan);
  plan.observed_nodes = static_cast<int>(world.cluster.nodes.size());
  plan.observed_shards = static_cast<int>(world.cluster.shards.size());
  for (const IndexView& index : world.cluster.indices) {
    if (index.docs) plan.documents[index.name] = *index.docs;
  }
  plan.fingerprint = Fingerprint(spec, world);
  AddColdCopies(world.cluster, &plan);
  PlanLinks({request, spec, world, matches}, &plan);
  // With the Security plugin, no node answers until the data nodes provide the security index.
  plan.managers_answer = !IsSecured(spec) && ManagersAnswer(world.cluster);
  Admit(world.cluster, history, &plan);
  AddCompanions(world, &plan);
  if (plan.OfService()) CompleteServicePlan(world, &plan);
  if (!request.adopt && !plan.OfService() && plan.ChangesVersion())
    DROVER_RETURN_IF_ERROR(AddHops(world, &plan));
  if (request.adopt) Adopt(world, &plan);
  if (plan.ChangesVersion() && !plan.snapshot.empty())
    plan.restore_obstacles = FindRestoreObstacles(plan, world);
  CompleteDrainPlan(world, &plan);
  AddSafeguards(world, &plan);
  AddUnattendedChecks(plan, world, &plan.checks);
  if (!request.KeepsContainers()) AddSharedNetworks(plan, world, &plan.checks);
  Expect(world, history, &plan);
  Replace(AsPlanned(CheckWindows(request, spec, world, plan.ExpectedInWindow())), &plan.checks);
  return plan;
}

}  // namespace drover::rollout
