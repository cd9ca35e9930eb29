#include "controller/store/convert/codec.h"

#include <map>

#include "common/base/words.h"

namespace drover::store::codec {

using google::protobuf::FieldDescriptor;
using google::protobuf::Reflection;

void Sink::Number(int64_t value) const {
  if (value == 0 && !field->is_repeated() && !field->has_presence()) return;
  const auto put = [this](auto set, auto add, auto number) {
    (message->GetReflection()->*(field->is_repeated() ? add : set))(message, field, number);
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return put(&Reflection::SetBool, &Reflection::AddBool, value != 0);
    case FieldDescriptor::CPPTYPE_INT32:
      return put(&Reflection::SetInt32, &Reflection::AddInt32, static_cast<int32_t>(value));
    case FieldDescriptor::CPPTYPE_UINT32:
      return put(&Reflection::SetUInt32, &Reflection::AddUInt32, static_cast<uint32_t>(value));
    case FieldDescriptor::CPPTYPE_UINT64:
      return put(&Reflection::SetUInt64, &Reflection::AddUInt64, static_cast<uint64_t>(value));
    case FieldDescriptor::CPPTYPE_ENUM:
      return put(&Reflection::SetEnumValue, &Reflection::AddEnumValue, static_cast<int>(value));
    default:
      return put(&Reflection::SetInt64, &Reflection::AddInt64, value);
  }
}

void Sink::Text(const std::string& value) const {
  if (field->is_repeated()) return message->GetReflection()->AddString(message, field, value);
  if (!value.empty() || field->has_presence())
    message->GetReflection()->SetString(message, field, value);
}

Proto* Sink::Child() const {
  const Reflection* access = message->GetReflection();
  return field->is_repeated() ? access->AddMessage(message, field)
                              : access->MutableMessage(message, field);
}

int64_t Source::Number() const {
  const auto get = [this, access = message->GetReflection()](auto one, auto element) {
    return static_cast<int64_t>(index < 0 ? (access->*one)(*message, field)
                                          : (access->*element)(*message, field, index));
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return get(&Reflection::GetBool, &Reflection::GetRepeatedBool);
    case FieldDescriptor::CPPTYPE_INT32:
      return get(&Reflection::GetInt32, &Reflection::GetRepeatedInt32);
    case FieldDescriptor::CPPTYPE_UINT32:
      return get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32);
    case FieldDescriptor::CPPTYPE_UINT64:
      return get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64);
    case FieldDescriptor::CPPTYPE_ENUM:
      return get(&Reflection::GetEnumValue, &Reflection::GetRepeatedEnumValue);
    default:
      return get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64);
  }
}

std::string Source::Text() const {
  const Reflection* access = message->GetReflection();
  return index < 0 ? access->GetString(*message, field)
                   : access->GetRepeatedString(*message, field, index);
}

const Proto* Source::Child() const {
  const Reflection* access = message->GetReflection();
  return index < 0 ? &access->GetMessage(*message, field)
                   : &access->GetRepeatedMessage(*message, field, index);
}

std::vector<Field> FieldsNamed(const Proto& message, std::string_view names) {
  static const std::map<std::string, std::string> kStoredAs = {
      {"StartOperation.id", "operation_id"},
      {"CancelOperation.operation", "operation_id"},
      {"Wait.ends_when", "condition"},
      {"Wait.before", "previous_condition"}};
  const google::protobuf::Descriptor* type = message.GetDescriptor();
  std::vector<Field> fields;
  for (std::string name : SplitList(names)) {
    if (name.ends_with('_')) name.pop_back();
    const auto other = kStoredAs.find(std::string(type->name()) + "." + name);
    Field field = type->FindFieldByName(other == kStoredAs.end() ? name : other->second);
    fields.push_back(field != nullptr ? field : type->FindFieldByName(name + "_ms"));
  }
  return fields;
}

}  // namespace drover::store::codec
