#include "controller/rollout/planning/versions/old_indexes.h"

#include <string_view>

#include "common/base/quoting.h"
#include "common/base/words.h"

namespace drover::rollout {

std::string DataStreamOrIndex(const std::string& index) {
  constexpr std::string_view kBacking = ".ds-";
  if (!index.starts_with(kBacking)) return index;
  return index.substr(kBacking.size(), index.rfind('-') - kBacking.size());
}

std::string BackingIndexChoices(const std::string& index) {
  const std::string stream = DataStreamOrIndex(index);
  if (stream == index) return "";
  return index + " belongs to the data stream " + stream + ": if it is the write index, POST " +
         UrlWord(stream) + "/_rollover; to keep its documents, POST _reindex " +
         R"({"source": {"index": )" + JsonString(index) + R"(}, "dest": {"index": )" +
         JsonString(stream) + R"(, "op_type": "create"}}; then DELETE )" + UrlWord(index) +
         ", or wait until your retention deletes it";
}

std::string HowToReplace(const std::string& cluster, const std::vector<std::string>& indexes) {
  std::vector<std::string> plain, backing, steps;
  for (const std::string& index : indexes)
    (BackingIndexChoices(index).empty() ? plain : backing).push_back(index);
  if (!plain.empty())
    steps.push_back("drover index reindex " + cluster + " " + ShellArguments(plain));
  if (!backing.empty()) steps.push_back(BackingIndexChoices(backing.front()));
  if (backing.size() > 1) {
    steps.push_back("do the same for " + ListInWords({backing.begin() + 1, backing.end()}));
  }
  return Joined(steps, "; ");
}

}  // namespace drover::rollout
