// Reads the documents of one shard whose sequence numbers are in a range.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_READER_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_READER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "controller/jobs/kept_writes/target_index.h"
#include "controller/opensearch/documents/page_reader.h"

namespace drover::jobs {

// Gives the client of a node. After a failed read, it first starts the node again if that has
// ended.
using NodeAccess =
    std::function<StatusOr<std::shared_ptr<opensearch::RestClient>>(bool has_failed)>;

struct ShardRange {
  std::string index;
  nlohmann::json settings;  // flat
  size_t shard = 0;
  uint64_t from = 0, to = 0;  // the second is not in it
};

// A query for such a range.
nlohmann::json OperationsBetween(uint64_t from, uint64_t to);

// It searches a window of numbers at a time, which follows the size of the documents. Where most
// numbers have no document any more, it first asks where a full window ends. In a shrunk index,
// several documents share a number.
class ShardReader {
 public:
  ShardReader(NodeAccess node, ShardRange range, bool with_source);

  // Empty at the end. A document that cannot be read has no source, and `last_failure` says why.
  StatusOr<opensearch::Documents> Next();
  [[nodiscard]] const std::string& last_failure() const { return last_failure_; }

 private:
  [[nodiscard]] std::string SearchOptions() const;
  StatusOr<uint64_t> EndOfWindow();
  StatusOr<opensearch::Documents> ReadWindow(uint64_t to, bool with_source);
  StatusOr<opensearch::Documents> ReadSingly();
  // An error only if the node is lost.
  Status ReadSource(opensearch::StoredDocument* document);

  const NodeAccess node_;
  ShardRange range_;  // what is left
  const bool with_source_;
  const uint64_t largest_;
  uint64_t window_;  // in documents
  bool is_sparse_ = false;
  opensearch::Documents listed_;  // of a window that could not be read at once
  std::string last_failure_ = "they have no _source";
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_READER_H_
