// Engine structs → stored messages → bytes → engine structs, all fields of them.
#include <gmock/gmock.h>
#include <google/protobuf/reflection.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "controller/store/convert/convert_campaign.h"
#include "controller/store/convert/convert_plan.h"
#include "controller/store/convert/convert_rollout.h"
#include "tests/support/fields.h"
#include "tests/support/sample_rollout.h"

namespace drover::store {
namespace {

using ::testing::ElementsAre;
using testing::Filler;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::Same;

template <typename Message>
Message ThroughBytes(const Message& message) {
  Message parsed;
  EXPECT_TRUE(parsed.ParseFromString(message.SerializeAsString()));
  return parsed;
}

// The fields of `message` and of all messages in it that are not set.
void Unset(const google::protobuf::Message& message, std::vector<std::string>* unset) {
  const auto* descriptor = message.GetDescriptor();
  const auto* reflection = message.GetReflection();
  for (int i = 0; i < descriptor->field_count(); ++i) {
    const auto* field = descriptor->field(i);
    const bool set = field->is_repeated() ? reflection->FieldSize(message, field) > 0
                                          : reflection->HasField(message, field);
    if (!set && field->real_containing_oneof() == nullptr) unset->emplace_back(field->full_name());
    if (!set || field->message_type() == nullptr || field->is_map()) continue;
    if (!field->is_repeated()) {
      Unset(reflection->GetMessage(message, field), unset);
      continue;
    }
    for (int n = 0; n < reflection->FieldSize(message, field); ++n) {
      Unset(reflection->GetRepeatedMessage(message, field, n), unset);
    }
  }
}

TEST(ConvertTest, PlanRoundTrip) {
  rollout::Plan plan;
  Filler().Fill(plan);
  v1::Plan message;
  ToProto(plan, &message);
  DecodeErrors errors;
  const rollout::Plan back = FromProto(ThroughBytes(message), &errors);
  EXPECT_TRUE(errors.status().ok()) << errors.status();
  EXPECT_TRUE(Same(back, plan)) << message.DebugString();
}

TEST(ConvertTest, PlanWritesEveryFieldOfItsMessage) {
  rollout::Plan plan;
  Filler().Fill(plan);
  v1::Plan message;
  ToProto(plan, &message);
  std::vector<std::string> unset;
  Unset(message, &unset);
  // Only release 0.2.0 has written these.
  std::erase(unset, "drover.store.v1.Undo.keeps_writes");
  std::erase(unset, "drover.store.v1.Undo.has_writes");
  // One of the recorded settings had no value, of what is adopted, undone, restored and taken over.
  const std::string value = "drover.store.v1.SnapshotOrigin.Setting.value";
  EXPECT_THAT(unset, ElementsAre(value, value, value, value));
}

TEST(ConvertTest, RolloutRoundTrip) {
  rollout::Rollout rollout;
  Filler().Fill(rollout);
  v1::RolloutState message;
  ToProto(rollout, &message);
  DecodeErrors errors;
  rollout::Rollout back = FromProto(ThroughBytes(message), &errors);
  EXPECT_TRUE(errors.status().ok()) << errors.status();
  EXPECT_THAT(back.checks, IsEmpty());
  back.checks = rollout.checks;  // they have a row of their own
  back.inventory = rollout.inventory;
  EXPECT_TRUE(Same(back, rollout)) << message.DebugString();
}

TEST(ConvertTest, EmptyRolloutRoundTrip) {
  const rollout::Rollout rollout;
  v1::RolloutState message;
  ToProto(rollout, &message);
  DecodeErrors errors;
  EXPECT_TRUE(Same(FromProto(ThroughBytes(message), &errors), rollout)) << message.DebugString();
  EXPECT_TRUE(errors.status().ok()) << errors.status();
}

TEST(ConvertTest, CampaignRoundTrip) {
  campaign::Campaign campaign;
  Filler().Fill(campaign);
  v1::CampaignState message;
  ToProto(campaign, &message);
  std::vector<std::string> unset;
  Unset(message, &unset);
  // Only earlier releases write these.
  for (const std::string field :
       {"Cluster.approved", "Cluster.needs", "Cluster.held_at", "State.soak_until_ms"}) {
    std::erase(unset, "drover.store.v1.Campaign" + field);
  }
  // Of the unreachable: a share by default, so that Fill made it none. A restored setting has no
  // value.
  EXPECT_THAT(unset, ElementsAre("drover.store.v1.SnapshotOrigin.Setting.value",
                                 "drover.store.v1.SnapshotOrigin.Setting.value",
                                 "drover.store.v1.Amount.percent"));
  DecodeErrors errors;
  EXPECT_TRUE(Same(FromProto(ThroughBytes(message), &errors), campaign)) << message.DebugString();
  EXPECT_TRUE(errors.status().ok()) << errors.status();
}

TEST(ConvertTest, RecordRoundTrip) {
  rollout::Record record;
  Filler().Fill(record);
  v1::Record message;
  ToProto(record, &message);
  EXPECT_EQ(FromProto(ThroughBytes(message)), record);
}

TEST(ConvertTest, AReusedMessageKeepsNothing) {
  rollout::Rollout full;
  Filler().Fill(full);
  v1::RolloutState reused, fresh;
  ToProto(full, &reused);
  reused.Clear();
  const rollout::Rollout small = testing::SampleRollout("aaaa0001");
  ToProto(small, &reused);
  ToProto(small, &fresh);
  EXPECT_EQ(reused.SerializeAsString(), fresh.SerializeAsString());
}

// Every value of the .proto's enum stands for one of the engine's, and back.
template <typename Enum>
void CheckEnum(const google::protobuf::EnumDescriptor* stored) {
  for (int i = 1; i < stored->value_count(); ++i) {
    DecodeErrors errors;
    const int number = stored->value(i)->number();
    const Enum value = FromProto<Enum>(number, "value", &errors);
    EXPECT_TRUE(errors.status().ok()) << stored->value(i)->full_name() << " stands for nothing";
    EXPECT_EQ(ToProto(value), number);
  }
}

TEST(ConvertTest, EnumsAreOneToOne) {
  CheckEnum<rollout::Kind>(v1::Kind_descriptor());
  CheckEnum<rollout::Strategy>(v1::Strategy_descriptor());
  CheckEnum<rollout::Verdict>(v1::Verdict_descriptor());
  CheckEnum<rollout::Phase>(v1::Phase_descriptor());
  CheckEnum<rollout::MemberStep>(v1::MemberStep_descriptor());
  CheckEnum<rollout::Refused>(v1::Refused_descriptor());
}

TEST(ConvertTest, UnknownValuesAreDataLoss) {
  v1::RolloutState message;
  ToProto(testing::SampleRollout("aaaa0001"), &message);
  message.set_phase(static_cast<v1::Phase>(99));
  DecodeErrors errors;
  FromProto(message, &errors);
  EXPECT_EQ(errors.status().code(), StatusCode::kDataLoss);
  EXPECT_THAT(Message(errors.status()), HasSubstr("phase has the unknown value 99"));
}

TEST(ConvertTest, AnActionOfANewerControllerIsDataLoss) {
  v1::RolloutState message;
  ToProto(testing::SampleRollout("aaaa0001"), &message);
  message.add_outstanding()->set_id("aaaa0001/node-1/STOP/1");
  DecodeErrors errors;
  FromProto(message, &errors);
  EXPECT_EQ(errors.status().code(), StatusCode::kDataLoss);
  EXPECT_THAT(Message(errors.status()), HasSubstr("aaaa0001/node-1/STOP/1"));
}

TEST(ConvertTest, PausesAndWaitsOfEarlierReleasesBecomeValues) {
  using enum rollout::PauseCause;
  const std::map<std::string, std::vector<rollout::PauseCause>> cases = {
      {"an operator asked for it", {kOperator}},
      {"an operator asked for it; rules.pause_after: os-1 done", {kOperator, kRule}},
      {"the point of no return: os-3 is the last", {kNoReturn}},
      {"os-2: its container ended", {kFailure}}};
  for (const auto& [reason, causes] : cases) {
    v1::RolloutState stored;
    ToProto(rollout::Rollout{}, &stored);
    stored.clear_typed_holds();
    stored.set_phase(v1::PHASE_PAUSED);
    stored.set_reason(reason);
    stored.mutable_wait()->set_ends_when("the hosts are free");
    DecodeErrors errors;
    const rollout::Rollout loaded = FromProto(stored, &errors);
    std::vector<rollout::PauseCause> found;
    for (const rollout::Hold& hold : loaded.holds) found.push_back(hold.cause);
    EXPECT_EQ(found, causes) << reason;
    EXPECT_EQ(DescribeHolds(loaded), reason);
    EXPECT_TRUE(WaitsFor(loaded.wait, rollout::WaitKind::kHosts));
  }
}

// A round trip would not notice two alternatives that are stored as each other.
// Release 0.2.0 has state 1 for waiting; closing 1 is filling, and 3 is opening.
rollout::RetainedWrites EarlierWrites(const std::string& text) {
  v1::RolloutState stored;
  ToProto(rollout::Rollout{}, &stored);
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, stored.mutable_writes()));
  DecodeErrors errors;
  const rollout::Rollout loaded = FromProto(stored, &errors);
  EXPECT_TRUE(errors.status().ok()) << errors.status();
  return loaded.writes;
}

TEST(ConvertTest, ARollbackThatTheLastReleaseLeftClosedStillOwesItsCopy) {
  EXPECT_TRUE(EarlierWrites("state: 1 closing: 1").AwaitsClosedCopy());
}

TEST(ConvertTest, AnIndexThatTheLastReleaseWasFillingIsLeftToTheMerge) {
  const rollout::RetainedWrites writes = EarlierWrites(
      "state: 1 closing: 3 needs_open_copy: true copy { finished: 'books' deferred: 'logs' }");
  EXPECT_TRUE(writes.AreOwed());
  EXPECT_FALSE(writes.KeepsNodesClosed());
  EXPECT_THAT(writes.copy().finished, ElementsAre("books"));
}

TEST(ConvertTest, AProblemOfTheLastReleaseBecomesALoss) {
  const rollout::RetainedWrites writes =
      EarlierWrites("state: 1 closing: 3 copy { problems: 'logs: its mapping was rejected' }");
  EXPECT_EQ(writes.state(), rollout::WritesState::kMissing);
  EXPECT_TRUE(writes.CanKeepMore());
  ASSERT_EQ(writes.copy().losses.size(), 1);
  EXPECT_EQ(writes.copy().losses[0].object, "logs");
  EXPECT_EQ(writes.copy().losses[0].reason, "its mapping was rejected");
}

TEST(ConvertTest, EachActionIsStoredUnderItsOwnName) {
  rollout::Rollout rollout;
  Filler().Fill(rollout);
  v1::RolloutState message;
  ToProto(rollout, &message);
  const auto expect_name = [](const auto& variant, const google::protobuf::Message& stored) {
    const auto* field = stored.GetReflection()->GetOneofFieldDescriptor(
        stored, stored.GetDescriptor()->oneof_decl(0));
    EXPECT_THAT(std::visit([](const auto& one) { return typeid(one).name(); }, variant),
                HasSubstr(field->message_type()->name()));
  };
  auto stored = message.outstanding().begin();
  for (const rollout::Outstanding& one : rollout.outstanding) {
    expect_name(one.action, *stored);
    if (const auto* start = std::get_if<rollout::StartOperation>(&one.action))
      expect_name(start->order.verb, stored->start_operation());
    ++stored;
  }
}

}  // namespace
}  // namespace drover::store
