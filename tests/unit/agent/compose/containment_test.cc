// Neither a project's files nor its containers let Compose change more than it is asked to.
#include <sys/mman.h>

#include "agent/compose/project/compose_environment.h"
#include "agent/volumes/descriptor.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class ContainmentTest : public HostTest {
 protected:
  ContainmentTest() { engine_.previewed = ContainerPreview{"stand-in"}; }

  // The service `app`, started with these entries and values.
  void AddNeighbor(const std::string& entries, const std::vector<std::string>& values) {
    folder_.Write("srv/lab/compose.yaml",
                  std::string(kCompose) + "  app: {image: app, environment: [" + entries + "]}\n");
    AddContainer("a1", "app", "app", "running");
    engine_.containers.back().environment = values;
  }

  std::vector<std::string> Gaps() {
    v1::Query query;
    query.mutable_inspect_project()->set_project("lab");
    query.mutable_inspect_project()->add_compared_services("os1");
    const v1::QueryResult result = verbs_->Answer(query);
    for (const v1::Service& service : result.project().services()) {
      if (!service.has_comparison()) continue;
      return {service.comparison().gaps().begin(), service.comparison().gaps().end()};
    }
    return {"not compared"};
  }

  Variables::Environment LastEnvironment() const {
    const Command command = runner_.commands().back();
    return {command.environment.begin(), command.environment.end()};
  }
};

TEST_F(ContainmentTest, NoContainerConfiguresCompose) {
  std::string entries;
  std::vector<std::string> values;
  for (const std::string name :
       {"DOCKER_CONTEXT", "DOCKER_TLS_VERIFY", "DOCKER_API_VERSION", "COMPOSE_REMOVE_ORPHANS",
        "COMPOSE_ENV_FILES", "LD_PRELOAD", "PATH", "PYTHONPATH", "https_proxy", "DOCKER_TAG"}) {
    entries += name + ",";
    values.push_back(name + "=theirs");
  }
  AddNeighbor(entries, values);
  EXPECT_THAT(Gaps(), IsEmpty());
  Variables::Environment taken = LastEnvironment();
  std::erase_if(taken, [](const auto& entry) { return entry.second != "theirs"; });
  EXPECT_THAT(taken, ElementsAre(Pair("DOCKER_TAG", "theirs")));
  EXPECT_EQ(LastEnvironment().at("DOCKER_HOST"), "unix://" + folder_.At("state/engine-0.sock"));
}

TEST_F(ContainmentTest, FilesThatUseDockerHostDoNotGetTheGuardsPath) {
  AddNeighbor("'DOCKER_HOST=${DOCKER_HOST:-unix:///run/x.sock}'", {"DOCKER_HOST=tcp://proxy"});
  EXPECT_THAT(Gaps(), IsEmpty());
  EXPECT_FALSE(LastEnvironment().contains("DOCKER_HOST"));
  EXPECT_THAT(runner_.lines().back(),
              testing::StartsWith("docker --host unix://" + folder_.At("state/engine-0.sock") +
                                  " compose "));
  EXPECT_THAT(runner_.commands().back().hidden_paths, Contains("/run/x.sock"));
}

TEST_F(ContainmentTest, TheAgentPassesOnOnlyAllowedVariables) {
  setenv("COMPOSE_FILE", "other.yaml", 1);
  setenv("AWS_PROFILE", "registry", 1);
  Gaps();
  unsetenv("COMPOSE_FILE");
  unsetenv("AWS_PROFILE");
  EXPECT_FALSE(LastEnvironment().contains("COMPOSE_FILE"));
  EXPECT_THAT(LastEnvironment(), Contains(Pair("AWS_PROFILE", "registry")));
}

// Variables as from `Environment=` in the agent's unit.
class AgentVariablesTest : public ContainmentTest {
 protected:
  AgentVariablesTest() {
    for (const char* name : kNames) setenv(name, "unit", 1);
    folder_.Write("srv/lab/compose.yaml",
                  "services:\n  os1:\n    image: os:${OS_TAG:-1}\n"
                  "    environment: ['A=-Xmx${OS_HEAP} $OS_INDIRECT', OS_BARE, DOCKER_TAG,\n"
                  "                  DOCKER_CONTEXT, COMPOSE_FILE, 'B=${BUILDX_BUILDER}']\n");
    folder_.Write("srv/lab/.env", "OS_INDIRECT=${OS_IN_ENV_FILE}\n");
  }
  ~AgentVariablesTest() override {
    for (const char* name : kNames) unsetenv(name);
  }

  std::vector<std::string> PassedOn() const {
    std::vector<std::string> names;
    for (const auto& [name, value] : LastEnvironment()) {
      if (value == "unit") names.push_back(name);
    }
    return names;
  }

  static constexpr const char* kNames[] = {
      "OS_TAG",         "OS_HEAP",      "OS_BARE",       "OS_IN_ENV_FILE", "DOCKER_TAG",  // used
      "OS_UNUSED",      "OS_HEA",       "S_HEAP",                                         // unused
      "DOCKER_CONTEXT", "COMPOSE_FILE", "BUILDX_BUILDER"};  // reserved
};

TEST_F(AgentVariablesTest, ComposeGetsThoseThatTheFilesUseUnlessReserved) {
  Gaps();
  EXPECT_THAT(PassedOn(),
              ElementsAre("DOCKER_TAG", "OS_BARE", "OS_HEAP", "OS_IN_ENV_FILE", "OS_TAG"));
  ASSERT_TRUE(compose_.Pull("os", "", {}).ok());
  EXPECT_THAT(PassedOn(), IsEmpty());
}

TEST_F(AgentVariablesTest, TheAgentResolvesTheFilesWithTheSameValues) {
  ProjectPlace place;
  place.working_dir = folder_.At("srv/lab");
  place.files = {folder_.At("srv/lab/compose.yaml")};
  const StatusOr<ProjectFiles> files = LoadProjectFiles(place, InheritedEnvironment());
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_EQ(ResolveImage(*files, "os1").value_or(""), "os:unit");
}

// ProjectCatalog::Foresee gives Compose such a file, and later operations use that result.
TEST_F(AgentVariablesTest, TheyReachComposeForAFileInMemoryToo) {
  const Descriptor file(memfd_create("compose", MFD_CLOEXEC));
  ProjectPlace place;
  place.working_dir = folder_.At("srv/lab");
  place.files = {"/proc/self/fd/" + std::to_string(file.get())};
  ASSERT_TRUE(compose_.Config(place, {}, {}).ok());
  EXPECT_THAT(PassedOn(), Contains("OS_HEAP"));
  EXPECT_FALSE(LastEnvironment().contains("DOCKER_CONTEXT"));
}

TEST_F(ContainmentTest, AReservedVariableThatTheNodeNeedsIsNamed) {
  folder_.Write("srv/lab/compose.yaml",
                "services: {os1: {image: os, environment: ['A=${DOCKER_HOST:-a}', LD_PRELOAD]}}\n");
  engine_.containers[0].environment = {"A=a"};
  EXPECT_THAT(Gaps(), IsEmpty());
  folder_.Write("srv/lab/.env", "LD_PRELOAD=/x.so\n");
  engine_.containers[0].environment = {"A=b", "LD_PRELOAD=/x.so"};
  EXPECT_THAT(Gaps(), ElementsAre(HasSubstr("os1 needs DOCKER_HOST and LD_PRELOAD")));
  EXPECT_THAT(LastEnvironment(), Contains(Pair("LD_PRELOAD", "")));
}

TEST_F(ContainmentTest, AServiceThatIsRecreatedWithTheNodeNeedsItsVariablesToo) {
  AddNeighbor("DOCKER_HOST", {"DOCKER_HOST=tcp://proxy"});
  config_patch_["app"]["network_mode"] = "service:os1";
  EXPECT_THAT(Gaps(), ElementsAre(HasSubstr("app needs DOCKER_HOST")));
}

TEST_F(ContainmentTest, ADryRunThatEscapedOrTriedToIsAFault) {
  ASSERT_THAT(Gaps(), IsEmpty());
  engine_.guard_used = false;
  EXPECT_THAT(Gaps(), ElementsAre(HasSubstr("sent no request")));
  engine_.guard_used = true;
  instead_of_up_ = [this] {
    engine_.refusal = FailedPrecondition("tried to stop app");
    return CommandResult();
  };
  EXPECT_THAT(Gaps(), ElementsAre("tried to stop app"));
  instead_of_up_ = [this] {
    engine_.containers[0].id = "c2";
    return CommandResult();
  };
  EXPECT_THAT(Gaps(), ElementsAre(HasSubstr("was replaced during the dry run")));
}

TEST_F(ContainmentTest, StopAndUpAreLimitedToTheirService) {
  ASSERT_THAT(Gaps(), IsEmpty());
  instead_ = [this](const std::string&) {
    EXPECT_THAT(engine_.guarded.value_or(GuardRules()).labels,
                ElementsAre(Pair(kProjectLabel, "lab"), Pair(kServiceLabel, "os1")));
    EXPECT_EQ(LastEnvironment().at("DOCKER_HOST"),
              "unix://" + engine_.guarded.value_or(GuardRules()).socket_path);
    engine_.refusal = FailedPrecondition("tried to stop app");
    return CommandResult();
  };
  EXPECT_EQ(Run(StopOrder()).error().message(), "tried to stop app");
  EXPECT_EQ(Run(UpOrder()).error().message(), "tried to stop app");
}

TEST_F(ContainmentTest, AProviderIsRefusedBeforeComposeCouldRunIt) {
  config_patch_["os1"]["provider"]["type"] = "program";
  EXPECT_THAT(Gaps(), ElementsAre(HasSubstr("`provider`")));
  v1::StartOperation stop = StopOrder();
  stop.mutable_verb()->mutable_stop_service()->mutable_kept();
  EXPECT_THAT(Run(stop).error().message(), HasSubstr("`provider`"));
  EXPECT_THAT(Run(UpOrder()).error().message(), HasSubstr("`provider`"));
  EXPECT_EQ(Called("up") + Called("stop"), 0U);
}

TEST(HostProgram, DependenciesCountForModelsButNotForProviders) {
  const auto config = ParseComposeConfig(R"({"services":{
      "a":{"depends_on":{"db":{}}}, "db":{"provider":{"type":"program"}},
      "b":{"depends_on":{"c":{}}}, "c":{"depends_on":{"b":{},"d":{}}}, "d":{"models":{"m":null}}}})",
                                         "p");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->services.at("a").host_program, "");
  EXPECT_EQ(config->services.at("b").host_program, "models");
}

}  // namespace
}  // namespace drover::agent
