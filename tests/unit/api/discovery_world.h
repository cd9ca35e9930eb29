// Hosts with Compose projects and clusters behind their ports, faked, for tests of discovery.
#ifndef DROVER_TESTS_UNIT_API_DISCOVERY_WORLD_H_
#define DROVER_TESTS_UNIT_API_DISCOVERY_WORLD_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/discovery/discover.h"
#include "tests/unit/api/fakes.h"

namespace drover::api {

// How a service is described; the defaults are those of a node that publishes nothing.
struct FakeService {
  std::string name;
  std::string image = "opensearchproject/opensearch:2.17.1";
  std::map<std::string, std::string> environment = {};
  int port = 0;                   // of the host, for 9200 in the container; 0: none
  std::string state = "running";  // of its container; empty: it has none
  bool node = true;               // OpenSearch runs in it
  std::string address = {};       // in its network
  std::string hostname = "7bf9e8a55187";
  int containers = 1;
};

struct FakeNode {
  std::string name, ip;
};

class DiscoveryWorld {
 public:
  DiscoveryWorld();

  // Enrolled and connected, by an agent that finds processes.
  void AddHost(const std::string& name, const std::string& address = "");
  void AddProject(const std::string& host, const std::string& project,
                  const std::vector<FakeService>& services);
  // A cluster whose nodes answer without a password where Answer says so.
  void AddCluster(const std::string& name, const std::string& uuid,
                  const std::vector<FakeNode>& nodes, const std::string& version = "2.17.1");
  void Answer(const std::string& url, const std::string& uuid, const std::string& node);
  // What the client says of that address, as in controller/opensearch.
  void Refuse(const std::string& url, const std::string& error,
              rollout::AccessFault fault = rollout::AccessFault::kOther);

  jobs::Proposals Discover(const std::string& focus = "");

  rollout::HostView& Host(const std::string& name);

  FakeAgents agents;
  FakeFleet fleet;
  FakeProcesses processes;
  std::map<std::string, std::vector<rollout::RepositoryView>> repositories;  // by uuid
  Status repositories_error;
  std::set<std::string> tried;  // every URL
  std::string user;             // that every cluster requires; empty: none
  jobs::SurveyLogin login;
  std::set<std::string> got_password;  // URLs

 private:
  class Web;

  struct Cluster {
    std::string name;
    std::vector<rollout::NodeView> nodes;
  };
  std::map<std::string, Cluster> clusters_;  // by uuid
  std::map<std::string, rollout::EndpointView> answers_;
};

// "h1/search/os-1" or, with a node, "h1/search/os-1=NODE".
std::vector<std::string> Members(const jobs::Proposal& proposal);
std::vector<std::string> Names(const jobs::Proposals& proposals);
// All sentences in one text.
std::string Text(const std::vector<std::string>& sentences);

}  // namespace drover::api

#endif  // DROVER_TESTS_UNIT_API_DISCOVERY_WORLD_H_
