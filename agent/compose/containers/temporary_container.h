// What the temporary containers of rehearsals and trial starts share.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_TEMPORARY_CONTAINER_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_TEMPORARY_CONTAINER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "agent/docker/engine.h"

namespace drover::agent {

// The last `count` lines of the container's log, without secrets. If it cannot be read, a line
// says why.
std::vector<std::string> ReadLastLines(Engine* engine, const ContainerDetail& container,
                                       uint32_t count);

inline constexpr uint32_t kRawLogLines = 2000;

// The last kRawLogLines lines since `since`, which is the epoch for all runs. May hold secrets.
StatusOr<std::vector<std::string>> ReadRawLog(Engine* engine, const ContainerDetail& container,
                                              Time since, SteadyTime deadline);

// health::ShortenLog without secrets, such as the values of the container's secret variables.
std::vector<std::string> ShowableMessages(const ContainerDetail& container,
                                          const std::vector<std::string>& log, size_t count);

// ShowableMessages of the container's log. If it cannot be read, a line says why.
std::vector<std::string> ReadMessages(Engine* engine, const ContainerDetail& container,
                                      size_t count);

// Removes the containers with `label` ("name" or "name=value").
Status RemoveLabelled(Engine* engine, const std::string& label);

// Its address in one of its networks; empty if it has none.
std::string AddressOf(const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_TEMPORARY_CONTAINER_H_
