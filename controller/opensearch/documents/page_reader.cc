#include "controller/opensearch/documents/page_reader.h"

#include <utility>

#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {

PageReader::PageReader(SendSearch send, const std::string& index, const std::string& options,
                       nlohmann::json body)
    : send_(std::move(send)),
      index_(index),
      path_("/" + Escape(index) + "/_search?allow_partial_search_results=false&scroll=5m" +
            (options.empty() ? "" : "&" + options)),
      body_(std::move(body)) {
  body_.update({{"version", true}, {"sort", nlohmann::json::array({"_doc"})}});
}

PageReader::PageReader(RestClient& client, const std::string& index, const std::string& options,
                       nlohmann::json body)
    : PageReader(std::bind_front(AskForDocuments, std::ref(client)), index, options,
                 std::move(body)) {
  body_["seq_no_primary_term"] = true;
}

// The cluster forgets it by itself after a while.
PageReader::~PageReader() {
  if (!scroll_.empty())
    send_("DELETE", "/_search/scroll", Dump({{"scroll_id", scroll_}})).IgnoreError();
}

StatusOr<nlohmann::json> PageReader::Next() {
  if (total_ == read_) return nlohmann::json::array();
  DROVER_ASSIGN_OR_RETURN(
      nlohmann::json page,
      total_ ? send_("POST", "/_search/scroll", Dump({{"scroll", "5m"}, {"scroll_id", scroll_}}))
             : send_("POST", path_, Dump(body_)));
  scroll_ = Text(At(page, {"_scroll_id"}));
  const nlohmann::json& total = At(page, {"hits", "total", "value"});
  if (!total_) total_ = Unsigned(total);
  const size_t count = At(page, {"hits", "hits"}).size();
  read_ += count;
  // A page is skipped if its answer was lost.
  if (Unsigned(At(page, {"_shards", "failed"})) > 0 || Truth(At(page, {"timed_out"})) ||
      At(page, {"_shards", "successful"}) != At(page, {"_shards", "total"}) || !total.is_number() ||
      read_ > *total_ || (count == 0 && read_ < *total_))
    return Unavailable("the search of index " + index_ + " broke off");
  return count == 0 ? nlohmann::json::array() : std::move(page["hits"]["hits"]);
}

StatusOr<Documents> PageReader::NextDocuments() {
  DROVER_ASSIGN_OR_RETURN(nlohmann::json hits, Next());
  return DocumentsOf(std::move(hits));
}

}  // namespace drover::opensearch
