#include "common/base/secret_names.h"
#include <algorithm>
#include <array>

#include "absl/strings/str_replace.h"
#include "common/base/words.h"

namespace drover {

std::string PlainKey(const std::string& key) {
  return absl::StrReplaceAll(Lower(key), {{"_", ""}, {"-", ""}, {".", ""}});
}

bool NamesSecret(const std::string& key) {
  static constexpr std::array<const char*, 9> kSecrets = {"password", "passwd",    "pass",
                                                          "secret",   "secretkey", "token",
                                                          "apikey",   "accesskey", "sastoken"};
  const std::string plain = PlainKey(key);
  return std::find(kSecrets.begin(), kSecrets.end(), plain) != kSecrets.end() ||
         plain.ends_with("password") || plain.ends_with("secret") || plain.ends_with("secretkey") ||
         plain.ends_with("token") || plain.ends_with("accesskey");
}

}  // namespace drover
