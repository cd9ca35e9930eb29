// Requests to the Docker Engine, in the version of its API that both sides speak.
#ifndef DROVER_AGENT_DOCKER_ENGINE_API_H_
#define DROVER_AGENT_DOCKER_ENGINE_API_H_

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "agent/docker/engine.h"
#include "agent/docker/engine_http.h"
#include "agent/docker/engine_process.h"
#include "common/base/quoting.h"

namespace drover::agent {

CallLimits Within(Millis timeout);

// "1.41" < "1.100".
bool OlderApi(const std::string& a, const std::string& b);

// An older version hides, drops or refuses the newer fields of a container or an image.
enum class ApiVersion { kOldest, kOwn };

// Thread safe. Errors are those of Engine.
class EngineApi {
 public:
  explicit EngineApi(const std::string& socket_path);

  StatusOr<EngineInfo> Info();

  // Sends a request and reads the header of its answer. `target` begins behind the version. Where
  // the Engine was replaced by one that does not speak the version, it is agreed upon anew, once.
  StatusOr<std::unique_ptr<HttpExchange>> Open(const std::string& method, const std::string& target,
                                               const CallLimits& limits,
                                               const std::string& json = "",
                                               ApiVersion version = ApiVersion::kOldest);
  // The whole answer to a GET.
  StatusOr<std::string> Get(const std::string& target, ApiVersion version = ApiVersion::kOldest);
  // To be told where the Engine ends a stream that has no end.
  void BrokeOff() {
    process_.BrokeOff();
    Forget();  // it may come back as another version
  }

 private:
  StatusOr<std::string> GetUnversioned(const std::string& target, const CallLimits& limits);
  void Forget();

  const std::string socket_path_;
  EngineProcess process_;
  std::mutex mutex_;
  std::optional<EngineInfo> info_;
};

// What is left of an answer.
StatusOr<std::string> ReadAll(HttpExchange& exchange, const CallLimits& limits);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_ENGINE_API_H_
