// Recognizes the keys whose values must not be stored.
#ifndef DROVER_COMMON_BASE_SECRET_NAMES_H_
#define DROVER_COMMON_BASE_SECRET_NAMES_H_

#include <string>

namespace drover {

// Small letters without separators: max-unavailable and maxUnavailable are near max_unavailable.
std::string PlainKey(const std::string& key);

// True for keys whose value would be a secret: password, token, secret_key, api-key, …
bool NamesSecret(const std::string& key);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_SECRET_NAMES_H_
