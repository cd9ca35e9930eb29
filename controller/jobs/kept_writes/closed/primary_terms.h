// A copy gives sequence numbers out again, to other contents. In a term that the retained shard has
// used, a client's outdated if_seq_no and if_primary_term would match them.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_PRIMARY_TERMS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_PRIMARY_TERMS_H_

#include <cstdint>
#include <map>

#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/write_marks.h"

namespace drover::jobs {

// Returns once each of these primaries has started with at least that term. The term that a
// temporary node shows is unused, because its start has begun it.
Status RaisePrimaryTerms(opensearch::RestClient& live,
                         const std::map<opensearch::ShardOfIndex, uint64_t>& terms,
                         const opensearch::BeforeBulk& go_on);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_PRIMARY_TERMS_H_
