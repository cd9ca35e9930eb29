// The conversation with a host. A local shell runs the real scripts, behind mocks of ssh and sudo.
#include <gmock/gmock.h>

#include <string>

#include "common/base/files.h"
#include "controller/cli/host_add/remote_shell.h"
#include "controller/cli/host_add/ssh.h"
#include "tests/support/temp_folder.h"

namespace drover::cli::host_add {
namespace {

using ::testing::HasSubstr;

TEST(DestinationTest, OnlyPlainNamesReachSsh) {
  for (const char* good : {"a", "me@corp@a.example", "root@2001:db8::1", "ssh://me@[::1]:22"})
    EXPECT_TRUE(CheckDestination(good).ok()) << good;
  for (const char* bad : {"", "-v", "me@-v", "ssh://-v", "a b", "$(a)@b", "a;b", "a\n", "a:22"})
    EXPECT_FALSE(CheckDestination(bad).ok()) << bad;
}

class RemoteShellTest : public ::testing::Test {
 protected:
  RemoteShellTest() {
    Mock("ssh", R"(printf 'a greeting \377'; for last; do :; done; exec sh -c "$last")");
    Mock("id", "echo 0");
  }

  void Mock(const std::string& name, const std::string& script) {
    ASSERT_TRUE(WriteFileAtomically(bin_.File(name), "#!/bin/sh\n" + script + "\n", 0700).ok());
  }

  Status Open(Millis patience = Millis(30'000)) {
    const SshProgram ssh{
        {bin_.File("ssh")},
        {{"PATH", bin_.path() + ":/usr/bin:/bin"}, {"SSH_CONNECTION", "::1 1 ::1 22"}},
        ""};
    return shell_.Open(ssh, "a", false, patience);
  }

  drover::testing::TempFolder bin_;
  std::atomic<bool> interrupted_ = false;
  RemoteShell shell_{interrupted_};
};

TEST_F(RemoteShellTest, AFileIsReplacedOnlyByAnIntactCopy) {
  const std::string path = bin_.File("it's a \"$file\"");
  const std::string bytes(3'000'000, '\0');
  ASSERT_EQ(Open(), OkStatus());
  EXPECT_EQ(shell_.client_address(), "::1");
  ASSERT_EQ(shell_.Run("unit", path + "\n" + FileHeader(bytes), bytes).status(), OkStatus());
  EXPECT_THAT(Message(shell_.Run("unit", path + "\n" + FileHeader("good"), "evil").status()),
              HasSubstr("wrong SHA-256 digest"));
  EXPECT_TRUE(ReadFile(path).value() == bytes);
}

TEST_F(RemoteShellTest, SudoGetsAPasswordEachTimeItAsks) {
  Mock("id", "echo 1000");
  Mock("sudo", R"(until [ "$typed" = 'a $b' ]; do printf %s "$3" >&2; read -r typed || exit; done
                  shift 3; exec "$@")");
  ASSERT_EQ(Open(), OkStatus());
  for (const char* password : {"wrong", "a $b"}) {
    ASSERT_TRUE(shell_.wants_password());
    ASSERT_EQ(shell_.SendPassword(password), OkStatus());
  }
  EXPECT_FALSE(shell_.wants_password());
  EXPECT_TRUE(shell_.Run("unit", bin_.File("file") + "\n" + FileHeader("x"), "x").ok());
}

TEST_F(RemoteShellTest, OnlyAnUnknownKeyOrARefusedLoginIsWorthAPrompt) {
  const auto failure = [this](const std::string& output) {
    Mock("ssh", "echo '" + output + "' >&2; exit 255");
    return Open();
  };
  const std::string unverified = "Host key verification failed.";
  EXPECT_EQ(failure(unverified).code(), StatusCode::kUnauthenticated);
  EXPECT_EQ(failure("me@a: Permission denied (publickey).").code(), StatusCode::kUnauthenticated);
  EXPECT_EQ(failure("Connection closed by UNKNOWN").code(), StatusCode::kUnauthenticated);
  EXPECT_EQ(failure("REMOTE HOST IDENTIFICATION HAS CHANGED!\n" + unverified).code(),
            StatusCode::kPermissionDenied);
  EXPECT_THAT(Message(failure("ssh: no route to jump\r\nConnection closed")),
              HasSubstr("unreachable by SSH: no route to jump. "));
}

TEST_F(RemoteShellTest, ASilentHostEndsWithTheTimeLimitOrCtrlC) {
  Mock("ssh", "read -r nothing");
  EXPECT_THAT(Message(Open(Millis(10))), HasSubstr("no answer"));
  interrupted_ = true;
  EXPECT_EQ(Open().code(), StatusCode::kCancelled);
}

}  // namespace
}  // namespace drover::cli::host_add
