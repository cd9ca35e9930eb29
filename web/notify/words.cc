#include "web/notify/words.h"

#include <algorithm>
#include <map>
#include <vector>

#include "common/base/words.h"

namespace drover::web::notify {
namespace {

namespace pb = drover::control::v1;

constexpr int kMostOutcome = 6;

// "ROLLOUT_KIND_UPGRADE" → "upgrade".
std::string Word(const std::string& name, const std::string& prefix) {
  return Replaced(Lower(name.substr(std::min(prefix.size(), name.size()))), "_", " ");
}

std::string KindWord(pb::RolloutKind kind) {
  return Word(pb::RolloutKind_Name(kind), "ROLLOUT_KIND_");
}

// "search-prod: upgrade 2.17.1 → 2.19.1".
std::string NameOf(const pb::Rollout& rollout) {
  if (const pb::Drain& drain = rollout.drain(); rollout.has_drain()) {
    return rollout.cluster() + ": " + (drain.action().empty() ? "drain" : drain.action()) + " of " +
           drain.host();
  }
  const bool moves =
      !rollout.to_version().empty() && rollout.to_version() != rollout.from_version();
  return rollout.cluster() + ": " + KindWord(rollout.kind()) +
         (moves ? " " + rollout.from_version() + " → " + rollout.to_version() : "");
}

template <typename Choices>
void AddChoices(const Choices& actions, Notice* notice) {
  for (const pb::Action& action : actions) {
    if (action.kind() == pb::ACTION_KIND_OTHER) continue;
    notice->choices.push_back({action.text(), action.command()});
  }
}

Notice About(const pb::Rollout& rollout, const std::string& kind, Time now) {
  Notice notice;
  notice.subject = "rollout " + rollout.id();
  notice.kind = kind;
  notice.cluster = rollout.cluster();
  notice.clusters = {rollout.cluster()};
  notice.place = "rollout/" + rollout.id();
  notice.at = now;
  return notice;
}

void SayPaused(const pb::Rollout& rollout, Notice* notice) {
  notice->needs_you = true;
  notice->summary = NameOf(rollout) + " is paused";
  if (rollout.batch() > 0) {
    notice->summary +=
        " in batch " + std::to_string(rollout.batch()) + " of " + std::to_string(rollout.batches());
  }
  notice->reason = rollout.reason();
  AddChoices(rollout.actions(), notice);
}

void SayEnded(const pb::Rollout& rollout, Notice* notice) {
  const bool refused = rollout.refusal() != pb::ERROR_REASON_UNSPECIFIED;
  const std::string state = Word(pb::RolloutState_Name(rollout.state()), "ROLLOUT_STATE_");
  notice->summary = NameOf(rollout) + (refused ? " was refused and changed nothing" : " " + state);
  if (!refused && rollout.has_started_at() && rollout.has_ended_at()) {
    notice->summary +=
        " after " + FormatDuration(ToTime(rollout.ended_at()) - ToTime(rollout.started_at()));
  }
  notice->reason = rollout.reason();
  for (int i = 0; i < std::min(rollout.outcome_size(), kMostOutcome); ++i) {
    notice->reason += (notice->reason.empty() ? "" : "; ") + rollout.outcome(i);
  }
}

std::string NameOf(const pb::Campaign& campaign) {
  std::string who = campaign.cluster();
  if (who.empty()) who = campaign.selector().empty() ? "all clusters" : campaign.selector();
  return who + ": campaign " + campaign.id() +
         (campaign.host_action().empty() ? "" : " (" + campaign.host_action() + " of hosts)") +
         (campaign.to_version().empty() ? "" : " to " + campaign.to_version());
}

// The `kind` of a webhook's notice. By default, CLUSTER_NODE_MISSING is "cluster.node_missing".
std::string NoticeKind(pb::AttentionKind kind) {
  static const std::map<pb::AttentionKind, std::string> released = {
      {pb::ATTENTION_KIND_ROLLOUT_FAILED, "rollout.ended"},
      {pb::ATTENTION_KIND_ROLLOUT_APPROVAL, "rollout.paused"},
      {pb::ATTENTION_KIND_CAMPAIGN_APPROVAL, "campaign.asks"},
      {pb::ATTENTION_KIND_CAMPAIGN_INCOMPLETE, "campaign.ended"}};
  if (const auto found = released.find(kind); found != released.end()) return found->second;
  std::string name = Word(pb::AttentionKind_Name(kind), "ATTENTION_KIND_");
  const size_t space = name.find(' ');
  if (space == std::string::npos) return "problem";  // from a newer controller
  std::replace(name.begin(), name.end(), ' ', '_');
  name[space] = '.';
  return name;
}

std::string PlaceOf(const pb::AttentionItem& item) {
  if (!item.rollout_id().empty()) return "rollout/" + item.rollout_id();
  if (!item.campaign_id().empty()) return "campaign/" + item.campaign_id();
  if (!item.host().empty()) return "host/" + item.host();
  return item.clusters().empty() ? "" : "cluster/" + item.clusters(0);
}

}  // namespace

Notice NoticeOf(const pb::Rollout& rollout, Time now) {
  Notice notice = About(rollout, "rollout.runs", now);
  if (rollout.has_ended_at()) {
    notice.kind = "rollout.ended";
    SayEnded(rollout, &notice);
  } else if (rollout.state() == pb::ROLLOUT_STATE_PAUSED) {
    notice.kind = "rollout.paused";
    SayPaused(rollout, &notice);
  } else {
    notice.summary = NameOf(rollout) + " is running";
    notice.reason = rollout.started_by().empty() ? "" : "started by " + rollout.started_by();
  }
  return notice;
}

Notice NoticeOf(const pb::Campaign& campaign, Time now) {
  Notice notice;
  notice.subject = "campaign " + campaign.id();
  notice.kind = "campaign.runs";
  notice.cluster = campaign.cluster();
  notice.place = "campaign/" + campaign.id();
  notice.reason = campaign.reason();
  notice.at = now;
  for (const pb::CampaignCluster& row : campaign.clusters()) {
    // A target's `clusters` would match no host, and hide the campaign.
    if (campaign.host_action().empty()) notice.related.push_back(row.name());
  }
  std::string predicate = "is running";
  if (campaign.has_ended_at()) {
    notice.kind = "campaign.ended";
    predicate =
        (campaign.state() == pb::CAMPAIGN_STATE_DONE ? "finished with " : "was aborted with ") +
        std::to_string(campaign.at_target()) + " of " + std::to_string(campaign.total()) +
        (!campaign.host_action().empty()               ? " hosts done"
         : campaign.kind() == pb::ROLLOUT_KIND_RESTART ? " clusters restarted"
                                                       : " clusters at the target");
  } else if (campaign.state() == pb::CAMPAIGN_STATE_PAUSED) {
    notice.kind = "campaign.paused";
    predicate = "is paused";
  } else if (campaign.state() == pb::CAMPAIGN_STATE_ABORTING) {
    predicate = "is being aborted";
  } else if (campaign.state() == pb::CAMPAIGN_STATE_STOPPED ||
             campaign.state() == pb::CAMPAIGN_STATE_ASKING) {
    notice.kind =
        campaign.state() == pb::CAMPAIGN_STATE_STOPPED ? "campaign.stopped" : "campaign.asks";
    notice.needs_you = true;
    predicate = "is waiting for an operator";
  }
  notice.summary = NameOf(campaign) + " " + predicate;
  return notice;
}

Notice NoticeOf(const pb::AttentionItem& item, Time now) {
  Notice notice;
  notice.subject = item.subject();
  notice.kind = NoticeKind(item.kind());
  // Only a finished campaign can be dismissed.
  if (notice.kind == "campaign.ended" && !item.dismissible()) notice.kind = "campaign.runs";
  notice.needs_you = true;
  notice.critical = item.severity() == pb::SEVERITY_CRITICAL;
  notice.clusters.assign(item.clusters().begin(), item.clusters().end());
  notice.related.assign(item.related_clusters().begin(), item.related_clusters().end());
  if (notice.clusters.size() == 1 && notice.related.empty())
    notice.cluster = notice.clusters.front();
  notice.summary = item.summary();
  notice.reason = item.reason();
  notice.place = PlaceOf(item);
  notice.at = now;
  AddChoices(item.actions(), &notice);
  if (notice.choices.empty() && !item.command().empty())
    notice.choices.push_back({"Investigate:", item.command()});
  if (item.dismissible())
    notice.choices.push_back({"Accept it:", "drover dismiss " + item.subject()});
  return notice;
}

Notice ResolutionOf(const Notice& problem, Time now) {
  Notice notice = problem;
  notice.kind = "resolved";
  notice.over = true;
  notice.needs_you = notice.critical = false;
  notice.reason.clear();
  notice.choices.clear();
  notice.log_lines.clear();
  notice.at = now;
  return notice;
}

std::vector<std::string> LogLinesOf(const pb::Rollout& rollout) {
  for (const auto* list : {&rollout.members(), &rollout.companions()}) {
    for (const pb::MemberProgress& member : *list) {
      if (!member.has_failure() || member.skipped()) continue;
      return {member.failure().log_lines().begin(), member.failure().log_lines().end()};
    }
  }
  return {};
}

}  // namespace drover::web::notify
