#include "common/crypto/tls_relay.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <utility>

#include "common/crypto/openssl.h"

namespace drover::crypto {
namespace {

using RelayEnds = std::array<pollfd, 2>;  // the user's, and the server's

// False if that call has failed for good.
bool AwaitsSocket(BIO* bio, pollfd* end) {
  end->events = static_cast<short>(end->events | (BIO_should_write(bio) ? POLLOUT : POLLIN));
  return BIO_should_retry(bio) != 0;
}

// False once the user has gone.
bool PollEnds(RelayEnds ends) {
  if (ends[1].events == 0) ends[1].fd = -1;  // its hang-up would end each wait at once
  ::poll(ends.data(), ends.size(), -1);
  return (ends[0].revents & (POLLHUP | POLLERR)) == 0;
}

void RelayBytes(const std::array<BIO*, 2>& bios, int near, int far) {
  std::array<std::string, 2> unwritten;  // by the end that has sent them
  std::array<char, size_t{32} * 1024> buffer{};
  for (;;) {
    RelayEnds ends = {{{near, 0, 0}, {far, 0, 0}}};
    bool has_moved = false;
    for (const size_t from : {0U, 1U}) {
      std::string& bytes = unwritten[from];
      size_t count = 0;
      if (bytes.empty() && BIO_read_ex(bios[from], buffer.data(), buffer.size(), &count) == 1) {
        bytes.assign(buffer.data(), count);
      } else if (bytes.empty()) {
        if (!AwaitsSocket(bios[from], &ends[from])) return;
        continue;
      }
      if (BIO_write_ex(bios[1 - from], bytes.data(), bytes.size(), &count) != 1) {
        if (AwaitsSocket(bios[1 - from], &ends[1 - from])) continue;
        count = bytes.size();  // what that end has sent before must still be read
      }
      bytes.erase(0, count);
      has_moved = true;
    }
    if (!has_moved && !PollEnds(ends)) return;
  }
}

void RunRelay(SSL_CTX* context, int near, OpenFile far, const TlsRelay::Reconnect& reconnect) {
  BioPtr server(BIO_push(BIO_new_ssl(context, /*client=*/1), BIO_new_socket(far.get(), 0)));
  while (BIO_do_handshake(server.get()) != 1) {
    RelayEnds ends = {{{near, 0, 0}, {far.get(), 0, 0}}};
    if (!AwaitsSocket(server.get(), &ends[1])) {
      server.reset();
      far = reconnect();
      server.reset(BIO_new_socket(far.get(), 0));
      break;
    }
    if (!PollEnds(ends)) return;
  }
  const BioPtr user(BIO_new_socket(near, 0));
  RelayBytes({user.get(), server.get()}, near, far.get());
}

}  // namespace

StatusOr<std::shared_ptr<TlsRelay>> TlsRelay::Start(OpenFile* socket, const std::string& pem,
                                                    Reconnect reconnect) {
  DROVER_ASSIGN_OR_RETURN(const CertificatePtr certificate, ParseCertificate(pem));
  DROVER_ASSIGN_OR_RETURN(const KeyPtr key, ParseKey(pem));
  ContextPtr context(SSL_CTX_new(TLS_client_method()));
  if (context == nullptr || SSL_CTX_use_certificate(context.get(), certificate.get()) != 1 ||
      SSL_CTX_use_PrivateKey(context.get(), key.get()) != 1)
    return OpensslFailure("begin TLS");
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair.data()) != 0)
    return Unavailable("cannot create a socket pair; raise the limit of open files");
  auto relay = std::make_shared<TlsRelay>(OpenFile(pair[0]));
  relay->thread_ = std::jthread([context = std::move(context), near = pair[0],
                                 far = std::exchange(*socket, OpenFile(pair[1])),
                                 reconnect = std::move(reconnect)]() mutable {
    RunRelay(context.get(), near, std::move(far), reconnect);
    ::shutdown(near, SHUT_RDWR);
  });
  return relay;
}

TlsRelay::~TlsRelay() { ::shutdown(near_.get(), SHUT_RDWR); }

}  // namespace drover::crypto
