#include "web/bridge/openapi.h"

#include <google/protobuf/descriptor.h>

#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "web/bridge/calls.h"
#include "web/bridge/summaries.h"

namespace drover::web {
namespace {

using Json = nlohmann::ordered_json;
using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;

Json Reference(const std::string& name) { return {{"$ref", "#/components/schemas/" + name}}; }

class Schemas {
 public:
  Json Of(const Descriptor& type) {
    static const std::map<std::string, Json> known = {
        {"google.protobuf.Timestamp", {{"type", "string"}, {"format", "date-time"}}},
        {"google.protobuf.Duration", {{"type", "string"}, {"example", "90s"}}}};
    const auto found = known.find(std::string(type.full_name()));
    if (found != known.end()) return found->second;
    if (!all_.contains(std::string(type.name()))) {
      // There before its fields are: a message may hold its own kind.
      all_[std::string(type.name())] = Json::object();
      Json fields = Json::object();
      for (int i = 0; i < type.field_count(); ++i) {
        fields[std::string(type.field(i)->name())] = OfField(*type.field(i));
      }
      all_[std::string(type.name())] = {{"type", "object"}, {"properties", fields}};
    }
    return Reference(std::string(type.name()));
  }

  // Of one value where the field has many.
  Json OfOne(const FieldDescriptor& field) {
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
      case FieldDescriptor::CPPTYPE_UINT32:
        return {{"type", "integer"}};
      case FieldDescriptor::CPPTYPE_INT64:
      case FieldDescriptor::CPPTYPE_UINT64:
        return {{"type", "string"}, {"format", "int64"}};
      case FieldDescriptor::CPPTYPE_DOUBLE:
      case FieldDescriptor::CPPTYPE_FLOAT:
        return {{"type", "number"}};
      case FieldDescriptor::CPPTYPE_BOOL:
        return {{"type", "boolean"}};
      case FieldDescriptor::CPPTYPE_ENUM:
        return OfEnum(*field.enum_type());
      case FieldDescriptor::CPPTYPE_STRING:
        if (field.type() == FieldDescriptor::TYPE_BYTES) {
          return {{"type", "string"}, {"format", "byte"}};
        }
        return {{"type", "string"}};
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Of(*field.message_type());
    }
    return Json::object();
  }

  Json OfField(const FieldDescriptor& field) {
    if (field.is_map()) {
      return {{"type", "object"},
              {"additionalProperties", OfOne(*field.message_type()->map_value())}};
    }
    if (field.is_repeated()) return {{"type", "array"}, {"items", OfOne(field)}};
    return OfOne(field);
  }

  const std::map<std::string, Json>& all() const { return all_; }

 private:
  Json OfEnum(const EnumDescriptor& type) {
    Json words = Json::array();
    for (int i = 0; i < type.value_count(); ++i) words.push_back(type.value(i)->name());
    all_[std::string(type.name())] = {{"type", "string"}, {"enum", words}};
    return Reference(std::string(type.name()));
  }

  std::map<std::string, Json> all_;
};

// What both ways of a call have: its name and what it answers.
Json Common(const Call& call, const std::string& id, Schemas& schemas) {
  const std::string type = call.streams() ? "text/event-stream" : "application/json";
  Json answer = {{"description", call.streams() ? "One event per message" : "Success"}};
  answer["content"][type]["schema"] = schemas.Of(*call.method->output_type());
  Json operation;
  operation["operationId"] = id;
  const std::string summary(SummaryOf(call.method->name()));
  operation["summary"] = summary;
  operation["description"] =
      summary + (call.streams() ? ". Responds with server-sent events." : ".");
  operation["tags"] = Json::array({call.method->service()->name()});
  operation["responses"]["200"] = answer;
  operation["responses"]["default"]["$ref"] = "#/components/responses/Problem";
  return operation;
}

Json Get(const Call& call, Schemas& schemas) {
  Json operation = Common(call, "Get." + std::string(call.method->name()), schemas);
  const Descriptor& type = *call.method->input_type();
  for (int i = 0; i < type.field_count(); ++i) {
    operation["parameters"].push_back({{"name", std::string(type.field(i)->name())},
                                       {"in", "query"},
                                       {"schema", schemas.OfField(*type.field(i))}});
  }
  return operation;
}

Json Post(const Call& call, Schemas& schemas) {
  Json operation = Common(call, std::string(call.method->name()), schemas);
  operation["parameters"][0]["$ref"] = "#/components/parameters/drover-request";
  operation["requestBody"]["content"]["application/json"]["schema"] =
      schemas.Of(*call.method->input_type());
  return operation;
}

Json ProblemResponse() {
  Json problem = {{"type", "object"}};
  problem["properties"] = {{"code", {{"type", "string"}, {"example", "FAILED_PRECONDITION"}}},
                           {"message", {{"type", "string"}}},
                           {"detail", Reference("ErrorDetail")}};
  Json response = {{"description", "An error, with its cause and remedy"}};
  response["content"]["application/json"]["schema"] = problem;
  return response;
}

}  // namespace

std::string MakeOpenApi(const std::string& url) {
  Schemas schemas;
  Json paths = Json::object();
  for (const Call& call : AllCalls()) {
    if (call.for_page_alone) continue;
    Json& path = paths["/api/v1/" + call.name];
    if (call.reads) path["get"] = Get(call, schemas);
    path["post"] = Post(call, schemas);
  }
  const auto* common = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      "drover.control.v1.ErrorDetail");
  if (common != nullptr) schemas.Of(*common);
  Json components;
  components["schemas"] = schemas.all();
  components["responses"]["Problem"] = ProblemResponse();
  components["parameters"]["drover-request"] = {{"name", "drover-request"},
                                                {"in", "header"},
                                                {"required", true},
                                                {"schema", {{"type", "string"}}},
                                                {"example", "1"}};
  components["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  Json all;
  all["openapi"] = "3.0.3";
  all["info"] = {{"title", "Drover"}, {"version", "v1"}};
  all["servers"][0]["url"] = url.empty() ? "../.." : url;
  all["security"][0]["token"] = Json::array();
  all["paths"] = paths;
  all["components"] = components;
  return all.dump(1) + "\n";
}

}  // namespace drover::web
