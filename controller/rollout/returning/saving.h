// Takes and releases the ReturnBackup of each node in a rolling upgrade or restart.
#ifndef DROVER_CONTROLLER_ROLLOUT_RETURNING_SAVING_H_
#define DROVER_CONTROLLER_ROLLOUT_RETURNING_SAVING_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

bool OwesReturnBackup(const Engine& e, int i);
void OrderReturnBackup(Engine& e, int i);
bool IsReturnBackup(const Verb& verb);
// After the last attempt.
void OnReturnBackupEnded(Engine& e, int i, const OperationEnd& end);
// Releases those that no return can use any more. Nothing waits for the result.
void ReleaseReturnBackups(Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_RETURNING_SAVING_H_
