#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "agent/compose/project/discovery.h"
#include "agent/compose/project/service_settings.h"
#include "agent/local/directory_report.h"
#include "agent/local/node_services.h"
#include "agent/local/takeover.h"
#include "common/base/files.h"
#include "tests/support/temp_folder.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class LocalAgentTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text = "services: {}\n") {
    std::string path = root_.File(name);
    fs::create_directories(fs::path(path).parent_path());
    EXPECT_TRUE(WriteFileAtomically(path, text).ok());
    return path;
  }

  // A running OpenSearch container, started with `file` in that file's directory.
  ContainerSummary& AddNode(const std::string& project, const std::string& file) {
    nodes_.insert(project + "-1");
    return containers_.emplace_back(
        ContainerSummary{"id",
                         project + "-1",
                         "opensearchproject/opensearch:2",
                         "",
                         "running",
                         {{kProjectLabel, project},
                          {kServiceLabel, "search"},
                          {kNumberLabel, "1"},
                          {kWorkingDirLabel, fs::path(file).parent_path()},
                          {kConfigFilesLabel, file}}});
  }

  DirectoryReport Report(const std::string& name) {
    return ReportDirectory(fs::canonical(root_.path() + "/" + name), containers_, nodes_);
  }

  std::vector<std::string> Chosen(const std::string& name) {
    const DirectoryReport report = Report(name);
    std::vector<std::string> names;
    for (const ContainerSummary& container : report.containers) {
      if (report.problem.empty()) names.push_back(container.name);
    }
    return names;
  }

  testing::TempFolder root_;
  std::vector<ContainerSummary> containers_;
  std::set<std::string> nodes_;
};

TEST_F(LocalAgentTest, AHostsProjectsAreThoseWithARunningOrStoppedNode) {
  AddNode("vendor", Write("vendor/compose.yml")).image = "example/product:1";
  AddNode("stopped", Write("stopped/compose.yml")).state = "exited";
  AddNode("web", Write("web/compose.yml")).image = "nginx";
  AddNode("plain", Write("plain/compose.yml")).labels.clear();
  const auto named = [](const char* name) {
    return ::testing::Field(&ContainerSummary::name, name);
  };
  EXPECT_THAT(ProjectsWithNodes(containers_, {"vendor-1", "plain-1"}),
              ElementsAre(named("vendor-1"), named("stopped-1")));
}

TEST_F(LocalAgentTest, ADirectoryOrFileMeansItsOwnProject) {
  AddNode("shop", Write("shop/search.yml"));
  AddNode("copy", Write("shop/copy/compose.yaml"));
  AddNode("shop2", Write("shop2/compose.yaml"));
  EXPECT_THAT(Chosen("shop"), ElementsAre("shop-1"));
  EXPECT_THAT(Chosen("shop/search.yml"), ElementsAre("shop-1"));
  EXPECT_THAT(Chosen("shop/copy"), ElementsAre("copy-1"));
}

TEST_F(LocalAgentTest, FindsAProjectThatWasStartedThroughASymlink) {
  Write("releases/7/compose.yaml");
  fs::create_directory_symlink("releases/7", root_.File("current"));
  AddNode("shop", root_.File("current/compose.yaml"));
  EXPECT_THAT(Chosen("releases/7"), ElementsAre("shop-1"));
}

TEST_F(LocalAgentTest, FindsAProjectInASubdirectoryButNotFromASystemDirectory) {
  AddNode("shop", Write("repo/deploy/docker/compose.yaml"));
  EXPECT_THAT(Chosen("repo"), ElementsAre("shop-1"));
  EXPECT_THAT(ReportDirectory("/", containers_, nodes_).containers, IsEmpty());
}

TEST_F(LocalAgentTest, AStoppedProjectIsNotReplacedByOneBelowIt) {
  const std::string file = Write("shop/compose.yaml");
  AddNode("test", Write("shop/test/compose.yaml"));
  EXPECT_THAT(Report("shop").problem, HasSubstr("no container was started"));
  AddNode("shop", file).state = "exited";
  nodes_.erase("shop-1");
  EXPECT_THAT(Report("shop").problem, HasSubstr("not running: search"));
  ASSERT_EQ(Report("shop").containers.size(), 1U);
  EXPECT_EQ(Report("shop").containers.front().name, "shop-1");
}

TEST_F(LocalAgentTest, GraylogsDataNodeIsRefused) {
  AddNode("logs", Write("logs/compose.yaml")).image = "graylog/graylog-datanode:6.1";
  EXPECT_THAT(Report("logs").problem, HasSubstr("Upgrade it together with Graylog"));
}

TEST_F(LocalAgentTest, AMovedProjectIsToBeLinked) {
  AddNode("shop", Write("shop/compose.yaml"));
  std::filesystem::rename(root_.File("shop"), root_.File("renamed"));
  EXPECT_THAT(Report("renamed").problem,
              HasSubstr("ln -sT " + root_.File("renamed") + " " + root_.File("shop")));
}

TEST_F(LocalAgentTest, ElasticsearchIsNotAwaited) {
  AddNode("shop", Write("shop/compose.yaml")).image = "vendor/elasticsearch-oss:7.10.2";
  nodes_.clear();
  EXPECT_THAT(Report("shop").problem,
              AllOf(HasSubstr("search is Elasticsearch"), HasSubstr("does not migrate")));
}

TEST_F(LocalAgentTest, RecognizesNodesAndTheirSettingsInTheFiles) {
  const std::string variables = Write("shop/node.env", "# a=b\nnode.attr.rack=1\n");
  const std::string file = Write("shop/compose.yaml", R"(x-node: &node
  image: opensearchproject/opensearch:2
  environment:
    cluster.name: shop
services:
  one: {<<: *node, env_file: node.env}
  two: *node
  alone: {build: ., environment: [discovery.type=single-node]}
  setup: {<<: *node, command: chown -R 1000 data}
  other: {image: "elasticsearch:7", environment: [discovery.type=single-node]}
  dashboards: {image: "opensearchproject/opensearch-dashboards:2"}
)");
  const auto files = LoadProjectFiles(DefaultPlace(root_.File("shop"), {}), {});
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_EQ(ClusterOfService(*files, "one"), "cluster shop");
  EXPECT_EQ(ClusterOfService(*files, "two"), "cluster shop");
  EXPECT_EQ(ClusterOfService(*files, "alone"), "node alone");
  for (const char* service : {"setup", "other", "dashboards"})
    EXPECT_FALSE(ClusterOfService(*files, service)) << service;
  WrittenSettings settings = SettingsOfService(*files, "one");
  EXPECT_EQ(settings["cluster.name"].location, file + ":4");
  EXPECT_EQ(settings["node.attr.rack"].location, variables + ":2");
}

TEST(WhyDownTest, ANodeThatHangsOrLoopsIsDown) {
  ContainerDetail node;
  node.state = "running";
  EXPECT_FALSE(WhyDown(node, {}, Time{}));
  EXPECT_THAT(WhyDown(node, {.fatal_error = true, .root_cause = "a typo"}, Time{}).value().text,
              AllOf(HasSubstr("hangs"), HasSubstr("a typo")));
  node.restart_count = 1;
  EXPECT_TRUE(WhyDown(node, {.last_exit_code = 1}, Time{}).value().failed);
  EXPECT_FALSE(WhyDown(node, {.started = true, .last_exit_code = 1}, Time{}));
  node.state = "exited";
  EXPECT_FALSE(WhyDown(node, {.last_exit_code = 143}, Time{}).value().failed);
}

TEST_F(LocalAgentTest, AWrongDirectoryNamesWhereOpenSearchRuns) {
  Write("other/notes.txt");
  AddNode("shop", Write("shop/compose.yaml"));
  AddNode("plain", "").labels.clear();
  EXPECT_THAT(Report("other").problem,
              AllOf(HasSubstr("there is no Compose project in"),
                    HasSubstr("the project in " + root_.File("shop")),
                    HasSubstr("container plain-1 (not created by Compose)")));
}

TEST_F(LocalAgentTest, JoinWaitsForCommandsAndOpenRollouts) {
  const LocalState state{root_.path()};
  {
    const auto command = FileLock::Acquire(state.ClientsLock(), FileLock::Mode::kShared);
    EXPECT_EQ(LockIdleLocalState(state, Millis(0)).status().code(),
              StatusCode::kFailedPrecondition);
  }
  EXPECT_TRUE(LockIdleLocalState(state, Millis(0)).ok());
  Write("active");
  EXPECT_EQ(LockIdleLocalState(state, Millis(0)).status().code(), StatusCode::kFailedPrecondition);
}

TEST_F(LocalAgentTest, JoinMovesBackupsNextToThoseOfTheFleetAgent) {
  Write("local/agent/files/copies/shop/search/a/copy.json");
  Write("local/agent/files/copies/shop/search/taken/copy.json", "local");
  Write("local/agent/files/kept/shop/search/b.json");
  Write("fleet/files/copies/shop/search/taken/copy.json", "fleet");
  EXPECT_THAT(TakeOverLeftovers({root_.File("local")}, root_.File("fleet")),
              HasSubstr("cannot move " + root_.File("local/agent/files/copies/shop/search/taken")));
  EXPECT_TRUE(IsFile(root_.File("fleet/files/copies/shop/search/a/copy.json")));
  EXPECT_TRUE(IsFile(root_.File("fleet/files/kept/shop/search/b.json")));
  EXPECT_EQ(*ReadFile(root_.File("fleet/files/copies/shop/search/taken/copy.json")), "fleet");
  EXPECT_EQ(*ReadFile(root_.File("local/agent/files/copies/shop/search/taken/copy.json")), "local");
}

TEST(WhyDownTest, OneExitIsEnoughWhileTheNextStartIsUnderWay) {
  ContainerDetail container;
  container.state = "running";
  const health::NodeRun run{.listening_ports = std::set<int>(), .last_exit_code = 1};
  const Time now = container.started_at + std::chrono::seconds(150);
  EXPECT_FALSE(WhyDown(container, {}, now));
  container.restart_count = 1;
  EXPECT_TRUE(WhyDown(container, run, now).value_or(DownNode()).failed);
}

TEST_F(LocalAgentTest, ACopyWithTheSameProjectNameIsNotToldToRunCompose) {
  AddNode("search", Write("search/compose.yaml"));
  for (const std::string& copy : {Write("staging/search/compose.yaml"),
                                  Write("named/compose.yaml", "name: search\nservices: {}\n"),
                                  Write("other/search/stack.yml")}) {
    EXPECT_THAT(ReportDirectory(fs::path(copy).parent_path(), containers_, nodes_).problem,
                AllOf(HasSubstr("same Compose project name, search,"),
                      ::testing::Not(HasSubstr("--no-start"))));
  }
}

}  // namespace
}  // namespace drover::agent
