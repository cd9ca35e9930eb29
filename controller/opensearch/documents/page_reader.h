// Reads all hits of a search, a page at a time.
#ifndef DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_PAGE_READER_H_
#define DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_PAGE_READER_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>

#include "controller/opensearch/documents/documents.h"

namespace drover::opensearch {

// Sends a request once, and returns the answer of a success.
using SendSearch = std::function<StatusOr<nlohmann::json>(
    const std::string& method, const std::string& path, const std::string& body)>;

class PageReader {
 public:
  // `options` are parameters of the search, and `body` has the size of a page.
  PageReader(SendSearch send, const std::string& index, const std::string& options,
             nlohmann::json body);
  // Sends by AskForDocuments.
  PageReader(RestClient& client, const std::string& index, const std::string& options,
             nlohmann::json body);
  PageReader(const PageReader&) = delete;
  PageReader& operator=(const PageReader&) = delete;
  ~PageReader();

  // An array of hits, which is empty only after the last one. After an error, begin again with
  // another reader.
  StatusOr<nlohmann::json> Next();
  StatusOr<Documents> NextDocuments();

 private:
  const SendSearch send_;
  const std::string index_, path_;
  nlohmann::json body_;
  std::string scroll_;
  uint64_t read_ = 0;
  std::optional<uint64_t> total_;
};

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_PAGE_READER_H_
