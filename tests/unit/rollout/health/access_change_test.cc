// A restart whose new container turns security on or off.
#include "controller/rollout/trial/access_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using ::testing::HasSubstr;

class AccessChangeTest : public ::testing::Test {
 protected:
  static constexpr NodeAccess kOpen{Security::kOff}, kSecured{Security::kOn, true};

  AccessChangeTest() {
    plan_.request.kind = Kind::kRestart;
    plan_.observed_nodes = 1;
    plan_.spec.name = "shop";
    node_.from_image = "os:2.19.4";
    plan_.spec.members = {{"h1", "search", "os", ""}};
    plan_.spec.endpoints = {"agent+http://h1/search/os:9200"};
  }

  // Empty if the node may be stopped.
  std::string Remedy(const NodeAccess& before, const NodeAccess& next) {
    node_.baseline.access = before;
    return JudgeAccessChange(plan_, node_, next).value_or(StartCheck()).remedy;
  }

  Plan plan_;
  PlannedMember node_;
};

TEST_F(AccessChangeTest, OneNodeNeedsOnlyALogin) {
  EXPECT_EQ(Remedy(kOpen, kOpen), "");
  EXPECT_EQ(Remedy(kOpen, {}), "") << "the agent does not say";
  EXPECT_THAT(Remedy(kOpen, kSecured), HasSubstr("auth.username"));
  EXPECT_TRUE(JudgeAccessChange(plan_, node_, kSecured).value_or(StartCheck()).needs_login);
  plan_.spec.auth.username = "admin";
  EXPECT_EQ(Remedy(kOpen, kSecured), "");
  plan_.spec.endpoints = {"agent+https://h1/search/os:9200"};
  plan_.spec.tls.trust_agent = true;
  EXPECT_EQ(Remedy(kSecured, kOpen), "");
}

TEST_F(AccessChangeTest, DirectEndpointsGetTlsWithACaAndNeverLoseIt) {
  plan_.spec.auth.username = "admin";
  plan_.spec.endpoints = {"http://192.0.2.1:9200"};
  EXPECT_THAT(Remedy(kOpen, kSecured), HasSubstr("set tls.ca"));
  plan_.spec.tls.ca = "/etc/drover/ca.pem";
  EXPECT_EQ(Remedy(kOpen, kSecured), "");
  plan_.spec.endpoints = {"https://192.0.2.1:9200"};
  EXPECT_THAT(Remedy(kSecured, kOpen), HasSubstr("drover repair shop"));
  EXPECT_EQ(Remedy({Security::kOff, true}, kOpen), "") << "a proxy ends TLS";
  EXPECT_EQ(Remedy({Security::kOff, true}, kSecured), "") << "TLS without a login";
}

TEST_F(AccessChangeTest, ItIsNeitherRolledNorPartOfAnUpgrade) {
  plan_.spec.auth.username = "admin";
  plan_.observed_nodes = 3;
  EXPECT_THAT(Remedy(kOpen, kSecured), HasSubstr("docker compose -p search stop os"));
  plan_.request.kind = Kind::kUpgrade;
  plan_.request.to_version = "3.5.0";
  EXPECT_THAT(
      Remedy(kOpen, kSecured),
      HasSubstr("with os:2.19.4 in the Compose file: drover restart shop --accept-downtime; "
                "then run: drover upgrade shop --to 3.5.0"));
  EXPECT_THAT(Remedy(kSecured, kOpen), HasSubstr("if the new image is the cause"));
}

TEST_F(AccessChangeTest, AChangeOfTheSchemeAloneIsRolledButNoPartOfAnUpgrade) {
  constexpr NodeAccess kLoginOnly{Security::kOn, false};
  plan_.spec.auth.username = "admin";
  plan_.spec.endpoints = {"agent+https://h1/search/os:9200"};
  plan_.spec.tls.trust_agent = true;
  plan_.observed_nodes = 3;
  EXPECT_EQ(Remedy(kSecured, kLoginOnly), "");
  plan_.request.kind = Kind::kUpgrade;
  plan_.request.to_version = "3.5.0";
  EXPECT_THAT(
      Remedy(kSecured, kLoginOnly),
      HasSubstr("with os:2.19.4 in the Compose file: drover restart shop --accept-downtime; "
                "then run: drover upgrade shop --to 3.5.0"));
  EXPECT_EQ(Remedy(kSecured, kSecured), "");
}

TEST_F(AccessChangeTest, ASecuredNodeDoesNotReturnToItsUnsecuredContainer) {
  World world = testing::HealthyWorld();
  world.inspection.security = Security::kOff;
  testing::AllowReturns(world);
  PlanRequest request = testing::UpgradeRequest();
  request.kind = Kind::kRestart;
  request.to_version.clear();
  const Plan plan =
      MakePlan(PlanId("7f3c9a1e"), request, testing::HealthySpec(), world, {}).value();
  const std::string& node = plan.members.front().name;
  for (const bool refuses_login : {false, true}) {
    testing::Harness h(plan, world);
    h.members[node].boot = testing::Harness::Member::Boot::kCrashes;
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (!refuses_login || h.state(node).step != MemberStep::kJoined ||
          !std::holds_alternative<ReadNodes>(action.action))
        return std::nullopt;
      NodesSeen seen{action.id, {}, "401"};
      seen.endpoints.emplace_back().fault = AccessFault::kLogin;
      return seen;
    };
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.Count("RestoreContainer " + node), refuses_login ? 0 : 1) << h.rollout().reason;
    EXPECT_EQ(h.rollout().reason.find("security") != std::string::npos, refuses_login);
  }
}

}  // namespace
}  // namespace drover::rollout
