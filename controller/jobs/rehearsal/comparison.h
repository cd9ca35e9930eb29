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

#include "controller/jobs/rehearsal/index_results.h"
#include "controller/jobs/rehearsal/request_collector.h"
#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/cluster_api.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::jobs {

// Each call sends a few requests, and may be repeated after an error. Those that return a bool say
// whether they are done. Not thread safe.
class Comparison {
 public:
  struct Input {
    std::vector<Search> given;
    Time now{};                                    // of the data
    std::shared_ptr<opensearch::ClusterApi> live;  // is only read
  };

  // `plan` and `indexes` must outlive it.
  Comparison(const Input& input, const rollout::RehearsalPlan& plan, const IndexResults& indexes);

  // The node that the following calls go to.
  void Use(std::shared_ptr<opensearch::Transport> node) { node_ = std::move(node); }

  // With the current version.
  StatusOr<bool> Record();
  // With the target version.
  StatusOr<bool> Compare();
  // The indexes that the current version must open again, for the writes that the target has
  // rejected and the differences that time may explain. Earlier, a write would have changed the
  // data under the searches.
  [[nodiscard]] const std::set<std::string>& IndexesToRepeat() const { return to_repeat_; }
  StatusOr<bool> Repeat();

  [[nodiscard]] pb::RehearsalComparison Result() const;
  // The given searches that were not compared, although the cluster may answer them.
  [[nodiscard]] std::vector<std::string> MissingSearches() const;

 private:
  struct Entry {
    Search search;
    pb::ComparedRequest outcome;               // without a result while it is open
    std::string definition = {};               // what Summarize needs, as JSON
    std::string before = {};                   // the summary of the current version's answer
    std::string gap = {};                      // why an equal answer shows too little
    bool varies = false;                       // on the current version
    bool depends_on_time = false;              // although Drover has fixed what it could
    bool is_broken = false;                    // it fails or finds no index on the live cluster too
    std::vector<Difference> differences = {};  // until Repeat has judged them
  };
  struct Write {
    opensearch::WireRequest request;
    pb::ComparedRequest outcome;
    bool is_repeated = false;
  };
  // The indexes that a search names, with the current version.
  struct Target {
    std::set<std::string> indexes;
    std::string gap;        // how they differ from the live cluster's
    bool is_empty = false;  // on the live cluster
    std::string segments;
    bool depends_on_time = false;  // through the filter of an alias
  };
  struct Answer;

  void Add(const CollectedSearch& collected, pb::SearchSource source);
  Status CollectSearches();
  StatusOr<const Target*> TargetOf(const Entry& entry);
  StatusOr<std::string> SegmentsOf(const Search& search);
  StatusOr<Answer> Send(const Search& search, const std::string& definition, Millis timeout);
  Status Define(Entry& entry);
  Status RecordOne(Entry& entry);
  Status CompareOne(Entry& entry);
  Status JudgeDifferences(Entry& entry, const std::vector<Difference>& differences);
  Status RepeatOne(Entry& entry);
  Status SendWrite(Write& write);
  static void Differ(Entry& entry, const std::string& text);

  const Time now_;
  const std::shared_ptr<opensearch::ClusterApi> live_;
  const rollout::RehearsalPlan& plan_;
  const IndexResults& indexes_;
  std::shared_ptr<opensearch::Transport> node_;
  std::map<std::string, KindRequests> kinds_;
  std::vector<Entry> entries_;
  std::vector<Write> writes_;
  std::map<std::string, Target> targets_;  // by the path of IndexesRequest
  std::set<std::string> to_repeat_;
  std::vector<double> score_factors_;
  bool has_no_records_ = false;
  std::optional<std::chrono::steady_clock::time_point> record_until_;
  size_t collected_ = 0, recorded_ = 0, compared_ = 0, stored_bytes_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_COMPARISON_H_
