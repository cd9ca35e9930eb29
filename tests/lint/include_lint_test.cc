// The walls of docs/internals/architecture.md ("Who must not know whom"), read off the #include
// lines.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "tests/lint/tree.h"

namespace drover::lint {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A room (a folder) and the prefixes that its files may include beside itself and the standard
// library. Everything else of the tree and every third-party library is behind a wall.
struct Room {
  std::string folder;
  std::vector<std::string> may_know;
};

const std::vector<Room> kRooms = {
    {"common/base", {"spdlog/", "absl/"}},
    {"common/args", {"CLI/"}},
    {"common/crypto", {"common/base/", "absl/strings/", "openssl/"}},
    {"common/rpc",
     {"common/base/", "common/crypto/", "grpc", "google/", "absl/log/", "absl/synchronization/",
      "nss.h"}},
    {"common/health", {"common/base/"}},
    {"common/metrics", {"common/base/"}},
    {"common/tunnel", {"common/base/", "boost/"}},
    {"common/yaml", {"common/base/", "yaml-cpp/"}},
    {"agent/process", {"common/base/"}},
    {"agent/docker", {"common/base/", "common/crypto/", "boost/", "nlohmann/", "re2/"}},
    {"agent/registry",
     {"common/base/", "agent/docker/", "boost/", "nlohmann/", "openssl/", "re2/"}},
    {"agent/volumes", {"common/base/", "common/crypto/", "nlohmann/", "xxhash.h", "zlib.h"}},
    {"agent/policy",
     {"common/base/", "common/yaml/", "agent/docker/image_reference.h", "drover/agent/", "re2/",
      "yaml-cpp/"}},
    {"agent/compose/project",
     {"common/", "agent/process/", "agent/docker/", "agent/registry/", "agent/policy/",
      "drover/agent/", "google/", "absl/strings/cord.h", "nlohmann/", "re2/", "yaml-cpp/"}},
    {"agent/compose/editing",
     {"common/", "agent/compose/project/", "agent/volumes/descriptor.h", "agent/docker/",
      "drover/agent/", "nlohmann/", "yaml-cpp/"}},
    // These two do not depend on the operations.
    {"agent/compose/containers",
     {"agent/registry/registry_http.h", "yaml-cpp/", "common/", "agent/compose/project/",
      "agent/docker/", "agent/volumes/", "agent/policy/", "drover/agent/", "nlohmann/"}},
    {"agent/compose/inspection",
     {"common/", "agent/compose/containers/", "agent/compose/editing/", "agent/compose/project/",
      "agent/compose/verbs.h", "agent/docker/", "agent/policy/", "agent/process/",
      "agent/registry/", "agent/compose/trial/trial_memory.h", "agent/volumes/node_metadata.h",
      "drover/agent/"}},
    // The operations' arguments and answers are the messages of the agent's protocol.
    {"agent/compose",
     {"common/", "agent/process/", "agent/docker/", "agent/volumes/", "agent/policy/",
      "drover/agent/", "google/", "absl/strings/cord.h", "nlohmann/", "re2/", "yaml-cpp/"}},
    {"agent/local",
     {"common/base/", "common/health/", "agent/compose/", "agent/docker/", "agent/policy/",
      "nlohmann/"}},
    {"agent/restic",
     {"common/base/", "agent/compose/", "agent/docker/", "agent/local/", "agent/policy/",
      "agent/volumes/", "nlohmann/"}},
    {"agent/journal", {"common/base/", "drover/agent/", "google/", "SQLiteCpp/", "sqlite3.h"}},
    {"agent/session", {"common/", "agent/", "drover/agent/", "google/", "grpc", "nlohmann/"}},
    // Only what holds data: no file, log, thread or clock (see kNotPure). Planning does not know
    // the engine that carries plans out.
    {"controller/model", {"common/base/", "common/health/"}},
    {"controller/rollout/planning",
     {"common/base/", "common/health/", "controller/model/", "controller/rollout/checks/"}},
    {"controller/rollout/checks",
     {"common/base/", "common/health/", "controller/model/", "controller/rollout/planning/"}},
    {"controller/rollout", {"common/base/", "common/health/", "controller/model/"}},
    {"controller/campaign", {"common/base/", "controller/model/", "controller/rollout/"}},
    {"controller/attention",
     {"common/base/", "common/health/", "common/metrics/", "controller/model/",
      "controller/rollout/planning/", "common/rpc/proto_time.h", "drover/control/"}},
    {"controller/clusterfile",
     {"common/base/", "common/yaml/", "controller/model/", "controller/rollout/", "yaml-cpp/"}},
    {"controller/config", {"common/base/", "common/args/", "common/yaml/", "yaml-cpp/"}},
    {"controller/store",
     {"common/base/", "common/health/", "controller/model/", "controller/rollout/",
      "controller/campaign/", "drover/store/", "common/crypto/", "boost/preprocessor/",
      "google/protobuf/", "SQLiteCpp/", "sqlite3.h", "libpq-fe.h", "dlfcn.h"}},
    {"controller/lifecycle",
     {"common/", "controller/config/", "controller/store/", "controller/fleet/authority.h",
      "controller/fleet/agent_port.h", "controller/fleet/identity.h",
      "controller/api/server/authorize.h", "controller/api/server/control_socket.h",
      "controller/clusterfile/", "controller/jobs/controllers.h",
      "controller/opensearch/http/change_guard.h",
      "controller/opensearch/http/connection_settings.h", "controller/model/cluster_spec.h",
      "controller/fleet/gateway/standby_gateway.h", "google/", "grpc"}},
    // x509_vfy.h: the numbers by which curl reports why a certificate was refused.
    {"controller/opensearch",
     {"common/base/", "common/tunnel/protocol.h", "controller/fleet/tunnels.h", "controller/model/",
      "controller/rollout/", "absl/strings/", "curl/", "nlohmann/", "openssl/x509_vfy.h"}},
    // fleet/agents.h, leftovers.h and fleet_admin.h are interfaces of plain structs.
    {"controller/driver",
     {"common/base/", "common/health/", "common/crypto/", "controller/model/",
      "controller/rollout/", "controller/campaign/", "controller/store/", "controller/opensearch/",
      "controller/fleet/agents.h", "controller/fleet/leftovers.h", "controller/clusterfile/"}},
    {"controller/fleet",
     {"common/", "controller/model/", "controller/rollout/", "controller/store/", "drover/agent/",
      "google/", "grpc"}},
    {"controller/metrics",
     {"common/base/", "common/metrics/", "controller/model/", "controller/rollout/",
      "controller/store/", "controller/driver/coordinator.h", "controller/fleet/fleet_admin.h"}},
    {"controller/api/advice",
     {"common/", "controller/model/", "controller/rollout/", "drover/control/"}},
    {"controller/api/convert",
     {"common/", "controller/model/", "controller/rollout/", "controller/store/",
      "controller/driver/coordinator.h", "controller/fleet/fleet_admin.h",
      "controller/jobs/messages.h", "controller/api/advice/", "drover/control/", "google/",
      "grpc"}},
    // It shares only the temporary nodes with rehearsals.
    {"controller/jobs/kept_writes",
     {"common/", "controller/model/", "controller/rollout/", "controller/store/",
      "controller/opensearch/", "controller/driver/", "controller/fleet/",
      "controller/jobs/parts.h", "controller/jobs/source.h",
      "controller/jobs/reindex/reindex_fit.h", "controller/jobs/temporary_node/", "drover/control/",
      "nlohmann/"}},
    {"controller/jobs",
     {"common/", "controller/model/", "controller/rollout/", "controller/store/",
      "controller/opensearch/", "controller/driver/", "controller/fleet/", "drover/control/",
      "google/", "grpc", "nlohmann/"}},
    {"controller/api",
     {"common/", "controller/model/", "controller/rollout/", "controller/campaign/",
      "controller/store/", "controller/opensearch/", "controller/driver/", "controller/fleet/",
      "controller/jobs/", "controller/attention/", "drover/control/", "google/", "grpc"}},
    {"controller/cli",
     {"common/", "drover/control/", "google/", "grpc", "nlohmann/", "yaml-cpp/", "elf.h",
      "ifaddrs.h"}},
    // Strangers reach this one: it knows nothing that would be worth reaching.
    {"web/server", {"common/base/", "boost/", "zlib.h"}},
    {"web/bridge",
     {"common/base/", "common/crypto/", "common/rpc/", "drover/control/", "google/", "grpc",
      "nlohmann/"}},
    {"web/signin", {"common/base/", "common/crypto/"}},
    // web/notify/settings.h is plain data.
    {"web/config",
     {"common/base/", "web/notify/settings.h", "common/yaml/", "common/args/", "yaml-cpp/"}},
    {"web/notify",
     {"common/base/", "common/crypto/", "common/metrics/", "common/rpc/proto_time.h", "web/bridge/",
      "drover/control/", "google/", "grpc", "curl/", "nlohmann/"}},
    {"web/site",
     {"common/base/", "web/server/http.h", "web/server/pages.h", "web/bridge/", "web/signin/",
      "drover/control/", "grpc"}},
};

// Libraries and the only folders (or files) that may include them.
struct Library {
  std::string prefix;
  std::vector<std::string> users;
};

const std::vector<Library> kLibraries = {
    {"nlohmann/",
     {"agent/docker/", "agent/compose/", "agent/volumes/", "agent/session/", "agent/local/",
      "agent/registry/", "agent/restic/", "controller/opensearch/", "controller/jobs/reindex/",
      "controller/jobs/rehearsal/", "controller/jobs/kept_writes/",
      "controller/jobs/temporary_node/", "controller/cli/", "web/bridge/", "web/notify/"}},
    {"yaml-cpp/",
     {"agent/policy/", "agent/compose/", "controller/clusterfile/", "controller/config/",
      "controller/cli/", "web/config/", "common/yaml/"}},
    {"SQLiteCpp/", {"agent/journal/", "controller/store/"}},
    {"sqlite3.h", {"agent/journal/", "controller/store/"}},
    {"libpq-fe.h", {"controller/store/postgres/libpq.h"}},
    {"xxhash.h", {"agent/volumes/tree_digest.cc"}},
    {"curl/", {"controller/opensearch/", "web/notify/curl_sender.cc"}},
    {"boost/",
     {"agent/docker/", "agent/registry/registry_http.cc", "common/tunnel/io_loop.cc",
      "controller/store/convert/stored_fields.h", "web/server/connection.h",
      "web/server/server.cc"}},
    {"zlib.h",
     {"web/server/pages.cc", "agent/volumes/linked_tree.cc", "agent/volumes/node_metadata.cc"}},
    {"openssl/", {"agent/registry/registry_http.cc", "common/crypto/", "controller/opensearch/"}},
    {"spdlog/", {"common/base/log.cc"}},
    {"CLI/", {"common/args/arg_parser.cc", "common/args/help_formatter.h"}},
    {"agent/", {"agent/"}},
    {"controller/", {"controller/"}},
    {"drover/agent/", {"agent/", "controller/fleet/"}},
    {"drover/control/",
     {"controller/api/", "controller/attention/", "controller/jobs/", "controller/cli/",
      "web/bridge/", "web/notify/", "web/site/"}},
    {"web/", {"web/"}},
    {"drover/store/", {"controller/store/"}},
};

// What the engines (controller/rollout, controller/campaign) may not include although it is the
// standard library's or common/base's.
const std::set<std::string> kNotPure = {"atomic",
                                        "condition_variable",
                                        "filesystem",
                                        "fstream",
                                        "future",
                                        "iostream",
                                        "mutex",
                                        "random",
                                        "semaphore",
                                        "shared_mutex",
                                        "stop_token",
                                        "thread",
                                        "cstdio",
                                        "ctime",
                                        "common/base/files.h",
                                        "common/base/log.h"};

bool StartsWithAny(const std::string& text, const std::vector<std::string>& prefixes) {
  for (const std::string& prefix : prefixes) {
    if (text.starts_with(prefix)) return true;
  }
  return false;
}

// <vector>, <cstdint>: no folder and no ending. <unistd.h>, <sys/stat.h>: the system's.
bool IsStandard(const std::string& include) {
  return include.find('/') == std::string::npos && include.find('.') == std::string::npos;
}

bool IsSystem(const std::string& include) {
  static const std::set<std::string> kHeaders = {
      "dirent.h", "fnmatch.h", "errno.h",  "fcntl.h",   "grp.h",    "limits.h", "netdb.h",
      "poll.h",   "pthread.h", "pwd.h",    "sched.h",   "signal.h", "spawn.h",  "stdint.h",
      "stdlib.h", "string.h",  "syslog.h", "termios.h", "time.h",   "unistd.h", "wordexp.h"};
  return kHeaders.contains(include) ||
         StartsWithAny(include, {"sys/", "netinet/", "arpa/", "linux/", "net/"});
}

bool IsProduct(const std::string& path) {
  return StartsWithAny(path, {"agent/", "common/", "controller/", "web/"});
}

const Room* RoomOf(const std::string& path) {
  for (const Room& room : kRooms) {
    if (path.starts_with(room.folder + "/")) return &room;
  }
  return nullptr;
}

// Findings of one file.
std::vector<std::string> Walls(const SourceFile& file) {
  std::vector<std::string> findings;
  const Room* room = RoomOf(file.path);
  const bool pure = StartsWithAny(file.path, {"controller/model/", "controller/rollout/",
                                              "controller/campaign/", "controller/attention/"});
  for (const Include& include : Includes(file)) {
    const std::string at = At(file, include.line) + ": " + include.path + ": ";
    for (const Library& library : kLibraries) {
      if (include.path.starts_with(library.prefix) && !StartsWithAny(file.path, library.users)) {
        findings.push_back(at + "only some rooms may use " + library.prefix);
      }
    }
    if (pure && (kNotPure.contains(include.path) || IsSystem(include.path))) {
      findings.push_back(at + "the engine is pure");
    }
    if (room == nullptr || IsStandard(include.path) || IsSystem(include.path)) continue;
    if (include.path.starts_with(room->folder + "/") || include.path == "re2/re2.h") continue;
    if (!StartsWithAny(include.path, room->may_know)) {
      findings.push_back(at + room->folder + " must not know it");
    }
  }
  return findings;
}

TEST(IncludeLintTest, RoomsKeepTheirWalls) {
  int looked_at = 0;
  for (const SourceFile& file : Tree()) {
    if (!IsCpp(file) || !IsProduct(file.path)) continue;
    ++looked_at;
    for (const std::string& finding : Walls(file)) ADD_FAILURE() << finding;
  }
  EXPECT_GT(looked_at, 50);
}

// Only what stands beside a main() belongs to no room: it builds the real parts.
TEST(IncludeLintTest, EveryFileIsInARoom) {
  for (const SourceFile& file : Tree()) {
    if (!IsCpp(file) || !IsProduct(file.path) || RoomOf(file.path) != nullptr) continue;
    EXPECT_TRUE(StartsWithAny(file.path, {"agent/", "controller/", "web/"})) << file.path;
    EXPECT_EQ(std::count(file.path.begin(), file.path.end(), '/'), 1)
        << file.path << " is in a folder that tests/lint/include_lint_test.cc does not know";
  }
}

TEST(IncludeLintTest, TheProductDoesNotKnowTheTests) {
  for (const SourceFile& file : Tree()) {
    if (!IsCpp(file) || !IsProduct(file.path)) continue;
    for (const Include& include : Includes(file)) {
      EXPECT_FALSE(StartsWithAny(include.path, {"tests/", "gtest/", "gmock/"}))
          << At(file, include.line);
      EXPECT_FALSE(StartsWithAny(include.path, {"../", "./"}))
          << At(file, include.line) << ": includes are relative to the root";
    }
  }
}

TEST(IncludeLintTest, HeadersHaveTheirGuard) {
  for (const SourceFile& file : Tree()) {
    if (!file.path.ends_with(".h")) continue;
    std::string guard = "DROVER_" + file.path + "_";
    for (char& c : guard) {
      c = std::isalnum(static_cast<unsigned char>(c))
              ? static_cast<char>(std::toupper(static_cast<unsigned char>(c)))
              : '_';
    }
    EXPECT_THAT(file.lines, Contains("#ifndef " + guard)) << file.path;
  }
}

// The rules find what they are there to find.
TEST(IncludeLintTest, BreachesAreFound) {
  const auto walls = [](const std::string& path, const std::string& include) {
    return Walls(SourceFile{path, {"#include <" + include + ">"}});
  };
  EXPECT_FALSE(walls("controller/jobs/a.cc", "controller/api/convert/convert.h").empty());
  EXPECT_THAT(walls("controller/rollout/x.cc", "vector"), IsEmpty());
  EXPECT_THAT(walls("controller/rollout/x.cc", "controller/rollout/planning/plan.h"), IsEmpty());
  EXPECT_THAT(walls("controller/rollout/planning/x.cc", "controller/rollout/engine.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/rollout/x.cc", "thread"), Contains(HasSubstr("pure")));
  EXPECT_THAT(walls("controller/rollout/x.cc", "unistd.h"), Contains(HasSubstr("pure")));
  EXPECT_THAT(walls("controller/rollout/x.cc", "common/base/files.h"), Contains(HasSubstr("pure")));
  EXPECT_THAT(walls("controller/rollout/x.cc", "drover/control/v1/rollout.pb.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/campaign/x.cc", "random"), Contains(HasSubstr("pure")));
  EXPECT_THAT(walls("controller/store/x.cc", "grpcpp/grpcpp.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/opensearch/x.cc", "controller/fleet/agents.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/opensearch/x.cc", "controller/driver/effects.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/jobs/x.cc", "controller/api/server/desk.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("agent/session/x.cc", "controller/rollout/planning/plan.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/cli/x.cc", "controller/rollout/planning/plan.h"),
              Contains(HasSubstr("must not know")));
  EXPECT_THAT(walls("controller/cli/x.cc", "drover/store/v1/plan.pb.h"),
              Contains(HasSubstr("only some rooms")));
  EXPECT_THAT(walls("controller/cli/app.cc", "CLI/CLI.hpp"),
              Contains(HasSubstr("only some rooms")));
  EXPECT_THAT(walls("common/args/arg_parser.cc", "CLI/CLI.hpp"), IsEmpty());
  EXPECT_THAT(walls("agent/main.cc", "controller/rollout/planning/plan.h"),
              Contains(HasSubstr("only some rooms")));
  EXPECT_THAT(walls("controller/main.cc", "curl/curl.h"), Contains(HasSubstr("only some rooms")));
  EXPECT_THAT(walls("web/site/x.cc", "controller/api/server/authorize.h"),
              Contains(HasSubstr("only some rooms")));
  EXPECT_THAT(walls("web/server/x.cc", "common/crypto/crypto.h"),
              Contains(HasSubstr("must not know")));
}

}  // namespace
}  // namespace drover::lint
