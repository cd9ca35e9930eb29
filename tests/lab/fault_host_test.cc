// Hosts and their Engines, links and nodes that fail in the middle of an upgrade under load.
#include <gmock/gmock.h>

#include <iostream>

#include "tests/lab/fault_fixture.h"

namespace drover::lab {
namespace {

// As long as the issue says; no condition is waited for.
constexpr Millis kLinkAway{30'000};
constexpr Millis kEngineAway{20'000};

void LeaveItSo(Millis time) { std::this_thread::sleep_for(time); }

class HostFaultTest : public FaultTest {
 protected:
  // The Engine forgets its events when it ends: its containers' stops are not counted.
  static constexpr int kNotCounted = -1;
  static constexpr int kPaused = 5;
  static constexpr int kAborted = 7;

  // The host whose member enters this step next; empty, and a failure, where none does.
  std::string AwaitHostAt(const std::string& step) {
    const json event = feed().Await(step, Step(step));
    return event.is_null() ? "" : event["host"].get<std::string>();
  }

  // The host of the batch's member; batches are counted from 1, the last has the elected manager.
  std::string HostOfBatch(int batch) {
    const json rollout = Show();
    for (const json& member : rollout["members"]) {
      if (member["batch"] == batch) return member["member"]["host"];
    }
    ADD_FAILURE() << "no batch " << batch;
    return "";
  }

  // The member that runs on the host: a member a host.
  static std::string MemberOn(const std::string& host) { return "os-" + host.substr(1); }

  std::string Container(const std::string& host) const {
    return std::string(kName) + "-" + MemberOn(host);
  }

  Outcome OnHost(const std::string& host, const Arguments& command) {
    Arguments arguments = {"host", "exec", host, "--"};
    arguments.insert(arguments.end(), command.begin(), command.end());
    return MustLab(arguments);
  }

  static json Call(const std::string& method, const std::string& path, const std::string& body) {
    Arguments call = {"cluster", "call", kName, method, path};
    if (!body.empty()) call.push_back(body);
    return MustLab(call).Json();
  }

  // A change of how fast copies are made.
  static std::string Speed(const std::string& value) {
    return R"({"persistent": {"indices.recovery.max_bytes_per_sec": )" + value + "}}";
  }

  bool IsWhole() {
    const Outcome status = Lab({"cluster", "status", kName});
    return status.exit_code == 0 && status.Json()["nodes"].size() == 3;
  }

  // Whether something that the rollout shows that it waits for names the member: as the reason of
  // the gate that does not hold, or as what does not let the one before recover.
  bool WaitsFor(const std::string& member) {
    const json shown = Show();
    const auto names = [&member](const json& wait) {
      return wait.is_object() &&
             wait["reason"].get<std::string>().find(member) != std::string::npos;
    };
    if (shown.contains("wait") && names(shown["wait"])) return true;
    for (const json& each : shown["members"]) {
      if (each.contains("wait") && names(each["wait"])) return true;
    }
    return false;
  }

  int StopsSince(size_t events) {
    int stops = 0;
    const std::vector<json> all = feed().Events();
    for (size_t i = events; i < all.size(); ++i) stops += Step("STOP")(all[i]) ? 1 : 0;
    return stops;
  }

  // The host whose member has just begun this step; the upgrade goes on once it is up again.
  void RebootTheMembersOwnHostAt(const std::string& step) {
    ASSERT_NO_FATAL_FAILURE(Begin());
    const std::string host = AwaitHostAt(step);
    ASSERT_FALSE(host.empty());
    MustLab({"host", "reboot", host});
    StartAgent(host);

    EXPECT_EQ(AwaitEndPastALostPort(host), 0);
    ExpectUpgraded({{MemberOn(host), kNotCounted}});
  }

  // By `stop` or `kill`, while it starts the member with its new image.
  void EndTheMembersEngine(const std::string& how) {
    ASSERT_NO_FATAL_FAILURE(Begin());
    const std::string host = AwaitHostAt("UP");
    ASSERT_FALSE(host.empty());
    MustLab({"host", how, "--engine-only", host});
    LeaveItSo(kEngineAway);
    MustLab({"host", "start", host});

    EXPECT_EQ(AwaitEndPastALostPort(host), 0);
    ExpectUpgraded({{MemberOn(host), kNotCounted}});
  }

  // An Engine that is killed just while it starts a container can hold that container's port for
  // no container when it is back, until it is started once more in order; it does so in some runs
  // only. The rollout is then paused, says so, and goes on after that.
  int AwaitEndPastALostPort(const std::string& host) {
    const int end = AwaitEnd();
    if (end != kPaused) return end;
    const std::string reason = Show()["reason"];
    EXPECT_THAT(reason, ::testing::HasSubstr("restart Docker on this host")) << reason;
    std::cout << "PAUSED " << reason << "\n";
    MustLab({"host", "stop", "--engine-only", host});
    MustLab({"host", "start", host});
    EXPECT_EQ(Drover({"rollout", "resume", id()}).exit_code, 0);
    return AwaitEnd();
  }
};

// Too long for every run of the tests.
class LongHostFaultTest : public HostFaultTest {};

TEST_F(LongHostFaultTest, TheAgentsLinkIsAwayInTheMiddleOfPullStopAndUp) {
  ForgetImage("h3");
  MustLab({"host", "speed", "h3", "60mbit"});
  const AtEnd fast([] { Lab({"host", "speed", "h3", "full"}); });
  ASSERT_NO_FATAL_FAILURE(Begin());
  const auto cut = [this](const std::string& moment, const Match& match) {
    const json event = feed().Await(moment, match);
    if (event.is_null()) return;
    const std::string host = event["host"].get<std::string>().empty() ? "h3" : event["host"];
    MustLab({"host", "link", host, "down", "--agent-only"});
    LeaveItSo(kLinkAway);
    MustLab({"host", "link", host, "up", "--agent-only"});
  };
  cut("the pull", State("SNAPSHOTTING"));
  MustLab({"host", "speed", "h3", "full"});
  cut("stop", Step("STOP"));
  cut("up", Step("UP"));

  EXPECT_EQ(AwaitEnd(), 0);
  ExpectUpgraded();
}

TEST_F(LongHostFaultTest, TheHostsCableIsOutInTheMiddleOfStopAndUp) {
  ASSERT_NO_FATAL_FAILURE(Begin());
  for (const char* step : {"STOP", "UP"}) {
    const json event = feed().Await(step, Step(step));
    ASSERT_FALSE(event.is_null());
    MustLab({"host", "link", event["host"], "down"});
    LeaveItSo(kLinkAway);
    MustLab({"host", "link", event["host"], "up"});
    feed().Await("DONE", Step("DONE"));
  }

  EXPECT_EQ(AwaitEnd(), 0);
  ExpectUpgraded();
}

TEST_F(LongHostFaultTest, DockerdIsStoppedOnTheMembersOwnHost) { EndTheMembersEngine("stop"); }

TEST_F(LongHostFaultTest, DockerdIsKilledOnTheMembersOwnHost) { EndTheMembersEngine("kill"); }

TEST_F(LongHostFaultTest, AnAbortWaitsForDockerdAndStartsTheStoppedNode) {
  ASSERT_NO_FATAL_FAILURE(Begin());
  const std::string host = AwaitHostAt("STOP");
  ASSERT_FALSE(host.empty());
  MustLab({"host", "stop", "--engine-only", host});
  EXPECT_EQ(Drover({"rollout", "abort", id()}).exit_code, 0);
  WaitUntil(
      "the abort to report that it waits for the Engine",
      [&] {
        return Show()["state"] == "ROLLOUT_STATE_RESTORING" &&
               WaitsFor("the Docker Engine of " + host);
      },
      Millis(120'000));
  std::cout << "RESTORING " << Show()["members"].dump() << "\n";
  MustLab({"host", "start", host});

  EXPECT_EQ(AwaitEnd(), kAborted);
  std::map<std::string, int> stops = {{"os-1", 0}, {"os-2", 0}, {"os-3", 0}};
  stops[MemberOn(host)] = kNotCounted;
  ExpectKept(stops);
  EXPECT_TRUE(IsWhole());
}

TEST_F(HostFaultTest, TheMembersOwnHostIsRebooted) { RebootTheMembersOwnHostAt("UP"); }

TEST_F(LongHostFaultTest, TheMembersOwnHostIsRebootedWhileItStops) {
  RebootTheMembersOwnHostAt("STOP");
}

TEST_F(LongHostFaultTest, ANodeOnAnotherHostStaysAwayUntilThePause) {
  rules_ = "recover_stall: 20s";
  ASSERT_NO_FATAL_FAILURE(Begin());
  const std::string host = AwaitHostAt("UP");
  const std::string other = HostOfBatch(3);
  ASSERT_FALSE(host.empty() || other.empty());
  const size_t before = feed().Events().size();
  OnHost(other, {"docker", "kill", Container(other)});

  EXPECT_EQ(AwaitEnd(), 5);
  EXPECT_EQ(StopsSince(before), 0);
  const std::string reason = Show()["reason"];
  std::cout << "PAUSED " << reason << "\n";
  EXPECT_FALSE(reason.empty());
  const json paused = MustLab({"evidence", "compare", kName}).Json();
  EXPECT_TRUE(paused["settings"]["equal"]) << paused["settings"];

  OnHost(other, {"docker", "start", Container(other)});
  WaitUntil(
      "the node to be back", [this] { return IsWhole(); }, Millis(90'000));
  EXPECT_EQ(Drover({"rollout", "resume", id()}).exit_code, 0);
  EXPECT_EQ(AwaitEnd(), 0);
  ExpectUpgraded({{MemberOn(other), 2}});
}

// OpenSearch would leave it alone for half an hour. The limit of a byte a second makes the copy
// hang, also after it is lifted: who waits has worked out by then how long.
TEST_F(LongHostFaultTest, ACopyThatHangsBeginsAnew) {
  rules_ = "recover_stall: 20s";
  ASSERT_NO_FATAL_FAILURE(Begin());
  ASSERT_FALSE(AwaitHostAt("SET_IMAGE").empty());
  Call("PUT", "/_cluster/settings", Speed("\"1b\""));
  Call("PUT", "/late?wait_for_active_shards=1",
       R"({"settings": {"number_of_shards": 1, "number_of_replicas": 1}})");
  Call("PUT", "/late/_doc/1?refresh=true", R"({"kept": true})");
  Call("POST", "/late/_flush", "{}");
  WaitUntil(
      "its copy to begin",
      [this] {
        const json recovering = Call("GET", "/_recovery?active_only=true", "");
        return recovering.contains("late");
      },
      Millis(120'000));
  Call("PUT", "/_cluster/settings", Speed("\"-1\""));
  Call("PUT", "/_cluster/settings", Speed("null"));

  EXPECT_FALSE(feed().Await("the copy to begin anew", Kind("recovery.retry")).is_null());
  EXPECT_FALSE(feed().Await("the member to be done", Step("DONE")).is_null());
  Call("DELETE", "/late", "");  // the documents of before are counted
  EXPECT_EQ(AwaitEnd(), 0);
  ExpectUpgraded();
}

}  // namespace
}  // namespace drover::lab
