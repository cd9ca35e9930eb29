#include "controller/jobs/rehearsal/rehearsal_data.h"

#include <chrono>

#include "common/base/quoting.h"

namespace drover::jobs {
namespace {

using std::chrono::steady_clock;

StatusOr<std::optional<OpenedIndex>> InspectIndex(opensearch::RehearsalNode& node,
                                                  const std::string& name) {
  const auto served = node.LookAtIndex(name);
  if (IsPassing(served.status())) return served.status();
  return served.ok() ? OpenedIndex{*served} : OpenedIndex{.failure = Message(served.status())};
}

class CopiedData final : public RehearsalData {
 public:
  CopiedData(opensearch::RehearsalNode& node, Millis limit) : node_(node), limit_(limit) {}

  StatusOr<bool> Prepare(pb::RehearseResponse*) override {
    DROVER_ASSIGN_OR_RETURN(const bool recovered, node_.HasRecovered());
    if (recovered || steady_clock::now() - since_ < limit_) return recovered;
    return FailedPrecondition("its shards did not start within " + FormatDuration(limit_));
  }

  StatusOr<std::optional<OpenedIndex>> Open(const rollout::RehearsedIndex& index) override {
    return InspectIndex(node_, index.name);
  }

 private:
  opensearch::RehearsalNode& node_;
  const Millis limit_;
  const steady_clock::time_point since_ = steady_clock::now();
};

class SnapshotData final : public RehearsalData {
 public:
  SnapshotData(const rollout::RehearsalPlan& plan, opensearch::RehearsalNode& node, Millis stall)
      : plan_(plan), node_(node), stall_(stall) {}

  StatusOr<bool> Prepare(pb::RehearseResponse* notes) override {
    const std::string& repository = plan_.repository.name;
    DROVER_RETURN_IF_ERROR(node_.RegisterReadOnly(plan_.repository));
    DROVER_ASSIGN_OR_RETURN(const auto seen, node_.FindSnapshot(repository, plan_.snapshot.name));
    if (seen.state.empty()) {
      return FailedPrecondition("as the node on " + plan_.host + " sees it, " + repository +
                                " has no snapshot " + plan_.snapshot.name +
                                ": is it shared with that host?");
    }
    const auto archived = node_.RestoreGlobalState(repository, plan_.snapshot.name);
    if (IsPassing(archived.status())) return archived.status();
    if (!archived.ok()) {
      const std::string text = Message(archived.status());
      AddFinding("global state", text, "", notes)
          .set_fails(text.find("without global state") == std::string::npos);
      return true;
    }
    for (const std::string& setting : *archived) {
      AddFinding("setting " + setting, plan_.version + " does not know it, and archives it",
                 "remove it before the upgrade: PUT _cluster/settings {\"persistent\":{" +
                     JsonString(setting) + ":null}}",
                 notes);
    }
    return true;
  }

  StatusOr<std::optional<OpenedIndex>> Open(const rollout::RehearsedIndex& index) override {
    if (std::exchange(restoring_, index.name) != index.name) {
      const Status begun =
          node_.BeginRestore(plan_.repository.name, plan_.snapshot.name, index.name);
      // If the answer was lost, the progress shows whether it has begun.
      if (!begun.ok() && !IsPassing(begun)) return OpenedIndex{.failure = Message(begun)};
      last_ = {};
      since_ = steady_clock::now();
    }
    DROVER_ASSIGN_OR_RETURN(const auto seen, node_.LookAtRestore(index.name));
    if (!seen.failures.empty()) return OpenedIndex{.failure = seen.failures.front()};
    if (seen.Ended()) return Inspect(index);
    if (seen.shards_done != last_.shards_done || seen.bytes_done != last_.bytes_done)
      since_ = steady_clock::now();
    last_ = seen;
    if (steady_clock::now() - since_ < stall_) return std::nullopt;
    return OpenedIndex{.failure = "it made no progress for " + FormatDuration(stall_)};
  }

 private:
  StatusOr<std::optional<OpenedIndex>> Inspect(const rollout::RehearsedIndex& index) {
    // A data stream can be restored only with all its indexes, so an alias takes its place. Without
    // the alias, its searches are not compared.
    for (const std::string& stream : plan_.snapshot.data_streams) {
      if (!rollout::BackingIndices(stream, {index.name}).empty())
        node_.AddAlias(index.name, stream).IgnoreError();
    }
    DROVER_ASSIGN_OR_RETURN(auto opened, InspectIndex(node_, rollout::RehearsedName(index.name)));
    if (plan_.has_older_snapshot && !index.kind.id.empty() &&
        (opened->served.field_types < index.kind.field_types ||
         (opened->served.documents == 0 && index.documents > 0U)))
      opened->gap = "outdated in snapshot " + plan_.snapshot.name +
                    ", which lacks its documents or a type of field";
    return opened;
  }

  const rollout::RehearsalPlan& plan_;
  opensearch::RehearsalNode& node_;
  const Millis stall_;
  std::string restoring_;
  opensearch::RestoreProgress last_;
  steady_clock::time_point since_;
};

}  // namespace

std::unique_ptr<RehearsalData> MakeRehearsalData(const rollout::RehearsalPlan& plan,
                                                 opensearch::RehearsalNode& node,
                                                 const RehearsalLimits& limits) {
  if (plan.IsOnCopy()) return std::make_unique<CopiedData>(node, limits.recovery);
  return std::make_unique<SnapshotData>(plan, node, limits.stall);
}

}  // namespace drover::jobs
