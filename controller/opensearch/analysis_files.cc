#include "controller/opensearch/analysis_files.h"

#include <algorithm>
#include <chrono>
#include <compare>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::AnalysisFileView;

constexpr Millis kMostAnalyzeTime{30'000};  // after that, no further request is sent
constexpr size_t kLongestAnalyzeError = 300;

// Bodies of POST /_analyze.
struct FileTest {
  std::string file, request;
  // The same analyzer without the file; empty if the request has only the component that reads it.
  std::string control;
  auto operator<=>(const FileTest&) const = default;
};

// Comma-separated. The last two settings are those of the Kuromoji, Nori and ICU plugins.
std::string FilesOf(const json& component) {
  std::string files;
  for (const auto& [key, value] : component.items()) {
    if (key.ends_with("_path") || key == "user_dictionary" || key == "rule_files")
      files += (files.empty() ? "" : ", ") + Text(value);
  }
  return files;
}

json RequestWith(const char* kind, const json& component) {
  json request = {{"text", "a"}, {"tokenizer", "standard"}};
  request[kind] = std::string(kind) == "tokenizer" ? component : json::array({component});
  return request;
}

// The index's definition, or else the name of a built-in component.
json Inlined(const json& analysis, const char* kind, const std::string& name) {
  const json& defined = At(analysis, {kind, name.c_str()});
  return defined.is_object() ? defined : json(name);
}

// Synonyms are read only by an analyzer that uses them, and parsed with the components before them.
void AddSynonymTests(const json& analysis, const json& analyzer, std::set<FileTest>& tests) {
  json request = {{"text", "a"}, {"char_filter", json::array()}, {"filter", json::array()}};
  request["tokenizer"] = Inlined(analysis, "tokenizer", Text(At(analyzer, {"tokenizer"})));
  for (const std::string& name : Texts(At(analyzer, {"char_filter"})))
    request["char_filter"].push_back(Inlined(analysis, "char_filter", name));
  for (const std::string& name : Texts(At(analyzer, {"filter"}))) {
    json filter = Inlined(analysis, "filter", name);
    const std::string file = Text(At(filter, {"synonyms_path"}));
    // Another analyzer parses the rules, so only the file's presence can be tested.
    if (!At(filter, {"synonym_analyzer"}).is_null()) {
      filter.erase("synonym_analyzer");
      filter["lenient"] = true;
    }
    request["filter"].push_back(filter);
    if (file.empty()) continue;
    json control = request;
    control["filter"].back() = {
        {"type", At(filter, {"type"})}, {"synonyms", json::array({"a, b"})}, {"lenient", true}};
    tests.insert({file, Dump(request), Dump(control)});
  }
}

std::set<FileTest> TestsOf(const json& analysis) {
  std::set<FileTest> tests;
  // These read their files when the index opens, even if no analyzer uses them.
  for (const char* kind : {"char_filter", "tokenizer", "filter"}) {
    for (const json& component : At(analysis, {kind})) {
      const std::string files = FilesOf(component);
      if (!files.empty() && At(component, {"synonyms_path"}).is_null())
        tests.insert({files, Dump(RequestWith(kind, component)), ""});
    }
  }
  for (const json& analyzer : At(analysis, {"analyzer"})) {
    const std::string type = Text(At(analyzer, {"type"}));
    const std::string file = Text(At(analyzer, {"stopwords_path"}));
    if (type.empty() || type == "custom") {
      AddSynonymTests(analysis, analyzer, tests);
    } else if (!file.empty() && At(analyzer, {"stopwords"}).is_null()) {
      const json filter = {{"type", "stop"}, {"stopwords_path", file}};
      tests.insert({file, Dump(RequestWith("filter", filter)), ""});
    }
  }
  return tests;
}

// Definitions can hold whole dictionaries, so they are fetched only if one names a file.
StatusOr<json> ReadDefinitions(RestClient& client) {
  const std::string state = "/_cluster/state/metadata?filter_path=";
  const std::string analysis = "metadata.indices.*.settings.index.analysis";
  DROVER_ASSIGN_OR_RETURN(json files, AskJson(client, {.path = state + analysis + ".*.*.*_path," +
                                                               analysis + ".*.*.user_dictionary," +
                                                               analysis + ".*.*.rule_files"}));
  if (files.empty()) return files;
  return AskJson(client, {.path = state + analysis});
}

void RunTest(RestClient& client, size_t endpoint, const FileTest& test, AnalysisFileView& view) {
  const auto send = [&](const std::string& body) {
    return client.CallAt(endpoint,
                         {.method = "POST", .path = "/_analyze?filter_path=error", .body = body});
  };
  const auto is_refused = [](const StatusOr<RestAnswer>& one) { return one->status >= 400; };
  const StatusOr<RestAnswer> answer = send(test.request);
  if (answer.ok() && !is_refused(answer)) return;
  view.state = AnalysisFileView::State::kUnanswered;
  view.reason = answer.ok() ? FailureReason(*answer).substr(0, kLongestAnalyzeError)
                            : Message(answer.status());
  // A proxy's refusal says nothing about the file.
  if (!answer.ok() || !At(ParseJson(answer->body), {"error", "root_cause"}).is_array()) return;
  const StatusOr<RestAnswer> control =
      send(test.control.empty() ? Dump(RequestWith("filter", "lowercase")) : test.control);
  if (!control.ok()) return;
  view.state =
      is_refused(control) ? AnalysisFileView::State::kUntestable : AnalysisFileView::State::kFaulty;
}

// For each test: node ID → the indexes that need it there.
std::map<FileTest, std::map<std::string, std::set<std::string>>> TestsByNode(
    const json& state, const rollout::ClusterObservation& seen) {
  std::map<std::string, std::set<FileTest>> of_index;
  for (const rollout::IndexView& index : seen.indices) {
    if (!index.open) continue;
    of_index[index.name] = TestsOf(
        At(state, {"metadata", "indices", index.name.c_str(), "settings", "index", "analysis"}));
  }
  std::map<FileTest, std::map<std::string, std::set<std::string>>> tests;
  for (const rollout::ShardView& copy : seen.shards) {
    if (seen.NodeWithId(copy.node_id) == nullptr) continue;
    for (const FileTest& test : of_index[copy.index]) tests[test][copy.node_id].insert(copy.index);
  }
  return tests;
}

}  // namespace

StatusOr<std::vector<AnalysisFileView>> TestAnalysisFiles(RestClient& client,
                                                          const rollout::ClusterObservation& seen) {
  DROVER_ASSIGN_OR_RETURN(const json state, ReadDefinitions(client));
  std::vector<AnalysisFileView> views;
  if (state.empty()) return views;
  const auto until = std::chrono::steady_clock::now() + kMostAnalyzeTime;
  for (const auto& [test, nodes] : TestsByNode(state, seen)) {
    for (const auto& [id, indexes] : nodes) {
      AnalysisFileView view{test.file, seen.NodeWithId(id)->name, {indexes.begin(), indexes.end()}};
      // Without an index, the request runs on the node that receives it.
      const auto endpoint =
          std::ranges::find(seen.endpoints, view.node, &rollout::EndpointView::node_name);
      if (endpoint == seen.endpoints.end()) {
        view.state = AnalysisFileView::State::kUntestable;
        view.reason = "no endpoint leads to that node";
      } else if (std::chrono::steady_clock::now() >= until) {
        view.state = AnalysisFileView::State::kUnanswered;
        view.reason = "the other files took more than " + FormatDuration(kMostAnalyzeTime);
      } else {
        RunTest(client, static_cast<size_t>(endpoint - seen.endpoints.begin()), test, view);
      }
      views.push_back(std::move(view));
    }
  }
  return views;
}

}  // namespace drover::opensearch
