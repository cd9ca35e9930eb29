// What an OpenSearch node's log says. Java and OpenSearch have no error codes, so this reads their
// messages, in the plain layout and in JSON.
#ifndef DROVER_COMMON_HEALTH_NODE_LOG_H_
#define DROVER_COMMON_HEALTH_NODE_LOG_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drover::health {

bool ContainsAny(const std::string& text, std::initializer_list<std::string_view> parts);

// The messages of the errors since the node last started, without the exceptions that belong to a
// warning, and the lines that follow every failure.
std::vector<std::string> ErrorLines(const std::vector<std::string>& log);
// The lines that say why a node has failed, in one line; empty if there is none. `log` may have
// stack frames.
std::string RootCause(const std::vector<std::string>& log);
// The version that wrote the data, if that cause is the refusal of a downgrade; otherwise empty.
std::string VersionOfNewerData(const std::string& root_cause);
// Whether the main thread has died, and the node has not started since. Before 3.9, the process
// then keeps running if a plugin has a thread of its own.
bool HasFatalError(const std::vector<std::string>& log);
// Whether the log says that an error has ended the node, and the node has not started since.
bool LogsFailure(const std::vector<std::string>& log);
// Whether the node has finished starting, and whether it has begun to stop since. Both are logged
// at the level INFO.
bool LogsStart(const std::vector<std::string>& log);
bool LogsShutdown(const std::vector<std::string>& log);
// Without the node's shutdown on request, if the log ends with that.
std::vector<std::string> WithoutShutdown(std::vector<std::string> log);
// Whether the node has warned that it lacks votes, and has neither seen an election nor been
// restarted since.
bool AwaitsElection(const std::vector<std::string>& log);
// Why the node's present start has not joined a cluster, in one line that stays the same while the
// node retries. Empty if the log does not say. No value if it says that the node has joined.
std::optional<std::string> JoinFault(const std::vector<std::string>& log);
// Sorted. No value if the log does not list them.
std::optional<std::vector<std::string>> LoadedPlugins(const std::vector<std::string>& log);
// At most `count` lines in their order, without stack frames: the errors, and the last others in at
// least half of the room. From a `count` of 20, HasFatalError is the same for the result.
std::vector<std::string> ShortenLog(const std::vector<std::string>& log, size_t count);

}  // namespace drover::health

#endif  // DROVER_COMMON_HEALTH_NODE_LOG_H_
