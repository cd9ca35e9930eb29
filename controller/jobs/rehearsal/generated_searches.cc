// SearchesFromMappings.
#include <re2/re2.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "controller/jobs/rehearsal/searches.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Text;

struct MappedField {
  std::string name, type;
  std::string nested;  // the path of the nested object that holds it
  json value;          // from a stored document; may be null
  bool has_doc_values = true;
};

// The first value at a dotted path. A document may have arrays on the way, or dots in its keys.
json ValueAt(const json& source, const std::string& path) {  // NOLINT(misc-no-recursion)
  if (source.is_array()) return source.empty() ? json() : ValueAt(source.front(), path);
  if (!source.is_object()) return {};
  if (source.contains(path)) return source[path];
  for (size_t dot = path.find('.'); dot != std::string::npos; dot = path.find('.', dot + 1)) {
    const auto inner = source.find(path.substr(0, dot));
    if (inner != source.end()) return ValueAt(*inner, path.substr(dot + 1));
  }
  return {};
}

// Two of each kind, of those that have a value in one of the hits.
class FieldChoice {
 public:
  explicit FieldChoice(const json& hits) : hits_(hits) {}

  // NOLINTNEXTLINE(misc-no-recursion)
  void AddObject(const json& mapping, const std::string& prefix, const std::string& nested) {
    for (const auto& [key, field] : At(mapping, {"properties"}).items()) {
      const std::string name = prefix + key;
      AddObject(field, name + ".", Text(At(field, {"type"})) == "nested" ? name : nested);
      json value;
      for (const json& hit : hits_) {
        if (value.is_null()) value = ValueAt(At(hit, {"_source"}), name);
      }
      Add({name, "", nested, value}, field);
      for (const auto& [suffix, other] : At(field, {"fields"}).items())
        Add({std::string(name).append(".").append(suffix), "", nested, value}, other);
    }
  }

  std::vector<MappedField> fields;

 private:
  void Add(MappedField field, const json& mapping) {
    constexpr size_t kLongestValue = 256;
    field.type = Text(At(mapping, {"type"}));
    field.has_doc_values = At(mapping, {"doc_values"}) != false;
    const bool is_list = field.type == "knn_vector" || field.type == "geo_point";
    if (field.value.is_array() && !is_list)
      field.value = field.value.empty() ? json() : field.value[0];
    const bool is_text = field.type.ends_with("text");
    if (field.value.is_null() || At(mapping, {"index"}) == false ||
        (!is_text && Text(field.value).size() > kLongestValue))
      return;
    if (++taken_[field.type + " " + Text(At(mapping, {"analyzer"})) + " " + field.nested] <= 2)
      fields.push_back(std::move(field));
  }

  const json& hits_;
  std::map<std::string, int> taken_;
};

// A letter or digit, or a run of them.
std::string FirstMatch(const std::string& text, const char* pattern) {
  std::string found;
  RE2::PartialMatch(text, pattern, &found);
  return found;
}

class FieldSearches {
 public:
  FieldSearches(const MappedField& field, std::vector<Search>* searches)
      : field_(field), searches_(searches) {}

  void AddAll() {
    static const std::set<std::string> numbers = {"long",       "integer",      "short",
                                                  "byte",       "double",       "float",
                                                  "half_float", "scaled_float", "unsigned_long"};
    const std::string& type = field_.type;
    const json& value = field_.value;
    if (type.ends_with("text") || type == "search_as_you_type") {
      AddForText();
    } else if (type == "keyword" || type == "wildcard" || type == "constant_keyword") {
      AddForKeyword();
    } else if (numbers.contains(type) || type == "date" || type == "date_nanos") {
      AddForOrdered();
    } else if (type == "boolean" || type == "ip") {
      Query("term", value);
      Aggregate("terms");
    } else if (type == "geo_point") {
      Add("geo_distance",
          {{"query", Nested({{"geo_distance", {{"distance", "100km"}, {field_.name, value}}}})}});
    } else if (type == "knn_vector") {
      Query("knn", {{"vector", value}, {"k", 5}});
    }
  }

 private:
  void AddForText() {
    const std::string text = Text(field_.value);
    const std::string word = FirstMatch(text, R"(([\pL\pN]{1,40}))");
    if (word.empty()) return;
    Query("match", word, /*highlight=*/true);
    Query("match_phrase", FirstMatch(text, R"(([\pL\pN]{1,40}(?:[^\pL\pN]{1,3}[\pL\pN]{1,40})?))"));
    Query("match_bool_prefix", FirstMatch(word, "(.{1,3})"));
  }

  void AddForKeyword() {
    const std::string text = Text(field_.value);
    Query("term", text);
    if (const std::string first = FirstMatch(text, R"(^([\pL\pN]))"); !first.empty()) {
      Query("prefix", FirstMatch(text, "^(.{1,3})"));
      Query("wildcard", first + "*");
    }
    if (const std::string last = FirstMatch(text, R"(([\pL\pN]{1,3})$)"); !last.empty()) {
      Query("wildcard", "*" + last);
      Query("wildcard", {{"value", "*" + last + "*"}, {"case_insensitive", true}},
            /*highlight=*/true);
    }
    // Only this type has doc values by default.
    if (field_.type != "keyword") return;
    Sort("asc");
    Aggregate("terms");
    Aggregate("cardinality");
  }

  void AddForOrdered() {
    Query("term", field_.value);
    Query("range", {{"gte", field_.value}});
    Sort("desc");
    Aggregate("stats");
    if (!field_.type.starts_with("date") || !CanSort()) return;
    const json histogram = {
        {"field", field_.name}, {"calendar_interval", "day"}, {"min_doc_count", 1}};
    const json latest = {{"latest", {{"max", {{"field", field_.name}}}}}};
    Add("date_histogram",
        {{"size", 0},
         {"query", {{"range", {{field_.name, {{"gte", field_.value}}}}}}},
         {"aggs", {{"days", {{"date_histogram", histogram}, {"aggs", latest}}}}}});
  }

  // And aggregate.
  [[nodiscard]] bool CanSort() const { return field_.has_doc_values && field_.nested.empty(); }

  [[nodiscard]] json Nested(const json& query) const {
    if (field_.nested.empty()) return query;
    return {{"nested", {{"path", field_.nested}, {"query", query}}}};
  }

  void Query(const std::string& kind, const json& value, bool highlight = false) {
    json body = {{"query", Nested({{kind, {{field_.name, value}}}})}};
    // The score of one term says only which shard a document is in.
    if (kind == "term") body["query"] = {{"bool", {{"filter", body["query"]}}}};
    if (highlight) body["highlight"]["fields"][field_.name] = json::object();
    const std::string shown = Text(value.is_object() ? At(value, {"value"}) : value);
    Add(kind + (kind == "wildcard" ? " " + shown : ""), body);
  }

  void Sort(const char* order) {
    if (CanSort()) Add("sort", {{"sort", json::array({{{field_.name, order}}})}});
  }

  void Aggregate(const std::string& kind) {
    if (!CanSort()) return;
    Add(kind + " aggregation",
        {{"size", 0}, {"aggs", {{kind, {{kind, {{"field", field_.name}}}}}}}});
  }

  void Add(const std::string& what, const json& body) {
    searches_->push_back({.name = "field " + field_.name + ", " + what,
                          .target = "",
                          .body = opensearch::Dump(body)});
  }

  const MappedField& field_;
  std::vector<Search>* const searches_;
};

}  // namespace

std::vector<Search> SearchesFromMappings(const json& mappings, const json& hits) {
  std::vector<Search> searches = {
      {.name = "match_all", .target = "", .body = R"({"query":{"match_all":{}}})"}};
  FieldChoice choice(hits);
  choice.AddObject(mappings, "", "");
  for (const MappedField& field : choice.fields) FieldSearches(field, &searches).AddAll();
  return searches;
}

}  // namespace drover::jobs
