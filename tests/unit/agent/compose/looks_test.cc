// What a query learns beside the configuration: images, registries, variables, processes.
#include <sys/stat.h>

#include <cstdlib>

#include "agent/compose/inspection/find_processes.h"
#include "agent/compose/project/cli_credentials.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Looks : public HostTest {
 protected:
  v1::Project Ask() {
    inspect_.set_project("lab");
    v1::Query query;
    *query.mutable_inspect_project() = inspect_;
    const v1::QueryResult result = verbs_->Answer(query);
    EXPECT_FALSE(result.has_error()) << result.error().message();
    return result.project();
  }

  v1::InspectProject inspect_;
};

TEST_F(Looks, WhichPathsAreInAnImageIsAskedOnce) {
  engine_.images["r:5000/os:2.19.1"] = engine_.registry["r:5000/os:2.19.1"];
  engine_.contents["r:5000/os:2.19.1"] = {"/plugins/a", "/x"};
  inspect_.add_images("r:5000/os:2.19.1");
  for (const char* path : {"/plugins/a", "/plugins/b"}) inspect_.add_image_paths(path);
  for (int i = 0; i < 2; ++i) {
    const v1::Image image = Ask().images(0);
    EXPECT_EQ(image.error(), "");
    EXPECT_THAT(image.paths(), ElementsAre("/plugins/a"));
  }
  EXPECT_EQ(engine_.folders_read, 1);
  inspect_.add_image_paths("/x");
  EXPECT_THAT(Ask().images(0).paths(), ElementsAre("/plugins/a", "/x"));
}

TEST_F(Looks, AnImageIsPulledOnRequestAndPatternsMatchItsFiles) {
  engine_.contents["r:5000/os:2.19.1"] = {"/lib"};
  engine_.folders["r:5000/os:2.19.1 /lib"] = {"os-2.19.1.jar", "os-cli-2.19.1.jar"};
  inspect_.add_images("r:5000/os:2.19.1");
  for (const char* path : {"/lib", "/lib/os-[0-9]*.jar", "/opt/*"}) inspect_.add_image_paths(path);
  EXPECT_FALSE(Ask().images(0).present());
  inspect_.set_pull_images(true);
  const v1::Image image = Ask().images(0);
  EXPECT_EQ(image.error(), "");
  EXPECT_THAT(image.paths(), ElementsAre("/lib", "/lib/os-2.19.1.jar"));
}

TEST_F(Looks, WithoutARegistryTheTagsAreThoseOnTheHostAndThePolicyApplies) {
  v1::Query query;
  query.mutable_list_tags()->set_image("r:5000/os");
  const v1::ImageTags tags = verbs_->Answer(query).image_tags();
  EXPECT_THAT(tags.tags(), ElementsAre("2.17.1"));
  EXPECT_THAT(tags.no_registry(), HasSubstr("registry configuration"));
  query.mutable_list_tags()->set_image("other:5000/os");
  EXPECT_EQ(verbs_->Answer(query).error().code(), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
}

TEST_F(Looks, OnlyAnImageThatTheAgentPulledIsALeftoverUntilItsLastServiceReleasesIt) {
  const std::string image = "r:5000/os:2.19.1";
  v1::Query list;
  list.mutable_list_leftovers();
  engine_.images[image] = engine_.registry[image];
  Run(PullOrder());
  EXPECT_EQ(verbs_->Answer(list).leftovers().leftovers_size(), 0) << "the owner pulled it";
  engine_.images.erase(image);
  Run(PullOrder());
  EXPECT_EQ(verbs_->Answer(list).leftovers().leftovers().at(0).path(), image);
  engine_.images[image].id = "sha256:built-by-the-owner";
  EXPECT_EQ(verbs_->Answer(list).leftovers().leftovers_size(), 0);

  PulledImages pulled(&engine_, &clock_, folder_.At("pulled"));
  for (const std::string& one : {image, std::string("r:5000/os:2.17.1")}) {
    pulled.Add(one, engine_.images.at(one).id);
    for (const char* project : {"a", "b"}) pulled.Claim(project, "os", one);
  }
  ASSERT_EQ(pulled.ListUnused().size(), 2U) << "a container uses 2.17.1";
  for (const v1::Leftover& claim : pulled.ListUnused()) {
    EXPECT_TRUE(engine_.images.contains(image));
    EXPECT_TRUE(pulled.Release(claim).ok());
  }
  EXPECT_FALSE(engine_.images.contains(image));
}

TEST_F(Looks, TheLoginComesFromTheFileOrAHelperAndIsNeverQuoted) {
  PosixCommandRunner runner;
  const auto read = [&](const std::string& registry) {
    return ReadCliLogin(registry, runner, std::chrono::steady_clock::now() + Millis(20'000));
  };
  folder_.Write("no-docker-config/config.json", R"({"credHelpers": {"h:1": "test"}, "auths": {
      "https://index.docker.io/v1/": {"auth": "aHVi"}, "r:5000": {"auth": "eDp5"}}})");
  EXPECT_EQ(read("r:5000").value().authorization, "Basic eDp5");
  EXPECT_EQ(read(kDockerHubHost).value().authorization, "Basic aHVi");
  EXPECT_TRUE(read("r:500").value().empty());

  folder_.Write("bin/docker-credential-test",
                "#!/bin/sh\nread -r key; echo '{\"Username\":\"x\",\"Secret\":\"'$key'\"}'\n");
  ASSERT_EQ(::chmod(folder_.At("bin/docker-credential-test").c_str(), 0700), 0);
  const std::string path = std::getenv("PATH");
  ::setenv("PATH", folder_.At("bin").c_str(), 1);
  const StatusOr<RegistryLogin> login = read("h:1");
  ::setenv("PATH", path.c_str(), 1);
  EXPECT_EQ(login.value().authorization, BasicAuthorization("x", "h:1"));

  folder_.Write("no-docker-config/config.json", R"({"auths": {"r:5000": {"auth": "hunter2)");
  EXPECT_THAT(Message(read("r:5000").status()),
              AllOf(HasSubstr("not valid JSON"), Not(HasSubstr("hunter2"))));
}

TEST_F(Looks, TheRegistryIsAskedForWhatIsNotHere) {
  engine_.registry_digests.emplace("r:5000/os:2.19.1", Digest('b'));
  engine_.registry_digests.emplace("r:5000/os:9.9.9", NotFound("manifest unknown"));
  for (const char* tag : {"2.17.1", "2.19.1", "9.9.9", "8.8.8"}) {
    inspect_.add_images(std::string("r:5000/os:") + tag);
  }
  for (int i = 0; i < 2; ++i) {
    const v1::Project project = Ask();
    EXPECT_EQ(project.images(0).digest(), "");  // it is here
    EXPECT_EQ(project.images(1).digest(), Digest('b'));
    EXPECT_EQ(project.images(2).not_found(), "manifest unknown");
    EXPECT_EQ(project.images(3).digest() + project.images(3).not_found(), "");
  }
  EXPECT_EQ(engine_.registry_asked.size(), 3u);  // the answers hold for a while
}

TEST_F(Looks, WithALoginTheRegistryIsNotAskedWithoutIt) {
  folder_.Write("no-docker-config/config.json", R"({"auths":{"r:5000":{"auth":"eDp5"}}})");
  engine_.registry_digests.emplace("r:5000/os:2.19.1", NotFound("manifest unknown"));
  inspect_.add_images("r:5000/os:2.19.1");
  EXPECT_EQ(Ask().images(0).not_found(), "");
  EXPECT_THAT(engine_.registry_asked, IsEmpty());
}

TEST_F(Looks, SaysWhichVariablesAreSetAndNoValue) {
  for (const char* name : {"PASSWORD", "FROM_IMAGE", "NONE"}) inspect_.add_variable_names(name);
  v1::Project project = Ask();
  EXPECT_THAT(project.services(0).set_variables(), ElementsAre("PASSWORD"));
  EXPECT_THAT(project.services(0).environment(), IsEmpty());
  // Without a configuration the container tells.
  AddContainer("c2", "gone", "r:5000/os:2.17.1", "running");
  engine_.containers.back().labels[kConfigFilesLabel] = folder_.At("srv/lab/gone.yaml");
  project = Ask();
  EXPECT_EQ(project.services(0).name(), "gone");
  EXPECT_THAT(project.services(0).set_variables(), ElementsAre("FROM_IMAGE"));
}

TEST_F(Looks, AServiceWhoseFilesAreGoneIsNamedAndTheOthersAreAnswered) {
  AddContainer("d1", "dash", "r:5000/os:2.17.1", "running");
  engine_.containers.back().labels[kConfigFilesLabel] = folder_.At("srv/lab/gone.yaml");
  const v1::Project project = Ask();
  EXPECT_EQ(project.error(), "");
  ASSERT_EQ(project.services_size(), 2);
  EXPECT_THAT(project.services(0).error(), HasSubstr("gone.yaml, which no longer exists"));
  EXPECT_EQ(project.services(0).container().id(), "d1");
  EXPECT_EQ(project.services(1).error(), "");
  EXPECT_EQ(project.services(1).image(), "r:5000/os:2.17.1");
}

TEST_F(Looks, TellsAddressesAndWhatThePolicyAllowsNow) {
  engine_.containers[0].networks = {{"lab_default", "172.18.0.4"}, {"other", ""}};
  v1::HostReport report = verbs_->Report();
  EXPECT_THAT(report.projects(0).services(0).container().addresses(), ElementsAre("172.18.0.4"));
  EXPECT_THAT(report.policy_summary(1), HasSubstr("r:5000/*"));
  folder_.Write("policy.yaml", "project_roots: [" + folder_.path() + "/srv]\nimages: ['a/b']\n");
  EXPECT_THAT(verbs_->Report().policy_summary(1), HasSubstr("a/b"));
}

// docker/15: the member must not be down while Compose pulls what the prefetch did not bring.
TEST_F(Looks, PullsForThePlatformOfTheService) {
  folder_.Write("srv/lab/compose.yaml",
                "services: {os1: {image: 'r:5000/os:2.17.1', platform: '${P:-linux/amd64}'}}\n");
  ASSERT_EQ(Run(PullOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  folder_.Write("srv/lab/compose.yaml", kCompose);
  ASSERT_EQ(Run(PullOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  folder_.Write("srv/lab/.env", "DOCKER_DEFAULT_PLATFORM=linux/arm64\n");
  ASSERT_EQ(Run(PullOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_THAT(engine_.platforms, ElementsAre("linux/amd64", "", "linux/arm64"));
  folder_.Write("no-docker-config/config.json", R"({"auths":{"r:5000":{"auth":"eDp5"}}})");
  ASSERT_EQ(Run(PullOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(runner_.lines().back(), "docker pull --platform=linux/arm64 r:5000/os:2.19.1");
}

// docker/13: one file for all hosts; a container in the host's network has the host's name.
TEST_F(Looks, ANodeNamedAfterItsHostHasTheHostsName) {
  engine_.containers[0].hostname = "h7";
  instead_ = [](const std::string&) {
    return Printed(R"({"services":{"os1":{"image":"r:5000/os:2.17.1","network_mode":"host",)"
                   R"("environment":{"node.name":"$${HOSTNAME}"}}}})");
  };
  inspect_.add_environment_keys("node.name");
  EXPECT_EQ(Ask().services(0).environment().at("node.name"), "h7");
}

// docker/20: the Engine remembers 256 events, which health checks fill within a long stop.
TEST_F(Looks, AStopIsTimedByTheSignalAsItWasSent) {
  instead_ = [this](const std::string&) {
    engine_.Signal({"container", "kill", "c1", {{"signal", "15"}}, clock_.now + Millis(5'000)});
    engine_.containers[0].state = "exited";
    engine_.containers[0].exit_code = 143;
    engine_.containers[0].finished_at = clock_.now + Millis(25'000);
    clock_.now += Millis(26'000);
    return CommandResult();
  };
  const v1::OperationEnd end = Run(StopOrder());
  EXPECT_EQ(ToMillis(end.stop_service().took()), Millis(20'000));
  EXPECT_FALSE(end.stop_service().killed());
}

class ProcessSearch : public Looks {
 protected:
  void Process(int64_t pid, const std::string& container, const std::string& arguments) {
    folder_.Write("proc/" + std::to_string(pid) + "/cmdline", arguments);
    engine_.processes[container].push_back({pid, 1, "java"});
  }
  StatusOr<v1::FoundProcesses> Find(
      const std::string& text = "org.opensearch.bootstrap.OpenSearch") {
    return FindProcesses(&engine_, folder_.At("proc"), text, Millis(20'000));
  }
};

TEST_F(ProcessSearch, NamesEveryContainerWhoeverMadeIt) {
  ContainerDetail other;
  other.id = "x1";
  other.name = "by-hand";
  other.state = "running";
  engine_.containers.push_back(other);
  other.id = other.name = "stk_os.1.abc";
  other.labels = {{kStackLabel, "stk"}};
  engine_.containers.push_back(other);
  other.id = other.name = "idle";
  engine_.containers.push_back(other);
  const std::string node = std::string("java\0-Xmx1g\0org.opensearch.bootstrap.OpenSearch\0", 49);
  Process(11, "c1", "bash");
  Process(12, "c1", node);
  Process(13, "c1", node);
  Process(21, "x1", node);
  Process(31, "stk_os.1.abc", node);
  Process(41, "idle", "sleep");
  folder_.Write("proc/7/cmdline", node);  // in no container
  const auto found = Find();
  ASSERT_TRUE(found.ok()) << found.status();
  ASSERT_EQ(found->processes_size(), 3);
  EXPECT_EQ(found->processes(0).container_name(), "lab-os1-1");
  EXPECT_EQ(found->processes(0).project(), "lab");
  EXPECT_EQ(found->processes(0).service(), "os1");
  EXPECT_EQ(found->processes(1).container_name(), "by-hand");
  EXPECT_EQ(found->processes(1).project(), "");
  EXPECT_EQ(found->processes(2).stack(), "stk");
  EXPECT_THAT(found->DebugString(), Not(HasSubstr("Xmx")));
  // Only programs are looked for: an answer would help to guess what else arguments hold.
  EXPECT_EQ(Find("org.opensearch.bootstrap")->processes_size(), 0);
  for (const char* text : {"", "-Xmx1g", "password", "-Dpw=a.b.c", "a.b.c d"}) {
    EXPECT_EQ(Find(text).status().code(), StatusCode::kInvalidArgument) << text;
  }
  EXPECT_EQ(FindProcesses(&engine_, folder_.At("proc"), "java", Millis(0)).status().code(),
            StatusCode::kDeadlineExceeded);
}

TEST_F(ProcessSearch, WhereTheAgentDoesNotSeeThemItSaysSo) {
  engine_.processes["c1"] = {{11, 1, "java"}};
  EXPECT_THAT(Message(Find().status()), HasSubstr("--pid=host"));
  Process(12, "c1", "bash");
  folder_.Write("proc/11/cmdline", "bash");
  EXPECT_EQ(Find()->processes_size(), 0);
}

TEST_F(ProcessSearch, IsAQuery) {
  ComposeVerbs::Parts parts{&engine_, &compose_,           &policy_,
                            &clock_,  folder_.At("state"), Variables::Environment(),
                            Millis(1)};
  parts.proc = folder_.At("proc");
  verbs_ = std::make_unique<ComposeVerbs>(parts);
  Process(11, "c1", "java");
  v1::Query query;
  query.mutable_find_processes()->set_text("java");
  EXPECT_EQ(verbs_->Answer(query).found_processes().processes_size(), 1);
  EXPECT_EQ(verbs_->Answer(query).found_processes().projects_size(), 0);
  query.mutable_find_processes()->add_environment_keys("node.name");
  const v1::FoundProcesses found = verbs_->Answer(query).found_processes();
  ASSERT_EQ(found.projects_size(), 1);
  EXPECT_EQ(found.projects(0).name(), "lab");
  EXPECT_THAT(found.projects(0).services(0).environment(), testing::SizeIs(1));
}

}  // namespace
}  // namespace drover::agent
