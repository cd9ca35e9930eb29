#include "common/crypto/key_store.h"

#include <openssl/pkcs12.h>

#include <chrono>
#include <memory>

#include "common/crypto/crypto.h"
#include "common/crypto/openssl.h"

namespace drover::crypto {
namespace {

// Java trusts only a certificate that has this attribute.
constexpr char kTrustedKeyUsage[] = "2.16.840.1.113894.746875.1.1";

void FreeBags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}
void FreeSafes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }

bool NameEntry(PKCS12_SAFEBAG* bag, std::string alias) {
  return bag != nullptr && PKCS12_add_friendlyname(bag, alias.c_str(), -1) == 1 &&
         PKCS12_add_localkeyid(bag, reinterpret_cast<unsigned char*>(alias.data()),
                               static_cast<int>(alias.size())) == 1;
}

bool TrustEntry(PKCS12_SAFEBAG* bag) {
  const auto* any_use =
      reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage));
  return bag != nullptr && PKCS12_add_friendlyname(bag, kAuthorityAlias, -1) == 1 &&
         PKCS12_add1_attr_by_txt(bag, kTrustedKeyUsage, V_ASN1_OBJECT, any_use, -1) == 1;
}

// Without a MAC, and with only the key encrypted. Every Java since 8 reads that cipher.
StatusOr<std::string> WritePkcs12(EVP_PKEY* key, X509* certificate, X509* authority,
                                  const std::string& password) {
  const std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), Freer<FreeBags>> bags(
      sk_PKCS12_SAFEBAG_new_null());
  const std::unique_ptr<STACK_OF(PKCS7), Freer<FreeSafes>> safes(sk_PKCS7_new_null());
  auto* to_bags = bags.get();
  auto* to_safes = safes.get();
  const bool is_filled =
      NameEntry(PKCS12_add_key(&to_bags, key, 0, PKCS12_DEFAULT_ITER,
                               NID_pbe_WithSHA1And3_Key_TripleDES_CBC, password.c_str()),
                kKeyAlias) &&
      NameEntry(PKCS12_add_cert(&to_bags, certificate), kKeyAlias) &&
      TrustEntry(PKCS12_add_cert(&to_bags, authority)) &&
      PKCS12_add_safe(&to_safes, to_bags, -1, 0, nullptr) == 1;
  const std::unique_ptr<PKCS12, Freer<PKCS12_free>> store(is_filled ? PKCS12_add_safes(to_safes, 0)
                                                                    : nullptr);
  const BioPtr out(BIO_new(BIO_s_mem()));
  if (store == nullptr || i2d_PKCS12_bio(out.get(), store.get()) != 1)
    return OpensslFailure("write a key store");
  return Contents(out.get());
}

}  // namespace

StatusOr<KeyStore> MakeKeyStore(const std::string& common_name, const std::string& password,
                                Time now) {
  // A rollback may stay paused for any time, and the host's clock may be set back.
  const Time from = now - std::chrono::days(30), until = now + std::chrono::days(3650);
  DROVER_ASSIGN_OR_RETURN(const std::string authority_key, GenerateKey());
  DROVER_ASSIGN_OR_RETURN(const std::string authority_pem,
                          MakeAuthority(authority_key, common_name + " authority", from, until));
  DROVER_ASSIGN_OR_RETURN(const std::string key_pem, GenerateKey());
  DROVER_ASSIGN_OR_RETURN(const std::string request, MakeSigningRequest(key_pem, common_name));
  DROVER_ASSIGN_OR_RETURN(const std::string pem,
                          SignRequest(request, {common_name, {}, {}, {}, from, until, true},
                                      authority_key, authority_pem));
  DROVER_ASSIGN_OR_RETURN(const KeyPtr key, ParseKey(key_pem));
  DROVER_ASSIGN_OR_RETURN(const CertificatePtr certificate, ParseCertificate(pem));
  DROVER_ASSIGN_OR_RETURN(const CertificatePtr authority, ParseCertificate(authority_pem));
  DROVER_ASSIGN_OR_RETURN(const std::string store,
                          WritePkcs12(key.get(), certificate.get(), authority.get(), password));
  return KeyStore{store, pem + key_pem};
}

}  // namespace drover::crypto
