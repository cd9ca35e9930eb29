// What recreating a container would change, on real Engines with both Compose versions. The image
// is the stand-in for Dashboards, which needs no JVM.
#include <gmock/gmock.h>
#include <csignal>
#include <filesystem>
#include "tests/lab/lab_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr char kDriftProject[] = R"(services:
  app:
    image: registry.lab:5000/opensearch-dashboards:${V}
    container_name: drift
    restart: unless-stopped
    init: true
    environment: {PASSWORD: hunter2}
    labels: {team: search}
    ports: ["5691:5601", "5602"]
    ulimits: {nofile: 4096}
    tmpfs: [/scratch]
    cap_add: [IPC_LOCK]
    extra_hosts: ["db:10.77.0.1"]
    secrets: [token]
    networks: {default: {}, back: {aliases: [search]}}
    volumes: ["./current/data:/data", "named:/named", /anonymous, "./token:/token:ro"]
secrets: {token: {file: ./token}}
networks: {back: {}}
volumes: {named: {name: drift-2.17.1}}
)";

class DriftTest : public LabTest, public testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    LabTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    MustLab({"images", "--companion", "2.17.1", "2.19.1"});
    for (const char* data : {"1/data", "2/data"}) std::filesystem::create_directories(At(data));
    Link("1");
    WriteText(At("token"), "secret");
    WriteText(At(".env"), "V=2.17.1\n");
    WriteText(At("docker-compose.yml"), kDriftProject);
    MustLab(Compose({"up", "-d"}));
    WriteText(At("service"), "kind: service\nname: drift\nhealth: {steady: 1s}\nmembers: [{host: " +
                                 GetParam() + ", project: drift, service: app}]\n");
    const Outcome applied = Drover({"cluster", "apply", At("service")});
    ASSERT_EQ(applied.exit_code, 0) << applied.Text();
  }

  void TearDown() override {
    if (IsSkipped()) return;
    Drover({"cluster", "remove", "drift", "--yes"});
    Lab(Compose({"down", "--volumes", "--timeout", "0"}));
    Lab({"host", "exec", GetParam(), "--", "docker", "network", "rm", "drift-shop"});
    std::filesystem::remove_all(At(""));
  }

  static std::string At(const std::string& name) {
    return LabHome() + "/hosts/" + GetParam() + "/projects/drift/" + name;
  }
  static void Link(const std::string& release) {
    std::filesystem::remove(At("current"));
    std::filesystem::create_symlink(release, At("current"));
  }
  static void Edit(const std::string& from, const std::string& to) {
    std::string text = ReadText(At("docker-compose.yml"));
    WriteText(At("docker-compose.yml"), text.replace(text.find(from), from.size(), to));
  }
  static Arguments Compose(Arguments words) {
    words.insert(words.begin(), {"-f", At("docker-compose.yml")});
    if (GetParam() != "h2") words.insert(words.begin(), "compose");
    words.insert(words.begin(), {"host", "exec", GetParam(), "--",
                                 GetParam() == "h2" ? "docker-compose" : "docker"});
    return words;
  }
  static std::string Docker(Arguments words) {
    words.insert(words.begin(), {"host", "exec", GetParam(), "--", "docker"});
    return MustLab(words).out;
  }
  static std::string Check(const std::string& id) {
    const Outcome check = Drover({"cluster", "check", "drift", "--to", "2.19.1", "-o", "json"});
    for (const json& result : check.Json().value("checks", json())) {
      if (result["id"] == id) return result.dump();
    }
    return "no result";
  }
};

TEST_P(DriftTest, AnUntouchedContainerPassesAndEachManualChangeIsNamed) {
  EXPECT_THAT(Check("P31"), HasSubstr("VERDICT_PASS"));
  Docker({"network", "create", "drift-shop"});
  Docker({"network", "connect", "drift-shop", "drift"});
  Docker({"update", "--restart", "always", "--cpu-shares", "512", "drift"});
  Docker({"cp", At("token"), "drift:/etc/stop.txt"});
  Link("2");
  Edit("drift-2.17.1", "'drift-${V}'");
  Edit("hunter2", "hunter3");
  const std::string id = Docker({"ps", "-q", "--filter", "name=^drift$"});

  EXPECT_THAT(
      Check("P31"),
      AllOf(HasSubstr("VERDICT_BLOCK"), HasSubstr("Networks.drift-shop"),
            HasSubstr("restart: always"), HasSubstr("cpu_shares: 512"),
            HasSubstr("/etc/stop.txt was added"), HasSubstr("running: " + At("1/data")),
            HasSubstr("volume drift-2.19.1"), HasSubstr("PASSWORD"), Not(HasSubstr("hunter"))));
  EXPECT_EQ(Docker({"ps", "-q", "--filter", "name=^drift$"}), id);
  EXPECT_THAT(Docker({"volume", "ls"}), Not(HasSubstr("drift-2.19.1")));
  EXPECT_EQ(Docker({"ps", "-aq", "--filter", "label=drover.look"}), "");

  // The remedies lift the block, and the recreated container matches its file.
  Edit("'drift-${V}'", "drift-2.17.1");
  Edit("./current/data:/data", R"(./1/data:/data", "./token:/etc/stop.txt)");
  Edit("{default: {},", "{default: {}, drift-shop: {},");
  Edit("{back: {}}", "{back: {}, drift-shop: {external: true}}");
  const Outcome restart = Drover({"restart", "drift", "--accept-downtime", "--yes"});
  EXPECT_EQ(restart.exit_code, 0) << restart.Text();
  EXPECT_THAT(Check("P31"), HasSubstr("VERDICT_PASS"));
}

TEST_P(DriftTest, AForegroundComposeBlocks) {
  EXPECT_THAT(Check("P44"), HasSubstr("VERDICT_PASS"));
  Arguments up = Compose({"up", "--abort-on-container-exit"});
  up.insert(up.begin(), DROVER_SOURCE_DIR "/tests/lab/lab");
  Daemon foreground(up, At("up.log"), {{"PYTHONUNBUFFERED", "1"}});
  foreground.AwaitLog("drift");
  EXPECT_THAT(Check("P44"), AllOf(HasSubstr("VERDICT_BLOCK"), HasSubstr("Type=oneshot")));
  foreground.End(SIGTERM);
}

INSTANTIATE_TEST_SUITE_P(Hosts, DriftTest, testing::Values("h1", "h2"));

}  // namespace
}  // namespace drover::lab
