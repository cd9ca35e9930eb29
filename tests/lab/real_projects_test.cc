// Public Compose projects, unchanged: from `docker compose up`, as their owners type it, through
// discovery, checks, upgrade and restart, under load. The files are read where they lie, beside the
// project; without them the cases are skipped.
#include <gmock/gmock.h>

#include <filesystem>
#include <iostream>
#include <optional>
#include <ostream>

#include "tests/lab/lab_fixture.h"

namespace drover::lab {
namespace {

using testing::HasSubstr;

constexpr char kHost[] = "h1";
constexpr char kHub[] = "opensearchproject/opensearch";

std::string Files() { return std::string(DROVER_SOURCE_DIR) + "/../shared/cases/compose/"; }

// A file that the first check refuses, and what its owner does then.
struct Mend {
  std::string check, file, from, to;
};

struct Project {
  std::string name;  // of the case
  std::string folder;
  std::string tag, from, to;  // the tag in the file, the versions that the node answers
  int nodes = 1;
  Arguments options = {};      // more for `lab project up`
  Arguments services = {};     // that are started; none: all
  Arguments upgrade = {};      // more for `drover upgrade`
  std::string cluster = {};    // of several that discovery finds
  bool dashboards = false;     // beside it, of the same version
  std::string image = {};      // that is only on the host, under this name; empty: of the hub
  bool needs_password = true;  // the new version's image, as the official one since 2.12
  std::optional<Mend> mend = {};
};

void PrintTo(const Project& project, std::ostream* out) { *out << project.folder; }

class RealProjectsTest : public LabTest, public testing::WithParamInterface<Project> {
 protected:
  void SetUp() override {
    if (!std::filesystem::is_directory(Files())) GTEST_SKIP() << Files() << " is not there";
    LabTest::SetUp();
    if (IsSkipped()) return;
    // Their ports are the usual ones, as those of the clusters that other cases leave to the next.
    for (const char* cluster : {"steady", "search", "fault"}) Lab({"down", "--cluster", cluster});
  }

  void TearDown() override {
    if (!IsSkipped()) Lab({"project", "down", GetParam().folder});
  }

  static void Tag(const std::string& tag, const std::string& version, bool needs_password) {
    Arguments words = {"tag", tag, "--of", version, "--repository", kHub, "--official"};
    if (needs_password) words.insert(words.end(), {"--env", "NEEDS_PASSWORD=true"});
    MustLab(words);
  }

  // Images under the names that the file has, and will have.
  void Publish() {
    const Project& project = GetParam();
    MustLab({"images", project.from, project.to});
    if (project.dashboards) {
      MustLab({"images", "--companion", project.from, project.to});
      const std::string repository = std::string(kHub) + "-dashboards";
      MustLab({"tag", project.tag, "--of", project.from, "--repository", repository});
      MustLab({"tag", project.to, "--of", project.to, "--repository", repository});
    }
    const std::string tag = project.image.empty() ? project.tag : project.from;
    Tag(tag, project.from, false);
    Tag(project.to, project.to, project.needs_password);
    if (project.image.empty()) return;
    for (const std::string& version : {project.from, project.to}) {
      const std::string pulled = std::string(kHub) + ":" + version;
      MustLab({"host", "exec", kHost, "--", "docker", "pull", "-q", pulled});
      MustLab({"host", "exec", kHost, "--", "docker", "tag", pulled, project.image + version});
    }
  }

  void Up() {
    const Project& project = GetParam();
    Arguments up = {"project", "up", "--nodes", std::to_string(project.nodes)};
    up.insert(up.end(), project.options.begin(), project.options.end());
    up.insert(up.end(), {kHost, Files() + project.folder});
    up.insert(up.end(), project.services.begin(), project.services.end());
    MustLab(up);
  }

  // The cluster file as it was found out, applied as it is.
  void Discover(const std::string& cluster) {
    const std::string path = LabHome() + "/" + cluster + ".found.yaml";
    std::filesystem::remove(path);
    const Outcome found = Drover({"cluster", "discover", cluster, "-o", path, "--force"});
    ASSERT_EQ(found.exit_code, 0) << found.out << found.err;
    const Outcome apply = Drover({"cluster", "apply", path});
    ASSERT_EQ(apply.exit_code, 0) << ReadText(path) << apply.out << apply.err;
  }

  static std::string ClusterName() {
    const json found = Drover({"cluster", "discover", "--output", "json"}).Json();
    return found["clusters"].empty() ? "" : found["clusters"][0]["name"].get<std::string>();
  }

  // Where nothing is prepared for a snapshot, an operator has a backup of their own.
  static Arguments Upgrade(const std::string& verb, const std::string& cluster) {
    Arguments words = {
        verb,           cluster,       "--to",     GetParam().to, "--accept-downtime",
        "--own-backup", "disk images", "--reason", "a trial"};
    words.insert(words.end(), GetParam().upgrade.begin(), GetParam().upgrade.end());
    return words;
  }

  void RunWhole(const std::string& cluster) {
    const Project& project = GetParam();
    MustLab({"load", "start", project.folder});
    Arguments upgrade = Upgrade("upgrade", cluster);
    upgrade.insert(upgrade.end(), {"--yes", "--min-healthy-time", "0s"});
    const Outcome upgraded = Drover(upgrade);
    EXPECT_EQ(upgraded.exit_code, 0) << upgraded.out << upgraded.err;
    const Outcome restarted = Drover({"restart", cluster, "--accept-downtime", "--yes"});
    EXPECT_EQ(restarted.exit_code, 0) << restarted.out << restarted.err;
    const json load = MustLab({"load", "stop", project.folder}).Json();
    EXPECT_GT(load["acknowledged"], 0);
    EXPECT_EQ(load["verified"], load["acknowledged"]) << load;
    const json nodes =
        MustLab({"cluster", "call", project.folder, "GET", "/_nodes/http"}).Json()["nodes"];
    EXPECT_EQ(nodes.size(), static_cast<size_t>(project.nodes));
    for (const json& node : nodes) EXPECT_EQ(node["version"], project.to);
    std::cout << "seen: " << project.folder << " from " << project.from << " to " << project.to
              << ", " << load["acknowledged"] << " documents written during it, " << load["lost"]
              << " lost\n";
  }

  void MendAfterRefusal(const std::string& cluster) {
    const Mend& mend = *GetParam().mend;
    const Outcome refused = Drover(Upgrade("plan", cluster));
    EXPECT_EQ(refused.exit_code, kRefused) << refused.out << refused.err;
    EXPECT_THAT(refused.Text(), HasSubstr(mend.check));
    const std::string path =
        LabHome() + "/hosts/" + kHost + "/projects/" + GetParam().folder + "/" + mend.file;
    std::string text = ReadText(path);
    ASSERT_NE(text.find(mend.from), std::string::npos) << text;
    for (size_t at = text.find(mend.from); at != std::string::npos;
         at = text.find(mend.from, at + mend.to.size())) {
      text.replace(at, mend.from.size(), mend.to);
    }
    WriteText(path, text);
  }
};

TEST_P(RealProjectsTest, GetsThrough) {
  ASSERT_NO_FATAL_FAILURE(Publish());
  ASSERT_NO_FATAL_FAILURE(Up());
  ASSERT_FALSE(HasFailure()) << "it is not up";
  const std::string& named = GetParam().cluster;
  const std::string cluster = named.empty() ? ClusterName() : named;
  ASSERT_NE(cluster, "") << Drover({"cluster", "discover"}).Text();
  ASSERT_NO_FATAL_FAILURE(Discover(cluster));
  if (GetParam().mend) {
    ASSERT_NO_FATAL_FAILURE(MendAfterRefusal(cluster));
  }
  const Outcome check = Drover(Upgrade("plan", cluster));
  ASSERT_EQ(check.exit_code, 0) << check.out << check.err;
  RunWhole(cluster);
}

std::string CaseName(const testing::TestParamInfo<Project>& info) { return info.param.name; }

const std::string kPassword = "OPENSEARCH_INITIAL_ADMIN_PASSWORD=Tr1al-of-the-lab";
const Arguments kWithPassword = {"--env", kPassword};

Arguments FromFile(const std::string& file, const Arguments& more = {}) {
  Arguments options = {"--file", file};
  options.insert(options.end(), more.begin(), more.end());
  return options;
}

// The next image's installer of certificates ends without a password, and the file sets none.
Mend WithPassword(const std::string& file) {
  const std::string line = "- bootstrap.memory_lock=true";
  return {"OPENSEARCH_INITIAL_ADMIN_PASSWORD", file, line, "- " + kPassword + "\n      " + line};
}

INSTANTIATE_TEST_SUITE_P(RealProjects, RealProjectsTest,
                         testing::Values(Project{.name = "OfficialSample",
                                                 .folder = "001-official-sample",
                                                 .tag = "latest",
                                                 .from = "2.17.1",
                                                 .to = "2.19.1",
                                                 .nodes = 2,
                                                 .options = kWithPassword,
                                                 .dashboards = true},
                                         Project{.name = "WindowsLineEndsAndNoNodeName",
                                                 .folder = "044-crlf-latest",
                                                 .tag = "latest",
                                                 .from = "2.17.1",
                                                 .to = "2.19.1",
                                                 .dashboards = true}),
                         CaseName);

INSTANTIATE_TEST_SUITE_P(
    LongRealProjects, RealProjectsTest,
    testing::Values(Project{.name = "OneVariableForNodesAndDashboards",
                            .folder = "007-platform-prefix-variable",
                            .tag = "2.11.1",
                            .from = "2.11.1",
                            .to = "2.19.4",
                            .nodes = 2,
                            .options = FromFile("docker-compose-opensearch-only.yml"),
                            .dashboards = true,
                            .mend = WithPassword("docker-compose-opensearch-only.yml")},
                    Project{.name = "ThreeNodesThatExtendABaseFile",
                            .folder = "012-extends-base-file-cluster",
                            .tag = "3.3.0",
                            .from = "3.3.0",
                            .to = "3.8.0",
                            .nodes = 3,
                            .options = FromFile("docker-compose.opensearch.cluster.yml")},
                    Project{
                        .name = "AnImageThatIsOnlyOnTheHost",
                        .folder = "039-two-variables-and-comment",
                        .tag = "2.11.1",
                        .from = "2.11.1",
                        .to = "2.19.4",
                        .dashboards = true,
                        .image = "opensearch-ik-smartcn-kuromoji-icu-sudachi-repos3-stconvert:"},
                    Project{.name = "WindowsLineEnds",
                            .folder = "043-crlf",
                            .tag = "2.3.0",
                            .from = "2.3.0",
                            .to = "2.19.4",
                            .dashboards = true,
                            .mend = WithPassword("docker-compose.yml")},
                    Project{.name = "FloatingTagBesideOtherProducts",
                            .folder = "048-graylog-2",
                            .tag = "2",
                            .from = "2.17.1",
                            .to = "2.19.4",
                            .services = {"opensearch"}},
                    Project{.name = "VersionOneWhoseTagIsNotItsVersion",
                            .folder = "050-grimoire-1310",
                            .tag = "1.3.10",
                            .from = "1.3.13",
                            .to = "1.3.20",
                            .nodes = 2,
                            .upgrade = {"--image", std::string(kHub) + ":1.3.20"},
                            .dashboards = true,
                            .needs_password = false},
                    Project{.name = "TwoClustersInOneProject",
                            .folder = "060-ccr-two-clusters",
                            .tag = "latest",
                            .from = "2.17.1",
                            .to = "2.19.4",
                            .options = {"--through", "leader-cluster"},
                            .cluster = "leader-cluster",
                            .needs_password = false}),
    CaseName);

}  // namespace
}  // namespace drover::lab
