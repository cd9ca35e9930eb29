// Files of `kind: service`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <vector>

#include "controller/clusterfile/cluster_file.h"

namespace drover::clusterfile {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kWhole[] = R"(kind: service
name: data-prepper
labels: {env: prod}
members:
  - {host: h1, project: ingest, service: prepper}
  - {host: h2, project: ingest, service: prepper}
image: "opensearchproject/data-prepper:{version}"
health: {url: "http://{host}:4900/list", steady: 45s}
data: none
rules: {max_unavailable: 25%, pause_after: [prepper@h1]}
)";

TEST(ServiceFile, ReadsEveryKey) {
  const auto spec = ParseClusterFile(kWhole, "f");
  ASSERT_TRUE(spec.ok()) << spec.status();
  ASSERT_TRUE(spec->service);
  EXPECT_EQ(spec->service->image, "opensearchproject/data-prepper:{version}");
  EXPECT_EQ(spec->service->url, "http://{host}:4900/list");
  EXPECT_EQ(spec->service->steady, Millis(45'000));
  EXPECT_TRUE(spec->service->no_data);
  EXPECT_EQ(spec->labels.at("env"), "prod");
  EXPECT_EQ(spec->rules.max_unavailable_percent, 25);
  ASSERT_EQ(spec->members.size(), 2U);
  EXPECT_EQ(spec->members[1], (rollout::MemberSpec{"h2", "ingest", "prepper", "prepper@h2"}));
}

TEST(ServiceFile, NeedsNoMoreThanMembers) {
  const auto spec = ParseClusterFile(
      "kind: service\nname: a\nmembers: [{host: h, project: p, service: s}]\n", "f");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(spec->service, rollout::ServiceSpec());
}

TEST(ServiceFile, AClusterMaySayThatItIsOne) {
  const auto spec = ParseClusterFile(
      "kind: cluster\nname: a\nendpoints: [http://h:9200]\n"
      "members: [{host: h, project: p, service: s}]\n",
      "f");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_FALSE(spec->service);
}

TEST(ServiceFile, IsWrittenAsItWasRead) {
  const auto spec = ParseClusterFile(kWhole, "f");
  ASSERT_TRUE(spec.ok()) << spec.status();
  const std::string written = WriteClusterFile(*spec, {});
  const auto again = ParseClusterFile(written, "written");
  ASSERT_TRUE(again.ok()) << again.status() << "\n" << written;
  EXPECT_EQ(*again, *spec) << written;
}

struct Refusal {
  std::string name;
  std::string from, to;  // what is replaced in kWhole
  std::string message;   // a line of the error begins with it
};

void PrintTo(const Refusal& refusal, std::ostream* out) { *out << refusal.name; }

class ServiceFileRefuses : public ::testing::TestWithParam<Refusal> {};

TEST_P(ServiceFileRefuses, WithPlaceValueAndExpectation) {
  std::string text = kWhole;
  const size_t at = text.find(GetParam().from);
  ASSERT_NE(at, std::string::npos);
  text.replace(at, GetParam().from.size(), GetParam().to);
  const auto spec = ParseClusterFile(text, "f");
  ASSERT_FALSE(spec.ok());
  EXPECT_THAT("\n" + Message(spec.status()), HasSubstr("\nf:" + GetParam().message));
  EXPECT_THAT(Message(spec.status()), Not(HasSubstr("hunter2")));
}

const std::vector<Refusal> kRefusals = {
    {"OtherKind", "kind: service", "kind: servise",
     "1:7: kind is \"servise\"; expected service or cluster"},
    {"Endpoints", "labels: {env: prod}", "endpoints: [http://h:9200]",
     "3:1: this file has an unknown key \"endpoints\""},
    {"NoMembers", "members:", "labelz:", "1:1: this file has no members, which is required"},
    {"NodeOfAMember", "service: prepper}", "service: prepper, node: a}",
     "5:51: members[1] has an unknown key \"node\""},
    {"ImageWithoutVersion", ":{version}", ":2.10.0",
     "7:8: image is \"opensearchproject/data-prepper:2.10.0\"; expected {version} in it"},
    {"NoAddress", "http://{host}:4900/list", "{host}:4900",
     "8:15: health.url is \"{host}:4900\"; expected an address such as"},
    {"Password", "http://{host}", "http://a:hunter2@{host}",
     "8:15: health.url: a URL must not contain a user or password"},
    {"Steady", "45s", "long", "8:50: health.steady is \"long\""},
    {"Data", "data: none", "data: some", "9:7: data is \"some\"; expected none"},
    {"Zone", "25%", "zone", "10:26: rules.max_unavailable is \"zone\"; expected a whole number"},
    {"RuleOfClusters", "max_unavailable: 25%", "min_copies: 2",
     "10:9: rules has an unknown key \"min_copies\""},
    {"PauseAfterNobody", "[prepper@h1]", "[prepper@h3]",
     "10:45: rules.pause_after has \"prepper@h3\", which is not a node under members"},
};

INSTANTIATE_TEST_SUITE_P(ServiceFile, ServiceFileRefuses, ::testing::ValuesIn(kRefusals),
                         [](const auto& info) { return info.param.name; });

}  // namespace
}  // namespace drover::clusterfile
