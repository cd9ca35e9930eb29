#include "tests/bench/fleet/fleet_play.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <sstream>
#include <utility>
#include <vector>

#include "agent/journal/journal.h"
#include "agent/session/callback_threads.h"
#include "agent/session/session.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/rpc/channel.h"
#include "tests/bench/fleet/played_docker.h"

namespace drover::bench {
namespace {

constexpr size_t kLongestFile = 1 << 24;

// By the number of their host, then by project.
using Members = std::map<size_t, std::map<std::string, PlayedMember>>;

StatusOr<Members> LoadMembers(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, kLongestFile));
  Members members;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    size_t host = 0;
    std::string project, fault;
    PlayedMember member;
    if (!(words >> host >> project >> member.node >> member.version)) {
      return InvalidArgument(path + ": what is \"" + line + "\"?");
    }
    words >> fault;
    member.breaks = fault == "breaks";
    members[host][project] = member;
  }
  return members;
}

void Tell(const std::string& line) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::printf("%s\n", line.c_str());
  std::fflush(stdout);
}

// All that an agent's main.cc builds, but for Docker.
struct PlayedHost {
  PlayedHost(const Identity& identity, const std::map<std::string, PlayedMember>& members,
             const std::string& folder, size_t number)
      : docker(identity.name, members, Tell),
        file(folder + "/identity.json"),
        random(static_cast<unsigned>(number)) {}

  Status Start(const Identity& identity, const std::string& authority, const std::string& address,
               const std::string& folder) {
    DROVER_RETURN_IF_ERROR(file.Save({identity.name, identity.name, address, identity.key,
                                      identity.certificate_chain, authority}));
    DROVER_ASSIGN_OR_RETURN(
        journal, agent::Journal::Open({.path = folder + "/journal.db"}, SystemClock().Now()));
    agent::SessionOptions options;
    options.agent_version = "0.1.0";
    options.boot_id = crypto::Sha256Hex(identity.name).substr(0, 36);
    options.random = [this] { return std::uniform_real_distribution<double>()(random); };
    const auto dial = [](const agent::HostIdentity& host) {
      return rpc::MakeLeaderChannel(host.Addresses(), {host.ca, host.key, host.certificate_chain});
    };
    session = std::make_unique<agent::Session>(
        agent::SessionParts{journal.get(), &docker, &clock, &file, dial}, std::move(options));
    return session->Start();
  }

  PlayedDocker docker;
  agent::IdentityFile file;
  SystemClock clock;
  std::minstd_rand random;
  std::unique_ptr<agent::Journal> journal;
  std::unique_ptr<agent::Session> session;
};

}  // namespace

Status PlayFleet(const Identities& identities, const std::string& address,
                 const std::string& members, const std::string& folder) {
  agent::KeepCallbackThreads();
  DROVER_ASSIGN_OR_RETURN(const Members of_hosts, LoadMembers(members));
  std::vector<std::unique_ptr<PlayedHost>> hosts;
  for (const auto& [number, of_host] : of_hosts) {
    if (number >= identities.hosts.size()) return InvalidArgument("no such host in " + members);
    const Identity& identity = identities.hosts[number];
    const std::string own = folder + "/" + identity.name;
    std::filesystem::create_directories(own);
    hosts.push_back(std::make_unique<PlayedHost>(identity, of_host, own, number));
    DROVER_RETURN_IF_ERROR(hosts.back()->Start(identity, identities.authority, address, own));
  }
  Tell("ready");
  for (;;) ::pause();
}

}  // namespace drover::bench
