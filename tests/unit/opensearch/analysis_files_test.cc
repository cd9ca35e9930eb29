#include "controller/opensearch/analysis_files.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using FileState = rollout::AnalysisFileView::State;

constexpr char kSynonymAnalysis[] = R"({
  "filter": {"syn": {"type": "synonym", "synonyms_path": "synonyms.txt"}},
  "analyzer": {"a": {"tokenizer": "standard", "filter": ["lowercase", "syn", "stop"]}}})";

// Two nodes with an endpoint each. The second refuses every analyzer that contains `refused_`.
class AnalysisFilesTest : public ::testing::Test {
 protected:
  AnalysisFilesTest() {
    for (const std::string name : {"os-1", "os-2"}) {
      seen_.nodes.emplace_back().name = name;
      seen_.nodes.back().id = "id-" + name;
      seen_.endpoints.emplace_back().node_name = name;
    }
  }

  void AddIndex(const std::string& name, const std::string& analysis,
                const std::vector<std::string>& nodes = {"os-1", "os-2"}) {
    state_["metadata"]["indices"][name]["settings"]["index"]["analysis"] =
        nlohmann::json::parse(analysis);
    seen_.indices.emplace_back().name = name;
    for (const std::string& node : nodes) {
      seen_.shards.emplace_back().index = name;
      seen_.shards.back().node_id = "id-" + node;
    }
  }

  Reply Answer(const SeenRequest& seen, bool is_second) const {
    if (seen.method == "GET") return {200, state_.dump()};
    const bool refuses = is_second && seen.body.find(refused_) != std::string::npos;
    return refuses ? refusal_ : Reply{200, "{}"};
  }

  std::vector<rollout::AnalysisFileView> Views() {
    RestClient client(SpecOf({first_.url(), second_.url()}), {});
    auto views = TestAnalysisFiles(client, seen_);
    EXPECT_TRUE(views.ok()) << views.status();
    return views.value_or(std::vector<rollout::AnalysisFileView>());
  }

  nlohmann::json state_ = nlohmann::json::object();
  rollout::ClusterObservation seen_;
  std::string refused_ = "nothing";
  Reply refusal_{400, R"({"error":{"root_cause":[],"type":"illegal_argument_exception",
                                   "reason":"Failed to build synonyms"}})"};
  HttpServer first_{[this](const SeenRequest& seen) { return Answer(seen, false); }};
  HttpServer second_{[this](const SeenRequest& seen) { return Answer(seen, true); }};
};

TEST_F(AnalysisFilesTest, AClusterWithoutFilesGetsOneRequest) {
  EXPECT_THAT(Views(), IsEmpty());
  EXPECT_THAT(first_.requests(), SizeIs(1));
}

TEST_F(AnalysisFilesTest, FindsTheNodeOnWhichSynonymsDoNotLoad) {
  AddIndex("products", kSynonymAnalysis);
  refused_ = "synonyms.txt";
  const auto views = Views();
  ASSERT_THAT(views, SizeIs(2));
  EXPECT_EQ(views[0].state, FileState::kLoads);
  EXPECT_EQ(views[1].state, FileState::kFaulty);
  EXPECT_EQ(views[1].node, "os-2");
  EXPECT_EQ(views[1].file, "synonyms.txt");
  EXPECT_THAT(views[1].indexes, ElementsAre("products"));
  EXPECT_THAT(views[1].reason, HasSubstr("Failed to build synonyms"));
  EXPECT_EQ(nlohmann::json::parse(first_.requests().back().body)["filter"],
            nlohmann::json::parse(
                R"(["lowercase", {"type": "synonym", "synonyms_path": "synonyms.txt"}])"));
}

TEST_F(AnalysisFilesTest, IndexesWithOneDefinitionShareARequest) {
  for (int i = 0; i < 200; ++i) AddIndex("products-" + std::to_string(i), kSynonymAnalysis);
  EXPECT_THAT(Views().at(0).indexes, SizeIs(200));
  EXPECT_EQ(second_.Count("POST /_analyze"), 1);
}

TEST_F(AnalysisFilesTest, TestsEveryKindOfComponent) {
  AddIndex("products", R"({
    "char_filter": {"m": {"type": "mapping", "mappings_path": "a.txt"}},
    "tokenizer": {"k": {"type": "kuromoji_tokenizer", "user_dictionary": "b.txt"}},
    "filter": {"k": {"type": "keyword_marker", "keywords_path": "c.txt"}},
    "analyzer": {"e": {"type": "english", "stopwords_path": "d.txt"}}})",
           {"os-1"});
  std::vector<std::string> files;
  for (const auto& view : Views()) files.push_back(view.file);
  EXPECT_THAT(files, ElementsAre("a.txt", "b.txt", "c.txt", "d.txt"));
}

TEST_F(AnalysisFilesTest, SkipsWhatARestartWouldNotRead) {
  AddIndex("unused", R"({"filter": {"syn": {"type": "synonym", "synonyms_path": "a.txt"}}})");
  AddIndex("closed", kSynonymAnalysis);
  seen_.indices.back().open = false;
  AddIndex("elsewhere", kSynonymAnalysis, {"os-1"});
  EXPECT_THAT(Views(), SizeIs(1));
  EXPECT_THAT(second_.requests(), IsEmpty());
}

TEST_F(AnalysisFilesTest, AnAnalyzerThatFailsWithoutTheFileIsNoFaultOfIt) {
  AddIndex("products", kSynonymAnalysis, {"os-2"});
  refused_ = "lowercase";
  EXPECT_EQ(Views().at(0).state, FileState::kUntestable);
}

TEST_F(AnalysisFilesTest, ARefusedRequestIsNoFaultOfTheFile) {
  AddIndex("products", kSynonymAnalysis, {"os-2"});
  refused_ = "synonyms.txt";
  for (const unsigned status : {403U, 413U, 429U}) {
    refusal_ = {status, "no"};
    EXPECT_EQ(Views().at(0).state, FileState::kUnanswered) << status;
  }
}

TEST_F(AnalysisFilesTest, ANodeWithoutAnEndpointCannotBeTested) {
  AddIndex("products", kSynonymAnalysis, {"os-2"});
  seen_.endpoints.pop_back();
  EXPECT_EQ(Views().at(0).state, FileState::kUntestable);
}

}  // namespace
}  // namespace drover::opensearch
