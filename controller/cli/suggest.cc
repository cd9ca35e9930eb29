#include "controller/cli/suggest.h"

#include <algorithm>

#include "common/base/words.h"

namespace drover::cli {

std::string Nearest(const std::string& typed, const std::vector<std::string>& known) {
  // Words of a command line are short; anything longer is no typo of one.
  if (typed.empty() || typed.size() > 64) return "";
  std::string best;
  size_t best_distance = std::max<size_t>(2, typed.size() / 3) + 1;
  for (const std::string& word : known) {
    const size_t distance = EditDistance(typed, word);
    if (distance < best_distance && distance < word.size()) {
      best_distance = distance;
      best = word;
    }
  }
  return best;
}

}  // namespace drover::cli
