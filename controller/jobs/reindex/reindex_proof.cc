#include "controller/jobs/reindex/reindex_proof.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr size_t kFieldsAtOnce = 200;

// FNV-1a with a last mixing, so that sums of it tell as much as single values.
uint64_t Hash(const std::string& text, uint64_t seed) {
  uint64_t hash = 0xcbf29ce484222325U ^ seed;
  for (const char byte : text) {
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  }
  hash = (hash ^ (hash >> 30U)) * 0xbf58476d1ce4e5b9U;
  hash = (hash ^ (hash >> 27U)) * 0x94d049bb133111ebU;
  return hash ^ (hash >> 31U);
}

void Collect(const json& fields, const std::string& prefix, const std::string& nested,
             std::vector<SearchedField>* out) {
  for (const auto& [name, field] : fields.items()) {
    const std::string path = prefix + name;
    const json& properties = At(field, {"properties"});
    const bool is_nested = Text(At(field, {"type"})) == "nested";
    if (properties.is_object()) Collect(properties, path + ".", is_nested ? path : nested, out);
    if (properties.is_object() || At(field, {"type"}).is_null() || is_nested) continue;
    out->push_back({path, nested});
    Collect(At(field, {"fields"}), path + ".", nested, out);
  }
}

// More than before is no loss: the mapping has come to know the field since they were written.
bool FindsLess(const std::string& before, const std::string& after) {
  const auto is_number = [](const std::string& text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
  };
  if (!is_number(before) || !is_number(after)) return before != after;
  return Unsigned(after) < Unsigned(before);
}

json QueryFor(const SearchedField& field) {
  json exists = {{"exists", {{"field", field.name}}}};
  if (field.nested.empty()) return exists;
  return {{"nested", {{"path", field.nested}, {"query", exists}}}};
}

}  // namespace

void DocumentSum::Add(const json& hit) {
  const std::string text = Dump(json::array(
      {At(hit, {"_id"}), At(hit, {"_routing"}), At(hit, {"_version"}), At(hit, {"_source"})}));
  sum_[0] += Hash(text, 0);
  sum_[1] += Hash(text, 0x9e3779b97f4a7c15U);
  ++documents_;
}

std::vector<SearchedField> SearchedFields(const json& mapping) {
  std::vector<SearchedField> fields;
  Collect(At(mapping, {"properties"}), "", "", &fields);
  return fields;
}

ContentCheck::ContentCheck(Subject subject, SendSearch ask)
    : subject_(std::move(subject)), ask_(std::move(ask)), page_(subject_.page) {}

void ContentCheck::BeginAnew() {
  reader_.reset();
  sums_ = {};
  side_ = next_field_ = 0;
  // Documents may be so large that a page of them is more than an answer may be.
  page_ = std::max<uint64_t>(1, page_ / 8);
}

// True once both are read.
StatusOr<bool> ContentCheck::ReadPage() {
  const std::string& index = side_ == 0 ? subject_.index : subject_.copy;
  if (!reader_) reader_.emplace(ask_, index, subject_.options, json{{"size", page_}});
  DROVER_ASSIGN_OR_RETURN(const json hits, reader_->Next());
  for (const json& hit : hits) sums_.at(side_).Add(hit);
  if (!hits.empty()) return false;
  reader_.reset();
  return ++side_ == 2;
}

// How many documents each of the fields finds; a field that cannot be asked for is the same as what
// the cluster says of it.
StatusOr<std::vector<std::string>> ContentCheck::Find(const std::string& index, size_t begin,
                                                      size_t end) {
  std::string lines;
  for (size_t i = begin; i < end; ++i) {
    lines +=
        Dump({{"index", index}, {"allow_partial_search_results", false}}) + "\n" +
        Dump({{"size", 0}, {"track_total_hits", true}, {"query", QueryFor(subject_.fields[i])}}) +
        "\n";
  }
  DROVER_ASSIGN_OR_RETURN(const json answer, ask_("POST", "/_msearch", lines));
  std::vector<std::string> found;
  for (const json& one : At(answer, {"responses"})) {
    const json& total = At(one, {"hits", "total", "value"});
    found.push_back(total.is_null() ? Text(At(one, {"error", "type"})) : Text(total));
  }
  if (found.size() != end - begin)
    return Unavailable("a search of " + index + " returned no response");
  return found;
}

// True once all are compared, or one is different.
StatusOr<bool> ContentCheck::CompareFields() {
  const size_t end = std::min(subject_.fields.size(), next_field_ + kFieldsAtOnce);
  if (next_field_ == end) return true;
  DROVER_ASSIGN_OR_RETURN(const auto before, Find(subject_.index, next_field_, end));
  DROVER_ASSIGN_OR_RETURN(const auto after, Find(subject_.copy, next_field_, end));
  for (size_t i = 0; i < before.size(); ++i) {
    if (!FindsLess(before[i], after[i])) continue;
    difference_ = "the field " + subject_.fields[next_field_ + i].name + " matches " + before[i] +
                  " documents in " + subject_.index + " and " + after[i] + " in " + subject_.copy +
                  ", because the mapping has changed since they were indexed. Load a new index "
                  "from the original data source";
    return true;
  }
  next_field_ = end;
  return end == subject_.fields.size();
}

StatusOr<rollout::ContentProof> ContentCheck::Advance(Millis time) {
  const auto until = std::chrono::steady_clock::now() + time;
  rollout::ContentProof proof;
  do {
    const StatusOr<bool> done = side_ < 2 ? ReadPage() : CompareFields();
    if (!done.ok()) {
      const bool may_be_size = done.status().code() == StatusCode::kFailedPrecondition && page_ > 1;
      BeginAnew();
      if (!may_be_size) return done.status();
      break;
    }
    if (side_ == 2 && !(sums_[0] == sums_[1])) {
      difference_ = "their documents differ in IDs, routing, versions or contents (" +
                    std::to_string(sums_[0].documents()) + " and " +
                    std::to_string(sums_[1].documents()) + " were read)";
    }
    proof.ended = !difference_.empty() || (*done && next_field_ == subject_.fields.size());
  } while (!proof.ended && std::chrono::steady_clock::now() < until);
  proof.difference = difference_;
  proof.done = sums_[0].documents() + sums_[1].documents();
  proof.total = subject_.documents;
  return proof;
}

}  // namespace drover::opensearch
