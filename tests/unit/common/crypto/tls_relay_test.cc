#include "common/crypto/tls_relay.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/pkcs12.h>
#include <sys/socket.h>

#include <array>
#include <csignal>

#include "common/crypto/key_store.h"
#include "common/crypto/openssl.h"

namespace drover::crypto {
namespace {

// Only the first end does not block.
std::array<OpenFile, 2> ConnectedSockets() {
  std::array<int, 2> pair{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair.data()), 0);
  ::fcntl(pair[0], F_SETFL, O_NONBLOCK);
  return {OpenFile(pair[0]), OpenFile(pair[1])};
}

KeyStore NewKeyStore() { return MakeKeyStore("closed", "secret", SystemClock().Now()).value(); }

// It demands a certificate of the store's authority.
ContextPtr ServerWith(const KeyStore& store) {
  const std::unique_ptr<PKCS12, Freer<PKCS12_free>> read(
      d2i_PKCS12_bio(ReadFrom(store.pkcs12).get(), nullptr));
  ContextPtr context(SSL_CTX_new(TLS_server_method()));
  SSL_CTX_use_certificate(context.get(), ParseCertificate(store.pem)->get());
  SSL_CTX_use_PrivateKey(context.get(), ParseKey(store.pem)->get());
  STACK_OF(PKCS7)* safes = PKCS12_unpack_authsafes(read.get());
  STACK_OF(PKCS12_SAFEBAG)* bags = PKCS12_unpack_p7data(sk_PKCS7_value(safes, 0));
  for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
    const CertificatePtr one(PKCS12_SAFEBAG_get1_cert(sk_PKCS12_SAFEBAG_value(bags, i)));
    if (one != nullptr) X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), one.get());
  }
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  sk_PKCS7_pop_free(safes, PKCS7_free);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

void EchoBytes(BIO* bio) {
  std::array<char, 4096> buffer{};
  for (int count = 0; (count = BIO_read(bio, buffer.data(), buffer.size())) > 0;)
    BIO_write(bio, buffer.data(), count);
}

// Returns what has come back.
std::string SendThroughRelay(OpenFile socket, const std::string& pem, const std::string& bytes,
                             const TlsRelay::Reconnect& reconnect) {
  EXPECT_NE(std::signal(SIGPIPE, SIG_IGN), SIG_ERR);
  const auto relay = TlsRelay::Start(&socket, pem, reconnect).value();
  ::fcntl(socket.get(), F_SETFL, 0);
  const std::jthread writer([&] { ::send(socket.get(), bytes.data(), bytes.size(), 0); });
  std::string answer(bytes.size(), '\0');
  answer.resize(
      std::max<ssize_t>(0, ::recv(socket.get(), answer.data(), answer.size(), MSG_WAITALL)));
  return answer;
}

TEST(TlsRelayTest, OnlyTheCertificateOfItsStoreReachesTheServer) {
  const KeyStore store = NewKeyStore();
  const std::string bytes(3'000'000, 'x');
  for (const bool is_own : {true, false}) {
    auto [near, far] = ConnectedSockets();
    const std::jthread server([&store, far = std::move(far)]() mutable {
      const BioPtr bio(BIO_push(BIO_new_ssl(ServerWith(store).get(), /*client=*/0),
                                BIO_new_socket(far.Release(), BIO_CLOSE)));
      EchoBytes(bio.get());
    });
    const std::string answer =
        SendThroughRelay(std::move(near), is_own ? store.pem : NewKeyStore().pem, bytes,
                         [] { return OpenFile(-1); });
    EXPECT_EQ(answer.size(), is_own ? bytes.size() : 0);
  }
}

TEST(TlsRelayTest, AServerWithoutTlsGetsTheBytesUnchanged) {
  auto [first, refusing] = ConnectedSockets();
  ::shutdown(refusing.get(), SHUT_RDWR);
  auto [second, far] = ConnectedSockets();
  const std::jthread server([&far] { EchoBytes(BioPtr(BIO_new_socket(far.get(), 0)).get()); });
  EXPECT_EQ(SendThroughRelay(std::move(first), NewKeyStore().pem, "GET /",
                             [&second] { return std::move(second); }),
            "GET /");
}

}  // namespace
}  // namespace drover::crypto
