#include "agent/compose/containers/dashboards_probe.h"

#include <gmock/gmock.h>

#include <csignal>

#include "agent/compose/containers/dashboards_log.h"
#include "common/crypto/crypto.h"
#include "common/health/node_verdict.h"
#include "tests/unit/agent/compose/temp_folder.h"
#include "tests/unit/opensearch/http_server.h"

namespace drover::agent {
namespace {

using opensearch::HttpServer;
using ::testing::ElementsAre;

opensearch::Reply NotReadyBelowDash(const opensearch::SeenRequest& request) {
  return {request.target == "/dash/api/status" ? 503U : 404U};
}

std::string Probe(const HttpServer& server, const std::vector<std::string>& base_paths) {
  const std::string url = server.url();
  const auto port = static_cast<uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  const auto result = ProbeDashboards("127.0.0.1", port, "/api/status", base_paths);
  return result.ok() ? result->path + " " + std::to_string(result->status_code)
                     : Message(result.status());
}

TEST(DashboardsProbeTest, FindsTheBasePathInCommandEnvironmentAndConfiguration) {
  using std::string_literals::operator""s;
  TempFolder host;
  ContainerDetail container;
  container.id = "c1";
  container.pid = 7;
  container.environment = {"SERVER_BASEPATH=\"/env\"", "TEAM=ops", "server.basePath=/not valid"};
  host.Write("proc/7/stat", "7 (node) S 1");
  host.Write("proc/7/mountinfo", "1 1 0:1 /containers/c1/hostname /etc/hostname");
  host.Write("proc/7/cmdline", "node\0--server.basePath\0/command\0--config=/own.yml\0"s);
  host.Write("proc/7/root/own.yml", "server:\n  basePath: /${TEAM}/ui\n");
  host.Write("proc/7/cwd/config/opensearch_dashboards.yml", "server.basePath: '/file'\n");
  EXPECT_THAT(FindBasePaths(host.At("proc"), container),
              ElementsAre("/command", "/env", "/ops/ui", "/file"));
}

TEST(DashboardsProbeTest, UsesTheBasePathOnlyIfDashboardsRewritesIt) {
  const HttpServer rewriting(&NotReadyBelowDash);
  EXPECT_EQ(Probe(rewriting, {"/other", "/dash"}), "/dash/api/status 503");
  EXPECT_EQ(Probe(rewriting, {}), "/api/status 404");
  const HttpServer behind_proxy([](const auto&) { return opensearch::Reply(); });
  EXPECT_EQ(Probe(behind_proxy, {"/dash"}), "/api/status 200");
}

TEST(DashboardsProbeTest, UsesTlsIfPlainHttpFails) {
  std::signal(SIGPIPE, SIG_IGN);
  const Time now = SystemClock().Now();
  const Millis day{86'400'000};
  const std::string ca_key = *crypto::GenerateKey();
  const std::string ca = *crypto::MakeAuthority(ca_key, "ca", now - day, now + day);
  crypto::CertificateFields fields;
  fields.common_name = "dashboards";
  fields.ip_addresses = {"127.0.0.1"};
  fields.not_before = now - day;
  fields.not_after = now + day;
  fields.for_server = true;
  opensearch::ServerTls tls{"", *crypto::GenerateKey()};
  tls.certificate =
      *crypto::SignRequest(*crypto::MakeSigningRequest(tls.key, "dashboards"), fields, ca_key, ca);
  EXPECT_EQ(Probe(HttpServer(&NotReadyBelowDash, &tls), {"/dash"}), "/dash/api/status 503");
}

TEST(DashboardsLogTest, TellsAMigrationFromTheWaitForAnotherOne) {
  std::vector<std::string> log = {
      R"({"tags":["warning","config"],"message":"A setting is deprecated"})",
      R"(  log   [10:00:01.123] [info][savedobjects-service] Creating index .kibana_2.)"};
  health::DashboardsRun migrating, stuck;
  ParseDashboardsLog(log, &migrating);
  EXPECT_EQ(migrating, health::DashboardsRun{.migrating = true});
  log.emplace_back(
      R"({"tags":["warning"],"message":"Another instance appears to be migrating the index. Try deleting index .kibana_2 first"})");
  log.emplace_back(" FATAL  Error: Unknown configuration key(s)");
  ParseDashboardsLog(log, &stuck);
  EXPECT_EQ(stuck, (health::DashboardsRun{.message = "Error: Unknown configuration key(s)",
                                          .awaited_index = ".kibana_2"}));
}

TEST(DashboardsVerdictTest, OnlyAnErrorOrALongWaitIsAFault) {
  using std::chrono::minutes;
  const auto judge = [](const std::string& state, const health::DashboardsRun& run, int waited) {
    const health::NodeHealth verdict =
        health::JudgeDashboards({{.state = state}, run, minutes(waited), minutes(10)});
    return verdict.HasFault() ? verdict.Text() : "";
  };
  EXPECT_EQ(judge("running", {401}, 60), "");
  EXPECT_EQ(judge("running", {}, 60), "");
  EXPECT_EQ(judge("running", {503}, 9), "");
  EXPECT_EQ(judge("running", {200, true, "no nodes"}, 0), "");
  EXPECT_EQ(judge("exited", {.last_exit_code = 0}, 60), "");
  EXPECT_EQ(judge("exited", {.last_exit_code = 137}, 60), "");
  EXPECT_EQ(judge("running", {503}, 11), "did not become ready");
  EXPECT_EQ(judge("running", {200, true, "no nodes"}, 1), "is red: no nodes");
  EXPECT_EQ(judge("exited", {.message = "bad key", .last_exit_code = 64}, 0),
            "has exited with code 64: bad key");
  EXPECT_THAT(judge("running", {.status_code = 503, .awaited_index = ".kibana_2"}, 1),
              ::testing::HasSubstr("DELETE /.kibana_2"));
}

TEST(DashboardsProbeTest, FindsTheCalledHostsWithoutTheirCredentials) {
  TempFolder host;
  ContainerDetail container;
  container.id = "c1";
  container.pid = 7;
  host.Write("proc/7/stat", "7 (node) S 1");
  host.Write("proc/7/mountinfo", "1 1 0:1 /containers/c1/hostname /etc/hostname");
  const auto in_file = [&](const std::string& text) {
    host.Write("proc/7/cwd/config/opensearch_dashboards.yml", text);
    return FindCalledHosts(host.At("proc"), container);
  };
  EXPECT_THAT(in_file("opensearch:\n  hosts:\n    - https://a:9200\n    - https://b\n"),
              ElementsAre("a:9200", "b:443"));
  EXPECT_THAT(in_file("# opensearch.hosts: http://a:9200\nserver.name: x\n"), ElementsAre());
  EXPECT_THAT(in_file("opensearch.hosts: ["), ElementsAre());
  EXPECT_THAT(in_file("opensearch.hosts: http://localhost:9200"), ElementsAre("localhost:9200"));
  container.environment = {R"(OPENSEARCH_HOSTS=["http://admin:p@ss@new:9200","http://os_2:9201"])"};
  EXPECT_THAT(FindCalledHosts(host.At("proc"), container), ElementsAre("new:9200", "os_2:9201"));
}

}  // namespace
}  // namespace drover::agent
