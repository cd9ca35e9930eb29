#include "common/base/assert.h"

#include <cstdlib>
#include <string>

#include "common/base/log.h"

namespace drover {

void Assert(bool holds, const char* what) {
  if (holds) return;
  LogError("assert", std::string("this is a bug in Drover; please report it. Expected: ") + what);
  std::abort();
}

}  // namespace drover
