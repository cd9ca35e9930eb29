#ifndef DROVER_TESTS_UNIT_ATTENTION_ATTENTION_FIXTURE_H_
#define DROVER_TESTS_UNIT_ATTENTION_ATTENTION_FIXTURE_H_

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "controller/attention/evaluate.h"
#include "controller/attention/rules.h"

namespace drover::attention {

template <typename T>
T Proto(const std::string& text) {
  T message;
  EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(text, &message)) << text;
  return message;
}

// A healthy cluster "logs" of three nodes, at second 1000.
class AttentionTest : public ::testing::Test {
 protected:
  AttentionTest() {
    state_.now = logs_.known_since = Time(std::chrono::seconds(1000));
    logs_.spec.name = "logs";
    logs_.spec.members = {{"h1", "p", "s", "n1"}, {"h2", "p", "s", "n2"}, {"h3", "p", "s", "n3"}};
    Check(std::chrono::seconds(0));
  }

  void Check(Millis after, const std::string& health = "green", int nodes = 3,
             const std::string& version = "2.17.1") {
    state_.now += after;
    pb::Cluster seen;
    seen.set_health(health);
    seen.set_version(version);
    for (int i = 1; i <= nodes; ++i) seen.add_nodes("n" + std::to_string(i));
    logs_.sample = NextSample(logs_, seen, state_.now);
  }
  void SetRollout(const std::string& state, const std::string& more = "") {
    logs_.rollouts = {
        Proto<pb::Rollout>("id: 'r1' cluster: 'logs' kind: ROLLOUT_KIND_UPGRADE to_version: "
                           "'2.19.4' batches: 3 members {batch: 1} state: ROLLOUT_STATE_" +
                           state + " " + more)};
  }
  void SetCampaign(const std::string& state, const std::string& row, const std::string& more = "",
                   const std::string& id = "c1") {
    state_.campaigns[id] = {
        Proto<pb::Campaign>(
            "id: '" + id +
            "' kind: ROLLOUT_KIND_UPGRADE to_version: '2.19.4' waves {} waves {} clusters {name: "
            "'other' standing: CLUSTER_STANDING_DONE} clusters {name: 'logs' wave: 1 since "
            "{seconds: 1000} standing: CLUSTER_STANDING_" +
            row + "} state: CAMPAIGN_STATE_" + state + " " + more),
        state_.now};
  }
  // The kinds, with "?" if unknown and "!" if critical.
  std::string Kinds() {
    result_ = Evaluate(state_);
    state_.closed.merge(result_.resolved);
    std::string kinds;
    for (const auto& item : result_.list.items()) {
      kinds += (kinds.empty() ? "" : " ") + EnumWord(pb::AttentionKind_Name(item.kind()));
      if (item.severity() == pb::SEVERITY_UNKNOWN) kinds += "?";
      if (item.severity() == pb::SEVERITY_CRITICAL) kinds += "!";
    }
    return kinds;
  }
  const pb::AttentionItem& First() const { return result_.list.items().at(0); }
  void DismissFirst() { state_.closed.insert(result_.dismiss_keys.at(First().subject())); }

  State state_;
  Cluster& logs_ = state_.clusters["logs"];
  Result result_;
};

}  // namespace drover::attention

#endif  // DROVER_TESTS_UNIT_ATTENTION_ATTENTION_FIXTURE_H_
