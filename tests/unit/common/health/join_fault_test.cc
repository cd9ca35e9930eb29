// The constants are from nodes of 2.19.1.
#include <gmock/gmock.h>

#include "common/health/node_log.h"
#include "common/health/node_verdict.h"

namespace drover::health {
namespace {

using ::testing::HasSubstr;
using ::testing::Optional;

constexpr char kStarting[] =
    "[2027-01-05T17:29:22,468][INFO ][o.o.n.Node               ] starting ...";
constexpr char kFailedJoin[] =
    "[2027-01-05T17:28:51,724][INFO ][o.o.c.c.JoinHelper       ] failed to join {os-3}{CgKp5E"
    "IeR3q8HHfhlhFL5g}{6JrR54n-RNOnkH_pDsUxcQ}{10.77.0.13}{10.77.0.13:9300}{dimr}{shard_index"
    "ing_pressure_enabled=true} with JoinRequest{sourceNode={os-2}{4EYgJllyTKigmi1onZmoeA}{_F"
    "rUOQD2SKemMk4vf2NExg}{10.77.0.12}{10.77.0.12:9300}{dimr}{shard_indexing_pressure_enabled"
    "=true}, minimumTerm=4, optionalJoin=Optional.empty}";
constexpr char kRemote[] =
    "org.opensearch.transport.RemoteTransportException: [os-3][172.18.0.2:9300][internal:clus"
    "ter/coordination/join]";
constexpr char kConnect[] =
    "Caused by: org.opensearch.transport.ConnectTransportException: [os-2][10.77.0.12:9300] c"
    "onnect_exception";
constexpr char kRefused[] =
    "Caused by: java.io.IOException: Connection refused (connect failed): 10.77.0.12/10.77.0."
    "12:9300";
constexpr char kNotInNodesDn[] =
    "Caused by: org.opensearch.OpenSearchException: Node presenting certificate with SSL Prin"
    "cipal {CN=node} could not securely connect to the cluster. Please ensure the principal i"
    "s correct and present in the nodes_dn list.";
constexpr char kClosedByPeer[] =
    "[2027-01-05T17:29:23,849][ERROR][o.o.t.n.s.SecureNetty4Transport] Exception during estab"
    "lishing a SSL connection: javax.net.ssl.SSLHandshakeException: (handshake_failure) Insuf"
    "ficient buffer remaining for AEAD cipher fragment (2). Needs to be more than tag size (1"
    "6)";
constexpr char kFoundOthers[] =
    "[2027-01-05T17:29:01,112][WARN ][o.o.c.c.ClusterFormationFailureHelper] cluster-manager "
    "not discovered or elected yet, an election requires at least 2 nodes with ids from [65nB"
    "ypSKStCqUJ4fzLd1yg, CgKp5EIeR3q8HHfhlhFL5g, 4EYgJllyTKigmi1onZmoeA], have discovered [{o"
    "s-2}{4EYgJllyTKigmi1onZmoeA}{_FrUOQD2SKemMk4vf2NExg}{10.77.0.12}{10.77.0.12:9300}{dimr}{"
    "shard_indexing_pressure_enabled=true}, {os-1}{65nBypSKStCqUJ4fzLd1yg}{6hztiTljTZ2F1nImx1"
    "ezyQ}{10.77.0.11}{10.77.0.11:9300}{dimr}{shard_indexing_pressure_enabled=true}, {os-3}{C"
    "gKp5EIeR3q8HHfhlhFL5g}{6JrR54n-RNOnkH_pDsUxcQ}{10.77.0.13}{10.77.0.13:9300}{dimr}{shard_"
    "indexing_pressure_enabled=true}] which is a quorum; discovery will continue using [10.77"
    ".0.11:9300, 10.77.0.13:9300] from hosts providers and [{os-2}{4EYgJllyTKigmi1onZmoeA}{_F"
    "rUOQD2SKemMk4vf2NExg}{10.77.0.12}{10.77.0.12:9300}{dimr}{shard_indexing_pressure_enabled"
    "=true}] from last-known cluster state; node term 4, last-accepted version 20 in term 4";
constexpr char kFoundNobody[] =
    "[2027-01-05T17:29:16,990][WARN ][o.o.c.c.ClusterFormationFailureHelper] cluster-manager "
    "not discovered or elected yet, an election requires at least 2 nodes with ids from [65nB"
    "ypSKStCqUJ4fzLd1yg, CgKp5EIeR3q8HHfhlhFL5g, 4EYgJllyTKigmi1onZmoeA], have discovered [{o"
    "s-2}{4EYgJllyTKigmi1onZmoeA}{jd0S9_FSTmSN0xaXEJclqw}{10.77.0.12}{10.77.0.12:9300}{dimr}{"
    "shard_indexing_pressure_enabled=true}] which is not a quorum; discovery will continue us"
    "ing [10.77.0.99:9300] from hosts providers and [{os-2}{4EYgJllyTKigmi1onZmoeA}{jd0S9_FST"
    "mSN0xaXEJclqw}{10.77.0.12}{10.77.0.12:9300}{dimr}{shard_indexing_pressure_enabled=true}]"
    " from last-known cluster state; node term 4, last-accepted version 20 in term 4";
constexpr char kUnresolved[] =
    "[2027-01-05T17:29:17,002][WARN ][o.o.d.SeedHostsResolver  ] failed to resolve host [old-"
    "1]";

TEST(JoinFaultTest, NamesTheSeedHostsThatDoNotAnswer) {
  EXPECT_EQ(
      JoinFault({kStarting, kFoundNobody, kUnresolved, "java.net.UnknownHostException: old-1"}),
      "no other cluster manager answers at 10.77.0.99:9300; failed to resolve old-1; check "
      "discovery.seed_hosts, and the firewall of the transport port");
}

TEST(JoinFaultTest, QuotesWhyTheClusterManagerHasRefusedIt) {
  EXPECT_THAT(
      JoinFault({kFailedJoin, kRemote, kConnect, "\tat a.B.c(B.java:1)", kRefused, kFoundOthers}),
      Optional(::testing::StartsWith(
          "failed to join os-3: [os-2][10.77.0.12:9300] connect_exception: Connection refused")));
  EXPECT_THAT(JoinFault({kClosedByPeer, kFailedJoin, kRemote, kNotInNodesDn, kFoundOthers}),
              Optional(HasSubstr("{CN=node} could not securely connect")));
  EXPECT_THAT(JoinFault({kFailedJoin, kRemote,
                         "Caused by: org.opensearch.OpenSearchException: Transport client "
                         "authentication no longer supported."}),
              Optional(HasSubstr("not in plugins.security.nodes_dn")));
}

TEST(JoinFaultTest, AFirewallThatDropsIsSuspectedBeforeTheConnectionTimesOut) {
  EXPECT_EQ(JoinFault({kClosedByPeer, "javax.net.ssl.SSLHandshakeException: a", kFoundOthers}),
            "it has discovered os-2, os-1, os-3, but has not been admitted; check that they can "
            "reach its transport port");
}

TEST(JoinFaultTest, AJoinOrAnotherStartEndsIt) {
  const std::string changed =
      "[t][INFO ][o.o.c.s.ClusterApplierService] cluster-manager node changed ";
  EXPECT_EQ(JoinFault({kFoundNobody, kStarting}), "");
  EXPECT_EQ(JoinFault({kFoundNobody, changed + "{previous [], current [{os-3}{a}]}"}),
            std::nullopt);
  EXPECT_THAT(JoinFault({changed + "{previous [{os-3}{a}], current []}", kFoundNobody}),
              Optional(HasSubstr("10.77.0.99")));
}

TEST(JoinFaultTest, TheVerdictHasIt) {
  Facts facts{.container = {{.state = "running", .run = {.join_fault = "a cause"}}},
              .in_cluster = false};
  EXPECT_EQ(JudgeNode(facts).Text(), "runs, but has not joined yet: a cause");
  facts.port_closed = true;  // it opens HTTP only after 30 s without a cluster manager
  EXPECT_EQ(JudgeNode(facts).Text(), "runs, but has not joined yet: a cause");
  facts.port_closed = false;
  facts.limit = Millis(-1);
  EXPECT_EQ(JudgeNode(facts).Text(), "runs, but has not joined: a cause");
  facts.in_cluster = true;
  EXPECT_EQ(JudgeNode(facts).Text(), "serves");
}

}  // namespace
}  // namespace drover::health
