// Adds TLS with a client certificate to a connection whose user sends plain bytes.
#ifndef DROVER_COMMON_CRYPTO_TLS_RELAY_H_
#define DROVER_COMMON_CRYPTO_TLS_RELAY_H_

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "common/base/open_file.h"
#include "common/base/status.h"

namespace drover::crypto {

// It does not verify the server, so use it only within one host. No socket blocks, and the process
// must ignore SIGPIPE.
class TlsRelay {
 public:
  // Returns a negative descriptor if it fails.
  using Reconnect = std::function<OpenFile()>;

  // Replaces `socket` with one that leads to it through the relay. `pem` has the certificate and
  // its key. If the handshake fails, the bytes go unchanged over a new connection.
  static StatusOr<std::shared_ptr<TlsRelay>> Start(OpenFile* socket, const std::string& pem,
                                                   Reconnect reconnect);

  explicit TlsRelay(OpenFile near) : near_(std::move(near)) {}
  TlsRelay(const TlsRelay&) = delete;
  TlsRelay& operator=(const TlsRelay&) = delete;
  // Ends the connection.
  ~TlsRelay();

 private:
  const OpenFile near_;
  std::jthread thread_;
};

}  // namespace drover::crypto

#endif  // DROVER_COMMON_CRYPTO_TLS_RELAY_H_
