// A rehearsal's container on its host: made, asked, removed in every ending.
#include "agent/compose/rehearsal/rehearsals.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "agent/compose/containers/settings_file.h"
#include "agent/compose/project/outcome.h"
#include "common/base/files.h"
#include "common/rpc/proto_time.h"
#include "tests/unit/agent/compose/fake_engine.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

constexpr char kImage[] = "r:5000/os:3.8.0";

// Its containers answer each request with `body`, and have the files of `image_files`.
class AnsweringEngine : public FakeEngine {
 public:
  StatusOr<std::unique_ptr<CommandStream>> OpenCommand(const std::string& id,
                                                       const std::vector<std::string>& command,
                                                       const CallLimits&) override {
    return std::make_unique<Stream>(this, id + ":" + command.back() + " ");
  }
  StatusOr<std::string> CreateContainer(const NewContainer& container) override {
    DROVER_ASSIGN_OR_RETURN(const std::string id, FakeEngine::CreateContainer(container));
    containers.back().mounts = container.mounts;
    copied[id] = image_files;
    return id;
  }

  std::vector<InlineFile> image_files;
  std::vector<std::string> calls;
  std::string body = "{}";

 private:
  struct Stream : CommandStream {
    Stream(AnsweringEngine* of, std::string to) : engine(of), target(std::move(to)) {}
    Status Write(const std::string& bytes, const CallLimits&) override {
      engine->calls.push_back(target + bytes.substr(0, bytes.find(" HTTP/")));
      return OkStatus();
    }
    StatusOr<std::string> Read(const CallLimits&) override {
      return "HTTP/1.1 201 Created\r\nContent-Length: " + std::to_string(engine->body.size()) +
             "\r\n\r\n" + engine->body;
    }
    AnsweringEngine* engine;
    std::string target;
  };
};

class RehearsalsTest : public testing::Test {
 protected:
  RehearsalsTest() {
    Allow("verbs: [Rehearse]");
    member_.id = "c1";
    member_.user = "1000:1000";
    member_.network_mode = "lab_default";
    member_.environment = {"node.name=os-1", "AWS_ACCESS_KEY_ID=key", "PASSWORD=x"};
    member_.mounts = {{"volume", "lab_data", "/v", "/usr/share/opensearch/data"},
                      {"bind", "", "/srv/snap", "/snap"},
                      {"tmpfs", "", "", "/tmp"}};
    member_.ulimits = {{"nofile", 65536, 65536}};
    Begin();
  }

  void Allow(const std::string& verbs) {
    folder_.Write("policy.yaml", "images: ['r:5000/*']\n" + verbs + "\n");
  }

  void Begin() {
    Rehearsals::Parts parts;
    parts.engine = &engine_;
    parts.policy = &policy_;
    parts.directory = folder_.At("rehearsal");
    parts.member = [this](const auto&, const auto&) { return member_; };
    parts.pull = [this](const auto&, const auto&, const StopRequest& stop) {
      if (pull_hangs_) {
        while (!stop.canceled) std::this_thread::yield();
        return Aborted("canceled");
      }
      return pull_result_;
    };
    parts.now = [this] { return now_; };
    rehearsals_ = std::make_unique<Rehearsals>(std::move(parts));
  }

  v1::Rehearse Step(const std::string& id = "ab12") {
    v1::Rehearse step;
    step.set_rehearsal_id(id);
    return step;
  }
  v1::Rehearse StartStep(const std::string& id = "ab12") {
    v1::Rehearse step = Step(id);
    v1::StartRehearsal& start = *step.mutable_start();
    start.set_project("lab");
    start.set_service("os1");
    start.set_image(kImage);
    (*start.mutable_environment())["discovery.type"] = "single-node";
    start.add_inherited_environment("AWS_*");
    start.add_left_out_mounts("/usr/share/opensearch/data");
    start.set_memory_bytes(1 << 30);
    start.set_port(9200);
    *start.mutable_lease() = ToDuration(Millis(60'000));
    return step;
  }
  StatusOr<v1::Rehearsed> Look(const std::string& id = "ab12") {
    v1::Rehearse step = Step(id);
    step.mutable_look();
    return rehearsals_->Answer(step);
  }
  StatusOr<v1::Rehearsed> CallIt(const std::string& path, const std::string& id = "ab12") {
    v1::Rehearse step = Step(id);
    step.mutable_call()->set_method("GET");
    step.mutable_call()->set_path(path);
    *step.mutable_call()->mutable_timeout() = ToDuration(Millis(1'000));
    return rehearsals_->Answer(step);
  }
  Status End(bool keep = false) {
    v1::Rehearse step = Step();
    step.mutable_end()->set_keep(keep);
    return rehearsals_->Answer(step).status();
  }
  // Looks until the container is prepared; its state then.
  v1::Rehearsal Prepared() {
    for (;;) {
      const auto seen = Look();
      if (!seen.ok()) {
        ADD_FAILURE() << seen.status();
        return {};
      }
      if (seen->rehearsal().state() != v1::REHEARSAL_STATE_PREPARING) return seen->rehearsal();
      std::this_thread::yield();
    }
  }
  void Run() { Run(StartStep()); }
  void Run(const v1::Rehearse& step) {
    const auto started = rehearsals_->Answer(step);
    ASSERT_TRUE(started.ok()) << started.status();
    ASSERT_EQ(Prepared().state(), v1::REHEARSAL_STATE_RUNNING);
  }

  TempFolder folder_;
  AnsweringEngine engine_;
  PolicyFile policy_{folder_.At("policy.yaml"), geteuid()};
  ContainerDetail member_;
  SteadyTime now_ = std::chrono::steady_clock::now();
  std::atomic<bool> pull_hangs_{false};
  Status pull_result_;
  std::unique_ptr<Rehearsals> rehearsals_;
};

TEST_F(RehearsalsTest, IsMadeAfterTheMemberWithoutItsDataAndReadOnly) {
  Run();
  ASSERT_EQ(engine_.made.size(), 1U);
  const NewContainer& made = engine_.made[0];
  EXPECT_EQ(made.name, "drover-rehearsal-ab12");
  EXPECT_EQ(made.image, kImage);
  EXPECT_EQ(made.user, "1000:1000");
  EXPECT_EQ(made.network, "lab_default");
  EXPECT_EQ(made.memory_bytes, 1U << 30);
  EXPECT_THAT(made.environment,
              UnorderedElementsAre("discovery.type=single-node", "AWS_ACCESS_KEY_ID=key"));
  EXPECT_EQ(made.labels.at(kRehearsalLabel), "ab12");
  ASSERT_EQ(made.mounts.size(), 1U);
  EXPECT_EQ(made.mounts[0].destination, "/snap");
  ASSERT_EQ(made.ulimits.size(), 1U);
}

TEST_F(RehearsalsTest, StaysOutOfTheHostsOwnNetwork) {
  member_.network_mode = "host";
  EXPECT_EQ(MadeAfter(member_, "ab12", StartStep().start()).network, "bridge");
}

TEST_F(RehearsalsTest, NothingBeginsThatThePolicyDoesNotAllow) {
  Allow("verbs: [UpService]");
  const auto verb = rehearsals_->Answer(StartStep());
  EXPECT_EQ(verb.status().code(), StatusCode::kPermissionDenied);
  EXPECT_THAT(Message(verb.status()), HasSubstr("Rehearse"));
  Allow("verbs: all");
  v1::Rehearse other = StartStep();
  other.mutable_start()->set_image("docker.io/library/alpine:3");
  EXPECT_EQ(rehearsals_->Answer(other).status().code(), StatusCode::kPermissionDenied);
  v1::Rehearse odd = StartStep();
  (*odd.mutable_start()->mutable_environment())["A B"] = "c";
  EXPECT_EQ(rehearsals_->Answer(odd).status().code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(rehearsals_->Answer(StartStep("../x")).status().code(), StatusCode::kInvalidArgument);
  EXPECT_THAT(engine_.made, IsEmpty());
}

TEST_F(RehearsalsTest, ForwardsRequestsToItsOwnContainerAlone) {
  Run();
  const auto answer = CallIt("/_cluster/health?x=1");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(answer->answer().status(), 201U);
  EXPECT_THAT(engine_.calls, ElementsAre("made-1:9200 GET /_cluster/health?x=1"));
  EXPECT_EQ(ToOperationError(CallIt("/", "other").status()).code(),
            v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE);
  EXPECT_FALSE(CallIt("/ HTTP/1.1\r\nHost: x").ok());
  engine_.containers.clear();
  EXPECT_EQ(ToOperationError(CallIt("/").status()).code(),
            v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE);
  EXPECT_EQ(engine_.calls.size(), 1U);
}

TEST_F(RehearsalsTest, AtItsEndNothingIsLeft) {
  Run();
  EXPECT_TRUE(End().ok());
  EXPECT_THAT(engine_.containers, IsEmpty());
  EXPECT_FALSE(Look().ok());
  EXPECT_TRUE(End().ok()) << "sent again it is no error";
}

TEST_F(RehearsalsTest, APullIsBrokenOff) {
  pull_hangs_ = true;
  ASSERT_TRUE(rehearsals_->Answer(StartStep()).ok());
  EXPECT_EQ(Look()->rehearsal().state(), v1::REHEARSAL_STATE_PREPARING);
  EXPECT_TRUE(End().ok());
  EXPECT_THAT(engine_.made, IsEmpty());
}

TEST_F(RehearsalsTest, AnImageThatIsMissingIsSaid) {
  pull_result_ = VerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND, "there is no such image");
  ASSERT_TRUE(rehearsals_->Answer(StartStep()).ok());
  const v1::Rehearsal seen = Prepared();
  EXPECT_EQ(seen.state(), v1::REHEARSAL_STATE_ENDED);
  EXPECT_EQ(seen.error().code(), v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND);
}

TEST_F(RehearsalsTest, ANodeThatEndsSaysWhatItSaid) {
  Run();
  engine_.containers.back().state = "exited";
  engine_.containers.back().exit_code = 78;
  engine_.log = "started\nfatal: no\n";
  const auto seen = Look();
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_EQ(seen->rehearsal().state(), v1::REHEARSAL_STATE_ENDED);
  EXPECT_EQ(seen->rehearsal().exit_code(), 78);
  EXPECT_THAT(seen->rehearsal().log(), ElementsAre("started", "fatal: no"));
}

TEST_F(RehearsalsTest, ANodeThatHangsAfterAFatalErrorHasEnded) {
  Run();
  engine_.log =
      "[2027-01-01T00:00:00,000][ERROR][o.o.b.OpenSearchUncaughtExceptionHandler] [n] uncaught "
      "exception in thread [main]\norg.opensearch.bootstrap.StartupException: "
      "SettingsException[unknown setting [a.b]]\n";
  const v1::Rehearsal seen = Prepared();
  EXPECT_EQ(seen.exit_code(), -1);
  EXPECT_THAT(seen.log(), testing::Contains(HasSubstr("unknown setting")));
}

TEST_F(RehearsalsTest, WithoutItsControllerItIsRemoved) {
  Run();
  now_ += Millis(59'000);
  rehearsals_->Tend();
  EXPECT_TRUE(Look().ok()) << "and the lease is extended";
  now_ += Millis(59'000);
  rehearsals_->Tend();
  EXPECT_EQ(engine_.containers.size(), 1U);
  now_ += Millis(2'000);
  rehearsals_->Tend();
  EXPECT_THAT(engine_.containers, IsEmpty());
}

TEST_F(RehearsalsTest, AnAgentThatStartsRemovesWhatWasLeft) {
  Run();
  EXPECT_TRUE(End(/*keep=*/true).ok());
  now_ += Millis(3'600'000);
  rehearsals_->Tend();
  EXPECT_EQ(engine_.containers.size(), 1U) << "kept without a lease";
  Begin();
  EXPECT_EQ(engine_.containers.size(), 1U) << "and at an orderly stop";
  engine_.down = Unavailable("the Engine starts");
  rehearsals_->Tend();
  engine_.down = OkStatus();
  rehearsals_->Tend();
  EXPECT_THAT(engine_.containers, IsEmpty());
}

TEST_F(RehearsalsTest, OneAtATimeButOneThatIsKeptMakesRoom) {
  Run();
  EXPECT_TRUE(rehearsals_->Answer(StartStep()).ok()) << "the same one again";
  EXPECT_EQ(engine_.made.size(), 1U);
  const auto second = rehearsals_->Answer(StartStep("cd34"));
  EXPECT_EQ(second.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(second.status()), HasSubstr("ab12"));
  EXPECT_TRUE(End(/*keep=*/true).ok());
  EXPECT_TRUE(rehearsals_->Answer(StartStep("cd34")).ok());
  rehearsals_.reset();
  EXPECT_THAT(engine_.containers, IsEmpty());
}

TEST_F(RehearsalsTest, GetsNoNetworkAndItsSettingsInEachFileThatTheNodeMayRead) {
  member_.mounts.push_back({"bind", "", "/srv/node.yml", "/etc/search/opensearch.yml"});
  engine_.image_files = {
      {"/etc/search/opensearch.yml", "discovery: {seed_hosts: [os-1]}\nAWS_REGION: north\n"},
      {"/baked/opensearch.yml", ""}};
  engine_.copied[member_.id] = {{"/generated/opensearch.yml", "cluster.name: live"}};
  v1::Rehearse step = StartStep();
  step.mutable_start()->set_no_network(true);
  v1::RehearsalSettings& settings = *step.mutable_start()->mutable_settings();
  for (const std::string directory : {"/baked", "/generated", "/absent"})
    settings.add_paths(directory + "/opensearch.yml");
  (*settings.mutable_values())["discovery.type"] = "single-node";
  Run(step);
  EXPECT_EQ(engine_.containers.size(), 1U);
  const NewContainer& made = engine_.made.back();
  EXPECT_EQ(made.network, "none");
  const std::string own = "discovery.type: single-node\n";
  EXPECT_THAT(made.files, ElementsAre(InlineFile{"/baked/opensearch.yml", own},
                                      InlineFile{"/generated/opensearch.yml", own}));
  ASSERT_EQ(made.mounts.size(), 2U);
  EXPECT_EQ(made.mounts[1].destination, "/etc/search/opensearch.yml");
  EXPECT_EQ(ReadFile(made.mounts[1].source).value_or(""), "AWS_REGION: north\n" + own);
}

TEST(RehearsalSettingsTest, ACopyKeepsTheOtherSettingsHoweverTheyAreNested) {
  v1::StartRehearsal order;
  order.mutable_copy();
  (*order.mutable_settings()->mutable_values())["network.host"] = "127.0.0.1";
  (*order.mutable_settings()->mutable_values())["plugins.security.disabled"] = "";
  EXPECT_EQ(WithSettings("network:\n  host: 0.0.0.0\nplugins.security: {disabled: false}\n"
                         "node: {name: '${NAME}', roles: [data]}\n",
                         order),
            "node.name: ${NAME}\nnode.roles: [data]\nnetwork.host: 127.0.0.1\n");
  for (const char* broken : {"a: [", "text", "a: &a {b: *a}"})
    EXPECT_EQ(WithSettings(broken, order), std::nullopt) << broken;
}

TEST_F(RehearsalsTest, ANodeThatKeepsTlsOnHasEnded) {
  Run();
  engine_.log = "io.netty.handler.ssl.NotSslRecordException: not an SSL/TLS record\n";
  EXPECT_THAT(Prepared().error().message(), HasSubstr("keeps TLS on"));
}

TEST_F(RehearsalsTest, LeavesTheContainerOfAnotherAgent) {
  Run();
  ContainerDetail other = engine_.containers.back();
  other.id = "other";
  other.labels[kRehearsalOwnerLabel] = "/another/state";
  engine_.containers.push_back(other);
  EXPECT_TRUE(End().ok());
  ASSERT_EQ(engine_.containers.size(), 1U);
  EXPECT_EQ(engine_.containers[0].id, "other");
}

TEST_F(RehearsalsTest, ALongAnswerComesInPartsIfTheControllerAsksForThat) {
  Run();
  engine_.body = std::string(1 << 20, 'a') + "rest";
  EXPECT_EQ(CallIt("/").status().code(), StatusCode::kResourceExhausted);
  v1::Rehearse step = Step();
  step.mutable_call()->set_method("GET");
  step.mutable_call()->set_path("/");
  step.mutable_call()->set_max_bytes(2 << 20);
  const v1::RehearsalAnswer first = rehearsals_->Answer(step).value().answer();
  step.mutable_call()->set_offset(first.body().size());
  const v1::RehearsalAnswer second = rehearsals_->Answer(step).value().answer();
  EXPECT_TRUE(first.more() && !second.more());
  EXPECT_EQ(second.body(), "rest");
  EXPECT_EQ(engine_.calls.size(), 2U) << "a part does not repeat the request";
}

TEST_F(RehearsalsTest, AKeptOneIsReportedUntilItsContainerIsRemoved) {
  const auto reported = [this] {
    v1::HostReport report;
    rehearsals_->AddKept(&report);
    return report.kept_rehearsal().rehearsal_id();
  };
  Run();
  EXPECT_EQ(reported(), "");
  ASSERT_TRUE(End(/*keep=*/true).ok());
  EXPECT_TRUE(rehearsals_->Tend());
  EXPECT_FALSE(rehearsals_->Tend());
  EXPECT_EQ(reported(), "ab12");
  engine_.containers.clear();
  rehearsals_->Tend();
  EXPECT_EQ(reported(), "");
}

}  // namespace
}  // namespace drover::agent
