#include "controller/api/clusters/outlook.h"

#include "common/base/words.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/versions/stay.h"

namespace drover::api {
namespace {

pb::ClusterOutlook MakeOutlook(pb::Outlook outlook, const std::string& reason) {
  pb::ClusterOutlook made;
  made.set_outlook(outlook);
  made.set_reason(reason);
  return made;
}

// P1 says why a cluster was not seen.
std::string WhyNotSeen(const rollout::Plan& plan) {
  for (const rollout::CheckResult& check : plan.checks) {
    if (check.verdict == rollout::Verdict::kBlock) return check.evidence;
  }
  return "the cluster shows no nodes";
}

}  // namespace

std::optional<pb::ClusterOutlook> OutlookOfFile(const jobs::KnownCluster& cluster,
                                                const std::string& to_version) {
  if (!cluster.spec.ok()) return MakeOutlook(pb::OUTLOOK_BLOCKED, Message(cluster.spec.status()));
  const std::string why = rollout::KeptFrom(*cluster.spec, to_version);
  if (why.empty()) return std::nullopt;
  return MakeOutlook(pb::OUTLOOK_STAYS, why);
}

std::optional<pb::ClusterOutlook> OutlookOfLook(const pb::Cluster& look,
                                                const std::string& to_version) {
  if (look.version().empty()) {
    return MakeOutlook(pb::OUTLOOK_UNREACHABLE,
                       look.problem_cause().empty() ? look.problem() : look.problem_cause());
  }
  // Several are no version: the checks say what to do about them.
  const auto runs = rollout::ParseVersion(look.version());
  const auto wanted = rollout::ParseVersion(to_version);
  if (!runs || !wanted || *runs < *wanted) return std::nullopt;
  if (*runs == *wanted) return MakeOutlook(pb::OUTLOOK_DONE, "");
  return MakeOutlook(pb::OUTLOOK_NEWER, "it runs a newer version, and nodes cannot be downgraded");
}

pb::ClusterOutlook OutlookOfPlan(const StatusOr<rollout::Plan>& plan,
                                 const std::vector<rollout::HostView>& hosts) {
  if (!plan.ok()) {
    const bool away = plan.status().code() == StatusCode::kUnavailable;
    return MakeOutlook(away ? pb::OUTLOOK_UNREACHABLE : pb::OUTLOOK_BLOCKED,
                       Message(plan.status()));
  }
  if (const rollout::CheckResult* other = driver::OtherRollout(*plan)) {
    pb::ClusterOutlook busy = MakeOutlook(pb::OUTLOOK_BLOCKED, "");
    api::ToProto(*other, busy.add_checks());
    return busy;
  }
  pb::ClusterOutlook outlook;
  for (const rollout::CheckResult& check : plan->checks) {
    if (check.verdict != rollout::Verdict::kPass) api::ToProto(check, outlook.add_checks());
  }
  const std::vector<std::string> away = driver::AwayHosts(plan->spec, hosts);
  outlook.set_outlook(pb::OUTLOOK_UNREACHABLE);
  if (plan->observed_nodes == 0) {
    outlook.set_reason(WhyNotSeen(*plan));
    return outlook;
  }
  if (!away.empty()) {
    outlook.set_reason("no agent is connected on " + ListInWords(away));
    return outlook;
  }
  outlook.set_outlook(plan->Startable() ? pb::OUTLOOK_READY : pb::OUTLOOK_BLOCKED);
  if (plan->Startable() && plan->HasNoWork()) {
    outlook.set_outlook(pb::OUTLOOK_DONE);
    outlook.set_reason(Joined(plan->request.target_notes, "; "));
  }
  pb::Plan shown;
  api::ToProto(*plan, &shown);
  *outlook.mutable_hops() = shown.hops();
  outlook.set_batches(static_cast<uint32_t>(plan->batches));
  *outlook.mutable_expected() = shown.expected();
  return outlook;
}

}  // namespace drover::api
