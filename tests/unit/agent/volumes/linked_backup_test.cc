#include <gmock/gmock.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <zlib.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <set>

#include "agent/volumes/kept_volumes.h"
#include "common/base/files.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

constexpr char kSegment[] = "volume/nodes/0/indices/a/0/index/_0.cfs";
constexpr char kTranslog[] = "volume/nodes/0/indices/a/0/translog/translog-1.tlog";
constexpr char kMarker[] = "FOOTER";

// Too large to be copied as a small file.
std::string SegmentContents() {
  std::string bytes = std::string(size_t{2} << 20, 's') + kMarker;
  const std::vector<Bytef> data(bytes.begin(), bytes.end());
  const uint64_t checksum = crc32_z(0, data.data(), data.size());
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(checksum >> shift);
  return bytes;
}

struct stat StatOf(const std::string& path) {
  struct stat info {};
  EXPECT_EQ(::lstat(path.c_str(), &info), 0) << path;
  return info;
}

// The listed calls change no file, so a crash at one is the same as at the next. How many of them a
// run makes depends on how its threads are scheduled.
bool EntersCountedCall(pid_t child) {
  static const std::set<uint64_t> kHarmless = {
      SYS_futex, SYS_mmap,           SYS_munmap,    SYS_mprotect,      SYS_madvise,
      SYS_brk,   SYS_rt_sigprocmask, SYS_getrandom, SYS_clock_gettime, SYS_newfstatat,
      SYS_fstat, SYS_getdents64,     SYS_fcntl,     SYS_close};
  __ptrace_syscall_info call{};
  EXPECT_GT(::ptrace(PTRACE_GET_SYSCALL_INFO, child, sizeof(call), &call), 0);
  return call.op == PTRACE_SYSCALL_INFO_ENTRY && !kHarmless.contains(call.entry.nr);
}

// Runs `work` in a child process, and kills that after `calls` counted system calls. False if it
// has finished.
bool IsKilledAfter(int calls, const std::function<void()>& work) {
  const pid_t child = ::fork();
  if (child == 0) {
    if (::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) == 0 && ::raise(SIGSTOP) == 0) work();
    ::_exit(0);
  }
  for (int status = 0; ::waitpid(child, &status, 0) > 0 && WIFSTOPPED(status);) {
    if (WSTOPSIG(status) == SIGSTOP)
      ::ptrace(PTRACE_SETOPTIONS, child, nullptr, long{PTRACE_O_TRACESYSGOOD});
    if (EntersCountedCall(child) && calls-- == 0)
      return ::kill(child, SIGKILL) == 0 && ::waitpid(child, &status, 0) > 0;
    ::ptrace(PTRACE_SYSCALL, child, nullptr, nullptr);
  }
  return false;
}

class LinkedBackupTest : public testing::Test {
 protected:
  class StillClock final : public Clock {
    Time Now() override { return FromUnixMillis(1'800'000'000'000); }
  };

  LinkedBackupTest() {
    folder_.Write(kSegment, SegmentContents());
    folder_.Write(kTranslog, "old");
    std::filesystem::permissions(folder_.At("volume"), static_cast<std::filesystem::perms>(0750));
  }

  ColdCopies::Copy BackUp(ColdCopies* copies) {
    const auto copy = copies->Make(backup_, folder_.At("volume"), {},
                                   {{"nodes/*/indices/*/*/index/_*"}, kMarker});
    EXPECT_TRUE(copy.ok()) << copy.status();
    return copy.value_or(ColdCopies::Copy());
  }
  Status Restore(const ColdCopies& copies, const std::string& aside = "aside",
                 const std::string& from = "backup") {
    return kept_
        .Restore({"lab", "os1", aside}, folder_.At("volume"), from, copies, {},
                 [] { return OkStatus(); })
        .status();
  }
  void ExpectOldData() {
    static const std::string kContents = SegmentContents();
    EXPECT_TRUE(ReadFile(folder_.At(kSegment)).value_or("") == kContents);
    EXPECT_EQ(ReadFile(folder_.At(kTranslog)).value_or(""), "old");
  }
  void ChownAll(uid_t owner) {
    ASSERT_EQ(::chown(folder_.At("volume").c_str(), owner, owner), 0);
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_.At("volume"))) {
      ASSERT_EQ(::lchown(entry.path().c_str(), owner, owner), 0);
    }
  }

  TempFolder folder_;
  StillClock clock_;
  const VolumePlace backup_{"lab", "os1", "backup"};
  ColdCopies copies_{folder_.At("copies")};
  KeptVolumes kept_{folder_.At("kept"), &clock_};
};

TEST_F(LinkedBackupTest, RestoresAfterTheIndexWasDeleted) {
  const ColdCopies::Copy copy = BackUp(&copies_);
  EXPECT_EQ(copy.shared_bytes, SegmentContents().size());
  EXPECT_EQ(copy.sum.files, 2U);
  std::ofstream(folder_.At(kTranslog), std::ios::app) << " and new";
  std::filesystem::remove_all(folder_.At("volume/nodes/0/indices/a/0/index"));
  ASSERT_EQ(Restore(copies_), OkStatus());
  ExpectOldData();
}

TEST_F(LinkedBackupTest, RefusesAFileThatWasOverwrittenEvenWithItsOldTime) {
  const std::string file = BackUp(&copies_).data() + "/nodes/0/indices/a/0/index/_0.cfs";
  std::filesystem::remove(folder_.At(kSegment));
  const auto time = std::filesystem::last_write_time(file);
  std::fstream(file, std::ios::in | std::ios::out) << "damage";
  std::filesystem::last_write_time(file, time);
  const Status restored = Restore(copies_);
  EXPECT_EQ(restored.code(), StatusCode::kDataLoss);
  EXPECT_THAT(Message(restored), testing::HasSubstr("_0.cfs is damaged"));
  EXPECT_TRUE(IsFile(folder_.At(kTranslog)));
}

class LiveBackupTest : public LinkedBackupTest {
 protected:
  StatusOr<ColdCopies::Copy> Link(const std::optional<DiskLimit>& limit = std::nullopt) {
    return copies_.MakeLive(backup_, folder_.At("volume"), {},
                            {{"nodes/*/indices/*/*/index/_*"}, kMarker}, limit);
  }
  Status RestoreShards(const std::vector<std::string>& shards) {
    return kept_
        .Restore({"lab", "os1", "aside"}, folder_.At("volume"), "backup", copies_,
                 {.shards = shards}, [] { return OkStatus(); })
        .status();
  }
  Status Check() { return kept_.CheckRestore(backup_, folder_.At("volume"), copies_); }
};

TEST_F(LiveBackupTest, RestoresOnlyTheNamedShardsAndNoFileThatWasStillGrowing) {
  const std::string growing = "volume/nodes/0/indices/a/0/index/_1.fdt";
  folder_.Write(growing, std::string(size_t{2} << 20, 'g'));
  folder_.Write("volume/nodes/0/indices/a/1/translog/translog-1.tlog", "of a replica");
  folder_.Write("volume/heap.hprof", "dump");
  ASSERT_EQ(Link().status(), OkStatus());
  std::ofstream(folder_.At(growing), std::ios::app) << "more";
  std::ofstream(folder_.At(kTranslog), std::ios::app) << " and new";
  ASSERT_EQ(Check(), OkStatus());
  ASSERT_EQ(RestoreShards({"a/0"}), OkStatus());
  ExpectOldData();
  for (const std::string& gone :
       {growing, std::string("volume/nodes/0/indices/a/1"), std::string("volume/heap.hprof")})
    EXPECT_FALSE(std::filesystem::exists(folder_.At(gone))) << gone;
  EXPECT_EQ(StatOf(folder_.At("volume")).st_mode & 0777, 0750U);
}

TEST_F(LiveBackupTest, OutlivesTheReturnBackupOfItsNode) {
  ASSERT_EQ(Link().status(), OkStatus());
  ASSERT_EQ(copies_.MakeTemporary({"lab", "os1", "return"}, folder_.At("volume"), {}, {}).status(),
            OkStatus());
  EXPECT_EQ(copies_.Find(backup_).status(), OkStatus());
  EXPECT_EQ(copies_.Release(backup_), OkStatus());
  EXPECT_EQ(copies_.Find(backup_).status().code(), StatusCode::kNotFound);
}

TEST_F(LiveBackupTest, IsRefusedNearTheWatermarkAndRemembersItsLimit) {
  EXPECT_EQ(Link(DiskLimit{100, UINT64_MAX / 2}).status().code(), StatusCode::kResourceExhausted);
  EXPECT_THAT(copies_.List(), testing::IsEmpty());
  ASSERT_EQ(Link(DiskLimit{100, 7}).status(), OkStatus());
  EXPECT_EQ(copies_.Find(backup_).value().limit.value_or(DiskLimit()).min_free_bytes, 7U);
}

TEST_F(LiveBackupTest, DamageToACopiedFileShowsBeforeTheRestore) {
  std::fstream(Link().value().data() + "/nodes/0/indices/a/0/translog/translog-1.tlog",
               std::ios::in | std::ios::out)
      << "bad";
  EXPECT_EQ(Check().code(), StatusCode::kDataLoss);
}

TEST_F(LiveBackupTest, SilentDamageShowsInTheVerificationAndThenInEveryCheck) {
  const ColdCopies::Copy copy = Link().value();
  const std::string file = copy.data() + "/nodes/0/indices/a/0/index/_0.cfs";
  ASSERT_EQ(ColdCopies::Verify(copy, {}), OkStatus());
  const auto time = std::filesystem::last_write_time(file);
  std::fstream(file, std::ios::in | std::ios::out) << "damage";
  std::filesystem::last_write_time(file, time);
  EXPECT_EQ(RestoreShards({"a/0"}).code(), StatusCode::kDataLoss);
  EXPECT_EQ(ColdCopies::Verify(copy, {}).code(), StatusCode::kDataLoss);
  EXPECT_THAT(Message(Check()), testing::HasSubstr("_0.cfs is damaged"));
}

TEST_F(LinkedBackupTest, RestoresOwnersAndLeavesThoseOfTheRetainedData) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  ChownAll(1000);
  BackUp(&copies_);
  ChownAll(1001);
  ASSERT_EQ(Restore(copies_), OkStatus());
  ExpectOldData();
  for (const char* path : {"volume", "volume/nodes", kSegment, kTranslog}) {
    EXPECT_EQ(StatOf(folder_.At(path)).st_uid, 1000U) << path;
  }
  EXPECT_EQ(StatOf(folder_.At("volume")).st_mode & 0777, 0750U);
  ASSERT_EQ(Restore(copies_, "revert", "aside"), OkStatus());
  for (const char* path : {"volume", kSegment})
    EXPECT_EQ(StatOf(folder_.At(path)).st_uid, 1001U) << path;
}

TEST_F(LinkedBackupTest, StaysInTheVolumeIfTheStateIsOnAnotherFileSystem) {
  const std::string state = "/dev/shm/drover-linked-" + std::to_string(::getpid());
  ColdCopies elsewhere(state);
  const ColdCopies::Copy copy = BackUp(&elsewhere);
  EXPECT_EQ(copy.data(), folder_.At("volume/.drover-kept/.backup-backup"));
  std::filesystem::remove_all(folder_.At("volume/nodes"));
  EXPECT_EQ(Restore(elsewhere), OkStatus());
  ExpectOldData();
  EXPECT_EQ(elsewhere.Remove(backup_), OkStatus());
  EXPECT_FALSE(std::filesystem::exists(copy.data()));

  // Without its last file, as after a power failure.
  std::filesystem::remove(BackUp(&elsewhere).path + "/copy.json");
  EXPECT_EQ(elsewhere.FindOrClear(backup_).status().code(), StatusCode::kNotFound);
  EXPECT_FALSE(std::filesystem::exists(copy.data()));
  std::filesystem::remove_all(state);
}

TEST_F(LinkedBackupTest, IsCompleteOrAbsentAfterACrashAtAnySystemCall) {
  // A process makes more calls in its first backup, to initialize its libraries.
  BackUp(&copies_);
  ASSERT_EQ(copies_.Remove(backup_), OkStatus());
  int calls = 0, complete = 0;
  for (; IsKilledAfter(calls, [this] { BackUp(&copies_); }) && !HasFailure(); ++calls) {
    SCOPED_TRACE(calls);
    ExpectOldData();
    if (copies_.FindOrClear(backup_).status().code() == StatusCode::kNotFound) continue;
    std::filesystem::remove_all(folder_.At("volume/nodes/0"));
    ASSERT_EQ(Restore(copies_, "aside-" + std::to_string(++complete)), OkStatus());
    ExpectOldData();
    ASSERT_EQ(copies_.Remove(backup_), OkStatus());
  }
  EXPECT_GT(complete, 0);
  EXPECT_GT(calls, complete);
}

TEST_F(LinkedBackupTest, MeasuresWhatItCopiesAndOmitsTheSnapshotCache) {
  folder_.Write("volume/ml_cache/model", std::string(5000, 'm'));
  folder_.Write("volume/nodes/0/cache/block", "cached");
  const WriteOnceFiles files{{"nodes/*/indices/*/*/index/_*"}, kMarker};
  const CopyOptions options{.omitted = {"nodes/*/cache/*"}};
  const auto cost = copies_.Measure(folder_.At("volume"), files, options.omitted);
  ASSERT_TRUE(cost.ok()) << cost.status();
  EXPECT_TRUE(cost->links);
  EXPECT_EQ(cost->copied_bytes, 5003U);
  EXPECT_EQ(StatOf(folder_.At(kSegment)).st_nlink, 1U);
  const auto copy = copies_.Make(backup_, folder_.At("volume"), options, files);
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ(copy->sum.bytes - copy->shared_bytes, cost->copied_bytes);
  ASSERT_EQ(Restore(copies_), OkStatus());
  EXPECT_TRUE(std::filesystem::is_empty(folder_.At("volume/nodes/0/cache")));
}

TEST_F(LinkedBackupTest, ATemporaryBackupCopiesNoLargeVolume) {
  std::filesystem::resize_file(folder_.At(kTranslog), uint64_t{2} << 30);
  EXPECT_EQ(copies_.MakeTemporary(backup_, folder_.At("volume"), {}, {}).status().code(),
            StatusCode::kFailedPrecondition);
  EXPECT_FALSE(std::filesystem::exists(copies_.PathOf(backup_)));
}

TEST_F(LinkedBackupTest, NamesWhatARestoreWouldLack) {
  ColdCopies::Copy copy = BackUp(&copies_);
  const auto obstacle = [&] { return Message(kept_.CheckRestore(backup_, copy.source, copies_)); };
  EXPECT_EQ(obstacle(), "");
  copy.sum.bytes = uint64_t{1} << 60;
  EXPECT_EQ(ColdCopies::CheckExtract(copy, copy.source).code(), StatusCode::kResourceExhausted);
  const std::string file = copy.data() + "/nodes/0/indices/a/0/index/_0.cfs";
  std::filesystem::resize_file(file, 1);
  EXPECT_EQ(obstacle(), file + " is damaged");
  std::filesystem::remove(file);
  EXPECT_EQ(obstacle(), file + " is missing");
  EXPECT_FALSE(copies_.List().at(0).missing);
  std::filesystem::remove_all(copy.data());
  EXPECT_TRUE(copies_.List().at(0).missing);
}

TEST_F(LinkedBackupTest, IsRestoredAndRemovedAfterItsVolumeWasRenamed) {
  const std::string state = "/dev/shm/drover-renamed-" + std::to_string(::getpid());
  const std::string renamed = folder_.At("renamed");
  ColdCopies elsewhere(state, [this](auto&&...) { return folder_.At("renamed"); });
  BackUp(&elsewhere);
  std::filesystem::rename(folder_.At("volume"), renamed);
  EXPECT_EQ(kept_
                .Restore({"lab", "os1", "aside"}, renamed, "backup", elsewhere, {},
                         [] { return OkStatus(); })
                .status(),
            OkStatus());
  EXPECT_EQ(elsewhere.Remove(backup_), OkStatus());
  EXPECT_FALSE(std::filesystem::exists(renamed + "/.drover-kept/.backup-backup"));
  std::filesystem::remove_all(state);
}

TEST_F(LinkedBackupTest, FindsAFileThatWasAddedSince) {
  const ColdCopies::Copy copy = BackUp(&copies_);
  const std::vector<std::string> translogs = {"nodes/*/indices/*/*/translog/*.tlog"};
  folder_.Write("volume/nodes/0/_state/new", "");
  std::filesystem::remove(folder_.At(kTranslog));
  EXPECT_EQ(ColdCopies::FindAdded(copy, copy.source, translogs).value_or("failed"), "");
  folder_.Write("volume/nodes/0/indices/b/0/translog/translog-1.tlog", "");
  EXPECT_EQ(ColdCopies::FindAdded(copy, copy.source, translogs).value_or("failed"),
            "nodes/0/indices/b/0/translog/translog-1.tlog");
}

}  // namespace
}  // namespace drover::agent
