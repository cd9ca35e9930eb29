// Finds the requests to a cluster in a message, such as PUT logs/_settings {"a": null}.
#ifndef DROVER_COMMON_BASE_PRINTED_REQUESTS_H_
#define DROVER_COMMON_BASE_PRINTED_REQUESTS_H_

#include <cstddef>
#include <string_view>

namespace drover::printed {

// Of the request with which `text` begins, including its body; 0 if there is none.
size_t RequestLength(std::string_view text);

}  // namespace drover::printed

#endif  // DROVER_COMMON_BASE_PRINTED_REQUESTS_H_
