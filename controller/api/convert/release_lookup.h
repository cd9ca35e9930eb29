// Converts the lookup of a version range, for a plan or a campaign's cluster.
#ifndef DROVER_CONTROLLER_API_CONVERT_RELEASE_LOOKUP_H_
#define DROVER_CONTROLLER_API_CONVERT_RELEASE_LOOKUP_H_

#include "controller/rollout/planning/plan.h"

namespace drover::api {

template <typename Message>
void SetLookup(const rollout::ReleaseLookup& lookup, Message* message) {
  if (lookup == rollout::ReleaseLookup{.series = lookup.series, .release = lookup.release}) return;
  auto* const out = message->mutable_lookup();
  out->set_incomplete(lookup.incomplete);
  out->set_held_back(lookup.held_back);
  out->set_reason(lookup.reason);
  out->set_rejected(lookup.rejected);
  out->set_supersedes(lookup.supersedes);
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CONVERT_RELEASE_LOOKUP_H_
