// What an agent announces that it can do. Released names never change.
#ifndef DROVER_COMMON_BASE_CAPABILITIES_H_
#define DROVER_COMMON_BASE_CAPABILITIES_H_

namespace drover::capability {

// Keeps the old container until the new one has started, and starts none on other data paths.
inline constexpr char kGuardedRecreate[] = "guarded-recreate";
// Compares a whole container with the one that Compose would create.
inline constexpr char kContainerComparison[] = "container-comparison";
// RestoreVolume also moves retained data back.
inline constexpr char kRetainedRestore[] = "retained-restore";
// Answers OpenTunnel, and knows the policy key `reach`.
inline constexpr char kTunnels[] = "tunnels";
// Reports image IDs, supports UseLocalImage, and never pulls the image of a service with `build:`.
inline constexpr char kLocalImages[] = "local-images";
// Supports RunHook and CheckAction, reports its boot time, and starts no node on an emptied bind
// mount.
inline constexpr char kHooks[] = "hooks";
// Supports TrialStart and AwaitAnswer.
inline constexpr char kStartChecks[] = "start-checks";
// Links write-once files in CopyVolume, and supports CompareVolume and RestoreContainer.
inline constexpr char kLinkedBackups[] = "linked-backups";
// Supports temporary backups, ReleaseBackup, `keep_data` and `same_commit`.
inline constexpr char kNodeReturn[] = "node-return";
// Has the command move-data, and reports unused volumes.
inline constexpr char kMoveData[] = "move-data";
// Rehearses on a copy of a node's data, and with its present image.
inline constexpr char kRehearsalCopy[] = "rehearsal-copy";
// Starts a rehearsal's node without a network, and puts settings into its configuration file.
inline constexpr char kIsolatedRehearsal[] = "isolated-rehearsal";
// RestoreVolume and SetAsideVolume find the data of a service without a container.
inline constexpr char kConfiguredVolumes[] = "configured-volumes";
// Starts a rehearsal's node on a copy of retained data.
inline constexpr char kRetainedCopy[] = "retained-copy";

inline constexpr const char* kAll[] = {kMoveData,
                                       kGuardedRecreate,
                                       kContainerComparison,
                                       kRetainedRestore,
                                       kTunnels,
                                       kLocalImages,
                                       kHooks,
                                       kStartChecks,
                                       kLinkedBackups,
                                       kNodeReturn,
                                       kRehearsalCopy,
                                       kConfiguredVolumes,
                                       kIsolatedRehearsal,
                                       kRetainedCopy};

}  // namespace drover::capability

#endif  // DROVER_COMMON_BASE_CAPABILITIES_H_
