// Fills and compares every field that controller/store/convert/stored_fields.h lists.
#ifndef DROVER_TESTS_SUPPORT_FIELDS_H_
#define DROVER_TESTS_SUPPORT_FIELDS_H_

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "controller/store/convert/stored_fields.h"

namespace drover::testing {

template <store::HasFields Struct>
auto Fields(Struct& s) {
  return store::StoredFields<Struct>::Of(s);
}

inline std::tuple<> Fields(rollout::ClearArchived&) { return {}; }
inline std::tuple<> Fields(rollout::ClearVotingExclusions&) { return {}; }
inline std::tuple<> Fields(rollout::ReadNodes&) { return {}; }

// Fills values with numbers that never repeat, so that two fields that were swapped do not compare
// equal. Booleans become the opposite of their default, enums step through their values.
class Filler {
 public:
  void Fill(std::string& v) { v = "text-" + std::to_string(++n_); }
  void Fill(bool& v) { v = !v; }
  void Fill(Time& v) { v = FromUnixMillis(1'700'000'000'000 + ++n_); }
  void Fill(Millis& v) { v = Millis(++n_); }
  template <typename T>
  requires(std::is_integral_v<T> && !std::is_same_v<T, bool>) void Fill(T& v) {
    v = static_cast<T>(++n_);
  }
  template <typename T>
  requires std::is_enum_v<T>
  void Fill(T& v) {
    v = static_cast<T>(1 + ++n_ % 2);  // the second or third value: none is its enum's default
  }
  template <typename Tag>
  void Fill(Id<Tag>& v) {
    v = Id<Tag>("id-" + std::to_string(++n_));
  }
  template <typename T>
  void Fill(std::optional<T>& v) {
    Fill(v.emplace());
  }
  template <typename T>
  void Fill(std::vector<T>& v) {
    v.resize(2);
    for (T& item : v) Fill(item);
  }
  template <typename T>
  void Fill(std::set<T>& v) {
    for (int i = 0; i < 2; ++i) {
      T item;
      Fill(item);
      v.insert(item);
    }
  }
  template <typename T, size_t kSize>
  void Fill(std::array<T, kSize>& v) {
    for (T& item : v) Fill(item);
  }
  template <typename K, typename V>
  void Fill(std::map<K, V>& v) {
    for (int i = 0; i < 2; ++i) {
      K key;
      Fill(key);
      Fill(v[key]);
    }
  }
  // A map's optional values: one that is there and one that is not.
  void Fill(std::map<std::string, std::optional<std::string>>& v) {
    std::string key;
    Fill(key);
    Fill(v[key]);
    Fill(key);
    v[key] = std::nullopt;
  }
  void Fill(std::shared_ptr<const rollout::Plan>&) {}
  void Fill(std::shared_ptr<const rollout::Inventory>& v) {
    rollout::Inventory inventory;
    Fill(inventory);
    v = std::make_shared<const rollout::Inventory>(inventory);
  }
  template <typename... Ts>
  void Fill(std::variant<Ts...>& v) {
    std::visit([this](auto& alternative) { Fill(alternative); }, v);
  }
  // One of each action, and one StartOperation of each verb.
  void Fill(std::vector<rollout::Outstanding>& v) {
    v.clear();
    AddEach<rollout::Action>([&v](auto action) { v.push_back({{}, action, 0}); });
    AddEach<rollout::Verb>([&v](auto verb) {
      v.push_back({{}, rollout::StartOperation{{{}, {}, {}, verb, {}}}, 0});
    });
    for (rollout::Outstanding& outstanding : v) Fill(outstanding);
    v.back().member = -1;
  }
  template <typename Struct>
  requires requires(Struct& s) { Fields(s); }
  void Fill(Struct& v) {
    std::apply([this](auto&... field) { (Fill(field), ...); }, Fields(v));
  }

 private:
  template <typename Variant, typename F>
  static void AddEach(F add) {
    [&]<size_t... kIndex>(std::index_sequence<kIndex...>) {
      (add(std::variant_alternative_t<kIndex, Variant>{}), ...);
    }
    (std::make_index_sequence<std::variant_size_v<Variant>>{});
  }

  int n_ = 0;
};

// Equality of all fields, for the structs that have no operator==.
template <typename T>
bool Same(const T& a, const T& b);

template <typename T>
bool SameItems(const T& a, const T& b) {
  if (a.size() != b.size()) return false;
  auto other = b.begin();
  for (const auto& item : a) {
    if (!Same(item, *other++)) return false;
  }
  return true;
}

template <typename T>
bool Same(const T& a, const T& b) {
  if constexpr (requires { typename T::element_type; }) {
    return a == b || (a && b && Same(*a, *b));
  } else if constexpr (requires { a.has_value(), *a; }) {
    return a.has_value() == b.has_value() && (!a || Same(*a, *b));
  } else if constexpr (requires { a.begin(), a.end(), a.size(); }) {
    return SameItems(a, b);  // a vector has an operator== whether or not its items have one
  } else if constexpr (std::equality_comparable<T>) {
    return a == b;
  } else {
    // Fields() takes what it could change; nothing is changed here.
    const auto x = Fields(const_cast<T&>(a));
    const auto y = Fields(const_cast<T&>(b));
    return [&]<size_t... kIndex>(std::index_sequence<kIndex...>) {
      return (Same(std::get<kIndex>(x), std::get<kIndex>(y)) && ...);
    }
    (std::make_index_sequence<std::tuple_size_v<decltype(x)>>{});
  }
}

}  // namespace drover::testing

#endif  // DROVER_TESTS_SUPPORT_FIELDS_H_
