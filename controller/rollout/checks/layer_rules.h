// How agents judge the files in a container's writable layer (drover.agent.v1.LayerRules).
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_LAYER_RULES_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_LAYER_RULES_H_

#include <cstdint>
#include <utility>

namespace drover::rollout {

// Temporary files, caches and logs: nothing reads them after a restart.
inline constexpr const char* kIgnoredPaths[] = {
    "/tmp", "/var/tmp", "/run", "/var/run", "/var/cache", "*/.cache", "*/__pycache__", "/var/log",
    "*/logs", "*.log", "*.pid", "*/.*_history",
    // Exceptions: the configuration, and the marker of a snapshot repository.
    "!*/opensearch/config", "!*/index.latest"};

// Configuration, credentials and code. Discarding any other file is only a warning.
inline constexpr const char* kEssentialPaths[] = {"/etc",
                                                  "*/config",
                                                  "*/conf",
                                                  "*/index.latest",
                                                  "*/plugins",
                                                  "*/modules",
                                                  "*/extensions",
                                                  "*/certs",
                                                  "*/cacerts",
                                                  "*/opensearch-security",
                                                  "*/opensearch.yml",
                                                  "*/.aws",
                                                  "*.keystore",
                                                  "*.jar"};

inline constexpr std::pair<const char*, uint64_t> kStartupMarkers[] = {
    // 196 bytes with only keystore.seed; each further entry adds more than 4.
    {"*/opensearch.keystore", 200},
    // The demo installer writes it after its certificates and settings.
    {"*/securityadmin_demo.sh", 1024}};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_LAYER_RULES_H_
