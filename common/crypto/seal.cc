#include "common/crypto/seal.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <memory>
#include <string_view>

#include "common/crypto/openssl.h"

namespace drover::crypto {
namespace {

constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr std::string_view kKeyPurpose = "drover seal 1";

const unsigned char* Unsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// Transforms `text` in place. Writes `tag` when it encrypts, and verifies it otherwise.
bool RunGcm(bool encrypt, const std::string& secret, const std::string& nonce,
            const std::string& context, std::string* text, std::string* tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, Freer<EVP_CIPHER_CTX_free>> owner(EVP_CIPHER_CTX_new());
  EVP_CIPHER_CTX* const cipher = owner.get();
  std::array<unsigned char, EVP_MAX_MD_SIZE> key{};
  auto* const bytes = reinterpret_cast<unsigned char*>(text->data());
  int written = 0;
  return cipher != nullptr &&
         HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), Unsigned(kKeyPurpose),
              kKeyPurpose.size(), key.data(), nullptr) != nullptr &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, key.data(), Unsigned(nonce),
                           encrypt ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, nullptr, &written, Unsigned(context),
                          static_cast<int>(context.size())) == 1 &&
         EVP_CipherUpdate(cipher, bytes, &written, bytes, static_cast<int>(text->size())) == 1 &&
         (encrypt ||
          EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag->data()) == 1) &&
         EVP_CipherFinal_ex(cipher, bytes + written, &written) == 1 &&
         (!encrypt ||
          EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag->data()) == 1);
}

}  // namespace

StatusOr<std::string> Seal(const std::string& secret, const std::string& plaintext,
                           const std::string& context) {
  std::string nonce(kNonceBytes, '\0');
  std::string text = plaintext;
  std::string tag(kTagBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(nonce.data()), kNonceBytes) != 1 ||
      !RunGcm(true, secret, nonce, context, &text, &tag)) {
    return OpensslFailure("encrypt");
  }
  return nonce + text + tag;
}

StatusOr<std::string> Unseal(const std::string& secret, const std::string& sealed,
                             const std::string& context) {
  if (sealed.size() < kNonceBytes + kTagBytes) return DataLoss("the sealed value is truncated");
  std::string text = sealed.substr(kNonceBytes, sealed.size() - kNonceBytes - kTagBytes);
  std::string tag = sealed.substr(sealed.size() - kTagBytes);
  if (RunGcm(false, secret, sealed.substr(0, kNonceBytes), context, &text, &tag)) return text;
  TakeOpensslError();
  return DataLoss("the sealed value is damaged, or was sealed with another key");
}

}  // namespace drover::crypto
