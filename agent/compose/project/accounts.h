// The accounts of this host, and which of them the agent runs as.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_ACCOUNTS_H_
#define DROVER_AGENT_COMPOSE_PROJECT_ACCOUNTS_H_

#include <sys/types.h>

#include <string>
#include <vector>

namespace drover::agent {

struct Account {
  std::string name;
  uid_t uid = 0;
  std::string home;
};

// Those that a file in the form of /etc/passwd names; none where it cannot be read.
std::vector<Account> AccountsOf(const std::string& path = "/etc/passwd");

// The name of the user that the agent runs as; its number where it has no name.
std::string AgentUser();

// The agent's own home folder: HOME, else what its account says, else /root.
std::string AgentHome();

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_ACCOUNTS_H_
