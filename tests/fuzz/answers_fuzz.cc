// Input: a JSON array of a search's body and two answers.
#include <nlohmann/json.hpp>
#include <string>

#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/parse/json_access.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {

void CheckInput(const std::string& input) {
  const auto all = opensearch::ParseJson(input);
  if (!all.is_array() || all.size() != 3 || !all[1].is_object()) return;
  const nlohmann::json before = jobs::Summarize(all[0], all[1]);
  const nlohmann::json after = jobs::Summarize(all[0], all[2]);
  Require(jobs::Differences(nlohmann::json::parse(before.dump()), before).empty(),
          "a stored answer equals itself");
  Require(jobs::ScoreFactor(before, before) == 0, "its scores have not changed");
  Require(jobs::Differences(before, after).empty() || all[1].dump() != all[2].dump(),
          "only different answers differ");
  Require(!jobs::FailureOf(500, all[2]).empty(), "an error has a text");
  jobs::FailedShards(all[2]);
}

}  // namespace drover::fuzz
