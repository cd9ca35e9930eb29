#include "agent/compose/project/compose_config.h"

#include <gtest/gtest.h>

namespace drover::agent {
namespace {

TEST(ComposeConfig, ReadsJsonOfV2) {
  const auto config = ParseComposeConfig(
      R"({"name":"lab","services":{"os1":{"image":"r:5000/os:2","hostname":"h1",
          "stop_grace_period":"1m30s","environment":{"node.name":"n1","N":5,"SECRET":"x","U":null}},
          "web":{"build":{}}}})",
      "lab");
  ASSERT_TRUE(config.ok()) << config.status();
  const ResolvedService& os1 = config->services.at("os1");
  EXPECT_EQ(os1.image, "r:5000/os:2");
  EXPECT_EQ(os1.hostname, "h1");
  EXPECT_EQ(os1.stop_grace_period, Millis(90'000));
  EXPECT_EQ(os1.environment,
            (std::map<std::string, std::string>{{"N", "5"}, {"SECRET", "x"}, {"node.name", "n1"}}));
  EXPECT_EQ(config->services.at("web").image, "lab-web");  // it only has build:
}

TEST(ComposeConfig, ReadsYamlOfV1) {
  const auto config = ParseComposeConfig(
      "services:\n  os1:\n    environment:\n      node.name: n1\n      SECRET: x\n"
      "    image: r:5000/os:2\n    stop_grace_period: 90s\nversion: '3.7'\n",
      "lab");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->services.at("os1").image, "r:5000/os:2");
  EXPECT_EQ(config->services.at("os1").stop_grace_period, Millis(90'000));
  EXPECT_EQ(config->services.at("os1").environment.size(), 2u);
}

// What both spellings print of one file, and what the Engine would mount.
TEST(ComposeConfig, ReadsMountsOfBothSpellings) {
  const auto v2 = ParseComposeConfig(
      R"({"services":{"os1":{"volumes":[
          {"type":"volume","source":"data","target":"/usr/share/opensearch/data/"},
          {"type":"bind","source":"/srv/snap","target":"/snap","read_only":true},
          {"type":"volume","target":"/scratch"},
          {"type":"volume","source":"old","target":"/old","volume":{"subpath":"a"}}]}},
          "volumes":{"data":{"name":"lab_data","driver_opts":{"o":"bind"}},
                     "old":{"name":"kept","external":true}}})",
      "lab");
  const auto v1 = ParseComposeConfig(
      "services:\n  os1:\n    volumes:\n    - data:/usr/share/opensearch/data:rw\n"
      "    - /srv/snap:/snap:ro\n    - /scratch\n    - old:/old\n"
      "volumes:\n  data:\n    driver_opts: {o: bind}\n  old:\n    external: true\n    name: kept\n",
      "lab");
  ASSERT_TRUE(v2.ok() && v1.ok()) << v2.status() << v1.status();
  for (const auto* config : {&*v2, &*v1}) {
    const std::vector<ContainerMount>& mounts = config->services.at("os1").mounts;
    ASSERT_EQ(mounts.size(), 4u);
    EXPECT_EQ(mounts[0].name, "lab_data");
    EXPECT_EQ(mounts[0].destination, "/usr/share/opensearch/data");
    EXPECT_TRUE(mounts[0].writable);
    EXPECT_EQ(mounts[1].type, "bind");
    EXPECT_EQ(mounts[1].source, "/srv/snap");
    EXPECT_FALSE(mounts[1].writable);
    EXPECT_EQ(mounts[2].type + mounts[2].name, "volume");
    EXPECT_EQ(mounts[3].name, "kept");
    ASSERT_EQ(config->volumes.size(), 1u);  // an external one is not Compose's to make
    EXPECT_EQ(config->volumes.at("lab_data").options.at("o"), "bind");
  }
  EXPECT_EQ(v2->services.at("os1").mounts[3].subpath, "a");
}

TEST(ComposeConfig, ADollarThatWasPrintedTwiceIsOne) {
  const auto config = ParseComposeConfig(
      R"({"services":{"os1":{"environment":{"node.name":"$${HOSTNAME}","P":"a$$$$b"}}}})", "lab");
  ASSERT_TRUE(config.ok());
  EXPECT_EQ(config->services.at("os1").environment.at("node.name"), "${HOSTNAME}");
  EXPECT_EQ(config->services.at("os1").environment.at("P"), "a$$b");
}

TEST(ComposeConfig, RefusesOtherText) {
  EXPECT_FALSE(ParseComposeConfig("", "lab").ok());
  EXPECT_FALSE(ParseComposeConfig("{\"services\":", "lab").ok());
  EXPECT_FALSE(ParseComposeConfig("a: [", "lab").ok());
}

TEST(ComposeConfig, ReadsDurations) {
  EXPECT_EQ(ParseComposeDuration("1m0s"), Millis(60'000));
  EXPECT_EQ(ParseComposeDuration("1.5s"), Millis(1500));
  EXPECT_EQ(ParseComposeDuration("2h3m4s5ms"), Millis(7'384'005));
  EXPECT_EQ(ParseComposeDuration("500us"), Millis(0));
  for (const std::string bad : {"", "x", "5", "5y", "-1s"}) {
    EXPECT_FALSE(ParseComposeDuration(bad)) << bad;
  }
}

TEST(ComposeConfigTest, ReadsFixedHostPortsAndDependencies) {
  for (const char* text :
       {R"({"services":{"os":{"depends_on":{"log":{"condition":"service_started"}},"ports":[
           {"published":"9200","host_ip":"127.0.0.1"},{"published":"9300-9310"},{"published":"53","protocol":"udp"},{}]}}})",
        "services: {os: {depends_on: {log: {condition: service_started}}, ports: "
        "['127.0.0.1:9200:9200/tcp', '9300-9310:9300/tcp', '53:53/udp', '9600/tcp']}}"}) {
    const ResolvedService service = ParseComposeConfig(text, "shop").value().services.at("os");
    ASSERT_EQ(service.ports.size(), 1U) << text;
    EXPECT_EQ(service.ports[0].host_ip, "127.0.0.1");
    EXPECT_EQ(service.ports[0].host_port, 9200U);
    EXPECT_EQ(service.depends_on.at("log"), "service_started");
  }
}

}  // namespace
}  // namespace drover::agent
