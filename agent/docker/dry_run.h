// Answers a command's writes in place of the Engine, and records the container that it asks for.
#ifndef DROVER_AGENT_DOCKER_DRY_RUN_H_
#define DROVER_AGENT_DOCKER_DRY_RUN_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include "agent/docker/engine.h"
#include "agent/docker/engine_http.h"

namespace drover::agent {

// Not thread safe.
class DryRun {
 public:
  // `engine` talks to `engine_socket` and outlives this.
  DryRun(std::string engine_socket, Engine* engine, std::string image_id)
      : engine_socket_(std::move(engine_socket)), engine_(engine), image_id_(std::move(image_id)) {}
  DryRun(const DryRun&) = delete;
  DryRun& operator=(const DryRun&) = delete;
  ~DryRun();

  // Nothing if the request only reads and can go to the Engine.
  std::optional<HttpAnswer> Answer(const HttpRequest& request);
  StatusOr<ContainerPreview> Preview() const;
  // The ID of the container that it has created, if any.
  const std::string& stand_in() const { return preview_.stand_in; }

 private:
  HttpAnswer Write(const HttpRequest& request);
  HttpAnswer Create(const HttpRequest& request);
  HttpAnswer Send(const HttpRequest& request) const;
  std::string NetworkName(const std::string& id) const;

  const std::string engine_socket_;
  Engine* const engine_;
  const std::string image_id_;
  ContainerPreview preview_;  // its fields are those that the stand-in does not get
  std::map<std::string, std::string> created_;  // API path of a network or volume → its description
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_DRY_RUN_H_
