// What differs between two answers to one search. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_

#include <string>

#include "controller/opensearch/http/transport.h"

namespace drover::jobs {

// "400 parsing_exception: …"; empty unless the whole request has failed.
std::string FailureOf(const opensearch::WireAnswer& answer);

// What is new in `after`, a phrase; empty if nothing is. `before` has not failed. Scores do not
// count, and estimates may differ a little.
std::string NewFailure(const opensearch::WireAnswer& before, const opensearch::WireAnswer& after);
std::string ChangedResults(const opensearch::WireAnswer& before,
                           const opensearch::WireAnswer& after);

// The new score of the first hit divided by its old one; 0 if that has not changed or is unknown.
double ScoreFactor(const opensearch::WireAnswer& before, const opensearch::WireAnswer& after);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_
