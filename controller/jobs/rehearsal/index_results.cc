#include "controller/jobs/rehearsal/index_results.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/jobs/rehearsal/search_results.h"
#include "controller/rollout/checks/checks.h"

namespace drover::jobs {
namespace {

// The replicas of a copy have no node, so yellow is well.
std::string WhyNotOpen(const OpenedIndex& opened) {
  if (!opened.failure.empty()) return opened.failure;
  if (opened.served.health.empty()) return "it no longer exists";
  return opened.served.health == "red" ? "its health is red" : "";
}

}  // namespace

pb::RehearsalFinding& AddFinding(const std::string& subject, const std::string& text,
                                 const std::string& remedy, pb::RehearseResponse* message) {
  pb::RehearsalFinding& finding = *message->add_findings();
  finding.set_subject(subject);
  finding.set_text(text);
  finding.set_remedy(remedy);
  return finding;
}

IndexResults::IndexResults(const rollout::RehearsalPlan& plan)
    : plan_(plan), expected_(plan.expected) {
  for (const rollout::LeftIndex& index : plan.omitted) omitted_[index.name] = index.reason;
}

void IndexResults::OnCurrent(const rollout::RehearsedIndex& index, const OpenedIndex& opened) {
  const std::string& search_failure = opened.served.search_failure;
  if (opened.failure.empty() && opened.served.health.empty()) {
    gaps_[index.name] = "deleted since the rehearsal began";
    unopened_.insert(index.name);
    expected_.erase(index.name);
  } else if (const std::string why = WhyNotOpen(opened); !why.empty()) {
    gaps_[index.name] = "not opened by the current version: " + why;
    unopened_.insert(index.name);
  } else if (!search_failure.empty()) {
    gaps_[index.name] = "not searchable on the current version: " + search_failure;
    // Clients cannot search it either.
    if (!IsLackOfMemory(search_failure)) expected_.erase(index.name);
  } else if (!opened.gap.empty()) {
    gaps_[index.name] = opened.gap;
  }
}

void IndexResults::OnTarget(const rollout::RehearsedIndex& index, const OpenedIndex& opened,
                            pb::RehearseResponse* message) {
  const opensearch::ServedIndex& served = opened.served;
  std::string text = WhyNotOpen(opened);
  // Without a comparison, a client may have deleted it before the copy.
  if (!plan_.Compares() && opened.failure.empty() && served.health.empty())
    OnCurrent(index, opened);
  if (unopened_.contains(index.name) || (text.empty() && gaps_.contains(index.name))) return;
  if (text.empty()) text = served.search_failure;
  if (IsLackOfMemory(text)) {
    gaps_[index.name] = "too large for the memory of the temporary node";
    return;
  }
  passed_[index.name] = text.empty();
  pb::RehearsedIndex* out = message->add_indexes();
  out->set_name(index.name);
  out->set_created_version(index.created_version);
  out->set_health(served.health);
  out->set_documents(served.documents);
  out->set_text(text);
  if (index.documents) out->set_live_documents(*index.documents);
  out->set_verdict(text.empty() ? pb::REHEARSAL_VERDICT_PASSED : pb::REHEARSAL_VERDICT_FAILED);
  if (!text.empty()) out->set_remedy(rollout::RehearsalRemedy(plan_, index));
  for (const std::string& setting : served.archived) {
    AddFinding("index " + index.name,
               plan_.version + " does not know its setting " + setting + ", and archives it", "",
               message);
  }
  if (text.empty() && !plan_.IsOnCopy() && index.documents &&
      *index.documents != served.documents) {
    AddFinding("index " + index.name,
               "the snapshot has " + std::to_string(served.documents) +
                   " documents of it and the cluster " + std::to_string(*index.documents) +
                   ": it was written to since",
               "", message);
  }
}

std::string IndexResults::WhyNotCompared(const std::string& index) const {
  return gaps_.contains(index)      ? gaps_.at(index)
         : omitted_.contains(index) ? omitted_.at(index)
                                    : "";
}

std::string IndexResults::WhatASearchLacks(const std::set<std::string>& live,
                                           const std::set<std::string>& rehearsed) const {
  std::vector<std::string> lacking;
  for (const std::string& name : live) {
    // Clients can create an index during every rehearsal.
    const bool counts = rehearsed.empty() || expected_.contains(name) ||
                        std::ranges::count(plan_.left_alone, name, &rollout::LeftIndex::name) > 0;
    if (counts && (!rehearsed.contains(name) || gaps_.contains(name))) lacking.push_back(name);
  }
  if (lacking.empty()) return "";
  const std::string why = WhyNotCompared(lacking.front());
  return (live.size() == 1 ? "its index "
                           : "it ran on " + std::to_string(live.size() - lacking.size()) + " of " +
                                 std::to_string(live.size()) + " indexes; ") +
         lacking.front() + " is " +
         (why.empty() ? "not found by this name on the temporary node" : why);
}

std::vector<std::string> IndexResults::AbsentKinds() const {
  std::set<std::string> kinds = {""};
  for (const auto& [name, kind] : expected_) {
    if (passed_.contains(name)) kinds.insert(kind);
  }
  std::vector<std::string> absent;
  for (const auto& [name, kind] : expected_) {
    if (!(plan_.is_owners_choice && omitted_.contains(name)) && kinds.insert(kind).second)
      absent.push_back(name);
  }
  return absent;
}

std::string IndexResults::HowToComplete() const {
  if (plan_.IsOnCopy()) return "rehearse again, or name the indexes to compare with --indices";
  return "name the indexes to compare with --indices, or add --all-indices after you have taken a "
         "new snapshot: drover snapshot create " +
         plan_.cluster;
}

void IndexResults::Conclude(bool has_failed, const std::vector<std::string>& missing_searches,
                            pb::RehearseResponse* last) const {
  const auto list = [&](const std::string& name) {
    const std::string why = WhyNotCompared(name);
    pb::LeftIndex* out = last->add_not_compared();
    out->set_name(name);
    out->set_reason(why.empty() ? "not reached before the rehearsal ended" : why);
  };
  for (const rollout::RehearsedIndex& index : plan_.indices) {
    if (!passed_.contains(index.name)) list(index.name);
  }
  for (const auto& [name, why] : omitted_) list(name);
  bool fails =
      has_failed || std::ranges::any_of(passed_, [](const auto& index) { return !index.second; });
  const auto lack = [&](const std::string& subject, const std::string& text,
                        const std::string& remedy) {
    // That finding says why the rehearsal has ended early.
    if (has_failed) return;
    pb::RehearsalFinding& finding = AddFinding(subject, text, remedy, last);
    finding.set_fails(true);
    finding.set_incomplete(true);
    fails = true;
  };
  if (passed_.empty()) {
    lack("indexes", "no index was opened on both versions",
         plan_.expected.empty() ? "rehearse once the cluster has an open index" : HowToComplete());
  } else if (const std::vector<std::string> absent = AbsentKinds(); !absent.empty()) {
    lack("indexes",
         "no index with the mappings of " + NearestInWords(absent, "") +
             " was opened on both versions",
         HowToComplete());
  }
  if (!missing_searches.empty()) {
    lack("searches",
         std::to_string(missing_searches.size()) +
             " of the searches in the file could not be compared: " +
             rollout::Join(missing_searches, 20),
         std::string("correct them, or remove them from the file") +
             (plan_.IsOnCopy() ? "" : ". If they lack an index, " + HowToComplete()));
  }
  for (const auto* requests : {&last->comparison().searches(), &last->comparison().writes()})
    fails = fails || std::ranges::count(*requests, pb::COMPARISON_RESULT_DIFFERENT,
                                        &pb::ComparedRequest::result) > 0;
  last->set_verdict(fails ? pb::REHEARSAL_VERDICT_FAILED : pb::REHEARSAL_VERDICT_PASSED);
}

}  // namespace drover::jobs
