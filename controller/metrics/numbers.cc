#include "controller/metrics/numbers.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

#include "common/base/words.h"
#include "common/metrics/process.h"

namespace drover::metrics {
namespace {

using rollout::Phase;
using rollout::Rollout;

constexpr size_t kMostHosts = 1'000;
constexpr size_t kMostRollouts = 1'000;
constexpr std::array<const char*, 3> kKinds{"upgrade", "restart", "rollback"};
const std::vector<double> kSteps{1, 2, 5, 10, 20, 60, 120, 300, 600, 1'800, 3'600, 7'200};
const std::vector<double> kCalls{0.005, 0.02, 0.1, 0.5, 2, 10, 60, 300};
const std::vector<double> kCommits{0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5, 2};
constexpr Millis kLookAtDatabase{60'000};

double Seconds(Time time) { return static_cast<double>(ToUnixMillis(time)) / 1000; }
double Seconds(Millis span) { return static_cast<double>(span.count()) / 1000; }

std::string FieldOf(const rollout::Record& record, const std::string& name) {
  const auto found = record.fields.find(name);
  return found == record.fields.end() ? "" : found->second;
}

std::optional<double> TookOf(const rollout::Record& record) {
  const std::string took = FieldOf(record, "took_ms");
  if (took.empty()) return std::nullopt;
  return static_cast<double>(std::strtoll(took.c_str(), nullptr, 10)) / 1000;
}

std::vector<Phase> Phases() {
  std::vector<Phase> phases;
  for (int i = 0; i <= static_cast<int>(Phase::kRolledBack); ++i) {
    phases.push_back(static_cast<Phase>(i));
  }
  return phases;
}

bool IsEnd(const std::string& state) {
  return std::ranges::any_of(
      Phases(), [&](Phase phase) { return HasEnded(phase) && Lower(Name(phase)) == state; });
}

std::string MemberWord(const rollout::MemberState& member) {
  if (member.step == rollout::MemberStep::kPending) return "waiting";
  if (member.step == rollout::MemberStep::kDone) return "done";
  return member.step == rollout::MemberStep::kFailed ? "failed" : "working";
}

// The wait that has to end first; of those without a limit any.
const rollout::Wait* NextWait(const Rollout& rollout) {
  const rollout::Wait* next = rollout.wait ? &*rollout.wait : nullptr;
  for (const rollout::MemberState& member : rollout.members) {
    if (!member.wait) continue;
    const bool sooner = member.wait->until &&
                        (next == nullptr || !next->until || *member.wait->until < *next->until);
    if (next == nullptr || sooner) next = &*member.wait;
  }
  return next;
}

}  // namespace

Numbers::Numbers(driver::Coordinator& coordinator, fleet::FleetAdmin& fleet,
                 store::ClusterStore& clusters, store::Vitals& database, Clock& clock,
                 const std::string& version)
    : coordinator_(coordinator),
      fleet_(fleet),
      database_(database),
      clock_(clock),
      hosts_(registry_),
      rollouts_(registry_),
      calls_(registry_),
      stored_(registry_) {
  registry_.Gauge("drover_build_info", "The controller's version.", {"version"}).Set({version}, 1);
  if (const auto known = clusters.ListClusters(); known.ok()) {
    for (const store::ClusterRecord& cluster : *known) {
      AddCluster(cluster.name);
      const auto rollouts = coordinator.List(cluster.name, 1);
      if (!rollouts.ok() || rollouts->empty()) continue;
      const Rollout& rollout = rollouts->front();
      newest_[cluster.name] = {rollout.id.str(), Lower(Name(rollout.phase)), clock.Now(), false};
      ShowRollout(rollout);
    }
  }
  subscription_ =
      coordinator.SubscribeRecords([this](const store::StoredRecord& stored) { OnRecord(stored); });
  database.ObserveCommits([this](double seconds) { stored_.commits.Observe({}, seconds); });
}

Numbers::~Numbers() {
  database_.ObserveCommits(nullptr);
  coordinator_.Unsubscribe(subscription_);
}

// A counter that is born as 1 raises no alert.
void Numbers::AddCluster(const std::string& name) {
  if (name.empty() || !clusters_.insert(name).second) return;
  for (const char* kind : kKinds) {
    for (const Phase phase : Phases()) {
      if (HasEnded(phase)) rollouts_.ended.Add({name, kind, Lower(Name(phase))}, 0);
    }
  }
}

// Its gauges would keep alerts firing.
void Numbers::RemoveCluster(const std::string& name) {
  newest_.erase(name);
  for (const Phase phase : Phases()) rollouts_.state.Remove({name, Lower(Name(phase))});
  for (const char* state : {"waiting", "working", "done", "failed"})
    rollouts_.members.Remove({name, state});
  for (Metric* gauge : {&rollouts_.started, &rollouts_.wait_since, &rollouts_.wait_until,
                        &rollouts_.settings, &rollouts_.snapshots}) {
    gauge->Remove({name});
  }
}

void Numbers::CountTime(const std::string& cluster, Newest* newest, Time until) {
  if (!IsEnd(newest->state) && until > newest->since) {
    rollouts_.state_seconds.Add({cluster, newest->state}, Seconds(until - newest->since));
  }
  newest->since = until;
}

// On the driver's thread.
void Numbers::OnRecord(const store::StoredRecord& stored) {
  const rollout::Record& record = stored.record;
  const std::lock_guard lock(mutex_);
  if (record.kind == "cluster.applied") AddCluster(FieldOf(record, "cluster"));
  if (record.kind == "cluster.removed") removed_.insert(FieldOf(record, "cluster"));
  // These carry the campaign's ID in place of a rollout's.
  if (record.kind.starts_with("campaign.")) return;
  if (stored.rollout.str().empty() || stored.cluster.empty()) return;
  AddCluster(stored.cluster);
  Newest& newest = newest_[stored.cluster];
  removed_.erase(stored.cluster);
  if (newest.id != stored.rollout.str())
    newest = {stored.rollout.str(), "planned", stored.at, true};
  newest.moved = true;
  const std::optional<double> took = TookOf(record);
  if (record.kind == "rollout.state") {
    CountTime(stored.cluster, &newest, stored.at);
    newest.state = Lower(FieldOf(record, "to"));
    if (IsEnd(newest.state) && ended_.size() < kMostRollouts) ended_.push_back(newest.id);
  } else if (record.kind == "member.step" && took) {
    rollouts_.steps.Observe({Lower(FieldOf(record, "from"))}, *took);
  } else if (record.kind == "snapshot.done") {
    rollouts_.snapshots.Set({stored.cluster}, Seconds(stored.at));
  } else if (record.kind == "operation.ended") {
    const std::string verb = FieldOf(record, "verb");
    calls_.operations.Add({verb, Lower(FieldOf(record, "state"))});
    if (took) calls_.operation_seconds.Observe({verb}, *took);
  }
}

void Numbers::CountCall(const std::string& rpc, int code, Millis took) {
  calls_.calls.Add({rpc, std::to_string(code)});
  calls_.call_seconds.Observe({rpc}, Seconds(took));
}

void Numbers::ReadHosts() {
  std::map<Metric::Labels, double> states{{{"connected"}, 0}, {{"lost"}, 0}};
  std::map<Metric::Labels, double> connected, cordoned, disks, certificates, clocks;
  fleet_.WalkHosts({}, [&](const fleet::HostStatus& host) {
    if (host.revoked) return true;
    const rollout::HostView& view = host.view;
    ++states[{view.connected ? "connected" : "lost"}];
    if (connected.size() == kMostHosts) return true;
    connected[{view.name}] = view.connected ? 1 : 0;
    cordoned[{view.name}] = view.cordoned ? 1 : 0;
    certificates[{view.name}] = Seconds(host.certificate_ends);
    if (!view.connected) return true;
    clocks[{view.name}] = Seconds(view.clock_offset);
    if (!view.disks.empty()) disks[{view.name}] = static_cast<double>(view.disks[0].free_bytes);
    return true;
  });
  hosts_.all.Replace(states);
  hosts_.connected.Replace(connected);
  hosts_.cordoned.Replace(cordoned);
  hosts_.disk.Replace(disks);
  hosts_.certificate.Replace(certificates);
  hosts_.clock_offset.Replace(clocks);
}

void Numbers::ShowRollout(const Rollout& rollout) {
  const std::string& cluster = rollout.plan->spec.name;
  for (const Phase phase : Phases()) {
    rollouts_.state.Set({cluster, Lower(Name(phase))}, phase == rollout.phase ? 1 : 0);
  }
  std::map<std::string, int> members{{"waiting", 0}, {"working", 0}, {"done", 0}, {"failed", 0}};
  for (const rollout::MemberState& member : rollout.members) ++members[MemberWord(member)];
  for (const auto& [word, count] : members) rollouts_.members.Set({cluster, word}, count);
  if (rollout.started_at) rollouts_.started.Set({cluster}, Seconds(*rollout.started_at));
  const rollout::Wait* const wait = NextWait(rollout);
  rollouts_.wait_since.Remove({cluster});
  rollouts_.wait_until.Remove({cluster});
  if (wait != nullptr) rollouts_.wait_since.Set({cluster}, Seconds(wait->since));
  if (wait != nullptr && wait->until) rollouts_.wait_until.Set({cluster}, Seconds(*wait->until));
  const bool ours = std::ranges::any_of(rollout.cleanup.settings(),
                                        [](const auto& setting) { return setting.changed; }) ||
                    std::ranges::any_of(rollout.cleanup.exclusions(),
                                        [](const auto& exclusion) { return exclusion.set; });
  rollouts_.settings.Set({cluster}, ours ? 1 : 0);
}

// One that has ended and was read since stays as it is.
void Numbers::ReadRollouts() {
  std::vector<std::string> moved, ended;
  {
    const std::lock_guard lock(mutex_);
    ended.swap(ended_);
    for (const std::string& cluster : std::exchange(removed_, {})) RemoveCluster(cluster);
    for (auto& [cluster, newest] : newest_) {
      CountTime(cluster, &newest, clock_.Now());
      const bool running = !IsEnd(newest.state) && newest.state != "paused";
      if (std::exchange(newest.moved, false) || running) moved.push_back(cluster);
    }
  }
  std::map<std::string, Rollout> read;  // by ID
  for (const std::string& cluster : moved) {
    auto rollouts = coordinator_.List(cluster, 1);
    if (!rollouts.ok() || rollouts->empty()) continue;
    ShowRollout(rollouts->front());
    const std::string id = rollouts->front().id.str();
    read.emplace(id, std::move(rollouts->front()));
  }
  for (const std::string& id : ended) {
    auto known = read.extract(id);
    const auto rollout =
        known ? StatusOr<Rollout>(std::move(known.mapped())) : coordinator_.Get(id);
    if (!rollout.ok() || !HasEnded(rollout->phase)) continue;
    const auto kind = static_cast<size_t>(rollout->plan->request.kind);
    rollouts_.ended.Add({rollout->plan->spec.name, kKinds.at(kind), Lower(Name(rollout->phase))});
  }
}

void Numbers::ReadDatabase() {
  const Time now = clock_.Now();
  if (database_at_ && now >= *database_at_ && now - *database_at_ < kLookAtDatabase) return;
  database_at_ = now;
  stored_.size.Set({}, static_cast<double>(database_.SizeInBytes()));
  const store::BackupHistory backups = database_.Backups();
  if (backups.last) stored_.backup.Set({}, Seconds(*backups.last));
  if (backups.since) stored_.backups_since.Set({}, Seconds(*backups.since));
}

std::string Numbers::Text() {
  const std::lock_guard lock(reading_mutex_);
  ReadHosts();
  ReadRollouts();
  ReadDatabase();
  return registry_.Text() + ProcessText();
}

Numbers::HostMetrics::HostMetrics(Registry& r)
    : all(r.Gauge("drover_hosts", "Enrolled hosts.", {"state"})),
      connected(
          r.Gauge("drover_host_connected", "Whether the host's agent is connected.", {"host"})),
      cordoned(r.Gauge("drover_host_cordoned", "Whether the host is cordoned.", {"host"})),
      disk(r.Gauge("drover_host_disk_free_bytes", "Free space for images and volumes.", {"host"})),
      certificate(r.Gauge("drover_host_certificate_end_timestamp_seconds",
                          "When the agent's certificate expires.", {"host"})),
      clock_offset(r.Gauge("drover_host_clock_offset_seconds",
                           "The host's clock minus the controller's.", {"host"})) {}

Numbers::RolloutMetrics::RolloutMetrics(Registry& r)
    : state(r.Gauge("drover_rollout_state", "State of a cluster's newest rollout.",
                    {"cluster", "state"})),
      members(r.Gauge("drover_rollout_members", "Nodes of a cluster's newest rollout.",
                      {"cluster", "state"})),
      started(r.Gauge("drover_rollout_start_timestamp_seconds", "When the newest rollout started.",
                      {"cluster"})),
      wait_since(r.Gauge("drover_rollout_wait_start_timestamp_seconds",
                         "Start of the current wait, if any.", {"cluster"})),
      wait_until(r.Gauge("drover_rollout_wait_limit_timestamp_seconds",
                         "Deadline of the current wait, if it has one.", {"cluster"})),
      settings(r.Gauge("drover_rollout_settings_changed",
                       "Whether the rollout has yet to restore cluster settings.", {"cluster"})),
      ended(
          r.Counter("drover_rollouts_total", "Finished rollouts.", {"cluster", "kind", "outcome"})),
      state_seconds(r.Counter("drover_rollout_state_seconds_total",
                              "How long rollouts were in a state.", {"cluster", "state"})),
      steps(r.Histogram("drover_member_step_duration_seconds", "Duration of node steps.", {"step"},
                        kSteps)),
      snapshots(r.Gauge("drover_snapshot_success_timestamp_seconds",
                        "When a rollout last completed a snapshot.", {"cluster"})) {}

Numbers::CallMetrics::CallMetrics(Registry& r)
    : operations(
          r.Counter("drover_operations_total", "Finished agent operations.", {"verb", "outcome"})),
      operation_seconds(r.Histogram("drover_operation_duration_seconds",
                                    "Duration of agent operations.", {"verb"}, kSteps)),
      calls(r.Counter("drover_calls_total", "Control API calls, by gRPC status code.",
                      {"call", "code"})),
      call_seconds(r.Histogram("drover_call_duration_seconds",
                               "Duration of control API calls, including streams.", {"call"},
                               kCalls)) {}

Numbers::DatabaseMetrics::DatabaseMetrics(Registry& r)
    : commits(r.Histogram("drover_commit_duration_seconds", "Duration of database commits.", {},
                          kCommits)),
      size(r.Gauge("drover_database_size_bytes", "Size of the database files.")),
      backup(r.Gauge("drover_backup_success_timestamp_seconds",
                     "Time of the last controller backup, if any.")),
      backups_since(r.Gauge("drover_backup_watch_start_timestamp_seconds",
                            "When backup tracking started.")) {}

}  // namespace drover::metrics
