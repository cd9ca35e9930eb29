// A campaign that is given one event after the other.
#ifndef DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_TEST_H_
#define DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_TEST_H_

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "controller/campaign/step.h"

namespace drover::campaign {

using State = RolloutView::State;

class CampaignTest : public ::testing::Test {
 protected:
  // `waves` holds the wave of each cluster: a, b, c, …
  void Begin(const std::vector<int>& waves) {
    c_.id = "5e21c0aa";
    for (const int wave : waves) {
      ClusterState cluster;
      cluster.name = std::string(1, static_cast<char>('a' + c_.clusters.size()));
      cluster.wave = wave;
      c_.clusters.push_back(cluster);
      if (static_cast<size_t>(wave) >= c_.waves.size()) c_.waves.resize(wave + 1U);
    }
  }

  void Give(EventBody body) {
    Transition t = Step(c_, {now_, std::move(body)});
    c_ = std::move(t.next);
    actions_ = std::move(t.actions);
    records_ = std::move(t.records);
    if (c_.phase == Phase::kWave && earlier_waves_answer_) AnswerForEarlierWaves();
  }
  void AnswerForEarlierWaves() {
    for (const Action& action : std::vector(actions_)) {
      const auto* look = std::get_if<LookAtCluster>(&action);
      if (look == nullptr) continue;
      Transition t = Step(c_, {now_, ClusterSeen{look->cluster, look->sample, ""}});
      c_ = std::move(t.next);
      actions_.insert(actions_.end(), t.actions.begin(), t.actions.end());
      records_.insert(records_.end(), t.records.begin(), t.records.end());
    }
  }
  void Start() { Give(Asked{Request::kStart, "alice"}); }

  // Answers the plan that cluster `i` waits for.
  void Plan(size_t i, PlanView plan) {
    if (plan.id.empty()) plan.id = Id(i);
    Give(Planned{i, c_.clusters[i].attempt, std::move(plan)});
  }
  void See(size_t i, State state, bool touched = true, bool last = true) {
    RolloutView view;
    view.state = state;
    view.sequence = ++sequence_;
    view.touched = touched;
    view.reason = "disk full";
    view.target = "2.19.4";
    view.held = c_.clusters[i].held;
    view.operator_pause = state == State::kPaused && !view.held;
    view.at_last_version = last;
    Give(RolloutSeen{c_.clusters[i].plan, view, true});
  }
  void Show(size_t i, RolloutView view, bool answers = true) {
    view.sequence = ++sequence_;
    Give(RolloutSeen{c_.clusters[i].plan, view, answers});
  }
  // Answers the soak's next sample of cluster a.
  void Sample(const std::string& wrong = "", const std::string& check = "") {
    if (c_.unanswered == 0) {
      now_ = c_.wake.value();
      Give(Tick{});
    }
    Give(ClusterSeen{0, c_.sample, wrong});
    if (!c_.check.empty()) Give(Checked{c_.sample, check});
  }
  // From its plan to its end.
  void Roll(size_t i) {
    Plan(i, {});
    See(i, State::kRuns);
    See(i, State::kSucceeded);
  }

  std::string Id(size_t i) const {
    return c_.clusters[i].name + std::to_string(c_.clusters[i].hops);
  }
  Standing At(size_t i) const { return c_.clusters[i].standing; }
  // The clusters that get a plan now.
  std::string Plans() const {
    std::string names;
    for (const Action& action : actions_) {
      if (const auto* plan = std::get_if<PlanCluster>(&action)) names += plan->request.cluster;
    }
    return names;
  }
  std::vector<std::pair<std::string, rollout::Request>> Asks() const {
    std::vector<std::pair<std::string, rollout::Request>> asks;
    for (const Action& action : actions_) {
      if (const auto* ask = std::get_if<AskRollout>(&action))
        asks.emplace_back(ask->id, ask->asked.request);
    }
    return asks;
  }

  // What was told of the last event.
  std::string Said() const {
    std::string text;
    for (const rollout::Record& record : records_) text += record.text + "\n";
    return text;
  }

  Campaign c_;
  Time now_ = FromUnixMillis(1'800'000'000'000);
  std::vector<Action> actions_;
  std::vector<rollout::Record> records_;
  uint64_t sequence_ = 0;
  bool earlier_waves_answer_ = true;  // at once, and are healthy
};

}  // namespace drover::campaign

#endif  // DROVER_TESTS_UNIT_CAMPAIGN_CAMPAIGN_TEST_H_
