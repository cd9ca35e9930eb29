// The whole running container against the one that Compose would create.
#include "agent/docker/container_fields.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class CompareTest : public HostTest {
 protected:
  CompareTest() {
    engine_.previewed = ContainerPreview{"stand-in"};
    running().created_at = clock_.now - Millis(3'600'000);
    Fields("{}", "{}");
    v1::InspectProject& inspect = *query_.mutable_inspect_project();
    inspect.set_project("lab");
    inspect.add_compared_services("os1");
    inspect.mutable_layer_rules()->add_ignored_paths("/tmp");
    inspect.mutable_layer_rules()->add_essential_paths("*/config");
    (*inspect.mutable_layer_rules()->mutable_startup_markers())["*/keystore"] = 200;
  }

  ContainerDetail& running() { return engine_.containers[0]; }
  void Fields(const std::string& now, const std::string& next) {
    running().fields = FieldsOf(nlohmann::json::parse(now));
    engine_.previewed->fields = FieldsOf(nlohmann::json::parse(next));
    engine_.previewed->fields[{"Name"}] = "0123456789ab_lab-os1-1";
  }
  // Written `seconds` after the container was created; its last start was at 3540.
  FileStat& File(const std::string& path, int seconds, FileChange change = FileChange::kAdded) {
    engine_.changes[path] = change;
    return engine_.files[{"c1", path}] = {196,
                                          running().created_at + std::chrono::seconds(seconds)};
  }
  v1::Service Service() { return verbs_->Answer(query_).project().services(0); }
  // A loss begins with "!".
  std::vector<std::string> Names() {
    const v1::Service service = Service();
    EXPECT_TRUE(service.has_comparison());
    EXPECT_THAT(service.comparison().gaps(), IsEmpty());
    std::vector<std::string> names;
    for (const auto& one : service.differences())
      names.push_back((one.loss() ? "!" : "") + one.name());
    return names;
  }

  v1::Query query_;
};

TEST_F(CompareTest, SpellingAndAssignedValuesAreNoDifference) {
  Fields(R"({"Config":{"Hostname":"c1","Env":["A=1","B=2"]},
             "HostConfig":{"Dns":[],"RestartPolicy":{"Name":""},"CapAdd":["A","B"]},
             "NetworkSettings":{"Networks":{"n":{"IPAddress":"192.0.2.2","Aliases":["c1"]}}}})",
         R"({"Config":{"Hostname":"stand-in","Env":["B=2","A=1"]},
             "HostConfig":{"Dns":null,"RestartPolicy":{"Name":"no"},"CapAdd":["B","A"]},
             "NetworkSettings":{"Networks":{"n":{"Aliases":["lab-os1-1"]}}}})");
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(CompareTest, AnyFieldIsComparedAndNoSecretLeavesTheHost) {
  Fields(R"({"Config":{"Env":["PIN=4711"],"Cmd":["hunter2"],"Labels":{"auth":"hunter2"}},
             "HostConfig":{"FutureField":"hunter2"}})",
         "{}");
  EXPECT_THAT(Names(),
              ElementsAre("Config.Cmd", "PIN", "Config.Labels.auth", "HostConfig.FutureField"));
  EXPECT_THAT(Service().DebugString(), AllOf(Not(HasSubstr("hunter2")), Not(HasSubstr("4711"))));
}

TEST_F(CompareTest, ANetworkOrRestartPolicySetByHandIsALossWithItsLine) {
  Fields(R"({"HostConfig":{"RestartPolicy":{"Name":"always"}},
             "NetworkSettings":{"Networks":{"shop":{"Aliases":["db"]}}}})",
         "{}");
  EXPECT_THAT(Names(), ElementsAre("!HostConfig.RestartPolicy.Name", "!Networks.shop"));
  EXPECT_THAT(Service().DebugString(),
              AllOf(HasSubstr("restart: always"), HasSubstr("{shop: {external: true}}")));
}

TEST_F(CompareTest, AnEphemeralPortIsLostUntilTheFilePinsIt) {
  const std::string any = R"({"HostConfig":{"PortBindings":{"9200/tcp":[{"HostPort":""}]}}})";
  running().ports = {{"0.0.0.0", 32768, 9200}};
  Fields(any, any);
  EXPECT_THAT(Service().comparison().lost_ports(), ElementsAre(32768));
  Fields(any, R"({"HostConfig":{"PortBindings":{"9200/tcp":[{"HostPort":"32768"}]}}})");
  EXPECT_THAT(Service().comparison().lost_ports(), IsEmpty());
  EXPECT_THAT(Names(), Not(Contains(HasSubstr("!"))));
}

TEST_F(CompareTest, WhatTheEntrypointWroteIsNoDifference) {
  File("/os/config/demo.pem", 2);
  File("/os/config/keystore", 5);
  File("/os/config/each-start.yml", 3541, FileChange::kChanged);
  File("/tmp/anything", 100);
  engine_.files[{"stand-in", "/os/config/chmod"}] =
      File("/os/config/chmod", -9, FileChange::kChanged);
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(CompareTest, ReportsPluginsThatWereAddedDuringStartup) {
  query_.mutable_inspect_project()->mutable_layer_rules()->add_essential_paths("*/plugins");
  File("/os/plugins/by-command", 3541).directory = true;
  File("/os/plugins/by-command/a.jar", 3541);
  File("/os/plugins/by-hand", 100).directory = true;
  File("/os/plugins/by-hand/a.cache", 3541);
  File("/os/plugins/by-hand/b.jar", 100);
  EXPECT_THAT(Service().comparison().added_at_startup(), ElementsAre("/os/plugins/by-command"));
}

TEST_F(CompareTest, FilesChangedByHandAreNamedUntilTheirCopyIsMounted) {
  File("/os/config/keystore", 5).bytes = 240;
  File("/os/config/stop.txt", 3541).whole_second = true;
  File("/os/notes", 100).directory = true;
  File("/os/notes/a", 100);
  EXPECT_THAT(Names(), ElementsAre("!/os/config/keystore", "!/os/config/stop.txt", "/os/notes"));
  folder_.Write("copy/stop.txt", std::string(196, 'x'));
  folder_.Write("copy/keystore", std::string(196, 'x'));
  engine_.previewed->mounts = {{"bind", "", folder_.At("copy"), "/os/config"}};
  EXPECT_THAT(Names(), ElementsAre("/os/config", "!/os/config/keystore", "/os/notes"));
}

TEST_F(CompareTest, AnIgnoredDirectoryCanHaveExceptions) {
  query_.mutable_inspect_project()->mutable_layer_rules()->add_ignored_paths("!*/index.latest");
  File("/tmp/other", 100);
  File("/tmp/snapshots", 100).directory = true;
  File("/tmp/snapshots/index.latest", 100);
  EXPECT_THAT(Names(), ElementsAre("/tmp/snapshots"));
}

TEST_F(CompareTest, AnOverrideFileThatCameLaterIsNamed) {
  folder_.Write("srv/lab/compose.override.yml", "services: {}\n");
  EXPECT_THAT(Names(), ElementsAre(folder_.At("srv/lab/compose.override.yml")));
}

TEST_F(CompareTest, TheDryRunGetsTheEditedVariablesAndThoseDerivedFromThem) {
  folder_.Write("srv/lab/compose.yaml", "services: {os1: {image: 'r:5000/os:${V}'}}\n");
  folder_.Write("srv/lab/.env", "# version\nV=2.17.1\nDATA=data-${V}\n");
  v1::WantedImage& wanted = *query_.mutable_inspect_project()->add_wanted_images();
  wanted.set_service("os1");
  wanted.set_image("r:5000/os:2.19.1");
  EXPECT_EQ(verbs_->Answer(query_).project().edits(0).line(), 2u);
  EXPECT_THAT(runner_.commands().back().environment,
              Contains(testing::Pair("DATA", "data-2.19.1")));
}

TEST_F(CompareTest, AVariableOfSomebodysShellIsNamedAndNotTakenForPwd) {
  folder_.Write("srv/lab/compose.yaml",
                std::string(kCompose) + "    volumes: ['${STORE:-$PWD}/data:/data']\n");
  folder_.Write("srv/lab/big/data/node", "");
  running().mounts = {{"bind", "", folder_.At("srv/lab/big/data"), "/data"}};
  EXPECT_THAT(Service().differences(0).fix(), AllOf(HasSubstr("STORE"), HasSubstr(".env")));
  EXPECT_THAT(runner_.commands().back().environment,
              Contains(testing::Pair("PWD", folder_.At("srv/lab"))));
}

TEST_F(CompareTest, AFailedDryRunAndAnUnreachableVolumeAreReported) {
  engine_.previewed = NotFound("none");
  running().mounts = {{"volume", "data", folder_.At("absent"), "/data"}};
  EXPECT_THAT(Service().comparison().gaps(), ElementsAre(HasSubstr("dry run of Compose")));
  EXPECT_TRUE(Service().comparison().unreachable_mounts().contains("/data"));
}

TEST_F(CompareTest, AHookContainerIsNotTheService) {
  AddContainer("hook", "os1", "r:5000/os:2.19.1", "exited");
  engine_.containers.back().labels.erase(kNumberLabel);
  EXPECT_EQ(Service().containers(), 1u);
  Status allowed = Internal("not asked");
  instead_ = [&](const std::string&) {
    if (engine_.guarded) allowed = engine_.guarded->may_start("hook");
    return CommandResult();
  };
  v1::StartOperation up = UpOrder();
  up.mutable_verb()->mutable_up_service()->mutable_kept()->set_image_id("sha256:old");
  EXPECT_EQ(Run(up).up_service().container_id(), "c1");
  EXPECT_TRUE(allowed.ok()) << allowed;
}

TEST_F(CompareTest, WhatPodmanAddsAtTheStartIsNoDifference) {
  const std::string started = R"({"Config":{"Env":["HOME=/a","HOSTNAME=c1"]},
      "HostConfig":{"Annotations":{"io.container.manager":"libpod",
        "org.opencontainers.image.stopSignal":"15","org.systemd.property.KillSignal":"15"}}})";
  Fields(started, "{}");
  EXPECT_THAT(Names(), IsEmpty());
  Fields(started, R"({"Config":{"Env":["HOME=/b"]}})");
  EXPECT_THAT(Names(), ElementsAre("HOME"));
  Fields(R"({"Config":{"Env":["HOME=/a"]}})", "{}");
  EXPECT_THAT(Names(), ElementsAre("HOME")) << "on Docker";
}

TEST_F(CompareTest, OnlyAnEngineWithTheFaultOfNestedMountsIsBlamedForAnUnreadableLayer) {
  File("/os/config/synonyms.txt", 1000);
  engine_.stat_result = Internal("openat run/docker.sock: no such device or address");
  for (const char* version : {"29.5.1", "29.6.0", "29.7.2", "29.8.1"}) {
    engine_.version = version;
    EXPECT_THAT(Service().comparison().gaps(),
                ElementsAre(AllOf(HasSubstr("no such device"), HasSubstr("install a newer"))))
        << version;
  }
  for (const char* version : {"28.5.1", "29.5.0", "29.8.2", "29.8.10"}) {
    engine_.version = version;
    EXPECT_THAT(Service().comparison().gaps(),
                ElementsAre(AllOf(HasSubstr("no such device"), Not(HasSubstr("install a newer")))))
        << version;
  }
}

TEST_F(CompareTest, JobsAreNamedOnlyIfTheProjectHasThemAndTheDryRunCreatesNothing) {
  instead_of_up_ = [] {
    return CommandResult{.exit_status = 1, .out = "", .err = "the extension is not ready"};
  };
  const auto created = std::exchange(engine_.previewed, NotFound("Compose created no container"));
  EXPECT_THAT(Service().comparison().gaps(), ElementsAre(Not(HasSubstr("scheduled jobs"))));
  folder_.Write("srv/lab/compose.yaml", std::string(kCompose) + "jobs:\n  report: {image: app}\n");
  EXPECT_THAT(Service().comparison().gaps(), ElementsAre(HasSubstr("scheduled jobs")));
  engine_.previewed = created;
  EXPECT_THAT(Service().comparison().gaps(), IsEmpty());
}

}  // namespace
}  // namespace drover::agent
