// Records why some writes to an index were not kept, and whether another attempt can keep them.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_NOT_KEPT_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_NOT_KEPT_H_

#include <string>

#include <algorithm>
#include <map>
#include <vector>
#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/writes/retained_writes.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

// The error for a cause that no later attempt can remove.
inline Status NeverCopied(const std::string& why) { return Unimplemented(why); }

inline void NoteNotKept(const std::string& why, uint64_t documents, bool can_retry,
                        control::v1::KeptIndex* index) {
  constexpr size_t kLongestReason = 1'000;
  index->set_not_kept(index->not_kept() + documents);
  if (can_retry) index->set_can_retry(true);
  std::string& reason = *index->mutable_reason();
  if (reason.size() < kLongestReason && reason.find(why) == std::string::npos)
    reason += (reason.empty() ? "" : "; ") + why;
}

inline void NoteNotKept(const Status& error, uint64_t documents, control::v1::KeptIndex* index) {
  NoteNotKept(Message(error), documents, error.code() != StatusCode::kUnimplemented, index);
}

// By the name of an index, or of another object of the cluster.
using KeptIndexes = std::map<std::string, control::v1::KeptIndex>;

inline uint64_t HandledDocuments(const control::v1::KeptIndex& index) {
  return index.created() + index.updated() + index.present() + index.superseded() +
         index.not_kept();
}

// Adds what a copy has done to what earlier ones have.
inline void AddToResult(const control::v1::KeptIndex& index, rollout::CopyResult* copy) {
  copy->copied += index.created() + index.updated();
  copy->deleted += index.deleted();
  if (!index.can_retry() && !index.is_system() &&
      !std::ranges::contains(copy->finished, index.name()))
    copy->finished.push_back(index.name());
  if (!index.reason().empty())
    copy->losses.push_back({index.name(), index.reason(), index.not_kept(), index.can_retry()});
}

// The owner can lift a block, open an index or allow larger requests, but change no mapping. So
// that fault names its first documents. `action` is the write's part of the bulk request.
inline void NoteRejected(const opensearch::WriteResult& write, const std::string& action,
                         control::v1::KeptIndex* index) {
  constexpr size_t kLongestList = 300;
  const std::string why = "the cluster has rejected writes with " + write.error;
  if (write.status != 400 || write.error == "index_closed_exception")
    return NoteNotKept(why, 1, true, index);
  const std::string id = opensearch::Dump(
      opensearch::At(opensearch::ParseJson(action.substr(0, action.find('\n'))).front(), {"_id"}));
  const std::string start = why + ", among them _id ";
  const size_t at = index->reason().find(start);
  if (at != std::string::npos && index->reason().size() < kLongestList)
    index->mutable_reason()->insert(at + start.size(), id + ", ");
  NoteNotKept(at == std::string::npos ? start + id : start, 1, false, index);
}

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_NOT_KEPT_H_
