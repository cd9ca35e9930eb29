// Pages of the rollout and campaign lists.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_HISTORY_PAGE_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_HISTORY_PAGE_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/rpc/limits.h"
#include "controller/store/rollout_store.h"

namespace drover::api {

inline constexpr uint32_t kDefaultPageSize = 50;
inline constexpr uint32_t kMaxPageSize = 500;
// A page takes no more items from this size on, which leaves space for a large last item.
inline constexpr size_t kFullPageBytes = size_t{rpc::kMaxMessageBytes} / 4 * 3;

// Entries with numbers below these are still to be listed.
struct PageCursor {
  int64_t open = INT64_MAX;
  int64_t finished = INT64_MAX;

  static StatusOr<PageCursor> Parse(const std::string& token) {
    PageCursor cursor;
    if (token.empty()) return cursor;
    char dot = 0;
    std::istringstream(token) >> cursor.open >> dot >> cursor.finished;
    if (cursor.open >= 0 && cursor.finished >= 0 && cursor.Token() == token) return cursor;
    return InvalidArgument("the page token is not valid; use the one from the previous page");
  }
  std::string Token() const {
    if (open == 0 && finished == 0) return "";
    return std::to_string(open) + "." + std::to_string(finished);
  }
};

// Fills `items` with the newest `page_size` entries and all older open ones, newest first. If that
// exceeds one message, open entries have priority. `query.ended_as` applies to finished entries.
// `load(id, item)` returns NOT_FOUND to omit an entry.
template <typename Request, typename Response, typename Items, typename Load>
Status FillPage(store::RolloutStore& store, const store::EntryQuery& query, const Request& request,
                const Load& load, Items* items, Response* response) {
  DROVER_ASSIGN_OR_RETURN(PageCursor cursor, PageCursor::Parse(request.page_token()));
  if (request.open_only()) cursor.finished = 0;
  const uint32_t size =
      request.page_size() == 0 ? kDefaultPageSize : std::min(request.page_size(), kMaxPageSize);
  std::map<int64_t, typename Items::value_type, std::greater<>> page;
  size_t bytes = 0;
  for (const bool open : {true, false}) {
    int64_t& next = open ? cursor.open : cursor.finished;
    store::EntryQuery part = query;
    part.open = open;
    part.below_number = std::exchange(next, 0);
    if (open) part.ended_as.clear();
    if (!open) part.limit = size + 1;
    DROVER_ASSIGN_OR_RETURN(const auto entries, store.FindEntries(part));
    if (entries.size() == part.limit) next = entries.back().number;
    for (const store::Entry& entry : entries) {
      const int64_t newer = std::distance(page.begin(), page.lower_bound(entry.number));
      if (bytes >= kFullPageBytes || (!open && newer >= size)) {
        next = entry.number + 1;
        break;
      }
      typename Items::value_type item;
      const Status loaded = load(entry.id, &item);
      if (loaded.code() == StatusCode::kNotFound) continue;
      DROVER_RETURN_IF_ERROR(loaded);
      bytes += item.ByteSizeLong();
      page[entry.number] = std::move(item);
    }
  }
  for (auto& [number, item] : page) items->Add(std::move(item));
  response->set_next_page_token(cursor.Token());
  response->set_more_open(cursor.open != 0);
  return OkStatus();
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_HISTORY_PAGE_H_
