// Tables on terminals that are narrower than they are.
#include "controller/cli/render/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/cli/render/listings.h"

namespace drover::cli {
namespace {

Table Sample(const std::string& problem) {
  Table table({"CLUSTER", "MEMBERS", "ROLLOUT", "LABELS", "PROBLEM"});
  table.Add({Line("logs"), Line("3"), Line("-"), Line("env=prod"), Line(problem)});
  table.Add({Line("shop"), Line("3"), Line("-"), Line("env=test"), Line()});
  return table;
}

std::string Fitted(const Table& table, int width) {
  View view;
  view.width = width;
  // Printed as Session does it: what the terminal would wrap shows here as a longer line.
  return Print(table.Fit(view, {"MEMBERS", "LABELS"}), View());
}

TEST(TableTest, StaysWholeWhereItFits) {
  const std::string whole =
      "CLUSTER  MEMBERS  ROLLOUT  LABELS    PROBLEM\n"
      "logs     3        -        env=prod\n"
      "shop     3        -        env=test\n";
  EXPECT_EQ(Fitted(Sample(""), 0), whole);
  EXPECT_EQ(Fitted(Sample(""), 44), whole);
}

TEST(TableTest, WhatSaysNothingGoesFirst) {
  EXPECT_EQ(Fitted(Sample(""), 43),
            "CLUSTER  MEMBERS  LABELS\n"
            "logs     3        env=prod\n"
            "shop     3        env=test\n");
  EXPECT_EQ(Fitted(Sample(""), 20),
            "CLUSTER  LABELS\n"
            "logs     env=prod\n"
            "shop     env=test\n");
}

TEST(TableTest, ALongTextStandsBelowItsRow) {
  EXPECT_EQ(Fitted(Sample("http://10.0.0.1:9200: connection refused"), 40),
            "CLUSTER  MEMBERS  LABELS    PROBLEM\n"
            "logs     3        env=prod\n"
            "    http://10.0.0.1:9200: connection\n"
            "    refused\n"
            "shop     3        env=test\n");
}

TEST(TableTest, HostsShowTheirDrainsAndRevokedOnesOnlyOnRequest) {
  v1::ListHostsResponse list;
  v1::Host& gone = *list.add_hosts();
  gone.set_name("old-host");
  gone.set_revoked(true);
  v1::Host& drained = *list.add_hosts();
  drained.set_name("h2");
  drained.mutable_drain()->set_state(v1::DRAIN_STATE_OVERDUE);
  drained.mutable_drain()->add_clusters("logs");
  const std::string usual = Print(RenderHosts(list.hosts(), View()), View());
  EXPECT_THAT(usual, ::testing::Not(::testing::HasSubstr("old-host")));
  EXPECT_THAT(usual, ::testing::HasSubstr("1 revoked host not shown"));
  EXPECT_THAT(usual, ::testing::HasSubstr("drain overdue"));
  EXPECT_THAT(usual, ::testing::HasSubstr("h2 holds logs"));
  EXPECT_THAT(Print(RenderHosts(list.hosts(), View(), true), View()),
              ::testing::HasSubstr("old-host"));
}

TEST(TableTest, AHostIsLostOnlyOnceItsAgentHasHadTimeToReconnect) {
  v1::ListHostsResponse list;
  list.add_hosts()->mutable_awaited_until()->set_seconds(60);
  View view;
  view.now = FromUnixMillis(59'000);
  EXPECT_THAT(Print(RenderHosts(list.hosts(), view), view), ::testing::HasSubstr("awaited"));
  view.now = FromUnixMillis(60'000);
  EXPECT_THAT(Print(RenderHosts(list.hosts(), view), view), ::testing::HasSubstr("lost"));
}

}  // namespace
}  // namespace drover::cli
