#include "controller/cli/commands/campaigns/waves.h"

#include <yaml-cpp/yaml.h>

#include <optional>
#include <set>

#include "common/base/files.h"
#include "common/base/time.h"
#include "common/base/words.h"
#include "common/yaml/yaml_file.h"
#include "controller/cli/control.h"

namespace drover::cli {
namespace {

constexpr size_t kMostDigits = 6;

// "3" or "10%".
std::optional<v1::ClusterAmount> ParseAmount(std::string text) {
  const bool percent = !text.empty() && text.back() == '%';
  if (percent) text.pop_back();
  const bool digits = !text.empty() && text.size() <= kMostDigits &&
                      text.find_first_not_of("0123456789") == std::string::npos;
  if (!digits) return std::nullopt;
  const auto number = static_cast<uint32_t>(std::stoul(text));
  if (percent && number > 100) return std::nullopt;
  v1::ClusterAmount amount;
  percent ? amount.set_percent(number) : amount.set_clusters(number);
  return amount;
}

Status SetAmount(const std::string& name, const std::string& text, v1::ClusterAmount* out) {
  const auto amount = ParseAmount(text);
  if (!amount) {
    return InvalidArgument(name + ": '" + text + "' is not a number of clusters such as 2 or 5%");
  }
  *out = *amount;
  return OkStatus();
}

Status SetSoak(const std::string& name, const std::string& text, v1::WaveSpec* wave) {
  const auto soak = ParseDuration(text);
  if (!soak || (*soak > Millis(0) && *soak < Millis(1'000)))
    return InvalidArgument(name + ": '" + text + "' is not a duration such as 30m, 4h or 24h");
  wave->mutable_soak()->set_seconds(soak->count() / 1000);
  return OkStatus();
}

// Nothing where the text is no such list: it is the name of a file then.
std::optional<v1::CampaignOptions> ParseList(const std::string& text) {
  v1::CampaignOptions options;
  for (const std::string& part : SplitLines(text, ',')) {
    v1::WaveSpec* const wave = options.add_waves();
    if (part == "rest") continue;
    const auto amount = ParseAmount(part);
    if (!amount || amount->clusters() + amount->percent() == 0) return std::nullopt;
    wave->set_clusters(amount->clusters());
    wave->set_percent(amount->percent());
  }
  return options;
}

std::string PlaceOf(const std::string& file, const YAML::Node& node) {
  return file + ":" + std::to_string(node.Mark().line + 1) + ": ";
}

Status CheckKeys(const std::string& file, const YAML::Node& map,
                 const std::set<std::string>& keys) {
  const std::string expected = Joined(keys, ", ");
  if (!map.IsMap()) return InvalidArgument(PlaceOf(file, map) + "expected a map with " + expected);
  for (const auto& entry : map) {
    const auto key = entry.first.as<std::string>();
    // An empty list of waves, or an empty limit under at_once, selects the default.
    const bool may_be_empty = key == "waves" || keys.contains("apart");
    if (!may_be_empty) DROVER_RETURN_IF_ERROR(yaml::RequireValue(file, entry.first, entry.second));
    if (keys.contains(key)) continue;
    return InvalidArgument(PlaceOf(file, entry.first) + "unknown key '" + key + "'; expected " +
                           expected);
  }
  return OkStatus();
}

Status CheckList(const std::string& file, const YAML::Node& map, const std::string& key) {
  const YAML::Node list = map[key];
  if (!list || list.IsSequence()) return OkStatus();
  return InvalidArgument(PlaceOf(file, list) + key + ": expected a list, such as [a, b]");
}

// 0 if the key is absent.
StatusOr<uint32_t> ReadLimit(const std::string& file, const YAML::Node& map,
                             const std::string& key) {
  uint32_t limit = 0;
  if (!map[key] || YAML::convert<uint32_t>::decode(map[key], limit)) return limit;
  return InvalidArgument(PlaceOf(file, map[key]) + key + ": expected a whole number");
}

Status ReadWave(const std::string& file, const YAML::Node& node, v1::WaveSpec* wave) {
  DROVER_RETURN_IF_ERROR(CheckKeys(file, node, {"ask", "clusters", "selector", "share", "soak"}));
  const std::string place = PlaceOf(file, node);
  if (node["selector"]) wave->set_selector(node["selector"].as<std::string>());
  if (node["clusters"] && node["share"])
    return InvalidArgument(place + "give either clusters or share");
  for (const char* key : {"clusters", "share"}) {
    if (!node[key]) continue;
    v1::ClusterAmount amount;
    DROVER_RETURN_IF_ERROR(SetAmount(place + key, node[key].as<std::string>(), &amount));
    if (amount.clusters() + amount.percent() == 0)
      return InvalidArgument(place + key + ": a wave needs at least one cluster");
    wave->set_clusters(amount.clusters());
    wave->set_percent(amount.percent());
  }
  if (node["soak"]) {
    DROVER_RETURN_IF_ERROR(SetSoak(place + "soak", node["soak"].as<std::string>(), wave));
  }
  bool ask = false;
  if (node["ask"]) DROVER_RETURN_IF_ERROR(yaml::ReadBool(file, node["ask"], "ask", &ask));
  wave->set_ask(ask);
  return OkStatus();
}

Status ReadLimits(const std::string& file, const YAML::Node& root, v1::CampaignOptions* options) {
  if (const YAML::Node at_once = root["at_once"]) {
    DROVER_RETURN_IF_ERROR(CheckKeys(file, at_once, {"apart", "clusters", "hosts"}));
    DROVER_ASSIGN_OR_RETURN(const uint32_t clusters, ReadLimit(file, at_once, "clusters"));
    DROVER_ASSIGN_OR_RETURN(const uint32_t hosts, ReadLimit(file, at_once, "hosts"));
    options->set_clusters_at_once(clusters);
    options->set_hosts_at_once(hosts);
    DROVER_RETURN_IF_ERROR(CheckList(file, at_once, "apart"));
    for (const YAML::Node& label : at_once["apart"]) options->add_apart(label.as<std::string>());
  }
  const YAML::Node budget = root["budget"];
  if (!budget) return OkStatus();
  DROVER_RETURN_IF_ERROR(CheckKeys(file, budget, {"failed", "unreachable"}));
  const std::string place = PlaceOf(file, budget);
  if (const YAML::Node failed = budget["failed"]) {
    DROVER_RETURN_IF_ERROR(
        SetAmount(place + "failed", failed.as<std::string>(), options->mutable_failed()));
  }
  const YAML::Node away = budget["unreachable"];
  if (!away) return OkStatus();
  return SetAmount(place + "unreachable", away.as<std::string>(), options->mutable_unreachable());
}

StatusOr<v1::CampaignOptions> ReadWaveFile(const std::string& file) {
  const StatusOr<std::string> text = ReadFile(file);
  if (!text.ok()) {
    return InvalidArgument("--waves '" + file +
                           "' is neither a list such as 1,10%,rest nor a file");
  }
  v1::CampaignOptions options;
  const auto read = [&](const YAML::Node& root) -> Status {
    DROVER_RETURN_IF_ERROR(CheckKeys(file, root, {"at_once", "budget", "check", "waves"}));
    DROVER_RETURN_IF_ERROR(CheckList(file, root, "waves"));
    for (const YAML::Node& wave : root["waves"]) {
      DROVER_RETURN_IF_ERROR(ReadWave(file, wave, options.add_waves()));
    }
    DROVER_RETURN_IF_ERROR(ReadLimits(file, root, &options));
    if (root["check"] && !root["check"].IsScalar())
      return InvalidArgument(PlaceOf(file, root["check"]) + "check: expected one URL");
    options.set_check(root["check"].as<std::string>(""));
    return OkStatus();
  };
  DROVER_RETURN_IF_ERROR(yaml::Read(*text, file, read));
  return options;
}

}  // namespace

StatusOr<v1::CampaignOptions> ReadWaves(const WaveArgs& args) {
  v1::CampaignOptions options;
  if (args.waves.starts_with("rest,") || args.waves.find(",rest,") != std::string::npos) {
    return InvalidArgument("--waves " + args.waves +
                           ": no cluster is left for a wave after 'rest'; put it last");
  }
  if (const auto list = ParseList(args.waves)) {
    options = *list;
  } else {
    DROVER_ASSIGN_OR_RETURN(options, ReadWaveFile(args.waves));
  }
  if (args.ask || !args.soak.empty()) {
    if (options.waves().empty()) options.add_waves()->set_clusters(1);
    // The remaining clusters form a last wave, which --soak and --ask must hold back too.
    const v1::WaveSpec& last = *options.waves().rbegin();
    if (last.clusters() > 0 || last.percent() % 100 > 0 || !last.selector().empty())
      options.add_waves();
  }
  // Nothing comes after the last wave that a soak could keep back.
  for (int i = 0; i + 1 < options.waves_size() && !args.soak.empty(); ++i) {
    DROVER_RETURN_IF_ERROR(SetSoak("--soak", args.soak, options.mutable_waves(i)));
  }
  for (v1::WaveSpec& wave : *options.mutable_waves()) wave.set_ask(wave.ask() || args.ask);
  if (args.at_once > 0) options.set_clusters_at_once(args.at_once);
  if (!args.max_failed.empty()) {
    DROVER_RETURN_IF_ERROR(SetAmount("--max-failed", args.max_failed, options.mutable_failed()));
  }
  if (!args.max_unreachable.empty()) {
    DROVER_RETURN_IF_ERROR(
        SetAmount("--max-unreachable", args.max_unreachable, options.mutable_unreachable()));
  }
  return options;
}

}  // namespace drover::cli
