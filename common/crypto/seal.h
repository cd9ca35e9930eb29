// Authenticated encryption of small secrets (AES-256-GCM).
#ifndef DROVER_COMMON_CRYPTO_SEAL_H_
#define DROVER_COMMON_CRYPTO_SEAL_H_

#include <string>

#include "common/base/status.h"

namespace drover::crypto {

// Returns nonce, ciphertext and tag. `secret` must be random, not a passphrase. `context` is not
// encrypted, but Unseal needs the same.
StatusOr<std::string> Seal(const std::string& secret, const std::string& plaintext,
                           const std::string& context);

// DATA_LOSS if the secret or context is another one, or `sealed` was changed.
StatusOr<std::string> Unseal(const std::string& secret, const std::string& sealed,
                             const std::string& context);

}  // namespace drover::crypto

#endif  // DROVER_COMMON_CRYPTO_SEAL_H_
