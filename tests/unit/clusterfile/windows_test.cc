// windows in a cluster file: what is taken, what is said of the rest, and that it is written back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/clusterfile/cluster_file.h"

namespace drover::clusterfile {
namespace {

using rollout::Window;
using ::testing::HasSubstr;

StatusOr<rollout::ClusterSpec> With(const std::string& windows) {
  return ParseClusterFile("name: search\nwindows: " + windows +
                              "\nendpoints: [http://h1:9200]\n"
                              "members: [{host: h1, project: p, service: s}]\n",
                          "search.yaml");
}

TEST(WindowsTest, AreReadAndWrittenBack) {
  const auto spec = With(
      "[{days: [sun, sat, sun], from: \"22:00\", to: 04:00, zone: Europe/Berlin}, "
      "{from: 9:30, to: 24:00, zone: UTC}]");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(spec->windows, (std::vector<Window>{{{5, 6}, 1320, 240, "Europe/Berlin"},
                                                {{0, 1, 2, 3, 4, 5, 6}, 570, 1440, "UTC"}}));
  const std::string written = WriteClusterFile(*spec, {});
  EXPECT_THAT(written,
              HasSubstr("{days: [sat, sun], from: \"22:00\", to: \"04:00\", zone: Europe/Berlin}"));
  const auto again = ParseClusterFile(written, "again.yaml");
  ASSERT_TRUE(again.ok()) << again.status() << written;
  EXPECT_EQ(again->windows, spec->windows);
  EXPECT_EQ(WriteClusterFile(*ParseClusterFile(written, ""), {}), written);
}

TEST(WindowsTest, WhatIsWrongIsSaidWithItsPlace) {
  const std::string rest = "from: \"22:00\", to: \"04:00\", zone: UTC}]";
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"[{days: [sat, sunday], " + rest, "2:24: windows[1].days has \"sunday\"; did you mean sun?"},
      {"[{days: [8], " + rest, "2:19: windows[1].days has \"8\"; expected one of mon, tue"},
      {"[{days: sat, " + rest, "2:18: windows[1].days is \"sat\"; expected a list of mon, tue"},
      {"[{from: \"24:00\", to: \"04:00\", zone: UTC}]",
       "2:18: windows[1].from is \"24:00\"; expected a time such as \"22:00\""},
      {"[{from: \"22:00\", to: \"4\", zone: UTC}]",
       "2:31: windows[1].to is \"4\"; expected a time"},
      {"[{from: \"22:00\", to: \"22:00\", zone: UTC}]",
       "2:31: windows[1] starts and ends at the same time; for whole days, use from: \"00:00\", "
       "to: \"24:00\""},
      {"[{from: \"22:00\", to: \"04:00\", zone: Europe/Berlim}]",
       "2:46: windows[1].zone is \"Europe/Berlim\"; did you mean Europe/Berlin?"},
      {"[{from: \"22:00\", to: \"04:00\", zone: MEZZ/XXXXXXXXXXXX}]",
       "expected a time zone such as Europe/Berlin, or UTC"},
      {"[{from: \"22:00\", to: \"04:00\"}]", "windows[1] has no zone"},
      {"[]", "2:10: windows is an empty list; expected a list such as [{days: [sat, sun]"}};
  for (const auto& [windows, message] : wrong) {
    const auto spec = With(windows);
    ASSERT_FALSE(spec.ok()) << windows;
    EXPECT_THAT(Message(spec.status()), HasSubstr(message)) << windows;
  }
}

}  // namespace
}  // namespace drover::clusterfile
