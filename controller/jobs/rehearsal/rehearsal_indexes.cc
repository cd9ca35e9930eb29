// The steps of a rehearsal that get the indexes onto its node, and look at each.
#include "common/base/quoting.h"
#include "controller/jobs/rehearsal/rehearsal_run.h"

namespace drover::jobs {

std::string RehearsalRun::NameOnNode() const {
  return order_.plan.IsOnCopy() ? index().name : rollout::RehearsedName(index().name);
}

Found RehearsalRun::Recover(pb::RehearseResponse* message) {
  const StatusOr<bool> recovered = node_->HasRecovered();
  if (!recovered.ok()) return Trouble(recovered.status(), message);
  away_since_.reset();
  if (*recovered) {
    step_ = Step::kRestore;
    return Tell("the node has opened its shards", message);
  }
  if (Ticks::now() - since_ < limits_.recovery) return Wait();
  return Fail("node", "its shards did not start within " + FormatDuration(limits_.recovery),
              message);
}

Found RehearsalRun::Repository(pb::RehearseResponse* message) {
  const std::string& name = order_.plan.repository.name;
  if (const Status status = node_->RegisterReadOnly(order_.plan.repository); !status.ok()) {
    if (IsPassing(status)) return Trouble(status, message);
    return Fail("repository", Message(status), message);
  }
  const StatusOr<rollout::SnapshotView> seen = node_->FindSnapshot(name, order_.plan.snapshot.name);
  if (!seen.ok() && IsPassing(seen.status())) return Trouble(seen.status(), message);
  if (!seen.ok()) return Fail("repository", Message(seen.status()), message);
  if (seen->state.empty()) {
    return Fail("repository",
                "as the node on " + order_.plan.host + " sees it, " + name + " has no snapshot " +
                    order_.plan.snapshot.name + ": is it shared with that host?",
                message);
  }
  step_ = Step::kGlobalState;
  return Tell("repository " + name + " is registered there, read-only", message);
}

Found RehearsalRun::GlobalState(pb::RehearseResponse* message) {
  step_ = Step::kRestore;
  const auto archived =
      node_->RestoreGlobalState(order_.plan.repository.name, order_.plan.snapshot.name);
  if (!archived.ok()) {
    const std::string text = Message(archived.status());
    if (IsPassing(archived.status())) return Trouble(archived.status(), message);
    if (round_ != Round::kTarget) return Tell("global state: " + text, message);
    Note("global state", text, "", message);
    const bool fails = text.find("without global state") == std::string::npos;
    message->mutable_findings()->rbegin()->set_fails(fails);
    passed_ = passed_ && !fails;
    message->set_text("global state: " + text);
    return Found::Message();
  }
  for (const std::string& setting : *archived) {
    if (round_ != Round::kTarget) break;
    Note("setting " + setting, order_.plan.version + " does not know it, and archives it",
         "remove it before the upgrade: PUT _cluster/settings {\"persistent\":{" +
             JsonString(setting) + ":null}}",
         message);
  }
  return Tell("the cluster's settings and templates were read", message);
}

Found RehearsalRun::Restore(pb::RehearseResponse* message) {
  while (next_ < order_.plan.indices.size() && skipped_.contains(index().name)) ++next_;
  if (next_ == order_.plan.indices.size()) {
    step_ = round_ == Round::kCurrent ? Step::kSettle
            : order_.plan.Compares()  ? Step::kSearch
                                      : Step::kRemove;
    since_ = Ticks::now();
    return Do(message);
  }
  if (order_.plan.IsOnCopy()) return Inspect(message);
  const Status begun =
      node_->BeginRestore(order_.plan.repository.name, order_.plan.snapshot.name, index().name);
  if (!begun.ok() && !IsPassing(begun)) return Report({}, Message(begun), message);
  // Where the answer was lost, a look says whether it goes on.
  step_ = Step::kWatch;
  last_ = {};
  since_ = Ticks::now();
  return Do(message);
}

Found RehearsalRun::Watch(pb::RehearseResponse* message) {
  const StatusOr<opensearch::RestoreProgress> seen = node_->LookAtRestore(index().name);
  if (!seen.ok()) return Trouble(seen.status(), message);
  if (!seen->failures.empty()) return Report({}, seen->failures.front(), message);
  if (seen->Ended()) return Inspect(message);
  const bool moved = seen->shards_done != last_.shards_done || seen->bytes_done != last_.bytes_done;
  if (moved) since_ = Ticks::now();
  last_ = *seen;
  if (Ticks::now() - since_ < limits_.stall) return Wait();
  return Report({}, "it made no progress for " + FormatDuration(limits_.stall), message);
}

Found RehearsalRun::Inspect(pb::RehearseResponse* message) {
  const auto served = node_->LookAtIndex(NameOnNode());
  if (!served.ok() && IsPassing(served.status())) return Trouble(served.status(), message);
  if (!served.ok()) return Report({}, Message(served.status()), message);
  if (served->health.empty()) {
    // A client has deleted it before the copy.
    if (round_ != Round::kTarget || !order_.plan.Compares()) {
      skipped_.insert(index().name);
      step_ = Step::kRestore;
      return Tell("index " + index().name + " no longer exists", message);
    }
    return Report({}, "it no longer exists", message);
  }
  std::string text = served->search_failure;
  // The replicas of a copy have no node.
  if (text.empty() && served->health == "red") text = "its health is red";
  if (text.empty() && round_ == Round::kCurrent) {
    const Status added = comparison_.AddIndex(index().name, NameOnNode());
    if (!added.ok()) return Trouble(added, message);
  }
  return Report(*served, text, message);
}

Found RehearsalRun::Report(const opensearch::ServedIndex& served, const std::string& text,
                           pb::RehearseResponse* message) {
  const std::string subject = "index " + index().name;
  if (round_ == Round::kTarget) {
    AddIndex(served, text, message);
  } else if (!text.empty() && order_.plan.IsOnCopy()) {
    // The target is not to blame.
    return Fail(subject, "its copy does not open: " + text, message);
  }
  step_ = Step::kRestore;
  ++next_;
  return Tell(subject + (text.empty() ? " came up" : " did not come up"), message);
}

void RehearsalRun::AddIndex(const opensearch::ServedIndex& served, const std::string& text,
                            pb::RehearseResponse* message) {
  const rollout::RehearsedIndex& present = index();
  pb::RehearsedIndex* out = message->add_indexes();
  out->set_name(present.name);
  out->set_created_version(present.created_version);
  out->set_health(served.health);
  out->set_documents(served.documents);
  out->set_text(text);
  if (present.documents) out->set_live_documents(*present.documents);
  out->set_verdict(text.empty() ? pb::REHEARSAL_VERDICT_PASSED : pb::REHEARSAL_VERDICT_FAILED);
  if (!text.empty()) out->set_remedy(rollout::RehearsalRemedy(order_.plan, present));
  for (const std::string& setting : served.archived) {
    Note("index " + present.name,
         order_.plan.version + " does not know its setting " + setting + ", and archives it", "",
         message);
  }
  if (text.empty() && !order_.plan.IsOnCopy() && present.documents &&
      *present.documents != served.documents) {
    Note("index " + present.name,
         "the snapshot has " + std::to_string(served.documents) +
             " documents of it and the cluster " + std::to_string(*present.documents) +
             ": it was written to since",
         "", message);
  }
  passed_ = passed_ && text.empty();
}

}  // namespace drover::jobs
