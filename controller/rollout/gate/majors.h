// What an upgrade to the next major version needs besides (opensearch.md M2).
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_MAJORS_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_MAJORS_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

bool CrossesMajor(const Plan& plan);
// Gate rule: pauses before the stop that ends the rollback from replicas, unless that was accepted.
RuleVerdict NoReturnIsAccepted(const StopGate& gate);
void AnnounceNoReturn(Engine& e, const StopGate& gate);
// A refusal that names archived settings: they are taken away before the next try.
void NoteArchived(Engine& e, const std::string& error);
void OnArchivedCleared(Engine& e, const CallEnded& ended);
// The archived settings that the rollout removed, for the outcome; empty if there are none.
std::string DescribeSettings(const Engine& e);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_MAJORS_H_
