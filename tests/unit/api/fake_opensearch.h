// An OpenSearch cluster whose indexes have one shard, with the requests that a copy of writes
// sends.
#ifndef DROVER_TESTS_UNIT_API_FAKE_OPENSEARCH_H_
#define DROVER_TESTS_UNIT_API_FAKE_OPENSEARCH_H_

#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "controller/opensearch/http/transport.h"

namespace drover::jobs {

struct FakeDocument {
  uint64_t sequence = 0, version = 0;
  nlohmann::json source;
  uint64_t term = 1;
};

struct FakeIndex {
  std::string uuid, history = "first", allocation = "own";
  uint64_t created = 0, revision = 0, operations = 0, term = 1;
  nlohmann::json settings = nlohmann::json::object(), mappings = nlohmann::json::object();
  nlohmann::json aliases = nlohmann::json::object(), rollovers = nlohmann::json::object();
  std::map<std::string, FakeDocument> documents, searchable;
  std::vector<std::string> in_sync = {"own"};
  bool has_copy = true;

  void Write(const std::string& id, const nlohmann::json& source);
  void Delete(const std::string& id);
  [[nodiscard]] bool Has(const char* setting) const {
    return settings.value(setting, "") == "true";
  }
};

struct FakeData {
  std::map<std::string, FakeIndex> indexes;
  std::map<std::string, nlohmann::json> objects;  // by path: templates, pipelines and repositories
  nlohmann::json settings = nlohmann::json::object();  // persistent
  nlohmann::json tombstones = nlohmann::json::array();
  uint64_t clock = 0;

  FakeIndex& Create(const std::string& name);
  void Delete(const std::string& name);
};

class FakeOpenSearch final : public opensearch::Transport {
 public:
  explicit FakeOpenSearch(FakeData from);

  StatusOr<opensearch::WireAnswer> Send(const opensearch::WireRequest& request) override;

  FakeData data;
  // May answer in its place.
  std::function<std::optional<opensearch::WireAnswer>(const opensearch::WireRequest&)> intercept;

 private:
  using Answer = opensearch::WireAnswer;

  Answer OnCluster(const opensearch::WireRequest& request, const std::string& path);
  Answer OnIndex(const opensearch::WireRequest& request, const std::string& name,
                 const std::string& action);
  Answer OnDocuments(const opensearch::WireRequest& request, const std::string& name,
                     const std::string& action);
  Answer OnPlugin(const std::string& path) const;
  Answer OnSettings(const nlohmann::json& body);
  Answer RollOver(const std::string& alias, const std::string& name);
  Answer Create(const std::string& name, const nlohmann::json& body);
  Answer Describe(const std::string& only, bool stats);
  nlohmann::json Metadata() const;
  nlohmann::json Write(const std::string& type, const nlohmann::json& target,
                       nlohmann::json source);
  Answer NextPage();

  std::mutex mutex_;
  std::deque<nlohmann::json> scroll_;
  size_t total_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_TESTS_UNIT_API_FAKE_OPENSEARCH_H_
