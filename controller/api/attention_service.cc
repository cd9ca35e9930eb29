#include "controller/api/attention_service.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/person_name.h"
#include "controller/api/server/unary.h"

namespace drover::api {
namespace {

constexpr uint32_t kMaxAttentionPage = 1'000;
constexpr size_t kMaxAttentionBytes = 2'000'000;
constexpr int kMaxReportedTargets = 100;
constexpr size_t kMaxReportedProblem = 2'000;

// The token is the sort key of the last item, so items that come or go do not shift the others.
Status AttentionPage(AttentionMonitor& monitor, const pb::GetAttentionRequest& request,
                     pb::GetAttentionResponse* page) {
  const std::string& token = request.page_token();
  if (!token.empty() && (token.size() < 3 || token[0] < '0' || token[0] > '2' || token[1] != ' ')) {
    return InvalidArgument("invalid page_token: use the next_page_token of the previous response");
  }
  DROVER_ASSIGN_OR_RETURN(*page, monitor.List());
  google::protobuf::RepeatedPtrField<pb::AttentionItem> all;
  all.Swap(page->mutable_items());
  const uint32_t size = request.page_size() == 0 ? kMaxAttentionPage
                                                 : std::min(request.page_size(), kMaxAttentionPage);
  size_t bytes = 0;
  for (pb::AttentionItem& item : all) {
    if (attention::SortKey(item) <= token) continue;
    if (std::cmp_equal(page->items_size(), size) || bytes > kMaxAttentionBytes) {
      page->set_next_page_token(attention::SortKey(*page->items().rbegin()));
      break;
    }
    bytes += item.ByteSizeLong();
    *page->add_items() = std::move(item);
  }
  return OkStatus();
}

Status CheckNotifierReport(const Caller& caller, const pb::ReportNotifierRequest& report) {
  if (!caller.person.empty()) return PermissionDenied("a notifier reports only in its own name");
  const bool valid =
      report.targets_size() <= kMaxReportedTargets &&
      std::ranges::all_of(report.targets(), [](const auto& target) {
        return IsPersonName(target.name()) && target.problem().size() <= kMaxReportedProblem;
      });
  return valid ? OkStatus()
               : InvalidArgument(
                     "expected at most 100 targets, each with a valid name and a problem of at "
                     "most 2000 bytes");
}

}  // namespace

void AttachAttention(const pb::GetAttentionResponse& list, pb::ListClustersResponse* clusters) {
  std::map<std::string, pb::Cluster*> by_name;
  for (pb::Cluster& cluster : *clusters->mutable_clusters()) by_name[cluster.name()] = &cluster;
  for (const pb::AttentionItem& item : list.items()) {
    pb::AttentionItem brief = item;
    brief.clear_clusters();
    brief.clear_related_clusters();
    brief.clear_actions();
    if (item.clusters_size() > 1) brief.clear_reason();  // it describes other clusters too
    for (const std::string& name : item.clusters()) {
      if (const auto found = by_name.find(name); found != by_name.end())
        *found->second->add_attention() = brief;
    }
  }
}

Handler AttentionService::GetAttention() {
  return Unary<pb::GetAttentionRequest, pb::GetAttentionResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(AttentionPage(monitor_, question, answer));
      });
}

Handler AttentionService::DismissAttention() {
  return Unary<pb::DismissAttentionRequest, pb::DismissAttentionResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto item = monitor_.Dismiss(question.subject(), caller.name);
        if (!item.ok()) return rpc::ToGrpc(item.status());
        rollout::Record record;
        record.kind = "attention.dismissed";
        record.text = caller.name + " dismissed: " + item->summary();
        record.fields = {{"by", caller.name}, {"subject", item->subject()}};
        parts_.coordinator->Append(record);
        *answer->mutable_item() = *item;
        return grpc::Status();
      });
}

Handler AttentionService::ReportNotifier() {
  return Unary<pb::ReportNotifierRequest, pb::ReportNotifierResponse>(
      [this](const Caller& caller, const auto& question, auto*) {
        const Status valid = CheckNotifierReport(caller, question);
        return rpc::ToGrpc(valid.ok() ? monitor_.Report(caller.name, question) : valid);
      });
}

}  // namespace drover::api
