#include "agent/compose/containers/dashboards_probe.h"

#include <gmock/gmock.h>

#include <csignal>

#include "common/crypto/crypto.h"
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

}  // namespace
}  // namespace drover::agent
