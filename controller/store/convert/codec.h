// Copies the structs of stored_fields.h to and from messages, by protobuf reflection.
#ifndef DROVER_CONTROLLER_STORE_CONVERT_CODEC_H_
#define DROVER_CONTROLLER_STORE_CONVERT_CODEC_H_

#include <google/protobuf/message.h>

#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "controller/store/convert/convert_enums.h"
#include "controller/store/convert/stored_fields.h"

namespace drover::store::codec {

using Proto = google::protobuf::Message;
using Field = const google::protobuf::FieldDescriptor*;

// A place to write: a field, or the next element of a repeated one.
struct Sink {
  Proto* message;
  Field field;

  void Number(int64_t value) const;
  void Text(const std::string& value) const;
  Proto* Child() const;
};

// A place to read: a field, or element `index` of a repeated one.
struct Source {
  const Proto* message;
  Field field;
  int index = -1;

  int64_t Number() const;
  std::string Text() const;
  const Proto* Child() const;
};

// For each of the comma-separated names the field of `message`, or null.
std::vector<Field> FieldsNamed(const Proto& message, std::string_view names);

// Specialize it for what a list of names cannot express. It runs after the listed fields.
template <typename Struct>
struct Special {};

// The field numbers of a variant's alternatives, in the variant's order.
template <typename Variant>
inline constexpr int kCases = 0;

// What an unset enum field means, if earlier releases did not write it.
template <typename Enum>
inline constexpr std::optional<Enum> kIfUnset = std::nullopt;

template <typename T>
concept Optional = requires(T value) {
  value.has_value();
};
template <typename T>
concept Variant = requires {
  std::variant_size<T>::value;
};
template <typename T>
concept StoredEnum = std::is_enum_v<T> && requires(T value) {
  store::ToProto(value);
};

template <typename T>
void Save(const T& value, Proto* out);
template <typename T>
void Load(const Proto& in, T* value, DecodeErrors* errors);

template <typename T>
void Write(const T& value, Sink to) {
  if constexpr (std::is_same_v<T, std::string>) {
    to.Text(value);
  } else if constexpr (requires { value.str(); }) {
    to.Text(value.str());
  } else if constexpr (std::is_same_v<T, Time>) {
    to.Number(ToUnixMillis(value));
  } else if constexpr (std::is_same_v<T, Millis>) {
    to.Number(value.count());
  } else if constexpr (StoredEnum<T>) {
    to.Number(store::ToProto(value));
  } else if constexpr (std::is_scalar_v<T>) {
    to.Number(static_cast<int64_t>(value));
  } else if constexpr (Optional<T>) {
    if (value) Write(*value, to);
  } else {
    Save(value, to.Child());
  }
}

template <typename T>
void Read(Source from, T* value, DecodeErrors* errors) {
  if constexpr (std::is_same_v<T, std::string> || requires { value->str(); }) {
    *value = T(from.Text());
  } else if constexpr (std::is_same_v<T, Time>) {
    *value = FromUnixMillis(from.Number());
  } else if constexpr (StoredEnum<T>) {
    const int number = static_cast<int>(from.Number());
    *value = number == 0 && kIfUnset<T>
                 ? kIfUnset<T>.value_or(T{})
                 : store::FromProto<T>(number, std::string(from.field->name()).c_str(), errors);
  } else if constexpr (std::is_scalar_v<T> || std::is_same_v<T, Millis>) {
    *value = static_cast<T>(from.Number());
  } else if constexpr (Optional<T>) {
    if (from.message->GetReflection()->HasField(*from.message, from.field))
      Read(from, &value->emplace(), errors);
  } else {
    Load(*from.Child(), value, errors);
  }
}

template <typename T>
concept List = std::ranges::range<T> && !std::is_same_v<T, std::string>;

template <typename T>
void SaveField(const T& value, Sink to) {
  if (to.field == nullptr) {
    if constexpr (HasFields<T> || Variant<T>) Save(value, to.message);
  } else if constexpr (List<T>) {
    for (const auto& item : value) Write(item, to);
  } else {
    Write(value, to);
  }
}

template <typename T>
void LoadField(Source from, T* value, DecodeErrors* errors) {
  if (from.field == nullptr) {
    if constexpr (HasFields<T> || Variant<T>) Load(*from.message, value, errors);
  } else if constexpr (List<T>) {
    *value = T();
    const int size = from.message->GetReflection()->FieldSize(*from.message, from.field);
    for (from.index = 0; from.index < size; ++from.index) {
      if constexpr (requires { typename T::mapped_type; }) {
        const Proto* entry = from.Child();
        const std::string key = Source{entry, entry->GetDescriptor()->field(0)}.Text();
        Read({entry, entry->GetDescriptor()->field(1)}, &(*value)[key], errors);
      } else if constexpr (requires { value->clear(); }) {
        typename T::value_type item{};
        Read(from, &item, errors);
        value->insert(value->end(), std::move(item));
      } else if (from.index < std::ssize(*value)) {
        Read(from, value->data() + from.index, errors);
      } else {
        errors->Add(std::string(from.field->name()) + " has too many entries");
      }
    }
  } else {
    Read(from, value, errors);
  }
}

// A struct is always stored in the same type of message.
template <typename T>
const Field* FieldsOf(const Proto& message) {
  static const std::vector<Field> kFields = FieldsNamed(message, StoredFields<T>::kNames);
  return kFields.data();
}

template <typename T>
void Save(const T& value, [[maybe_unused]] Proto* out) {
  if constexpr (HasFields<T>) {
    const Field* field = FieldsOf<T>(*out);
    std::apply(
        [&](const auto&... each) {
          (SaveField(each, {out, *field++}), ...);
        },
        StoredFields<T>::Of(value));
  } else if constexpr (Variant<T>) {
    static_assert(kCases<T>.size() == std::variant_size_v<T>);
    const Sink to{out, out->GetDescriptor()->FindFieldByNumber(kCases<T>[value.index()])};
    std::visit([to](const auto& one) { Save(one, to.Child()); }, value);
  } else if constexpr (List<T>) {  // in a message of its own, to be optional or repeated
    SaveField(value, {out, out->GetDescriptor()->field(0)});
  } else if constexpr (requires { value.second; }) {
    Write(value.first, {out, out->GetDescriptor()->field(0)});
    Write(value.second, {out, out->GetDescriptor()->field(1)});
  }
  if constexpr (requires { &Special<T>::Saved; }) {
    Special<T>::Saved(value, static_cast<Special<T>::Stored*>(out));
  }
}

template <size_t kIndex, typename T>
void LoadCase(const Proto& in, T* value, DecodeErrors* errors) {
  if constexpr (kIndex == std::variant_size_v<T>) {
    errors->Add("action " + Source{&in, in.GetDescriptor()->field(0)}.Text() +
                " is of an unknown kind");
  } else {
    const Source from{&in, in.GetDescriptor()->FindFieldByNumber(kCases<T>[kIndex])};
    if (!in.GetReflection()->HasField(in, from.field))
      return LoadCase<kIndex + 1>(in, value, errors);
    Load(*from.Child(), &value->template emplace<kIndex>(), errors);
  }
}

template <typename T>
void Load(const Proto& in, [[maybe_unused]] T* value, [[maybe_unused]] DecodeErrors* errors) {
  if constexpr (HasFields<T>) {
    const Field* field = FieldsOf<T>(in);
    std::apply(
        [&](auto&... each) {
          (LoadField({&in, *field++}, &each, errors), ...);
        },
        StoredFields<T>::Of(*value));
  } else if constexpr (Variant<T>) {
    LoadCase<0>(in, value, errors);
  } else if constexpr (List<T>) {
    LoadField({&in, in.GetDescriptor()->field(0)}, value, errors);
  }
  if constexpr (requires { &Special<T>::Loaded; }) {
    Special<T>::Loaded(static_cast<const Special<T>::Stored&>(in), value);
  }
}

template <typename T>
T Loaded(const Proto& in, DecodeErrors* errors) {
  T value;
  Load(in, &value, errors);
  return value;
}

}  // namespace drover::store::codec

#endif  // DROVER_CONTROLLER_STORE_CONVERT_CODEC_H_
