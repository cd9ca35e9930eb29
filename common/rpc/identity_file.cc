#include "common/rpc/identity_file.h"

#include <vector>

#include "common/base/words.h"

namespace drover::rpc {
namespace {

constexpr char kAddress[] = "Address: ";
constexpr char kBegin[] = "-----BEGIN ";
constexpr char kEnd[] = "-----END ";

}  // namespace

// PEM readers pass over what stands between the blocks.
std::string FormatIdentityFile(const IdentityFile& file, const std::string& about) {
  std::string text = about + "\n";
  if (!file.address.empty()) text += kAddress + file.address + "\n";
  return text + file.identity.key + file.identity.certificate_chain + file.identity.ca;
}

StatusOr<IdentityFile> ParseIdentityFile(const std::string& text) {
  IdentityFile file;
  std::vector<std::string> certificates;
  std::string block, title;
  for (std::string line : SplitLines(text)) {
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (line.starts_with(kBegin)) {
      title = line;
      block.clear();
    }
    if (title.empty()) {
      if (line.starts_with(kAddress)) file.address = line.substr(sizeof(kAddress) - 1);
      continue;
    }
    block += line + "\n";
    if (!line.starts_with(kEnd)) continue;
    if (title.find("PRIVATE KEY") != std::string::npos) file.identity.key = block;
    if (title.find(" CERTIFICATE-") != std::string::npos) certificates.push_back(block);
    title.clear();
  }
  if (file.identity.key.empty()) return InvalidArgument("it holds no private key");
  if (certificates.size() < 2) {
    return InvalidArgument("expected two certificates in it, its own and that of the fleet's CA");
  }
  file.identity.ca = certificates.back();
  certificates.pop_back();
  for (const std::string& one : certificates) file.identity.certificate_chain += one;
  return file;
}

}  // namespace drover::rpc
