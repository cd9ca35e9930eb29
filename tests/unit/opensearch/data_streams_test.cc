// Snapshots during which a data stream has rolled over.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "controller/opensearch/snapshots/refill.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Names = std::vector<std::string>;

Reply Error(unsigned status, const std::string& type, const std::string& reason) {
  return {status, json({{"error", {{"type", type}, {"reason", reason}}}}).dump()};
}

// Answers in the order in which OpenSearch 2.19 checks a restore request.
class RolledOverTest : public ::testing::Test {
 protected:
  RolledOverTest() {
    snapshot_.repository = "backups";
    snapshot_.name = "s";
    snapshot_.state = "SUCCESS";
    snapshot_.version = "2.19.1";
    snapshot_.indices = {".ds-web-000001", ".ds-web2-000007", ".kibana_1", "logs"};
    snapshot_.data_streams = {"web2", "web"};
  }

  Status RestoreAll() {
    rollout::ClusterObservation empty;
    empty.nodes.emplace_back().version = snapshot_.version;
    rollout::RestoreRequest request{.global_state = true};
    DROVER_ASSIGN_OR_RETURN(request.rolled_over, api_->RolledOverStreams(snapshot_));
    DROVER_ASSIGN_OR_RETURN(const auto plan, rollout::PlanRestore(request, snapshot_, empty));
    return api_->BeginRestore(plan, false);
  }

  static std::set<std::string> Select(const Names& available, const Names& patterns) {
    std::set<std::string> selected;
    for (std::string pattern : patterns) {
      const bool excludes = pattern.starts_with("-");
      if (excludes) pattern.erase(0, 1);
      const bool is_prefix = pattern.ends_with("*");
      if (is_prefix) pattern.pop_back();
      for (const std::string& name : available) {
        if (is_prefix ? !name.starts_with(pattern) : name != pattern) continue;
        excludes ? void(selected.erase(name)) : void(selected.insert(name));
      }
    }
    return selected;
  }

  Reply Restore(const json& body) {
    const bool with_state = body.value("include_global_state", false);
    if (may_restore_ == kNothing || (may_restore_ == kUserIndexes && with_state))
      return Error(403, "security_exception", "no permissions for []");
    if (damaged_) return Error(500, "no_such_file_exception", "meta-1.dat");
    Names names;
    std::istringstream list(body.value("indices", ""));
    for (std::string name; std::getline(list, name, ',');) names.push_back(name);
    if (may_restore_ == kUserIndexes && Select(snapshot_.indices, names).empty())
      return Error(403, "security_exception", "no permissions for []");
    const std::set<std::string> streams = Select(snapshot_.data_streams, names);
    for (const std::string& stream : streams) {
      for (const std::string& index : saved_.at(stream)) {
        names.push_back(index);
        if (std::ranges::count(snapshot_.indices, index) == 0 && !body["ignore_unavailable"])
          return Error(404, "index_not_found_exception", "no such index [" + index + "]");
      }
    }
    const std::set<std::string> indices = Select(snapshot_.indices, names);
    const auto lacks = [&](const std::string& stream, const std::set<std::string>& others) {
      return std::ranges::any_of(saved_.at(stream), [&](const std::string& index) {
        return !indices.contains(index) && !others.contains(index);
      });
    };
    Reply null_pointer = Error(500, "null_pointer_exception", "");
    if (with_state && !indices.empty() && (lacks("web", {}) || lacks("web2", {})))
      return null_pointer;
    if (!indices.empty() && body.contains("ignore_index_settings"))
      return Error(500, "restore", "cannot remove setting [index.number_of_shards] on restore");
    for (const std::string& stream : streams) {
      if (lacks(stream, placeholders_)) return null_pointer;
    }
    for (const std::string& stream : streams) streams_[stream] = saved_.at(stream);
    restored_.insert(restored_.end(), indices.begin(), indices.end());
    has_state_ = has_state_ || with_state;
    return {};
  }

  Reply State() const {
    json metadata;
    for (const std::string& index : placeholders_) {
      metadata["indices"][index]["settings"]["index"]["routing"]["allocation"]["exclude"]
              ["drover_placeholder"] = "web";
    }
    for (const auto& [stream, indices] : streams_) {
      for (const std::string& index : indices)
        metadata["data_stream"]["data_stream"][stream]["indices"].push_back(
            {{"index_name", index}});
    }
    return {200, json({{"metadata", metadata}}).dump()};
  }

  Reply Answer(const SeenRequest& seen) {
    const std::string index = seen.target.substr(1);
    if (seen.Line() == "POST /_snapshot/backups/s/_restore") return Restore(json::parse(seen.body));
    if (seen.Line() == "GET /_cluster/state/metadata") return State();
    if (seen.Line() == "POST /web/_rollover") {
      if (!has_state_) return Error(400, "illegal_argument_exception", "no matching template");
      streams_["web"].emplace_back("new");
    } else if (seen.method == "PUT") {
      if (shards_left_-- <= 0) return Error(400, "validation_exception", "too many shards");
      EXPECT_EQ(json::parse(seen.body)["settings"]["index.blocks.write"], true);
      if (!placeholders_.insert(index).second)
        return Error(400, "resource_already_exists_exception", index);
    } else if (seen.method == "DELETE") {
      if (streams_.contains("web") && streams_["web"].back() == index)
        return Error(400, "illegal_argument_exception", "it is the write index");
      if (streams_.contains("web")) std::erase(streams_["web"], index);
      placeholders_.erase(index);
    }
    return {};
  }

  rollout::SnapshotView snapshot_;
  // The third generation was deleted before the snapshot ended.
  std::map<std::string, Names> saved_ = {
      {"web", {".ds-web-000001", ".ds-web-000002", ".ds-web-000004"}},
      {"web2", {".ds-web2-000007"}}};
  enum { kAll, kUserIndexes, kNothing } may_restore_ = kAll;
  bool damaged_ = false, has_state_ = false;
  int shards_left_ = 100;
  Names restored_;
  std::set<std::string> placeholders_;
  std::map<std::string, Names> streams_;
  HttpServer server_{[this](const SeenRequest& seen) { return Answer(seen); }};
  std::shared_ptr<ClusterApi> api_ = ApiOf(SpecOf({server_.url()}));
};

TEST_F(RolledOverTest, TheTrialNamesOnlyTheStreamsThatRolledOverAndChangesNothing) {
  EXPECT_THAT(TryRestore(*api_, snapshot_).value().rolled_over, ElementsAre("web"));
  saved_["web2"].emplace_back(".ds-web2-000008");
  EXPECT_THAT(TryRestore(*api_, snapshot_).value().rolled_over, ElementsAre("web", "web2"));
  saved_["web"].resize(1);
  EXPECT_THAT(TryRestore(*api_, snapshot_).value().rolled_over, ElementsAre("web2"));
  saved_["web2"].resize(1);
  EXPECT_THAT(TryRestore(*api_, snapshot_).value().rolled_over, IsEmpty());
  EXPECT_THAT(restored_, IsEmpty());
  EXPECT_THAT(placeholders_, IsEmpty());
  EXPECT_FALSE(has_state_);
}

TEST_F(RolledOverTest, AUserTriesWhatItMayAndARollbackNeedsAll) {
  saved_["web"].resize(1);
  may_restore_ = kUserIndexes;
  EXPECT_EQ(rollout::DescribeTrial(TryRestore(*api_, snapshot_).value()), "");
  EXPECT_EQ(ValidateRefill(*api_, snapshot_, {}).code(), StatusCode::kPermissionDenied);
  saved_["web"].emplace_back(".ds-web-000002");
  EXPECT_THAT(TryRestore(*api_, snapshot_).value().rolled_over, ElementsAre("web"));
  may_restore_ = kNothing;
  EXPECT_THAT(rollout::DescribeTrial(TryRestore(*api_, snapshot_).value()),
              HasSubstr("may not try a restore"));
}

TEST_F(RolledOverTest, AnyOtherRefusalIsADefect) {
  damaged_ = true;
  rollout::SnapshotSeen seen{{}, snapshot_, ""};
  EXPECT_TRUE(JudgeFinishedSnapshot(*api_, {}, &seen).ok());
  EXPECT_THAT(seen.defect, HasSubstr("meta-1.dat"));
  seen.defect.clear();
  EXPECT_FALSE(JudgeFinishedSnapshot(*ApiOf(SpecOf({RefusingUrl()})), {}, &seen).ok());
  EXPECT_EQ(seen.defect, "");
}

TEST_F(RolledOverTest, EverythingIsRestoredAndNoPlaceholderStays) {
  placeholders_ = {".ds-web-000002"};  // from before a crash
  ASSERT_EQ(RestoreAll(), OkStatus());
  EXPECT_THAT(restored_, ::testing::UnorderedElementsAreArray(snapshot_.indices));
  EXPECT_TRUE(has_state_);
  for (int i = 0; i < 2; ++i) EXPECT_THAT(api_->RemovePlaceholders().value(), IsEmpty());
  EXPECT_THAT(placeholders_, IsEmpty());
  EXPECT_THAT(streams_["web"], ElementsAre(".ds-web-000001", "new"));
  EXPECT_THAT(streams_["web2"], ElementsAre(".ds-web2-000007"));
}

TEST_F(RolledOverTest, WithoutPlaceholdersTheIndexesStillReturn) {
  shards_left_ = 1;
  EXPECT_THAT(Message(RestoreAll()),
              AllOf(HasSubstr("data stream web is not restored"), HasSubstr("too many shards")));
  EXPECT_THAT(restored_, ::testing::UnorderedElementsAreArray(snapshot_.indices));
  EXPECT_TRUE(has_state_);
  EXPECT_THAT(api_->RemovePlaceholders().value(), IsEmpty());
  EXPECT_THAT(placeholders_, IsEmpty());
}

TEST_F(RolledOverTest, AStreamThatCannotRollOverIsReported) {
  ASSERT_EQ(RestoreAll(), OkStatus());
  has_state_ = false;
  EXPECT_THAT(api_->RemovePlaceholders().value(),
              ElementsAre(HasSubstr("POST web/_rollover and DELETE .ds-web-000004")));
}

TEST_F(RolledOverTest, APlaceholderIsNotTakenForAClientsStream) {
  rollout::ClusterObservation cluster;
  rollout::IndexView& index = cluster.indices.emplace_back();
  index.name = ".ds-web-000002";
  index.created_at = snapshot_.ended_at + Millis(1);
  const rollout::RestoreSnapshot order{"backups", "s", {}, true};
  EXPECT_FALSE(rollout::PlanRefill(order, snapshot_, cluster, false).in_the_way.empty());
  index.settings[rollout::kPlaceholderSetting] = "web";
  EXPECT_TRUE(rollout::PlanRefill(order, snapshot_, cluster, false).in_the_way.empty());
}

}  // namespace
}  // namespace drover::opensearch
