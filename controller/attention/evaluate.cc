#include "controller/attention/evaluate.h"

#include <algorithm>
#include <cstdint>

#include "common/base/words.h"
#include "controller/attention/rules.h"

namespace drover::attention {

std::string EnumWord(const std::string& name) {
  return Lower(name.substr(name.find('_', name.find('_') + 1) + 1));
}

pb::AttentionItem& AddItem(pb::AttentionKind kind, pb::Severity severity, const ItemText& text,
                           Time since, Result* result) {
  pb::AttentionItem& item = *result->list.add_items();
  item.set_kind(kind);
  item.set_severity(severity);
  item.set_subject(text.subject);
  item.set_summary(text.summary);
  item.set_reason(text.reason);
  item.set_command(text.command);
  if (text.purpose != pb::ACTION_PURPOSE_UNSPECIFIED) item.set_purpose(text.purpose);
  *item.mutable_next_steps() = text.next_steps;
  if (!text.next_steps.empty()) {
    item.set_command(text.next_steps[0].command());
    item.set_purpose(text.next_steps[0].purpose());
  }
  if (since > Time()) *item.mutable_since() = ToTimestamp(since);
  return item;
}

void AllowDismissal(const std::string& key, pb::AttentionItem* item, Result* result) {
  item->set_dismissible(true);
  result->dismiss_keys[item->subject()] = key;
}

std::string SortKey(const pb::AttentionItem& item) {
  return std::to_string(pb::SEVERITY_CRITICAL - item.severity()) + " " + item.subject();
}

Result Evaluate(const State& state) {
  Result result;
  AddRolloutItems(state, &result);
  AddClusterItems(state, &result);
  AddDashboardsItems(state, &result);
  AddCampaignItems(state, &result);
  AddDrainItems(state, &result);
  AddHeldBackItems(state, &result);
  AddUnkeptWritesItems(state, &result);
  AddInfrastructureItems(state, &result);
  auto& items = *result.list.mutable_items();
  std::sort(items.pointer_begin(), items.pointer_end(), [](const auto* a, const auto* b) {
    return a->severity() != b->severity() ? a->severity() > b->severity()
                                          : a->subject() < b->subject();
  });
  result.list.set_total(static_cast<uint32_t>(items.size()));
  *result.list.mutable_now() = ToTimestamp(state.now);
  return result;
}

}  // namespace drover::attention
