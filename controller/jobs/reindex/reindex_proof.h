// Whether two indexes hold the same documents and find them by the same fields. Each is read once,
// page by page; what is kept is a sum.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_PROOF_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_PROOF_H_

#include <array>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/jobs/reindex/reindex.h"
#include "controller/opensearch/documents/page_reader.h"

namespace drover::opensearch {

// A sum over documents that does not depend on their order.
class DocumentSum {
 public:
  // `hit` is of a search with version=true: id, routing, version and _source count.
  void Add(const nlohmann::json& hit);
  uint64_t documents() const { return documents_; }
  bool operator==(const DocumentSum&) const = default;

 private:
  std::array<uint64_t, 2> sum_{};
  uint64_t documents_ = 0;
};

// A field that can be searched; `nested` is the path of the nested documents that it is in.
struct SearchedField {
  std::string name, nested;
  bool operator==(const SearchedField&) const = default;
};

// Those of a mapping, as the cluster's state has it, with the fields of fields.
std::vector<SearchedField> SearchedFields(const nlohmann::json& mapping);

class ContentCheck {
 public:
  struct Subject {
    std::string index, copy;
    std::vector<SearchedField> fields;
    uint64_t documents = 0;  // of both together
    uint64_t page = 1'000;
    std::string options;  // of each search: as for PageReader
  };

  ContentCheck(Subject subject, SendSearch ask);
  ContentCheck(const ContentCheck&) = delete;
  ContentCheck& operator=(const ContentCheck&) = delete;

  // Reads on for about `time`. After an error it may be called again: it begins anew, and with
  // smaller pages, as an answer may have been too large.
  StatusOr<rollout::ContentProof> Advance(Millis time);

 private:
  StatusOr<bool> ReadPage();
  StatusOr<bool> CompareFields();
  StatusOr<std::vector<std::string>> Find(const std::string& index, size_t begin, size_t end);
  void BeginAnew();

  const Subject subject_;
  const SendSearch ask_;
  uint64_t page_;
  std::array<DocumentSum, 2> sums_;  // of the index and of the copy
  size_t side_ = 0;                  // that is read; 2: both are
  std::optional<PageReader> reader_;
  size_t next_field_ = 0;
  std::string difference_;
};

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_PROOF_H_
