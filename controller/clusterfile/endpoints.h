// The `endpoints` key, a list of URLs or `via: agents`, and the TLS settings that depend on it.
#ifndef DROVER_CONTROLLER_CLUSTERFILE_ENDPOINTS_H_
#define DROVER_CONTROLLER_CLUSTERFILE_ENDPOINTS_H_

#include <yaml-cpp/yaml.h>

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "controller/clusterfile/yaml_reader.h"
#include "controller/model/agent_endpoint.h"
#include "controller/model/cluster_spec.h"

namespace drover::clusterfile {

// Collects keys in any order. Finish completes the spec.
class EndpointsReader {
 public:
  EndpointsReader(rollout::ClusterSpec& spec, Problems& problems)
      : spec_(spec), problems_(problems) {}

  void ReadEndpoints(const YAML::Node& node);
  // `server_name` and `trust`, for the `tls` map.
  std::vector<Field> TlsFields();
  // `port`, for the member that is read next. `what` names it.
  Field MemberPortField(const std::string& what);

  void Finish();

 private:
  struct MemberPort {
    int port = 0;
    YAML::Mark mark;
  };

  void ReadUrls(const YAML::Node& node);
  void ReadViaAgents(const YAML::Node& node);
  // One of `choices`; otherwise a problem and "".
  std::string ReadChoice(const YAML::Node& node, const std::string& what,
                         const std::vector<std::string>& choices);
  int ReadPort(const YAML::Node& node, const std::string& what);
  void AddAgentEndpoints();
  void CheckServerName();
  void CheckTrust();

  rollout::ClusterSpec& spec_;
  Problems& problems_;
  bool via_agents_ = false;
  std::string scheme_;
  int port_ = rollout::kDefaultHttpPort;
  std::map<size_t, MemberPort> member_ports_;  // by index in members
  YAML::Mark endpoints_mark_, server_name_mark_, trust_mark_;
};

}  // namespace drover::clusterfile

#endif  // DROVER_CONTROLLER_CLUSTERFILE_ENDPOINTS_H_
