#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectNotChecked;
using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;

constexpr Millis kHour{60LL * 60 * 1000};

World Https() {
  World world = HealthyWorld();
  for (EndpointView& endpoint : world.cluster.endpoints) {
    endpoint.url.replace(0, 4, "https");
    endpoint.certificate_ends = world.at + 24 * 365 * kHour;
  }
  return world;
}

TEST(P26Test, CertificatesOfTheNodes) {
  World world = Https();
  ExpectPasses(RunOne("P26", world), "30 days");
  world.cluster.endpoints[1].certificate_ends = world.at + 24 * 10 * kHour;
  ExpectWarns(RunOne("P26", world), "https://192.0.2.2:9200 expires");
  world.cluster.endpoints[1].certificate_ends = world.at + 3 * kHour;
  ExpectBlocks(RunOne("P26", world), "https://192.0.2.2:9200 expires");
  world.cluster.endpoints[1].certificate_ends.reset();
  ExpectNotChecked(RunOne("P26", world), "is not known");
}

TEST(P26Test, CertificatesBetweenTheNodes) {
  World world = Https();
  ExpectPasses(RunOne("P26", world), "requires the admin certificate");
  auto& certificates = world.inspection.certificates.emplace();
  certificates = {{"os-1", "http", world.at + 24 * 365 * kHour},
                  {"os-2", "transport", world.at + 24 * 365 * kHour}};
  ExpectPasses(RunOne("P26", world), "all node certificates");
  certificates[1].ends = world.at + 3 * kHour;
  ExpectBlocks(RunOne("P26", world), "the transport certificate of os-2 expires");
}

TEST(P26Test, ARenewedFileCountsInsteadOfTheRunningCertificate) {
  World world = Https();
  EndpointView& endpoint = world.cluster.endpoints[0];
  endpoint.certificate_ends = world.at - kHour;
  auto& files = testing::Project(world, "h1").services[0].comparison.emplace().certificates;
  files = {{"http", "/srv/node.pem", world.at - kHour}};
  ExpectBlocks(RunOne("P26", world), "https://192.0.2.1:9200 expired");
  files[0].expires_at = world.at + 24 * 365 * kHour;
  ExpectPasses(RunOne("P26", world), "30 days");

  files.push_back({"transport", "/srv/node.pem", files[0].expires_at});
  const CheckResult between_nodes = RunOne("P26", world);
  ExpectBlocks(between_nodes, "could not join the others");
  EXPECT_NE(between_nodes.remedy.find("drover repair"), std::string::npos);
  endpoint.certificate_ends = world.at + kHour;
  ExpectPasses(RunOne("P26", world), "30 days");
  files[0].expires_at = world.at - kHour;
  ExpectBlocks(RunOne("P26", world), "the certificate in /srv/node.pem expired");
}

TEST(P26Test, ANewAuthorityBlocksARollingRestart) {
  World world = Https();
  world.cluster.endpoints[0].certificate_issuer = "CN = old";
  auto& files = testing::Project(world, "h1").services[0].comparison.emplace().certificates;
  const Time ends = world.at + 24 * 365 * kHour;
  files = {{"http", "/srv/node.pem", ends, true, false, "old"},
           {"transport", "/srv/node.pem", ends, true, false, "old"}};
  ExpectPasses(RunOne("P26", world), "30 days");
  files[1].is_untrusted = true;
  ExpectBlocks(RunOne("P26", world), "do not trust the CA");
  files[1].is_untrusted = false;
  files[0].issuer = files[1].issuer = "new";
  ExpectBlocks(RunOne("P26", world), "do not trust the CA");
}

TEST(P26Test, TheClientCertificate) {
  World world = Https();
  ClusterSpec spec = HealthySpec();
  spec.tls.client_certificate = "/etc/drover/admin.pem";
  world.client_certificate_ends = world.at - kHour;
  ExpectBlocks(RunOne("P26", world, spec), "/etc/drover/admin.pem expired");
}

TEST(P26Test, ClocksThatDiffer) {
  World world = HealthyWorld();
  world.hosts[2].clock_offset = Millis(-9'000);
  ExpectWarns(RunOne("P26", world), "the clock of h3");
  world.hosts[2].clock_offset = Millis(4'000);
  ExpectPasses(RunOne("P26", world), "clocks are in sync");
}

}  // namespace
}  // namespace drover::rollout
