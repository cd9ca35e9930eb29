#include "web/notify/memory.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <set>

namespace drover::web::notify {
namespace {

using Json = nlohmann::ordered_json;

// Walks through the fields of a struct in one order, to write them or to read them: each has one
// line, and neither side can miss one.
class Writer {
 public:
  void Do(const char* key, const std::string& value) { json[key] = value; }
  void Do(const char* key, bool value) { json[key] = value; }
  void Do(const char* key, int value) { json[key] = value; }
  void Do(const char* key, int64_t value) { json[key] = value; }
  void Do(const char* key, Time value) { json[key] = ToUnixMillis(value); }
  void Do(const char* key, const std::vector<std::string>& value) { json[key] = value; }
  void Do(const char* key, const std::set<std::string>& value) { json[key] = value; }
  void Do(const char* key, const std::optional<Time>& value) {
    if (value) Do(key, *value);
  }

  Json json = Json::object();
};

// Throws Json::exception where something else is there; what is missing stays as it is.
class Source {
 public:
  explicit Source(const Json& json) : json_(json) {}

  void Do(const char* key, Time& value) const {
    int64_t millis = ToUnixMillis(value);
    Do(key, millis);
    value = FromUnixMillis(millis);
  }
  void Do(const char* key, std::optional<Time>& value) const {
    if (json_.contains(key)) Do(key, value.emplace());
  }
  template <typename T>
  void Do(const char* key, T& value) const {
    if (json_.contains(key)) json_.at(key).get_to(value);
  }

 private:
  const Json& json_;
};

template <typename Way>
void Fields(Way& way, Choice& choice) {
  way.Do("text", choice.text);
  way.Do("command", choice.command);
}

template <typename Way>
void Fields(Way& way, Notice& notice) {
  way.Do("subject", notice.subject);
  way.Do("kind", notice.kind);
  way.Do("needs_you", notice.needs_you);
  way.Do("cluster", notice.cluster);
  way.Do("clusters", notice.clusters);
  way.Do("related", notice.related);
  way.Do("resolved", notice.resolved);
  way.Do("critical", notice.critical);
  way.Do("summary", notice.summary);
  way.Do("reason", notice.reason);
  way.Do("place", notice.place);
  way.Do("log_lines", notice.log_lines);
  way.Do("at", notice.at);
  way.Do("stamp", notice.stamp);
}

template <typename Way>
void Fields(Way& way, Fleet& fleet) {
  way.Do("name", fleet.name);
  way.Do("page", fleet.page);
}

template <typename Way>
void Fields(Way& way, Observer::Told& told) {
  way.Do("kind", told.kind);
  way.Do("at", told.at);
}

template <typename Way>
void Fields(Way& way, Observer::State& state) {
  way.Do("began_at", state.began_at);
  way.Do("leader", state.leader);
}

template <typename Way>
void Fields(Way& way, Queue::State& state) {
  way.Do("stamp", state.stamp);
  way.Do("attempts", state.attempts);
  way.Do("failing_since", state.failing_since);
  way.Do("tried_at", state.tried_at);
  way.Do("next", state.next);
  way.Do("asked_to_wait", state.asked_to_wait);
  way.Do("alerted", state.alerted);
  way.Do("source", state.source);
}

template <typename Way>
void Fields(Way& way, Asking::Ask& ask) {
  way.Do("reason", ask.reason);
  way.Do("since", ask.since);
  way.Do("next", ask.next);
  way.Do("over", ask.over);
  way.Do("went", ask.went);
  way.Do("denied_by", ask.denied_by);
  way.Do("problem", ask.problem);
  way.Do("problems", ask.problems);
}

template <typename T>
Json Written(T value) {
  Writer writer;
  Fields(writer, value);
  return std::move(writer.json);
}

Json Written(const Notice& notice) {
  Json json = Written<Notice>(notice);
  json["choices"] = Json::array();
  for (const Choice& choice : notice.choices) json["choices"].push_back(Written(choice));
  return json;
}

template <typename T>
T Read(const Json& json) {
  T value;
  const Source source(json);
  Fields(source, value);
  return value;
}

Notice ReadNotice(const Json& json) {
  auto notice = Read<Notice>(json);
  for (const Json& choice : json.at("choices")) notice.choices.push_back(Read<Choice>(choice));
  return notice;
}

Memory ReadMemory(const Json& json) {
  Memory memory;
  memory.fleet = Read<Fleet>(json.at("fleet"));
  memory.observer = Read<Observer::State>(json.at("observer"));
  for (const auto& [id, told] : json.at("told").items()) {
    memory.observer.told[id] = Read<Observer::Told>(told);
  }
  for (const Json& one : json.value("problems", Json::array())) {
    const Notice notice = ReadNotice(one);
    memory.observer.problems[notice.subject] = notice;
  }
  for (const auto& [target, queue] : json.at("targets").items()) {
    auto& state = memory.queues[target] = Read<Queue::State>(queue);
    for (const Json& one : queue.at("notices")) {
      Notice notice = ReadNotice(one);
      state.notices[notice.subject] = std::move(notice);
    }
  }
  for (const auto& [rollout, one] : json.at("asks").items()) {
    auto& ask = memory.asks[rollout] = Read<Asking::Ask>(one);
    ask.question = one.at("question").get<size_t>();
    ask.notice = ReadNotice(one.at("notice"));
  }
  return memory;
}

}  // namespace

std::string ToText(const Memory& memory) {
  Json json = {{"fleet", Written(memory.fleet)},
               {"observer", Written(memory.observer)},
               {"told", Json::object()},
               {"targets", Json::object()},
               {"asks", Json::object()}};
  for (const auto& [id, told] : memory.observer.told) json["told"][id] = Written(told);
  for (const auto& [subject, notice] : memory.observer.problems)
    json["problems"].push_back(Written(notice));
  for (const auto& [target, state] : memory.queues) {
    Json& queue = json["targets"][target] = Written(state);
    queue["notices"] = Json::array();
    for (const auto& [subject, notice] : state.notices) queue["notices"].push_back(Written(notice));
  }
  for (const auto& [rollout, ask] : memory.asks) {
    Json& one = json["asks"][rollout] = Written(ask);
    one["question"] = ask.question;
    one["notice"] = Written(ask.notice);
  }
  return json.dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
}

StatusOr<Memory> FromText(const std::string& text) {
  try {
    return ReadMemory(Json::parse(text));
  } catch (const Json::exception& e) {
    return DataLoss(std::string("the notification state is not valid: ") + e.what());
  }
}

}  // namespace drover::web::notify
