// A service beside OpenSearch on two hosts: batches that have to serve, and the way back of one
// that does not. The stand-in for Dashboards serves alone where it is told of no cluster.
#include <gmock/gmock.h>

#include <filesystem>
#include <map>

#include "tests/lab/lab_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr char kName[] = "follower";
constexpr char kImage[] = "registry.lab:5000/opensearch-dashboards";
constexpr char kFrom[] = "2.17.1";
constexpr char kTo[] = "2.19.1";
constexpr char kBroken[] = "2.19.2";

class ServiceTest : public LabTest {
 protected:
  // Both have the Compose plugin.
  const Arguments hosts_ = {"h1", "h3"};

  void SetUp() override {
    LabTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    MustLab({"images", "--companion", kFrom, kTo});
    for (const std::string& host : hosts_) {
      WriteText(File(host), "services:\n  worker:\n    image: " + Image(kFrom) + "   # of " + host +
                                "\n    restart: unless-stopped\n    ports: [\"5690:5601\"]\n");
      Compose(host, {"up", "-d"});
    }
    const std::string path = LabHome() + "/follower.yaml";
    WriteText(path,
              "kind: service\nname: follower\nlabels: {suite: service}\n"
              "members:\n  - {host: h1, project: follower, service: worker}\n"
              "  - {host: h3, project: follower, service: worker}\n"
              "health: {url: \"http://{address}:5690/api/status\", steady: 5s}\n"
              "rules: {join_timeout: 40s}\n");
    const Outcome apply = Drover({"cluster", "apply", path});
    ASSERT_EQ(apply.exit_code, 0) << apply.out << apply.err;
    WaitUntil(
        "the service to be green", [] { return Health() == "green"; }, Millis(60'000));
  }

  void TearDown() override {
    if (IsSkipped()) return;
    Drover({"cluster", "remove", kName, "--yes"});
    for (const std::string& host : hosts_) {
      Compose(host, {"down", "--timeout", "0"});
      std::filesystem::remove_all(std::filesystem::path(File(host)).parent_path());
    }
  }

  static std::string Image(const std::string& tag) { return std::string(kImage) + ":" + tag; }

  static std::string File(const std::string& host) {
    const std::string folder = LabHome() + "/hosts/" + host + "/projects/" + kName;
    std::filesystem::create_directories(folder);
    return folder + "/docker-compose.yml";
  }

  static void Compose(const std::string& host, const Arguments& arguments) {
    Arguments words = {"host", "exec", host, "--", "docker", "compose", "-f", File(host)};
    words.insert(words.end(), arguments.begin(), arguments.end());
    MustLab(words);
  }

  static std::string Health() {
    const Outcome show = Drover({"cluster", "ls", "--selector", "suite=service", "-o", "json"});
    const json found = show.exit_code == 0 ? show.Json()["clusters"] : json::array();
    return found.empty() ? "" : found[0].value("health", "");
  }

  // "ID IMAGE" of the container on that host, as its Engine has it.
  static std::string Container(const std::string& host) {
    std::string text =
        MustLab({"host", "exec", host, "--", "docker", "ps", "--filter",
                 "label=com.docker.compose.project=follower", "--format", "{{.ID}} {{.Image}}"})
            .out;
    while (!text.empty() && text.back() == '\n') text.pop_back();
    return text;
  }
};

TEST_F(ServiceTest, FollowsToANewVersionAndIsRestarted) {
  std::map<std::string, std::string> files;
  for (const std::string& host : hosts_) files[host] = ReadText(File(host));

  const Outcome upgrade = Drover({"upgrade", kName, "--to", kTo, "--yes"});

  EXPECT_EQ(upgrade.exit_code, 0) << upgrade.out << upgrade.err;
  std::map<std::string, std::string> upgraded;
  for (const std::string& host : hosts_) {
    upgraded[host] = Container(host);
    EXPECT_THAT(upgraded[host], testing::EndsWith(Image(kTo))) << host;
    std::string expected = files[host];
    expected.replace(expected.find(kFrom), std::string(kFrom).size(), kTo);
    EXPECT_EQ(ReadText(File(host)), expected) << host;
  }
  EXPECT_EQ(Health(), "green");

  const Outcome restart = Drover({"restart", kName, "--yes"});
  EXPECT_EQ(restart.exit_code, 0) << restart.out << restart.err;
  for (const std::string& host : hosts_) {
    EXPECT_NE(Container(host), upgraded[host]) << host;
    EXPECT_THAT(Container(host), testing::EndsWith(Image(kTo))) << host;
  }
}

using LongServiceTest = ServiceTest;

TEST_F(LongServiceTest, OneThatDoesNotServeGetsItsOldImageAgain) {
  MustLab({"tag", kBroken, "--of", kTo, "--repository", "opensearch-dashboards", "--env",
           "COMPANION_FAULT=1"});
  const std::string other = Container("h3");

  const Outcome upgrade = Drover({"upgrade", kName, "--to", kBroken, "--yes"});

  EXPECT_EQ(upgrade.exit_code, kPaused) << upgrade.out << upgrade.err;
  EXPECT_THAT(upgrade.Text(),
              AllOf(HasSubstr("worker@h1: was not ready within"), HasSubstr("starts again")));
  EXPECT_THAT(Container("h1"), testing::EndsWith(Image(kFrom)));
  EXPECT_EQ(Container("h3"), other);
  const json rollouts =
      Drover({"rollout", "ls", "--cluster", kName, "-o", "json"}).Json()["rollouts"];
  ASSERT_FALSE(rollouts.empty());
  const Outcome abort = Drover({"rollout", "abort", rollouts[0]["id"].get<std::string>()});
  EXPECT_EQ(abort.exit_code, 0) << abort.out << abort.err;
}

}  // namespace
}  // namespace drover::lab
