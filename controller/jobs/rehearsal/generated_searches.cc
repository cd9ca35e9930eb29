#include "controller/jobs/rehearsal/generated_searches.h"

#include <re2/re2.h>

#include <set>
#include <utility>

#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Text;

// The first value at a dotted path. A document may have arrays on the way, or dots in its keys.
json ValueAt(const json& source, const std::string& path) {  // NOLINT(misc-no-recursion)
  for (size_t i = 0; source.is_array() && i < source.size(); ++i) {
    if (json value = ValueAt(source[i], path); !value.is_null()) return value;
  }
  if (!source.is_object()) return {};
  if (source.contains(path)) return source[path];
  for (size_t dot = path.find('.'); dot != std::string::npos; dot = path.find('.', dot + 1)) {
    const auto inner = source.find(path.substr(0, dot));
    if (inner != source.end()) return ValueAt(*inner, path.substr(dot + 1));
  }
  return {};
}

void AddFields(const json& mapping, const std::string& prefix, const std::string& nested,
               std::map<std::string, std::vector<MappedField>>& all) {
  const auto add = [&](const std::string& name, const std::string& source, json own) {
    const std::string type = Text(At(own, {"type"}));
    if (type.empty() || type == "object" || type == "nested" || type == "alias") return;
    for (const char* key : {"fields", "meta"}) own.erase(key);
    all[opensearch::Dump(own) + (nested.empty() ? "" : " nested")].push_back(
        {name, type, source, nested, At(own, {"index"}) != false,
         At(own, {"doc_values"}) != false});
  };
  for (const auto& [key, field] : At(mapping, {"properties"}).items()) {
    const std::string name = prefix + key;
    AddFields(field, name + ".", At(field, {"type"}) == "nested" ? name : nested, all);
    add(name, name, field);
    for (const auto& [suffix, other] : At(field, {"fields"}).items())
      add(name + "." + suffix, name, other);
  }
}

json InItsObject(const MappedField& field, const json& query) {
  if (field.nested.empty()) return query;
  return {{"nested", {{"path", field.nested}, {"query", query}}}};
}

// A letter or digit, or a run of them.
std::string FirstMatch(const std::string& text, const char* pattern) {
  std::string found;
  RE2::PartialMatch(text, pattern, &found);
  return found;
}

class FieldSearches {
 public:
  FieldSearches(const MappedField& field, const json& value, std::vector<Search>* searches)
      : field_(field), value_(value), searches_(searches) {}

  void AddAll() {
    static const std::set<std::string> numbers = {"long",       "integer",      "short",
                                                  "byte",       "double",       "float",
                                                  "half_float", "scaled_float", "unsigned_long"};
    const std::string& type = field_.type;
    const json& value = value_;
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
          {{"query", InItsObject(field_, {{"geo_distance",
                                           {{"distance", "100km"}, {field_.name, value}}}})}});
    } else if (type == "knn_vector") {
      Query("knn", {{"vector", value}, {"k", 5}});
    }
  }

 private:
  void AddForText() {
    const std::string text = Text(value_);
    const std::string word = FirstMatch(text, R"(([\pL\pN]{1,40}))");
    if (word.empty()) return;
    Query("match", word, /*highlight=*/true);
    Query("match_phrase", FirstMatch(text, R"(([\pL\pN]{1,40}(?:[^\pL\pN]{1,3}[\pL\pN]{1,40})?))"));
    Query("match_bool_prefix", FirstMatch(word, "(.{1,3})"));
  }

  void AddForKeyword() {
    const std::string text = Text(value_);
    Query("term", FirstMatch(text, "(?s)^(.{0,256})"));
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
    Query("term", value_);
    Query("range", {{"gte", value_}});
    Sort("desc");
    Aggregate("stats");
    if (!field_.type.starts_with("date") || !CanSort()) return;
    const json histogram = {
        {"field", field_.name}, {"calendar_interval", "day"}, {"min_doc_count", 1}};
    const json latest = {{"latest", {{"max", {{"field", field_.name}}}}}};
    Add("date_histogram",
        {{"size", 0},
         {"query", {{"range", {{field_.name, {{"gte", value_}}}}}}},
         {"aggs", {{"days", {{"date_histogram", histogram}, {"aggs", latest}}}}}});
  }

  // And aggregate.
  [[nodiscard]] bool CanSort() const { return field_.has_doc_values && field_.nested.empty(); }

  void Query(const std::string& kind, const json& value, bool highlight = false) {
    json body = {{"query", InItsObject(field_, {{kind, {{field_.name, value}}}})}};
    // The score of a term that is no text says only which shard a document is in.
    if (kind.starts_with("match") || kind == "knn") body["sort"] = {"_score"};
    if (highlight) body["highlight"]["fields"][field_.name] = json::object();
    const std::string shown = Text(value.is_object() ? At(value, {"value"}) : value);
    Add(kind + (kind == "wildcard" ? " " + shown : ""), body);
  }

  void Sort(const char* order) {
    if (CanSort())
      Add("sort", {{"sort", json::array({{{field_.name, order}}})},
                   {"query", {{"exists", {{"field", field_.name}}}}}});
  }

  void Aggregate(const std::string& kind) {
    if (!CanSort()) return;
    json options = {{"field", field_.name}};
    // The most frequent terms are approximate.
    if (kind == "terms") options["order"]["_key"] = "asc";
    Add(kind + " aggregation", {{"size", 0}, {"aggs", {{kind, {{kind, options}}}}}});
  }

  void Add(const std::string& what, json body) {
    // Otherwise 3.x stops early, and returns other hits.
    body["track_total_hits"] = true;
    if (!body.contains("aggs")) {
      body["sort"].push_back("_doc");
      body["_source"] = false;
    }
    searches_->push_back({.name = "field " + field_.name + ", " + what,
                          .target = "",
                          .body = opensearch::Dump(body)});
  }

  const MappedField& field_;
  const json& value_;
  std::vector<Search>* const searches_;
};

}  // namespace

std::map<std::string, std::vector<MappedField>> FieldsByType(const json& mappings) {
  std::map<std::string, std::vector<MappedField>> all;
  AddFields(mappings, "", "", all);
  return all;
}

json ExistsQuery(std::span<const MappedField> fields) {
  json query;
  for (const MappedField& field : fields)
    query["bool"]["should"].push_back(InItsObject(field, {{"exists", {{"field", field.name}}}}));
  return query;
}

json ValueIn(const json& hit, const MappedField& field) {
  json value = ValueAt(At(hit, {"_source"}), field.source);
  const bool is_list = field.type == "knn_vector" || field.type == "geo_point";
  while (value.is_array() && (value.empty() || !is_list || !value[0].is_number()))
    value = value.empty() ? json() : json(value[0]);
  return value;
}

std::vector<Search> SearchesFor(const MappedField& field, const json& value) {
  std::vector<Search> searches;
  if (field.is_indexed) FieldSearches(field, value, &searches).AddAll();
  return searches;
}

}  // namespace drover::jobs
