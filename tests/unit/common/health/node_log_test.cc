#include "common/health/node_log.h"

#include <gmock/gmock.h>

namespace drover::health {
namespace {

using Log = std::vector<std::string>;
using ::testing::ElementsAre;

constexpr char kMarker[] = "uncaught exception in thread [main]";
constexpr char kTypo[] = "java.lang.IllegalArgumentException: unknown setting [a]";

std::string Line(const std::string& level, const std::string& logger, const std::string& text) {
  return "[2026-01-01T00:00:00,000][" + level + "][" + logger + "   ] [os-1] " + text;
}

std::string Info(const std::string& text) { return Line("INFO ", "o.o.n.Node", text); }

Log FailedStart() {
  return {"WARNING: System::setSecurityManager will be removed in a future release",
          Line("ERROR", "o.o.s.Plugin", "an unrelated failure"),
          Line("ERROR", "o.o.b.OpenSearchUncaughtExceptionHandler", kMarker),
          std::string("org.opensearch.bootstrap.StartupException: ") + kTypo,
          "\tat org.opensearch.cli.Command.mainWithoutErrorHandling(Command.java:138)",
          std::string("Caused by: ") + kTypo,
          "\t... 6 more",
          kMarker,
          kTypo,
          "For complete error details, refer to the log at /logs/search.log",
          Info("stopping ..."),
          Line("ERROR", "o.o.p.Collector", "no metrics"),
          Info("closed")};
}

TEST(NodeLogTest, TheCauseIsWhatEndedTheMainThread) {
  EXPECT_TRUE(HasFatalError(FailedStart()));
  EXPECT_EQ(RootCause(FailedStart()), kTypo);
}

TEST(NodeLogTest, AShutdownOnRequestExplainsNothing) {
  const Log waiting = {Info("started"),
                       Line("WARN ", "o.o.d.PeerFinder", "failed to resolve host")};
  Log log = waiting;
  for (const char* text : {"stopping ...", "stopped", "closing ...", "closed"})
    log.push_back(Info(text));
  EXPECT_EQ(WithoutShutdown(log), waiting);
  log.push_back(Info("version[2.19.4], pid[1]"));
  EXPECT_EQ(WithoutShutdown(log), log);
  EXPECT_EQ(WithoutShutdown(FailedStart()), FailedStart());
}

TEST(NodeLogTest, ReadsJson) {
  const std::string start = R"({"type": "server", "level": )";
  Log log = {start + R"("WARN", "component": "o.o.d", "message": "failed to resolve", )",
             R"("stacktrace": ["java.net.UnknownHostException: os-2"] })",
             start + R"("ERROR", "component": "o.o.b.OpenSearchUncaughtExceptionHandler", )" +
                 R"("message": "uncaught exception in thread [main]", )",
             R"("stacktrace": ["StartupException: SettingsException: bad \"a\"",)",
             R"x("at org.opensearch.cli.Command.mainWithoutErrorHandling(Command.java:138)",)x",
             R"("Caused by: SettingsException: bad \"a\"",)",
             R"("... 6 more"] })",
             start + R"("INFO", "component": "o.o.x", "message": "0 failed" })"};
  EXPECT_TRUE(HasFatalError(log));
  EXPECT_EQ(ErrorLines(log).size(), 2U);
  EXPECT_EQ(RootCause(log), "SettingsException: bad \"a\"");
  log.push_back(start + R"("INFO", "component": "o.o.n.Node", "message": "started" })");
  EXPECT_TRUE(LogsStart(log));
  EXPECT_FALSE(HasFatalError(log));
}

TEST(NodeLogTest, QuotedWordsAndOtherThreadsAreNotFatal) {
  for (const std::string& line :
       {Line("WARN ", "i.s.s.query", std::string("source[") + kMarker),
        Line("WARN ", "i.s.s.query", Line("ERROR", "UncaughtExceptionHandler", kMarker)),
        std::string("QueryShardException: ") + kMarker, std::string("\"") + kMarker + "\",",
        std::string("uncaught exception in thread [a]")}) {
    EXPECT_FALSE(HasFatalError({line})) << line;
  }
  EXPECT_FALSE(LogsStart({Line("INFO ", "o.o.p.Plugin", "started")}));
}

TEST(NodeLogTest, FindsBootstrapChecksAndFaultsOfTheJvm) {
  EXPECT_EQ(RootCause({Line("WARN ", "o.o.b", "x"), "ERROR: [1] bootstrap checks failed",
                       "[1]: max file descriptors [20000] is too low",
                       "ERROR: OpenSearch did not exit normally", Info("closed")}),
            "ERROR: [1] bootstrap checks failed | [1]: max file descriptors [20000] is too low");
  EXPECT_EQ(RootCause({"Error occurred during initialization of VM", "Too small maximum heap"}),
            "Error occurred during initialization of VM | Too small maximum heap");
  EXPECT_EQ(RootCause({"OpenJDK 64-Bit Server VM warning: madvise failed", "WARNING: Error"}), "");
  EXPECT_EQ(RootCause({"please set a password"}), "please set a password");
  EXPECT_LT(RootCause({"Error" + std::string(5000, 'x')}).size(), 500U);
}

TEST(NodeLogTest, ErrorsBeforeTheStartDoNotExplainACrash) {
  Log log = FailedStart();
  log.insert(log.end(), {Info("started"), Line("WARN ", "o.o.m.j", "[gc] overhead")});
  EXPECT_EQ(RootCause(log), "");
  log.emplace_back("java.lang.OutOfMemoryError: Java heap space");
  EXPECT_EQ(RootCause(log), log.back());
}

TEST(NodeLogTest, AShortenedLogKeepsTheCauseAndTheLastLines) {
  Log log = FailedStart();
  for (int i = 0; i < 100; ++i) log.push_back(Line("ERROR", "o.o.p", std::to_string(i)));
  for (int i = 0; i < 100; ++i) log.push_back(Info(std::to_string(i)));
  const Log kept = ShortenLog(log, 20);
  ASSERT_EQ(kept.size(), 20U);
  EXPECT_TRUE(HasFatalError(kept));
  EXPECT_EQ(RootCause(kept), kTypo);
  EXPECT_EQ(kept[10], Info("90"));
  EXPECT_THAT(ShortenLog(log, 2), ElementsAre(kTypo, Info("99")));
  EXPECT_THAT(ShortenLog(log, 0), ElementsAre());
  EXPECT_EQ(ShortenLog(FailedStart(), 60).size(), FailedStart().size() - 2);
}

TEST(NodeLogTest, ShorteningDoesNotTurnAWarningIntoAnError) {
  const Log log = {Line("WARN ", "o.o.d", "no host"), "UnknownHostException: b", Info("a")};
  EXPECT_THAT(ErrorLines(ShortenLog(log, 2)), ElementsAre());
}

TEST(NodeLogTest, ListsPlugins) {
  const auto says = [](const char* text) { return Line("INFO ", "o.o.p.PluginsService", text); };
  EXPECT_EQ(LoadedPlugins({says("loaded module [a]"), says("loaded plugin [b]")}), Log{"b"});
  EXPECT_EQ(LoadedPlugins({says("no plugins loaded")}), Log());
  EXPECT_EQ(LoadedPlugins({Info("started")}), std::nullopt);
}

TEST(RootCauseOfVersion3Test, BothFormsOfAnExceptionAreOneCause) {
  const std::string bracketed = "SettingsException[unknown setting [a] please check]";
  EXPECT_EQ(RootCause({"org.opensearch.bootstrap.StartupException: " + bracketed,
                       "Caused by: org.opensearch.common.settings.SettingsException: unknown "
                       "setting [a] please check",
                       bracketed}),
            bracketed);
}

}  // namespace
}  // namespace drover::health
