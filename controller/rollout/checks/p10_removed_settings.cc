#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/quoting.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/removed_settings.h"

namespace drover::rollout {
namespace {

using NodeSettings = std::map<std::string, std::string>;

class Search {
 public:
  Search(const CheckInput& in, const Version& from, const Version& to)
      : in_(in), from_(from), to_(to) {}

  void InEnvironment(const Match& match) {
    const std::string of = " the environment of " + Place(*match.spec);
    for (const auto& [name, value] : match.service->environment) {
      const RemovedSetting* rule = FindRemoved(name, value, from_, to_);
      if (rule == nullptr) continue;
      Add("Compose environment of " + Place(*match.spec), name, *rule,
          *rule->successor == '\0'
              ? "remove " + name + " from" + of + ": the upgrade recreates the container without it"
              : "use " + std::string(rule->successor) + " instead of " + name + " in" + of +
                    ", and do not restart before the upgrade: " + from_.ToString() +
                    " may not support the new name");
    }
  }

  // Of its file, and of variables that cannot be asked for by name.
  void InNode(const NodeView& node) {
    NodeSettings settings = node.settings;
    const auto start = in_.world.inspection.starts.find(node.id);
    if (start != in_.world.inspection.starts.end()) {
      settings.insert(start->second.settings.begin(), start->second.settings.end());
    }
    for (const auto& [name, value] : settings) {
      const RemovedSetting* rule = FindRemoved(name, value, from_, to_);
      if (rule == nullptr || IsOfContainer(node, name)) continue;
      const std::string successor = rule->successor;
      Add("opensearch.yml of " + node.name, name, *rule,
          "remove " + name + " from opensearch.yml of " + node.name +
              " (or from its service's environment), then run " + RestartCommand(in_.spec) +
              " to apply the change: " + to_.ToString() + " does not accept this setting" +
              (successor.empty() ? "" : "; after the upgrade it is called " + successor));
    }
  }

  void InCluster(const std::string& kind, const NodeSettings& settings) {
    SettingValues gone, again;
    std::vector<std::pair<std::string, const RemovedSetting*>> found;
    for (const auto& [name, value] : settings) {
      const RemovedSetting* rule = FindRemoved(name, value, from_, to_);
      if (rule == nullptr) continue;
      if (rule->own_note) {
        notes_ = true;
        continue;
      }
      found.emplace_back(name, rule);
      gone[name] = std::nullopt;
      if (*rule->successor != '\0') again[rule->successor] = value;
    }
    if (found.empty()) return;
    const std::string remedy =
        PutClusterSettings(kind, gone) +
        (again.empty() ? "" : ", and after the upgrade " + PutClusterSettings(kind, again));
    for (const auto& [name, rule] : found) Add(kind, name, *rule, remedy, name);
  }

  // No request changes one setting of a template, and without its k-NN settings a new index would
  // rank its hits differently.
  void InTemplate(const TemplateView& view) {
    for (const auto& [name, value] : view.settings) {
      const RemovedSetting* rule = FindRemoved(name, value, from_, to_);
      if (rule == nullptr) continue;
      Add("template " + view.name, name, *rule,
          "update template " + view.name + ": read it with GET _index_template/" +
              UrlWord(view.name) + " (or _template, _component_template), " +
              (name.starts_with("index.knn.")
                   ? "move the removed k-NN settings into the method of its knn_vector fields"
                   : "remove the setting") +
              ", and put it back",
          "template " + view.name);
    }
  }

  void InIndex(const IndexView& index) {
    for (const auto& [name, value] : index.settings) {
      const RemovedSetting* rule = FindRemoved(name, value, from_, to_);
      if (rule == nullptr) continue;
      const std::string where = "index " + index.name;
      if (!name.starts_with("index.knn.")) {
        Add(where, name, *rule,
            "reindex to remove the setting: drover index reindex " + in_.spec.name + " " +
                ShellArguments({index.name}),
            SubjectOf(index));
        continue;
      }
      archived_.push_back(
          {where + ": " + name + " (removed in " + rule->removed_in.ToString() + ")",
           "the upgrade archives these k-NN settings, and the index stays usable; "
           "create new indexes with the method's parameters in the mapping"});
    }
  }

  Finding Result() const {
    if (!problems_.empty()) return BlockOf(problems_);
    if (!archived_.empty()) return WarnOf(archived_);
    return Pass(
        "found no cluster, index, template, node or Compose setting that " + to_.ToString() +
        " no longer supports" +
        (notes_ ? "; the upgrade removes the obsolete settings that ISM itself wrote" : "") +
        (from_.major < to_.major && IsSecured(in_.spec)
             ? "; the Security plugin hides its settings in opensearch.yml, so only a trial start "
               "tests them"
             : ""));
  }

 private:
  // Names without values: those of a node can be anything.
  void Add(const std::string& where, const std::string& name, const RemovedSetting& rule,
           std::string remedy, std::string subject = "") {
    if (*rule.clients != '\0') remedy.insert(0, std::string(rule.clients) + "; then ");
    const std::string restored =
        rule.restored_in ? ", restored in " + rule.restored_in->ToString() : "";
    problems_.push_back(
        {where + ": " + name + " (removed in " + rule.removed_in.ToString() + restored + ")",
         std::move(remedy), std::move(subject)});
  }

  // What comes by a variable is found there, or goes with the container that has it.
  bool IsOfContainer(const NodeView& node, const std::string& name) const {
    for (const Match& match : in_.matches) {
      if (match.node != &node || match.service == nullptr) continue;
      return match.service->environment.contains(name) || NextSetting(in_, match, name).empty();
    }
    return false;
  }

  const CheckInput& in_;
  const Version from_, to_;
  bool notes_ = false;
  std::vector<Problem> problems_, archived_;
};

Finding RunP10(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  Search search(in, *from, *to);
  for (const Match& match : in.matches) {
    if (match.service != nullptr) search.InEnvironment(match);
  }
  // What a node was started with cannot change while it runs.
  for (const NodeView& node : in.world.cluster.nodes) {
    if (in.stop == nullptr) search.InNode(node);
  }
  search.InCluster("persistent", in.world.cluster.persistent_settings);
  search.InCluster("transient", in.world.cluster.transient_settings);
  for (const IndexView& index : in.world.cluster.indices) search.InIndex(index);
  for (const TemplateView& view : in.world.cluster.templates) search.InTemplate(view);
  Finding finding = search.Result();
  for (const NodeView& node : in.world.cluster.nodes) {
    // One response has a node's plugins and most of its settings.
    if (finding.verdict != Verdict::kPass || node.plugins) continue;
    return NotChecked(node.name + " did not report its settings (GET _nodes/settings,plugins)", "");
  }
  return finding;
}

}  // namespace

Check P10() {
  return {.id = "P10",
          .title = "Removed settings",
          .asks =
              "GET _cluster/settings, the settings of all indexes and templates, GET "
              "_nodes/settings, the environment in Compose",
          .needs_target = true,
          .relies_on = {.containers = true, .nodes = true, .settings = true},
          .repeat = Repeat::kEachStop,
          .run = &RunP10};
}

}  // namespace drover::rollout
