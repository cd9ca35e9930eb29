#include "controller/clusterfile/hooks.h"

#include <re2/re2.h>

#include <set>
#include <string>
#include <vector>

namespace drover::clusterfile {

rollout::HooksSpec ReadHooks(const YAML::Node& node, Problems& problems) {
  static const RE2 kName("[a-z0-9][a-z0-9_-]{0,62}");
  const std::string expected = "the name of a hook in the hosts' agent.yaml, such as lb";
  rollout::HooksSpec hooks;
  std::set<std::string> seen;
  const auto list = [&](const std::string& key, std::vector<std::string>* names) {
    return Field{
        key, false, [&, what = "hooks." + key, names](const YAML::Node& value) {
          for (const YAML::Node& item :
               ReadList(value, what, "a list of names such as [lb]", problems)) {
            const std::string name = ReadText(item, what, expected, problems);
            if (name.empty()) continue;
            // It is not quoted: a command in its place may have a secret in it.
            if (name.size() > 100 || !RE2::FullMatch(name, kName)) {
              problems.Add(item.Mark(), what + " has an invalid name; expected " + expected);
            } else if (!seen.insert(name).second) {
              problems.Add(item.Mark(), "hooks names " + name + " twice; list each hook once");
            }
            names->push_back(name);
          }
        }};
  };
  ReadFields(node, "hooks", {list("around", &hooks.around), list("verify", &hooks.verify)},
             problems);
  return hooks;
}

}  // namespace drover::clusterfile
