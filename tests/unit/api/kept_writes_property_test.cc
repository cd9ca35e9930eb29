// The copy of writes against shards with a random past, while a client and the owner go on.
#include <gtest/gtest.h>

#include <deque>
#include <random>

#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;

struct ModelDocument {
  uint64_t sequence = 0, term = 0;
  json source;
  bool is_clients = false;  // written since the rollback
};

struct ModelShard {
  std::map<std::string, ModelDocument> documents;
  uint64_t operations = 0, term = 1;
  std::string history;

  void Write(const std::string& id, const json& source, bool is_clients) {
    documents[id] = {operations++, term, source, is_clients};
  }
  void Delete(const std::string& id) {
    documents.erase(id);
    ++operations;
  }
  [[nodiscard]] std::map<std::string, json> Sources() const {
    std::map<std::string, json> sources;
    for (const auto& [id, document] : documents) sources[id] = document.source;
    return sources;
  }
};

// One index `logs` of one shard.
class ModelNode final : public opensearch::Transport {
 public:
  StatusOr<opensearch::WireAnswer> Send(const opensearch::WireRequest& request) override {
    if (before_request) before_request();
    const json answer = Answer(request);
    if (answer.dump().size() > longest_answer) return Unavailable("the answer is too long");
    return opensearch::WireAnswer{200, answer.dump()};
  }

  ModelShard shard;
  std::function<void()> before_request;
  size_t longest_answer = SIZE_MAX;
  std::set<std::string> harmed, deleted;  // by the copy

 private:
  json Answer(const opensearch::WireRequest& request) {
    const std::string& path = request.path;
    if (path.starts_with("/_bulk")) return Bulk(request.body);
    const json body = opensearch::ParseJson(request.body);
    json answer = json::object();
    if (path.starts_with("/_cluster/state")) {
      answer["metadata"]["indices"]["logs"]["primary_terms"]["0"] = shard.term;
    } else if (path.find("/_stats") != std::string::npos) {
      json& copy = answer["indices"]["logs"]["shards"]["0"][0];
      copy["routing"]["primary"] = true;
      copy["commit"]["user_data"]["history_uuid"] = shard.history;
      copy["seq_no"]["local_checkpoint"] = static_cast<int64_t>(shard.operations) - 1;
    } else if (path.starts_with("/logs/_mget")) {
      for (const json& one : body["docs"])
        answer["docs"].push_back(Hit(one["_id"], !path.ends_with("_source=false")));
    } else if (body.contains("from")) {
      BeginScroll(body);
      std::ranges::sort(scroll_, {},
                        [](const json& hit) { return hit["_seq_no"].get<uint64_t>(); });
      if (const size_t from = body["from"]; from < scroll_.size())
        answer["hits"]["hits"].push_back(scroll_[from]);
    } else if (request.method == "POST") {
      if (path.starts_with("/logs/_search")) BeginScroll(body);
      answer = {{"_scroll_id", "s"}, {"hits", {{"total", {{"value", total_}}}}}};
      for (size_t i = 0; i < page_ && !scroll_.empty(); ++i, scroll_.pop_front())
        answer["hits"]["hits"].push_back(scroll_.front());
    }
    return answer;
  }

  [[nodiscard]] json Hit(const std::string& id, bool with_source) const {
    json hit = {{"_index", "logs"}, {"_id", id}, {"found", shard.documents.contains(id)}};
    if (!shard.documents.contains(id)) return hit;
    const ModelDocument& document = shard.documents.at(id);
    hit.update({{"_seq_no", document.sequence}, {"_primary_term", document.term}});
    if (with_source) hit["_source"] = document.source;
    return hit;
  }

  void BeginScroll(const json& body) {
    const json& range = body["query"]["range"]["_seq_no"];
    scroll_.clear();
    for (const auto& [id, document] : shard.documents) {
      if (document.sequence >= range["gte"] && document.sequence < range["lt"])
        scroll_.push_back(Hit(id, body["_source"]));
    }
    total_ = scroll_.size();
    page_ = body["size"];
  }

  json Bulk(const std::string& body) {
    json items;
    std::istringstream lines(body);
    for (std::string line, source; std::getline(lines, line);) {
      const json action = json::parse(line);
      const json& target = action.front();
      const std::string id = target["_id"];
      if (!action.contains("delete")) std::getline(lines, source);
      const auto present = shard.documents.find(id);
      const bool exists = present != shard.documents.end();
      if (action.contains("create")
              ? exists
              : target.contains("if_seq_no") &&
                    (!exists || target["if_seq_no"] != present->second.sequence ||
                     target["if_primary_term"] != present->second.term)) {
        items.push_back(
            {{"x", {{"_index", "logs"}, {"status", 409}, {"error", {{"type", "conflict"}}}}}});
        continue;
      }
      if (exists && present->second.is_clients) harmed.insert(id);
      if (action.contains("delete")) deleted.insert(id);
      action.contains("delete") ? shard.Delete(id) : shard.Write(id, json::parse(source), false);
      items.push_back({{"x", {{"status", 200}}}});
    }
    return {{"items", items}};
  }

  std::deque<json> scroll_;
  size_t total_ = 0, page_ = 0;
};

class RandomPast {
 public:
  explicit RandomPast(uint32_t seed) : random_(seed) {}

  // Up to the end of the rollback.
  void Play() {
    ModelShard& shard = retained->shard;
    shard.history = NewHistory();
    Traffic(shard, 30);
    if (Happens(4)) Shrink(shard);
    earlier_ = shard;
    while (Happens(2)) ++shard.term;
    Traffic(shard, 60);
    // An index that is created during the backup has no marks.
    const bool has_marks = !Happens(10);
    marks_ = has_marks ? MarksOf(retained) : rollout::WriteMarks{true};
    if (has_marks && Happens(8)) marks_.indexes["logs"].shards[0].history.clear();
    is_quiet = Happens(2);
    // Clients write between the marks and the backup.
    if (!Happens(4)) Live(shard, 10, 20);
    const ModelShard backup = shard;
    deleted_by_clients.clear();
    Live(shard, 150, 6);
    if (!has_marks && Happens(2)) Shrink(shard);
    live->shard = backup;
    // A snapshot reuses the index metadata of an earlier one in its repository.
    const bool is_snapshot = Happens(2), reuses_metadata = Happens(2);
    ++live->shard.term;
    if (is_snapshot) Restore(live->shard, backup, reuses_metadata ? earlier_.term : backup.term);
    after_rollback_ = true;
    // Only the marks of a closed cluster are from before the first client.
    is_exact_ = Happens(2);
    if (!is_exact_) Disturb();
    restored_ = MarksOf(live);
    Disturb();
    live->before_request = [this] {
      if (Happens(8)) Disturb();
    };
    if (Happens(3)) retained->longest_answer = 1'500;
  }

  [[nodiscard]] std::string Describe() const {
    std::string text;
    for (const auto& one :
         {marks_.Of("logs", 0), MarksOf(retained).Of("logs", 0), restored_.Of("logs", 0)})
      text += "; " + std::to_string(one.operations) + " in term " + std::to_string(one.term) +
              " of " + one.history;
    return text;
  }

  // Whether it calls the index kept.
  bool Copy() {
    const RetainedContents contents{MarksOf(retained), {{"logs", 0}}, {}};
    ChangedIndex changed = ChooseShards(marks_, {contents})["logs"];
    control::v1::KeptIndex result;
    const json settings = {{"index.max_result_window", Happens(2) ? 3 : 8}};
    for (const ChangedShard& shard : changed.shards) {
      const ShardCopyOrder order{{"logs", "", settings, {}, {}},
                                 {true, settings},
                                 0,
                                 {shard.backup, shard.retained, restored_.Of("logs", 0), is_exact_},
                                 [](Millis /*delay*/) { return OkStatus(); }};
      const auto access = [this](bool /*has_failed*/) { return Connect(retained); };
      if (!CopyShard(access, Connect(live), order, &result).ok()) return false;
    }
    return changed.gap.empty() && result.reason().empty();
  }

  const std::shared_ptr<ModelNode> retained = std::make_shared<ModelNode>();
  const std::shared_ptr<ModelNode> live = std::make_shared<ModelNode>();
  std::set<std::string> deleted_by_clients;  // on the newer version
  bool is_quiet = false;                     // nobody writes after the rollback

 private:
  bool Happens(uint32_t one_in) { return random_() % one_in == 0; }
  std::string NewHistory() { return "history-" + std::to_string(++counter_); }

  static std::shared_ptr<opensearch::RestClient> Connect(const std::shared_ptr<ModelNode>& node) {
    rollout::ClusterSpec spec;
    spec.endpoints = {"node"};
    return std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), node);
  }
  static rollout::WriteMarks MarksOf(const std::shared_ptr<ModelNode>& node) {
    return ReadWriteMarks(*Connect(node), opensearch::Checkpoint::kLocal).value();
  }

  void Traffic(ModelShard& shard, uint32_t most) {
    for (auto left = random_() % most; left > 0; --left) {
      const std::string id = std::to_string(random_() % 100);
      if (Happens(4)) {
        shard.Delete(id);
        if (!after_rollback_) deleted_by_clients.insert(id);
      } else {
        shard.Write(id, {{"n", ++counter_}, {"text", std::string(Happens(5) ? 600 : 0, 'x')}},
                    after_rollback_);
      }
    }
  }

  // The documents keep the numbers that they had in their source shards.
  void Shrink(ModelShard& shard) {
    const ModelShard other = shard;
    for (const auto& [id, document] : other.documents) shard.documents["other-" + id] = document;
    shard.history = NewHistory();
  }

  void Restore(ModelShard& shard, const ModelShard& from, uint64_t term_before) {
    shard = {from.documents, from.operations, term_before + 1, NewHistory()};
  }

  // One time in `rewinds`, the owner restores the closed index, or forces an empty primary.
  void Live(ModelShard& shard, uint32_t most, uint32_t rewinds) {
    Traffic(shard, most);
    if (Happens(4)) ++shard.term;
    if (Happens(rewinds)) Restore(shard, Happens(2) ? earlier_ : ModelShard(), shard.term);
    Traffic(shard, most);
  }

  // The rollback itself lets nobody restore an index.
  void Disturb() {
    if (is_quiet) return;
    if (restored_.is_read) return Live(live->shard, 10, 30);
    Traffic(live->shard, 20);
    if (Happens(3)) ++live->shard.term;
  }

  std::mt19937 random_;
  int counter_ = 0;
  bool after_rollback_ = false;
  ModelShard earlier_;
  rollout::WriteMarks marks_, restored_;
  bool is_exact_ = false;
};

TEST(KeptWritesPropertyTest, NoDocumentOfAClientIsChangedOrDeleted) {
  int exact = 0, with_deletions = 0;
  for (uint32_t seed = 1; seed <= 600; ++seed) {
    RandomPast past(seed);
    past.Play();
    SCOPED_TRACE("seed " + std::to_string(seed) + past.Describe());
    const bool is_kept = past.Copy();
    if (past.is_quiet && is_kept) {
      ++exact;
      EXPECT_TRUE(past.live->shard.Sources() == past.retained->shard.Sources());
    }
    past.Copy();
    ASSERT_EQ(past.live->harmed, std::set<std::string>());
    ASSERT_TRUE(std::ranges::includes(past.deleted_by_clients, past.live->deleted));
    with_deletions += !past.is_quiet && !past.live->deleted.empty() ? 1 : 0;
  }
  EXPECT_GT(exact, 100);
  EXPECT_GT(with_deletions, 50);
}

}  // namespace
}  // namespace drover::jobs
