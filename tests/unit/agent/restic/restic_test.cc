#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/restic/restore_plan.h"
#include "common/base/files.h"

namespace drover::agent::restic {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class ResticTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(top_.data()), nullptr); }
  void TearDown() override { fs::remove_all(top_); }

  std::string Write(const std::string& name, const std::string& text) {
    const fs::path path = top_ + "/" + name;
    fs::create_directories(path.parent_path());
    EXPECT_TRUE(WriteFileAtomically(path, text, 0700).ok());
    return path;
  }

  Repository Fake(const std::string& script) {
    return {Write("restic", "#!/bin/sh\n" + script), {}};
  }

  std::string top_ = fs::canonical(::testing::TempDir()) / "restic-XXXXXX";
};

TEST_F(ResticTest, NeverGuessesAmongClusters) {
  std::vector<Snapshot> all = {{"00000003", "a", "logs", "L", {}},
                               {"00000002", "b", "shop", "S", {}},
                               {"00000001", "a", "shop", "S", {}}};
  EXPECT_EQ(ChooseSnapshot(all, "", "shop").value().id, "00000002");
  EXPECT_EQ(ChooseSnapshot(all, "00000001abcdef", "logs").value().id, "00000001");
  EXPECT_THAT(Message(ChooseSnapshot(all, "", "new").status()),
              AllOf(HasSubstr("--snapshot 00000003"), HasSubstr("--snapshot 00000002"),
                    Not(HasSubstr("00000001"))));
  all.erase(all.begin());
  EXPECT_EQ(ChooseSnapshot(all, "", "new").value().id, "00000002");
  EXPECT_EQ(ChooseSnapshot(all, "latest", "new").value().id, "00000002");
  EXPECT_FALSE(ChooseSnapshot(all, "typo", "shop").ok());
  all.front().cluster_uuid = "formed on an empty volume";
  EXPECT_FALSE(ChooseSnapshot(all, "", "shop").ok());
}

TEST_F(ResticTest, SortsSnapshotsAcrossTimeZones) {
  const auto all = Fake(R"(echo '[{"id":"a","time":"2026-01-01T12:00:00+09:00"},)"
                        R"({"id":"b","time":"2026-01-01T04:00:00Z","tags":["project=shop"]}]')")
                       .List(/*lock=*/false);
  EXPECT_EQ(all.value().at(0).project, "shop");
}

TEST_F(ResticTest, QuotesErrorsInTextAndInJson) {
  EXPECT_THAT(Message(Fake("echo 'Fatal: no key' >&2; exit 1").Run({"backup"})),
              HasSubstr("no key"));
  EXPECT_THAT(Message(Fake(R"(echo '{"message":"Fatal: no key"}'; exit 12)").Run({"backup"})),
              HasSubstr("12\n  Fatal: no key"));
  EXPECT_THAT(Message(Fake("kill -9 $$").Run({"backup"})), HasSubstr("killed by signal 9"));
}

TEST_F(ResticTest, InterruptsATransferAtItsLimit) {
  const Repository slow(Write("restic", "#!/bin/sh\nexec /bin/sleep 600"), {}, Millis(100));
  EXPECT_THAT(Message(slow.Run({"backup"})), HasSubstr("restic backup did not finish within"));
}

TEST_F(ResticTest, PlansOnlyFilesThatDifferAndShowsWhereALinkLeads) {
  for (const char* name : {"from/same", "to/same", "from/new", "from/linked"}) Write(name, "one");
  const std::string outside = Write("outside", "two");
  fs::create_symlink(outside, top_ + "/to/linked");
  RestoredFiles files, kept;
  AddFiles(top_ + "/from", top_ + "/to", /*keeps_files=*/false, files);
  EXPECT_EQ(files.size(), 2U);
  EXPECT_TRUE(files.at(outside).replaces);
  EXPECT_FALSE(files.at(top_ + "/to/new").replaces);
  AddFiles(top_ + "/from", top_ + "/to", /*keeps_files=*/true, kept);
  EXPECT_EQ(kept.size(), 1U);
}

TEST_F(ResticTest, RefusesAVersionThatCannotCheckAnUpload) {
  const auto list = [this](const std::string& version) {
    return Fake("[ $2 != version ] || echo 'restic " + version + " compiled with go'")
        .List(false)
        .status();
  };
  EXPECT_THAT(Message(list("0.12.1")), HasSubstr("restic 0.12 is too old"));
  EXPECT_TRUE(list("0.14.0").ok());
}

TEST_F(ResticTest, UnlocksUnderAnotherHostName) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  const std::string lock = Write("lock", "");
  const Repository locked =
      Fake("[ $2/$(/bin/uname -n) != unlock/drover-unlock ] || exec /bin/rm " + lock + "\n[ -e " +
           lock + " ] || exit 0\necho 'repository is already locked by PID 7'; exit 1");
  EXPECT_TRUE(locked.Run({"backup"}).ok());
}

TEST_F(ResticTest, LeavesAttributesAloneOrNamesTheVersionThatCannot) {
  const auto restore = [this](const std::string& version) {
    return Message(Fake(R"([ $2 != version ] || exec /bin/echo '{"version":")" + version + R"("}'
                           case "$*" in *--exclude-xattr*) exit 0; esac; echo 'xattr.LRemove x: denied'; exit 1)")
                       .Restore("1", "--include=/", "/"));
  };
  EXPECT_EQ(restore("0.18.1"), "");
  EXPECT_THAT(restore("0.17.3"), HasSubstr("SELinux"));
}

}  // namespace
}  // namespace drover::agent::restic
