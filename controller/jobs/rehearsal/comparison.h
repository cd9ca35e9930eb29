// Sends the same searches and writes to the nodes of a rehearsal, one version after the other.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_COMPARISON_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_COMPARISON_H_

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/rehearsal/searches.h"
#include "controller/opensearch/http/transport.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// Each call sends a few requests, and may be repeated after an error. Those that return a bool say
// whether they are done. Not thread safe.
class Comparison {
 public:
  Comparison(const std::vector<Search>& given, Time now);

  // The node that the following calls go to.
  void Use(std::shared_ptr<opensearch::Transport> node) { node_ = std::move(node); }

  // With the current version: first each index that has opened, then the searches.
  Status AddIndex(const std::string& index, const std::string& name_on_node);
  StatusOr<bool> Record();
  // With the target version.
  StatusOr<bool> Compare();
  // The indexes whose write has failed there. If there are any, the current version gets those
  // writes too: earlier, they would have changed the data under the searches.
  [[nodiscard]] std::set<std::string> RejectedWrites() const;
  StatusOr<bool> RepeatRejectedWrites();

  [[nodiscard]] pb::RehearsalComparison Result() const;

 private:
  struct Entry {
    Search search;
    pb::ComparedRequest outcome;  // without a result while it is open
    opensearch::WireAnswer before = {};
  };
  struct Write {
    opensearch::WireRequest request;
    pb::ComparedRequest outcome;
    bool is_repeated = false;
  };
  struct Kind {
    std::vector<Entry> entries;
    std::optional<Write> write;
  };

  [[nodiscard]] Entry EntryOf(Search search, pb::SearchSource source) const;
  Status CollectSearches();
  Status AddRecorded();
  Status RecordOne(Entry& entry);
  Status CompareOne(Entry& entry);
  StatusOr<std::string> SegmentsOf(const std::string& target);

  std::shared_ptr<opensearch::Transport> node_;
  const Time now_;
  std::map<std::string, Kind> kinds_;  // by creation version and mappings
  std::vector<Entry> entries_;
  std::vector<Write> writes_;
  std::map<std::string, std::string> segments_;  // by target, with the current version
  std::vector<double> score_factors_;
  std::vector<std::string> left_out_;
  std::optional<std::chrono::steady_clock::time_point> record_until_;
  size_t recorded_ = 0, compared_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_COMPARISON_H_
