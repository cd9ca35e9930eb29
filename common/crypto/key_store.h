// A certificate that is its holder's only trust, as files for a Java server and for its client.
#ifndef DROVER_COMMON_CRYPTO_KEY_STORE_H_
#define DROVER_COMMON_CRYPTO_KEY_STORE_H_

#include <string>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::crypto {

inline constexpr char kKeyAlias[] = "key", kAuthorityAlias[] = "authority";

struct KeyStore {
  // It has the certificate with its key, and their authority as a trusted entry. The latter can be
  // read with any password.
  std::string pkcs12;
  std::string pem;  // the certificate and its key
};

// The authority's key is thrown away, so it signs nothing else. `password` is that of the key.
StatusOr<KeyStore> MakeKeyStore(const std::string& common_name, const std::string& password,
                                Time now);

}  // namespace drover::crypto

#endif  // DROVER_COMMON_CRYPTO_KEY_STORE_H_
