// What comes back is what ran: a restart that would bring up something else is refused before
// anything stops, and a member whose new container does not start serves again in its old one.
#include <gmock/gmock.h>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr char kVersion[] = "2.19.1";
constexpr char kData[] = ":/usr/share/opensearch/data";

class SameAgainTest : public RollTest {
 protected:
  void SetUp() override {
    RollTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    ASSERT_NO_FATAL_FAILURE(Bring("same", kVersion, {}, {"--style", "plain"}));
  }

  std::string File(const std::string& host) const {
    return LabHome() + "/hosts/" + host + "/projects/" + name() + "/docker-compose.yml";
  }

  void Replace(const std::string& host, const std::string& from, const std::string& to) {
    std::string text = ReadText(File(host));
    const size_t at = text.find(from);
    ASSERT_NE(at, std::string::npos) << text;
    WriteText(File(host), text.replace(at, from.size(), to));
  }

  static std::string Docker(const std::string& host, Arguments arguments) {
    arguments.insert(arguments.begin(), {"host", "exec", host, "--", "docker"});
    return MustLab(arguments).out;
  }

  std::string Container(const std::string& host) const {
    return Docker(
        host, {"ps", "-q", "--no-trunc", "--filter", "label=com.docker.compose.project=" + name()});
  }
};

TEST_F(SameAgainTest, OtherDataOrAnotherImageIsRefusedBeforeAnythingStops) {
  const std::string before = Container("h1");
  const std::string good = ReadText(File("h1"));
  ASSERT_NO_FATAL_FAILURE(
      Replace("h1", std::string("data") + kData, std::string("${PWD}/elsewhere") + kData));

  const Outcome data = Drover({"restart", name(), "--yes"});

  EXPECT_EQ(data.exit_code, kRefused) << data.out << data.err;
  EXPECT_THAT(data.Text(), AllOf(HasSubstr("P31"), HasSubstr("_data; after the restart"),
                                 HasSubstr("elsewhere")));
  WriteText(File("h1"), good);

  const std::string image = "registry.lab:5000/opensearch:";
  Docker("h1", {"pull", image + "2.17.1"});
  Docker("h1", {"tag", image + kVersion, image + "kept"});
  Docker("h1", {"tag", image + "2.17.1", image + kVersion});
  const Outcome moved = Drover({"restart", name(), "--yes"});
  Docker("h1", {"tag", image + "kept", image + kVersion});

  EXPECT_EQ(moved.exit_code, kRefused) << moved.out << moved.err;
  EXPECT_THAT(moved.Text(), HasSubstr("a restart would be an upgrade"));
  EXPECT_EQ(Container("h1"), before);
}

class LongSameAgainTest : public SameAgainTest {};

// On h1 the Compose plugin, on h2 docker-compose 1.29: they remove the old container at different
// moments. The limit is above what the host allows, which only the start of a container shows.
TEST_F(LongSameAgainTest, TheOldContainerServesWhereTheNewOneDoesNotStart) {
  Watch();
  for (const std::string host : {"h1", "h2"}) {
    const std::string before = Container(host);
    const std::string good = ReadText(File(host));
    ASSERT_NO_FATAL_FAILURE(
        Replace(host, "    environment:", "    ulimits: {nofile: 2000000000}\n    environment:"));

    const Outcome restart = Drover({"restart", name(), "--members", "os-" + host.substr(1), "--yes",
                                    "--waive", "T1", "--reason", "it would find this fault"});

    EXPECT_EQ(restart.exit_code, kPaused) << restart.out << restart.err;
    EXPECT_EQ(Container(host), before) << "the very container that ran";
    EXPECT_EQ(Call("GET", "/_cluster/health")["number_of_nodes"], 3);
    WriteText(File(host), good);
    const Outcome resumed =
        Drover({"rollout", "resume", Rollouts()[0]["id"].get<std::string>(), "-w"});
    EXPECT_EQ(resumed.exit_code, 0) << resumed.out << resumed.err;
    EXPECT_NE(Container(host), before);
  }
  ExpectKept({.version = kVersion,
              .stops = {{"os-1", -1}, {"os-2", -1}, {"os-3", 0}},
              .is_one_rollout = false});
}

}  // namespace
}  // namespace drover::lab
