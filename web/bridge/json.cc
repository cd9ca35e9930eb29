#include "web/bridge/json.h"

#include <google/protobuf/util/json_util.h>

#include <map>
#include <nlohmann/json.hpp>

#include "common/rpc/channel.h"
#include "common/rpc/json.h"
#include "drover/control/v1/common.pb.h"

namespace drover::web {
namespace {

using Json = nlohmann::ordered_json;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

struct Code {
  const char* word;
  int http;
};

Code CodeOf(grpc::StatusCode code) {
  static const std::map<grpc::StatusCode, Code> codes = {
      {grpc::StatusCode::CANCELLED, {"CANCELLED", 503}},
      {grpc::StatusCode::UNKNOWN, {"UNKNOWN", 500}},
      {grpc::StatusCode::INVALID_ARGUMENT, {"INVALID_ARGUMENT", 400}},
      {grpc::StatusCode::DEADLINE_EXCEEDED, {"DEADLINE_EXCEEDED", 504}},
      {grpc::StatusCode::NOT_FOUND, {"NOT_FOUND", 404}},
      {grpc::StatusCode::ALREADY_EXISTS, {"ALREADY_EXISTS", 409}},
      {grpc::StatusCode::PERMISSION_DENIED, {"PERMISSION_DENIED", 403}},
      {grpc::StatusCode::RESOURCE_EXHAUSTED, {"RESOURCE_EXHAUSTED", 429}},
      {grpc::StatusCode::FAILED_PRECONDITION, {"FAILED_PRECONDITION", 409}},
      {grpc::StatusCode::ABORTED, {"ABORTED", 409}},
      {grpc::StatusCode::OUT_OF_RANGE, {"OUT_OF_RANGE", 400}},
      {grpc::StatusCode::UNIMPLEMENTED, {"UNIMPLEMENTED", 501}},
      {grpc::StatusCode::INTERNAL, {"INTERNAL", 500}},
      {grpc::StatusCode::UNAVAILABLE, {"UNAVAILABLE", 503}},
      {grpc::StatusCode::DATA_LOSS, {"DATA_LOSS", 500}},
      {grpc::StatusCode::UNAUTHENTICATED, {"UNAUTHENTICATED", 401}}};
  const auto found = codes.find(code);
  return found == codes.end() ? Code{"UNKNOWN", 500} : found->second;
}

std::string Dump(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// The field that `path` ("selection.hosts") names, and where it belongs in `json`.
StatusOr<const FieldDescriptor*> FindField(const Descriptor& type, const std::string& path,
                                           Json** json) {
  const size_t dot = path.find('.');
  const FieldDescriptor* const field = type.FindFieldByName(path.substr(0, dot));
  if (field == nullptr)
    return InvalidArgument(std::string(type.name()) + " has no field '" + path + "'");
  *json = &(**json)[std::string(field->name())];
  if (dot == std::string::npos) return field;
  if (field->message_type() == nullptr || field->is_repeated()) {
    return InvalidArgument(std::string(field->name()) + " has no fields of its own");
  }
  return FindField(*field->message_type(), path.substr(dot + 1), json);
}

// Protobuf reads numbers, enums and times from texts, but no truth.
Json ValueOf(const FieldDescriptor& field, const std::string& text) {
  if (field.type() != FieldDescriptor::TYPE_BOOL) return text;
  if (text == "true" || text == "1" || text.empty()) return true;
  if (text == "false" || text == "0") return false;
  return text;
}

}  // namespace

std::string ToJson(const google::protobuf::Message& message) {
  const auto options = rpc::ApiJsonOptions();
  std::string json;
  // Fails only for messages with Any or broken times, which the API has not.
  const auto status = google::protobuf::util::MessageToJsonString(message, &json, options);
  return status.ok() ? json : "{}";
}

std::unique_ptr<google::protobuf::Message> NewMessage(const Descriptor& type) {
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
}

StatusOr<std::string> RequestFromJson(const Call& call, const std::string& json) {
  const auto message = NewMessage(*call.method->input_type());
  if (json.find_first_not_of(" \t\r\n") == std::string::npos) return std::string();
  const auto status = google::protobuf::util::JsonStringToMessage(json, message.get());
  if (status.ok()) return message->SerializeAsString();
  const auto text = status.message();
  return InvalidArgument("the request is not a valid " +
                         std::string(message->GetDescriptor()->name()) + ": " +
                         std::string(text.data(), text.size()));
}

StatusOr<std::string> RequestFromQuery(
    const Call& call, const std::vector<std::pair<std::string, std::string>>& values) {
  Json all = Json::object();
  for (const auto& [path, text] : values) {
    try {
      Json* place = &all;
      DROVER_ASSIGN_OR_RETURN(const FieldDescriptor* field,
                              FindField(*call.method->input_type(), path, &place));
      if (field->is_repeated()) {
        place->push_back(ValueOf(*field, text));
      } else {
        *place = ValueOf(*field, text);
      }
    } catch (const Json::exception&) {
      return InvalidArgument("'" + path + "' is given both as a value and as a message");
    }
  }
  return RequestFromJson(call, Dump(all));
}

Problem ToProblem(const grpc::Status& status) {
  const Code code = CodeOf(status.error_code());
  drover::control::v1::ErrorDetail detail;
  if (!detail.ParseFromString(status.error_details())) detail.Clear();
  const Json json = {{"code", code.word},
                     {"message", status.error_message()},
                     {"detail", Json::parse(ToJson(detail), nullptr, false)}};
  return {code.http, Dump(json)};
}

Problem ToProblem(const Status& status) { return ToProblem(rpc::ToGrpc(status)); }

}  // namespace drover::web
