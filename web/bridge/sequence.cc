#include "web/bridge/sequence.h"

#include <charconv>

#include "drover/control/v1/event.pb.h"
#include "web/bridge/json.h"

namespace drover::web {
namespace {

using drover::control::v1::Event;
using google::protobuf::FieldDescriptor;

// The field of that name, where it holds events.
const FieldDescriptor* EventField(const google::protobuf::Message& message, const char* name) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(name);
  return field != nullptr && field->message_type() == Event::descriptor() ? field : nullptr;
}

}  // namespace

std::string SequenceOf(const google::protobuf::Message& message) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  const google::protobuf::Message* event = nullptr;
  if (const auto* one = EventField(message, "event"); one != nullptr && !one->is_repeated()) {
    if (reflection.HasField(message, one)) event = &reflection.GetMessage(message, one);
  } else if (const auto* many = EventField(message, "events");
             many != nullptr && many->is_repeated()) {
    const int size = reflection.FieldSize(message, many);
    if (size > 0) event = &reflection.GetRepeatedMessage(message, many, size - 1);
  }
  return event == nullptr ? "" : std::to_string(static_cast<const Event*>(event)->sequence());
}

std::string BeginAfter(const Call& call, const std::string& request, const std::string& sequence) {
  const FieldDescriptor* const field = call.method->input_type()->FindFieldByName("since_sequence");
  uint64_t number = 0;
  const char* const end = sequence.data() + sequence.size();
  const auto [stop, error] = std::from_chars(sequence.data(), end, number);
  if (field == nullptr || sequence.empty() || error != std::errc() || stop != end) return request;
  const auto message = NewMessage(*call.method->input_type());
  if (!message->ParseFromString(request)) return request;
  message->GetReflection()->SetUInt64(message.get(), field, number);
  return message->SerializeAsString();
}

}  // namespace drover::web
