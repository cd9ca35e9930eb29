// What is said about the command line itself, and the small commands.
#include <nlohmann/json.hpp>

#include "common/base/files.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using testing::Test;

class ArgsTest : public CliTest {};

TEST_F(ArgsTest, UnknownCommandsGetASuggestion) {
  const Result result = Run({"upgarde", "search-prod"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_EQ(result.out, "");
  EXPECT_TRUE(Has(result.err, "unknown command `upgarde`; did you mean `upgrade`?")) << result.err;
}

TEST_F(ArgsTest, UnknownSubcommandsAreComparedWithTheirSiblings) {
  EXPECT_TRUE(Has(Run({"rollout", "wacth", "7f3c"}).err, "did you mean `watch`?"));
  EXPECT_TRUE(Has(Run({"host", "frobnicate"}).err, "expected one of add, ls, show, revoke"));
}

TEST_F(ArgsTest, UnknownOptionsAreNamedAndComparedToo) {
  EXPECT_TRUE(Has(Run({"events", "--rolout", "7f3c"}).err,
                  "error: unknown option `--rolout`; did you mean `--rollout`?"));
  EXPECT_TRUE(Has(Run({"events", "--adress=x:1"}).err, "did you mean `--address`?"));
  EXPECT_TRUE(Has(Run({"cluster", "--frobnicate"}).err, "error: unknown option `--frobnicate`\n"));
}

TEST_F(ArgsTest, TheVersionOptionIsAnErrorWithACommand) {
  const auto refuses = [this](const std::vector<std::string>& words, bool has_to) {
    const Result result = Run(words);
    EXPECT_EQ(result.exit, Exit::kError) << words.front();
    EXPECT_EQ(result.out, "");
    EXPECT_TRUE(Has(result.err, "error: --version prints Drover's own version")) << result.err;
    EXPECT_EQ(Has(result.err, "did you mean `--to`?"), has_to) << result.err;
  };
  refuses({"rollback", "search", "--version", "2.19.1", "--yes"}, false);
  refuses({"--version", "rollback", "search", "--yes"}, false);
  refuses({"cluster", "check", "search", "--version", "3.0.0"}, true);
  refuses({"cluster", "adopt", "search", "--version=2.19.4", "--yes"}, true);
  refuses({"upgrade", "search", "--from-files", "--version", "2.19.4", "--yes"}, true);
  refuses({"upgrade", ".", "--version", "2.19.4"}, true);
  const Result alone = Run({"--version"});
  EXPECT_EQ(alone.exit, Exit::kOk);
  EXPECT_EQ(alone.out, "drover 0.1.0\n");
}

TEST_F(ArgsTest, AGroupOfCommandsAloneShowsThem) {
  EXPECT_TRUE(Has(Run({}).err, "Check, back up and upgrade"));
  const Result result = Run({"host"});
  EXPECT_TRUE(Has(result.err, "uncordon")) << result.err;
  EXPECT_TRUE(Has(result.err, "Usage: drover host")) << result.err;
  EXPECT_FALSE(Has(result.err, "error:")) << result.err;
  EXPECT_TRUE(Has(Run({"status", "--timeout", "soon"}).err, "`soon` is not a duration"));
}

TEST_F(ArgsTest, WrongUseIsExitOneWithAHint) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{},
                                             {"host"},
                                             {"upgrade", "x"},
                                             {"host", "ls", "-o", "xml"},
                                             {"status", "--bogus"},
                                             {"status", "--timeout", "soon"},
                                             {"logs", "a/b/c", "--tail", "0"}}) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_TRUE(Has(result.err, "--help")) << result.err;
    EXPECT_EQ(result.out, "");
  }
}

TEST_F(ArgsTest, HelpAndVersionGoToStdoutWithoutAController) {
  StopServer();
  const Result help = Run({"upgrade", "--help"});
  EXPECT_EQ(help.exit, Exit::kOk);
  EXPECT_TRUE(Has(help.out, "--password-file"));
  EXPECT_EQ(help.err, "");
  EXPECT_EQ(Run({"version"}).out, "drover 0.1.0\n");
}

TEST_F(ArgsTest, UnreachableControllerSaysWhatToCheck) {
  StopServer();
  const Result result = Run({"status"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(Has(result.err, "can't be reached")) << result.err;
  EXPECT_TRUE(Has(result.err, "systemctl status drover-controller")) << result.err;
  EXPECT_EQ(result.out, "");
}

TEST_F(ArgsTest, ServerMessagesComeThrough) {
  const Result result = Run({"host", "show", "h9"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_EQ(result.err, "error: no host `h9`; there is h1, h2\n");
}

TEST_F(ArgsTest, NotYetBuiltThingsSaySo) {
  const Result result = Run({"rollout", "rollback", "7f3c9a1e"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(Has(result.err, "error: ")) << result.err;
}

TEST_F(ArgsTest, GlobalOptionsStandAnywhere) {
  fleet_.hosts.add_hosts()->set_name("h1");
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"-o", "json", "host", "ls"},
                                             {"host", "ls", "-o", "json"},
                                             {"host", "-o", "json", "ls"}}) {
    const Result result = Run(arguments);
    ASSERT_EQ(result.exit, Exit::kOk) << result.err;
    const auto json = nlohmann::json::parse(result.out);
    EXPECT_EQ(json["hosts"][0]["name"], "h1");
    EXPECT_EQ(json["hosts"][0]["connected"], false);
  }
  EXPECT_TRUE(Has(Run({"host", "ls", "-o", "yaml"}).out, "name: h1"));
  EXPECT_EQ(Run({"host", "ls", "-o", "ndjson"}).exit, Exit::kError);
}

TEST_F(ArgsTest, HostsThatComeInPartsAreOneList) {
  for (const char* name : {"h1", "h2"}) {
    fleet_.host_parts.emplace_back().add_hosts()->set_name(name);
  }
  const Result table = Run({"host", "ls"});
  EXPECT_TRUE(Has(table.out, "h1") && Has(table.out, "h2")) << table.out << table.err;
  EXPECT_TRUE(fleet_.brief);
  const auto json = nlohmann::json::parse(Run({"host", "ls", "-o", "json"}).out);
  ASSERT_EQ(json["hosts"].size(), 2u);
  EXPECT_EQ(json["hosts"][1]["name"], "h2");
  EXPECT_FALSE(fleet_.brief);
}

TEST_F(ArgsTest, ClustersThatComeInPartsAreOneAnswer) {
  for (const char* name : {"logs", "search"}) {
    v1::DiscoveredCluster& cluster = *fleet_.cluster_parts.emplace_back().add_clusters();
    cluster.set_name(name);
    cluster.set_file(std::string("name: ") + name + "\n");
  }
  fleet_.cluster_parts.emplace_back().add_left_out("h9/other: the image of a node, no container");
  const Result found = Run({"cluster", "discover"});
  EXPECT_EQ(found.out, "name: logs\n---\nname: search\n") << found.err;
  EXPECT_TRUE(Has(found.err, "skipped: h9/other")) << found.err;
}

TEST_F(ArgsTest, StatusAsJsonHasAllParts) {
  rollouts_.list = [](const v1::ListRolloutsRequest&, v1::ListRolloutsResponse&) {
    return grpc::Status::OK;
  };
  const Result result = Run({"status", "-o", "json"});
  ASSERT_EQ(result.exit, Exit::kOk) << result.err;
  const auto json = nlohmann::json::parse(result.out);
  EXPECT_EQ(json["controller"]["version"], "0.1.0");
  EXPECT_TRUE(json["hosts"]["hosts"].is_array());
  EXPECT_TRUE(json["rollouts"]["rollouts"].is_array());
}

TEST_F(ArgsTest, ColourOnlyOnATerminalAndNeverWithNoColor) {
  v1::Host& host = *fleet_.hosts.add_hosts();
  host.set_name("h1");
  host.set_connected(true);
  EXPECT_FALSE(Has(Run({"host", "ls"}).out, "\x1b"));
  env_.out_is_terminal = true;
  EXPECT_TRUE(Has(Run({"host", "ls"}).out, "\x1b[32mconnected"));
  EXPECT_FALSE(Has(Run({"host", "ls", "--no-color"}).out, "\x1b"));
  variables_["NO_COLOR"] = "1";
  EXPECT_FALSE(Has(Run({"host", "ls"}).out, "\x1b"));
  variables_.erase("NO_COLOR");
  variables_["TERM"] = "dumb";
  EXPECT_FALSE(Has(Run({"host", "ls"}).out, "\x1b"));
}

TEST_F(ArgsTest, RevokeAsks) {
  fleet_.hosts.add_hosts()->set_name("h1");
  const Result refused = Run({"host", "revoke", "h1"});
  EXPECT_EQ(refused.exit, Exit::kError);
  EXPECT_TRUE(Has(refused.err, "add --yes"));
  EXPECT_EQ(fleet_.revoked, 0);
  EXPECT_EQ(Run({"host", "revoke", "h1", "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(fleet_.revoked, 1);
}

TEST_F(ArgsTest, WhatIsWrongIsSaidBeforeAnyQuestion) {
  env_.out_is_terminal = env_.err_is_terminal = env_.in_is_terminal = true;
  in_.str("y\ny\ny\n");
  fleet_.hosts.add_hosts()->set_name("h1");
  clusters_.clusters.add_clusters()->set_name("logs");
  const std::vector<std::vector<std::string>> wrong = {
      {"host", "revoke", "h9"},
      {"host", "revoke", "h1", "-o", "ndjson"},
      {"cluster", "remove", "nothing"},
      {"cluster", "remove", "logs", "-o", "ndjson"},
  };
  for (const auto& arguments : wrong) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_FALSE(Has(result.err, "[y/N]")) << result.err;
  }
  EXPECT_EQ(fleet_.revoked, 0);
  EXPECT_TRUE(clusters_.removed.empty());
}

TEST_F(ArgsTest, ARemovedClusterIsAskedForAndForgotten) {
  v1::Cluster& cluster = *clusters_.clusters.add_clusters();
  cluster.set_name("logs");
  EXPECT_TRUE(Has(Run({"cluster", "remove", "logs"}).err, "add --yes"));
  cluster.set_active_rollout("7f3c9a1e");
  const Result busy = Run({"cluster", "remove", "logs", "--yes"});
  EXPECT_EQ(busy.exit, Exit::kRefused);
  EXPECT_TRUE(Has(busy.err, "7f3c9a1e"));
  cluster.clear_active_rollout();
  EXPECT_TRUE(clusters_.removed.empty());
  EXPECT_EQ(Run({"cluster", "remove", "logs", "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(clusters_.removed, std::vector<std::string>{"logs"});
}

TEST_F(ArgsTest, TokenPrintsTheJoinCommandAlone) {
  fleet_.token.set_token("DROVER-1-abc-def");
  fleet_.token.set_agent_address("10.0.0.1:7441");
  fleet_.token.mutable_expires_at()->set_seconds(4102444800);
  const Result result = Run({"token", "create", "--ttl", "15m"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_EQ(result.out, "drover-agent join --token DROVER-1-abc-def 10.0.0.1:7441\n");
  EXPECT_TRUE(Has(result.err, "One host can join"));
  EXPECT_EQ(fleet_.token_ttl, 900);
  EXPECT_EQ(Run({"token", "create", "--ttl", "long"}).exit, Exit::kError);
}

TEST_F(ArgsTest, LogsNeedThreeParts) {
  EXPECT_TRUE(Has(Run({"logs", "h1/search"}).err, "expected HOST/PROJECT/SERVICE"));
  EXPECT_TRUE(Has(Run({"logs", "h1//opensearch"}).err, "expected HOST/PROJECT/SERVICE"));
}

TEST_F(ArgsTest, LogsPrintLinesAndSayWhatIsMissing) {
  v1::TailLogResponse part;
  part.add_lines("one");
  part.add_lines("\x1b[31mtwo");
  fleet_.log.push_back(part);
  part.set_gap(true);
  fleet_.log.push_back(part);
  const Result piped = Run({"logs", "h1/search/opensearch", "--tail", "2"});
  EXPECT_EQ(piped.exit, Exit::kOk) << piped.err;
  EXPECT_EQ(piped.out, "one\n\x1b[31mtwo\none\n\x1b[31mtwo\n");
  EXPECT_TRUE(Has(piped.err, "lines omitted"));
  EXPECT_EQ(fleet_.log_request.host(), "h1");
  EXPECT_EQ(fleet_.log_request.lines(), 2U);
  env_.out_is_terminal = true;
  EXPECT_FALSE(Has(Run({"logs", "h1/search/opensearch"}).out, "\x1b"));
}

TEST_F(ArgsTest, ClusterApplySendsTheFileUnderItsName) {
  const std::string file = Path("search.yaml");
  ASSERT_TRUE(WriteFileAtomically(file, "name: search-prod\n").ok());
  const Result result = Run({"cluster", "apply", file});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_TRUE(Has(result.out, "cluster search-prod created"));
  EXPECT_EQ(clusters_.applied.file(), "name: search-prod\n");
  EXPECT_EQ(clusters_.applied.file_name(), file);
  clusters_.apply_status =
      grpc::Status(grpc::StatusCode::INVALID_ARGUMENT, file + ":3:5: unknown key `nmae`");
  EXPECT_TRUE(Has(Run({"cluster", "apply", file}).err, ":3:5: unknown key"));
  EXPECT_EQ(Run({"cluster", "apply", Path("none.yaml")}).exit, Exit::kError);
}

TEST_F(ArgsTest, ClusterApplyTakesSeveralFilesOrNone) {
  const std::string first = Path("a.yaml"), last = Path("c.yaml");
  for (const std::string& file : {first, last}) {
    ASSERT_TRUE(WriteFileAtomically(file, "name: " + file).ok());
  }
  const Result both = Run({"cluster", "apply", first, last});
  EXPECT_EQ(both.out, "cluster search-prod created\ncluster search-prod created\n");
  EXPECT_EQ(clusters_.applied.file_name(), last);
  EXPECT_EQ(Run({"cluster", "apply", first, Path("none.yaml"), last}).exit, Exit::kError);
  EXPECT_EQ(clusters_.applied.file_name(), last);
}

TEST_F(ArgsTest, DiscoverWritesOneFileAndNoneOver) {
  v1::DiscoveredCluster& cluster = *fleet_.discovered.add_clusters();
  cluster.set_name("search");
  cluster.set_file("name: search\n");
  cluster.add_notes("fill in auth");
  const Result printed = Run({"cluster", "discover"});
  EXPECT_EQ(printed.out, "name: search\n");
  EXPECT_TRUE(Has(printed.err, "fill in auth"));
  EXPECT_EQ(Run({"cluster", "discover", "-o", Path("c.yaml")}).exit, Exit::kOk);
  EXPECT_EQ(*ReadFile(Path("c.yaml")), "name: search\n");
  EXPECT_EQ(Run({"cluster", "discover", "-o", Path("c.yaml")}).exit, Exit::kError);
  fleet_.discovered.add_clusters()->set_name("logs");
  const Result two = Run({"cluster", "discover", "-o", Path("d.yaml")});
  EXPECT_TRUE(Has(two.err, "more than one cluster found: search, logs")) << two.err;
  EXPECT_TRUE(Has(Run({"cluster", "discover", "-o", "json"}).err, "--output json"));
}

TEST_F(ArgsTest, DiscoverUpdatesOnlyMembersAndEndpoints) {
  const std::string endpoints = "endpoints: [http://a, http://b]\n",
                    members = "members:\n  - {host: a}\n  - {host: b}\n";
  v1::DiscoveredCluster& cluster = *fleet_.discovered.add_clusters();
  cluster.set_name("search");
  cluster.set_file("name: search\n" + endpoints + "# snapshot: x\n" + members + "rules: {}\n");
  const auto update = [this](const std::string& text) {
    EXPECT_TRUE(WriteFileAtomically(Path("c.yaml"), text).ok());
    EXPECT_EQ(Run({"cluster", "discover", "-o", Path("c.yaml"), "--force"}).exit, Exit::kOk);
    return *ReadFile(Path("c.yaml"));
  };
  const std::string own = "\n# ours\nhooks: {around: drain}\nsnapshot:\n  repository: two\n";
  EXPECT_EQ(update("name: search\nmembers:\n- host: a\n# old\n- host: c\n" + own +
                   "endpoints: [\n  http://a\n]\n"),
            "name: search\n" + members + own + endpoints);
  const std::string flow = update("{name: renamed, members: [{host: a}], hooks: {around: drain}}");
  EXPECT_TRUE(Has(flow, "drain") && Has(flow, "host: b") && Has(flow, "http://b")) << flow;
  EXPECT_EQ(update("name: other\n"), cluster.file());
}

TEST_F(ArgsTest, DiscoverNamesWhatItLeavesOutAndAnswersForItByName) {
  fleet_.discovered.add_clusters()->set_name("search");
  fleet_.discovered.add_left_out("h1/port (os) runs OpenSearch: its folder is not on this host");
  fleet_.discovered.add_left_out("host h2 is not connected");
  const Result all = Run({"cluster", "discover"});
  EXPECT_EQ(all.exit, Exit::kOk);
  EXPECT_TRUE(Has(all.err, "skipped: h1/port")) << all.err;
  EXPECT_TRUE(Has(all.err, "skipped: host h2")) << all.err;
  const Result one = Run({"cluster", "discover", "port"});
  EXPECT_EQ(one.exit, Exit::kError);
  EXPECT_TRUE(Has(one.err, "its folder is not on this host")) << one.err;
  EXPECT_FALSE(Has(one.err, "found")) << one.err;
  const Result none = Run({"cluster", "discover", "por"});
  EXPECT_TRUE(Has(none.err, "no cluster `por` found; found: search")) << none.err;
}

TEST_F(ArgsTest, ACheckIsAskedAsThePlanWouldBe) {
  EXPECT_EQ(Run({"cluster", "check", "search", "--to", "2.19.1", "--accept-downtime", "--strategy",
                 "full", "--own-backup", "restic-17", "--reason", "nightly"})
                .exit,
            Exit::kOk);
  EXPECT_TRUE(clusters_.checked.accept_downtime());
  EXPECT_EQ(clusters_.checked.strategy(), v1::STRATEGY_FULL);
  EXPECT_EQ(clusters_.checked.own_backup(), "restic-17");
  EXPECT_EQ(clusters_.checked.own_backup_reason(), "nightly");
  EXPECT_EQ(clusters_.checked.waive_reason(), "");
  EXPECT_EQ(Run({"cluster", "check", "search", "--own-backup", "x"}).exit, Exit::kError);
  EXPECT_EQ(Run({"cluster", "check", "search", "--reason", "x"}).exit, Exit::kError);
  EXPECT_EQ(Run({"cluster", "check", "search", "--waive", "P16"}).exit, Exit::kError);
}

TEST_F(ArgsTest, AClusterFileIsSentInUtf8OrItsWrongByteIsNamed) {
  ASSERT_TRUE(WriteFileAtomically(Path("bom.yaml"), "\xEF\xBB\xBFname: x\n").ok());
  EXPECT_EQ(Run({"cluster", "apply", Path("bom.yaml")}).exit, Exit::kOk);
  EXPECT_EQ(clusters_.applied.file(), "name: x\n");
  ASSERT_TRUE(WriteFileAtomically(Path("latin.yaml"), "name: x\n# caf\xE9\n").ok());
  const Result latin = Run({"cluster", "apply", Path("latin.yaml")});
  EXPECT_EQ(latin.exit, Exit::kError);
  EXPECT_TRUE(Has(latin.err, "latin.yaml:2:6: the byte 0xE9")) << latin.err;
}

TEST_F(ArgsTest, BlockingCheckIsExitTwo) {
  v1::CheckResult& check = *clusters_.checks.add_checks();
  check.set_id("P1");
  check.set_verdict(v1::VERDICT_PASS);
  EXPECT_EQ(Run({"cluster", "check", "search"}).exit, Exit::kOk);
  check.set_verdict(v1::VERDICT_BLOCK);
  EXPECT_EQ(Run({"cluster", "check", "search"}).exit, Exit::kRefused);
  EXPECT_EQ(Run({"cluster", "check", "search", "-o", "json"}).exit, Exit::kRefused);
}

TEST_F(ArgsTest, AllChecksAreListedWithoutACluster) {
  v1::CheckDefinition& check = *clusters_.definitions.add_checks();
  check.set_id("P9");
  check.set_title("index version compatibility");
  check.set_not_waivable("a node would not start");
  const Result result = Run({"cluster", "check", "--list"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_TRUE(Has(result.out, "P9   index version compatibility")) << result.out;
  EXPECT_TRUE(Has(result.out, "cannot be waived: a node would not start")) << result.out;
  EXPECT_EQ(Run({"cluster", "check"}).exit, Exit::kError);
}

TEST_F(ArgsTest, SnapshotCreateFollowsToItsEnd) {
  v1::Snapshot snapshot;
  snapshot.set_name("s1");
  snapshot.set_state("IN_PROGRESS");
  snapshots_.progress.push_back(snapshot);
  snapshot.set_state("SUCCESS");
  snapshots_.progress.push_back(snapshot);
  const Result good = Run({"snapshot", "create", "search"});
  EXPECT_EQ(good.exit, Exit::kOk) << good.err;
  EXPECT_TRUE(Has(good.err, "IN_PROGRESS"));
  EXPECT_TRUE(Has(good.out, "SUCCESS"));
  snapshots_.progress.back().set_state("PARTIAL");
  EXPECT_EQ(Run({"snapshot", "create", "search"}).exit, Exit::kFailed);
}

TEST_F(ArgsTest, RepositoryThatANodeCantUseIsExitTwo) {
  snapshots_.verified.add_verified_nodes("os-1");
  EXPECT_EQ(Run({"snapshot", "verify", "search"}).exit, Exit::kOk);
  snapshots_.verified.add_missing_nodes("os-2");
  const Result result = Run({"snapshot", "verify", "search"});
  EXPECT_EQ(result.exit, Exit::kRefused);
  EXPECT_TRUE(Has(result.out, "os-2 did not verify it"));
}

}  // namespace
}  // namespace drover::cli
