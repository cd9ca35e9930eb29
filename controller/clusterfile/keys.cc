#include "controller/clusterfile/keys.h"

#include <algorithm>

#include "common/base/words.h"

namespace drover::clusterfile {

std::string Nearest(const std::string& word, const std::vector<std::string>& known) {
  const std::string plain = PlainKey(word);
  std::string nearest;
  size_t best = 1 + std::max<size_t>(1, plain.size() / 3);
  for (const std::string& candidate : known) {
    const size_t distance = EditDistance(plain, PlainKey(candidate));
    if (distance >= best) continue;
    best = distance;
    nearest = candidate;
  }
  return nearest;
}

}  // namespace drover::clusterfile
