// One-sentence descriptions of the control calls, for the OpenAPI document.
#ifndef DROVER_WEB_BRIDGE_SUMMARIES_H_
#define DROVER_WEB_BRIDGE_SUMMARIES_H_

#include <string_view>

namespace drover::web {

// `method` is a name such as "PauseRollout". Empty if it has no entry, which a test rejects.
std::string_view SummaryOf(std::string_view method);

}  // namespace drover::web

#endif  // DROVER_WEB_BRIDGE_SUMMARIES_H_
