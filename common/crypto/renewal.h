// A renewed operator certificate names the original one in its common name. The controller can
// therefore accept it without a record of the renewal, for example after a restore.
#ifndef DROVER_COMMON_CRYPTO_RENEWAL_H_
#define DROVER_COMMON_CRYPTO_RENEWAL_H_

#include <string>
#include <string_view>

#include "common/crypto/crypto.h"

namespace drover::crypto {

// A certificate is valid from this long before it was issued, for clocks that are behind.
inline constexpr Millis kBackdate = std::chrono::hours(24);

// No operator name contains a colon.
inline constexpr std::string_view kRenewalPrefix = "renews:";

// The serial number of the certificate that this one renews, or else its own.
inline std::string OriginalSerial(const CertificateInfo& certificate) {
  return certificate.common_name.starts_with(kRenewalPrefix)
             ? certificate.common_name.substr(kRenewalPrefix.size())
             : certificate.serial_hex;
}

}  // namespace drover::crypto

#endif  // DROVER_COMMON_CRYPTO_RENEWAL_H_
