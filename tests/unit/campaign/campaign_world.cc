#include "tests/unit/campaign/campaign_world.h"

#include <algorithm>
#include <utility>

namespace drover::campaign {
namespace {

constexpr Millis kMinute{60'000};

bool Holds(const FakeRollout& rollout) { return !rollout.ended && !rollout.broken; }

}  // namespace

CampaignWorld::CampaignWorld(Campaign campaign, std::vector<FakeCluster> clusters, uint64_t seed)
    : campaign_(std::move(campaign)), clusters_(std::move(clusters)), random_(seed) {}

void CampaignWorld::Wrong(const std::string& what) {
  wrongs_.push_back(what + " (after commit " + std::to_string(commits_) + ")");
}

void CampaignWorld::After(Millis delay, std::function<void()> what) {
  queue_.emplace(now_ + delay, std::move(what));
}

void CampaignWorld::Answer(EventBody body) {
  After(Millis(1 + random_.Below(5'000)), [this, life = life_, body = std::move(body)] {
    if (life == life_) Give(body);
  });
}

void CampaignWorld::Give(const EventBody& body) {
  if (const auto* seen = std::get_if<RolloutSeen>(&body)) {
    const bool broken = seen->rollout.state == RolloutView::State::kBroken;
    if (broken && !accepted_.contains(seen->id)) failures_.insert(seen->id);
  }
  Transition transition = Step(campaign_, {now_, body});
  campaign_ = std::move(transition.next);
  ++commits_;
  const bool dies = commits_ == crash_at || random_.Chance(crashes);
  const bool acts = !dies || (crash_at >= 0 ? acts_before_crash : random_.Chance(50));
  for (const Action& action : transition.actions) {
    if (const auto* start = std::get_if<StartRollout>(&action)) JudgeLine(plans_.at(start->id));
    if (acts) Perform(action);
  }
  if (dies) Crash();
}

void CampaignWorld::JudgeLine(int cluster) {
  for (size_t i = 0; i < clusters_.size(); ++i) {
    const ClusterState& other = campaign_.clusters[i];
    const bool first = clusters_[static_cast<size_t>(cluster)].followed && !clusters_[i].followed;
    const bool waits = other.wave == campaign_.clusters[static_cast<size_t>(cluster)].wave &&
                       !HasEnded(other.standing);
    if (first && waits) Wrong(std::to_string(cluster) + " begins before " + other.name);
  }
  if (IsClosed(campaign_.phase)) Wrong("a rollout starts although the line stands");
  if (static_cast<int>(failures_.size()) > campaign_.limits.failed.number) {
    Wrong("a rollout starts after " + std::to_string(failures_.size()) + " failures");
  }
}

void CampaignWorld::Crash() {
  // A soak needs two whole samples without a crash between them, so the crashes must end.
  if (++life_ > 1000) crashes = 0;
  After(kMinute, [this, life = life_] {
    if (life == life_) Give(Recovered{});
  });
}

void CampaignWorld::Perform(const Action& action) {
  if (const auto* plan = std::get_if<PlanCluster>(&action)) {
    const int cluster = static_cast<int>(plan->cluster);
    Answer(Planned{plan->cluster, plan->attempt, PlanOf(cluster)});
  } else if (const auto* start = std::get_if<StartRollout>(&action)) {
    if (DiskIsFull()) return Answer(Unanswered{start->id});
    Start(start->id);
    Answer(RolloutSeen{start->id, ViewOf(start->id)});
  } else if (const auto* read = std::get_if<ReadRollout>(&action)) {
    Answer(RolloutSeen{read->id, ViewOf(read->id)});
  } else if (const auto* ask = std::get_if<AskRollout>(&action)) {
    if (DiskIsFull()) return Answer(Unanswered{ask->id, true});
    Ask(ask->id, ask->asked);
    Answer(RolloutSeen{ask->id, ViewOf(ask->id), true});
  } else if (const auto* look = std::get_if<LookAtCluster>(&action)) {
    Answer(ClusterSeen{look->cluster, look->sample, ""});
  } else if (const auto* check = std::get_if<AskCheck>(&action)) {
    Answer(Checked{check->sample, ""});
  } else if (const auto* timer = std::get_if<SetTimer>(&action)) {
    After(std::max(timer->at - now_, Millis(0)), [this, life = life_] {
      if (life == life_) Give(Tick{});
    });
  }
}

PlanView CampaignWorld::PlanOf(int cluster) {
  FakeCluster& fake = clusters_[static_cast<size_t>(cluster)];
  const auto view = [](PlanView::Verdict verdict) {
    PlanView made;
    made.verdict = verdict;
    return made;
  };
  if (fake.silences > 0) {
    --fake.silences;
    return view(PlanView::Verdict::kUnreachable);
  }
  if (fake.busy_looks > 0) {
    --fake.busy_looks;
    return view(PlanView::Verdict::kBusy);
  }
  if (fake.blocked) return view(PlanView::Verdict::kBlocked);
  if (fake.done == fake.hops) return view(PlanView::Verdict::kThere);
  PlanView plan = view(PlanView::Verdict::kReady);
  plan.id = "plan-" + std::to_string(plans_.size());
  plan.hosts = fake.hosts;
  plan.needs_downtime = fake.needs_downtime;
  plan.followed = fake.followed;
  if (fake.windows > 0) {
    --fake.windows;
    plan.opens_at = now_ + kMinute * 200;
  }
  plans_[plan.id] = cluster;
  return plan;
}

// Starting twice is one start.
void CampaignWorld::Start(const std::string& id) {
  if (rollouts_.contains(id)) return;
  const int cluster = plans_.at(id);
  JudgeStart(id, cluster);
  if (++starts_[{cluster, clusters_[static_cast<size_t>(cluster)].done}] > 1) {
    Wrong("a second start of one hop of cluster " + std::to_string(cluster));
  }
  rollouts_[id].cluster = cluster;
  After(kMinute * (1 + random_.Below(9)), [this, id] { Progress(id); });
}

void CampaignWorld::JudgeStart(const std::string& own, int cluster) {
  int running = 1, hosts = clusters_[static_cast<size_t>(cluster)].hosts;
  for (const auto& [id, other] : rollouts_) {
    if (other.cluster == cluster && !other.ended && id != own)
      Wrong("two rollouts of cluster " + id);
    if (!Holds(other) || other.cluster == cluster) continue;
    ++running;
    hosts += clusters_[static_cast<size_t>(other.cluster)].hosts;
    const auto& a = campaign_.clusters[static_cast<size_t>(cluster)].apart;
    const auto& b = campaign_.clusters[static_cast<size_t>(other.cluster)].apart;
    if (!a.empty() && a == b) Wrong("two clusters with " + a.front() + " at the same time");
  }
  most_at_once_ = std::max(most_at_once_, running);
  if (running > campaign_.limits.clusters) Wrong(std::to_string(running) + " clusters at once");
  if (running > 1 && hosts > campaign_.limits.hosts)
    Wrong(std::to_string(hosts) + " hosts at once");
  if (clusters_[static_cast<size_t>(cluster)].done >=
      clusters_[static_cast<size_t>(cluster)].hops) {
    Wrong("a start at the target");
  }
}

void CampaignWorld::Notice(const std::string& id) {
  ++rollouts_[id].sequence;
  Answer(RolloutNoticed{id});
  if (random_.Chance(20)) Answer(RolloutNoticed{id});  // some come twice
}

// Prepares, then stops members, then ends.
void CampaignWorld::Progress(const std::string& id) {
  FakeRollout& rollout = rollouts_[id];
  FakeCluster& cluster = clusters_[static_cast<size_t>(rollout.cluster)];
  if (rollout.ended || rollout.paused || rollout.broken) return;
  if (rollout.pause_asked || rollout.held) {
    rollout.paused = true;
    return Notice(id);
  }
  if (!rollout.touched) {
    rollout.touched = true;
    After(kMinute * (1 + random_.Below(60)), [this, id] { Progress(id); });
    return Notice(id);
  }
  if (cluster.failing_hop == cluster.done) {
    cluster.failing_hop = -1;
    rollout.broken = true;
    return Notice(id);
  }
  rollout.ended = rollout.succeeded = true;
  ++cluster.done;
  Notice(id);
}

void CampaignWorld::Ask(const std::string& id, const rollout::Asked& asked) {
  const rollout::Request request = asked.request;
  const auto found = rollouts_.find(id);
  if (found == rollouts_.end() || found->second.ended) return;
  FakeRollout& rollout = found->second;
  ++rollout.sequence;
  if (request == rollout::Request::kPause)
    (asked.campaign.empty() ? rollout.pause_asked : rollout.held) = true;
  if (request == rollout::Request::kAbort) rollout.ended = rollout.aborted = true;
  if (request != rollout::Request::kResume) return;
  if (!asked.only_failure) rollout.held = false;
  if (asked.only_failure ? !rollout.broken : !rollout.paused || rollout.pause_asked) return;
  const bool was_broken = rollout.broken;
  rollout.paused = rollout.broken = false;
  if (was_broken) JudgeStart(id, rollout.cluster);
  After(kMinute, [this, id] { Progress(id); });
}

RolloutView CampaignWorld::ViewOf(const std::string& id) const {
  using State = RolloutView::State;
  RolloutView view;
  view.state = State::kNone;
  const auto found = rollouts_.find(id);
  if (found == rollouts_.end()) return view;
  const FakeRollout& rollout = found->second;
  const FakeCluster& cluster = clusters_[static_cast<size_t>(rollout.cluster)];
  view.sequence = rollout.sequence;
  view.touched = rollout.touched;
  view.held = rollout.held;
  view.operator_pause = rollout.pause_asked;
  view.target = "hop " + std::to_string(cluster.done);
  view.at_last_version = cluster.done == cluster.hops;
  view.state = rollout.succeeded ? State::kSucceeded
               : rollout.aborted ? State::kAborted
               : rollout.broken  ? State::kBroken
               : rollout.paused  ? State::kPaused
                                 : State::kRuns;
  return view;
}

// Answers whatever keeps the campaign from going on.
void CampaignWorld::Operate() {
  Asked asked{Request::kResume, "alice"};
  if (campaign_.phase == Phase::kAsking) asked.request = Request::kApprove;
  const int retriable = Count(campaign_, Standing::kFailed) + Count(campaign_, Standing::kBlocked) +
                        Count(campaign_, Standing::kUnreachable);
  if (campaign_.phase == Phase::kStopped && random_.Chance(50)) asked.retry = retriable > 0;
  if (!CanAsk(campaign_, asked).ok()) return;
  if (IsClosed(campaign_.phase)) accepted_.merge(std::exchange(failures_, {}));
  Give(asked);
}

void CampaignWorld::Play(int events) {
  Give(Asked{Request::kStart, "alice"});
  if (in_the_middle) {
    After(kMinute * 45, [this] {
      const Asked asked = in_the_middle();
      if (CanAsk(campaign_, asked).ok()) Give(asked);
    });
  }
  // After a pause an operator has to resume, and then to approve.
  constexpr int kMostAnswers = 3;
  int answers = 0;
  for (int i = 0; i < events && !HasEnded(campaign_.phase); ++i) {
    if (queue_.empty()) {
      now_ += kMinute * 60;
      Operate();
      if (!queue_.empty()) answers = 0;
      if (queue_.empty() && ++answers > kMostAnswers && !HasEnded(campaign_.phase)) {
        std::string who;
        for (const auto& one : campaign_.clusters) {
          if (HasEnded(one.standing)) continue;
          who += " " + one.name + " " + Name(one.standing) + one.reason;
          if (!rollouts_.contains(one.plan)) continue;
          const FakeRollout& r = rollouts_[one.plan];
          who += " " + one.plan + " held" + std::to_string(one.held) + " touched" +
                 std::to_string(r.touched) + " asked" + std::to_string(r.pause_asked) + " paused" +
                 std::to_string(r.paused) + " broken" + std::to_string(r.broken) + " seq" +
                 std::to_string(r.sequence) + "/" + std::to_string(one.seen);
        }
        return Wrong("it stands still as " + Name(campaign_.phase) + campaign_.reason + who);
      }
      continue;
    }
    const auto next = queue_.begin();
    now_ = std::max(now_, next->first);
    const std::function<void()> what = std::move(next->second);
    queue_.erase(next);
    what();
  }
  if (!HasEnded(campaign_.phase)) return Wrong("no end; it is " + Name(campaign_.phase));
  JudgeEnd();
}

void CampaignWorld::JudgeEnd() {
  for (size_t i = 0; i < clusters_.size(); ++i) {
    const ClusterState& cluster = campaign_.clusters[i];
    const bool there = clusters_[i].done == clusters_[i].hops;
    if (!HasEnded(cluster.standing)) Wrong(cluster.name + " is " + Name(cluster.standing));
    const bool done = cluster.standing == Standing::kDone;
    if (done && !there) Wrong(cluster.name + " is done, and not at the target");
    if (there && !done && cluster.hops > 0) Wrong(cluster.name + " is " + Name(cluster.standing));
  }
  for (const auto& [id, rollout] : rollouts_) {
    if (Holds(rollout) && !rollout.paused) Wrong(id + " goes on after the end");
  }
}

std::vector<FakeCluster> DrawClusters(int count, Random& random) {
  std::vector<FakeCluster> clusters(static_cast<size_t>(count));
  for (FakeCluster& cluster : clusters) {
    cluster.hops = 1 + (random.Chance(20) ? 1 + random.Below(2) : 0);
    cluster.done = random.Chance(5) ? cluster.hops : 0;
    cluster.silences = random.Chance(10) ? 1 + random.Below(4) : 0;
    cluster.blocked = random.Chance(4) && cluster.done == 0;
    cluster.needs_downtime = random.Chance(3);
    cluster.failing_hop = random.Chance(3) ? random.Below(cluster.hops) : -1;
    cluster.hosts = 1 + random.Below(6);
    cluster.busy_looks = random.Chance(3) ? 1 + random.Below(3) : 0;
    cluster.windows = random.Chance(10) ? 1 + random.Below(2) : 0;
    cluster.followed = random.Chance(8);
  }
  return clusters;
}

Campaign DrawCampaign(const std::vector<FakeCluster>& clusters, Random& random) {
  Campaign campaign;
  campaign.id = "5e21c0aa";
  campaign.waves = {{"1", kMinute * 60}, {"10%", kMinute * random.Below(30)}, {"rest"}};
  campaign.waves[2].ask = random.Chance(50);
  campaign.limits.clusters = 1 + random.Below(12);
  campaign.limits.hosts = 4 + random.Below(30);
  campaign.limits.failed = {random.Below(3), false};
  campaign.limits.unreachable = {5, true};
  const int count = static_cast<int>(clusters.size());
  for (int i = 0; i < count; ++i) {
    ClusterState state;
    state.name = "c" + std::to_string(i);
    state.wave = i == 0 ? 0 : i <= count / 10 ? 1 : 2;
    if (random.Chance(30)) state.apart = {"pair=" + std::to_string(random.Below(count))};
    campaign.clusters.push_back(state);
  }
  return campaign;
}

}  // namespace drover::campaign
