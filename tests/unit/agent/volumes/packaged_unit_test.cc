// The systemd unit that the package installs leaves the agent what copies of volumes need.
#include <gmock/gmock.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "agent/volumes/tree.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

// The directives of the agent's unit; none of them stands there twice.
std::map<std::string, std::string> Directives() {
  std::map<std::string, std::string> directives;
  std::ifstream unit(DROVER_SOURCE_DIR "/deploy/systemd/drover-agent.service");
  for (std::string line; std::getline(unit, line);) {
    const size_t equals = line.find('=');
    if (line.starts_with('#') || equals == std::string::npos) continue;
    directives[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return directives;
}

// The bits of the capabilities that the unit leaves; 0 where it names one that is not known here.
uint64_t BoundingSet() {
  const std::map<std::string, int> known = {
      {"CAP_CHOWN", CAP_CHOWN},          {"CAP_DAC_OVERRIDE", CAP_DAC_OVERRIDE},
      {"CAP_FOWNER", CAP_FOWNER},        {"CAP_DAC_READ_SEARCH", CAP_DAC_READ_SEARCH},
      {"CAP_FSETID", CAP_FSETID},        {"CAP_KILL", CAP_KILL},
      {"CAP_SYS_PTRACE", CAP_SYS_PTRACE}};
  uint64_t bits = 0;
  std::istringstream names(Directives()["CapabilityBoundingSet"]);
  for (std::string name; names >> name;) {
    if (!known.contains(name)) return 0;
    bits |= uint64_t{1} << known.at(name);
  }
  return bits;
}

bool KeepOnly(uint64_t capabilities) {
  struct __user_cap_header_struct header {
    .version = _LINUX_CAPABILITY_VERSION_3, .pid = 0
  };
  struct __user_cap_data_struct data[2] = {};
  for (size_t i = 0; i < 2; ++i) {
    data[i].effective = data[i].permitted = static_cast<uint32_t>(capabilities >> (32 * i));
  }
  return ::syscall(SYS_capset, &header, data) == 0;
}

// systemd answers EPERM to every chmod that sets such a bit, root's too.
TEST(PackagedUnit, DoesNotForbidModesWithSetgid) {
  EXPECT_FALSE(Directives().contains("RestrictSUIDSGID"));
  EXPECT_EQ(Directives()["NoNewPrivileges"], "yes");
}

TEST(PackagedUnit, MakesNoMountOfTheStateDirectory) {
  for (const char* name : {"StateDirectory", "ReadWritePaths", "BindPaths"})
    EXPECT_FALSE(Directives().contains(name)) << name;
}

TEST(PackagedUnit, LeavesWhatACopyOfASetgidFolderNeeds) {
  if (::geteuid() != 0) GTEST_SKIP() << "gives files away: root alone may";
  const uint64_t capabilities = BoundingSet();
  ASSERT_NE(capabilities, 0u) << "the unit names a capability that this test does not know";
  TempFolder folder;
  folder.Write("from/nodes/segment", "bytes");
  std::filesystem::create_directories(folder.At("to"));
  // A group that is none of the agent's.
  ASSERT_EQ(::chown(folder.At("from/nodes").c_str(), 1000, 61'234), 0);
  ASSERT_EQ(::chmod(folder.At("from/nodes").c_str(), 02775), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    if (!KeepOnly(capabilities)) ::_exit(2);
    ::_exit(CopyTree(folder.At("from"), folder.At("to"), {}).ok() ? 0 : 1);
  }
  int ended = 0;
  ASSERT_EQ(::waitpid(child, &ended, 0), child);
  EXPECT_EQ(ended, 0);
  struct stat info {};
  ASSERT_EQ(::stat(folder.At("to/nodes").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 02775u);
  EXPECT_EQ(info.st_gid, 61'234u);
}

}  // namespace
}  // namespace drover::agent
