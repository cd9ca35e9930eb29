#include "web/bridge/connect.h"

#include <string_view>

#include "common/base/files.h"
#include "common/rpc/channel.h"
#include "common/rpc/identity_file.h"

namespace drover::web {

StatusOr<std::shared_ptr<grpc::Channel>> Connect(const std::string& address,
                                                 const std::string& certificate_path) {
  constexpr std::string_view kUnix = "unix://";
  if (address.starts_with(kUnix)) return rpc::MakeUnixChannel(address.substr(kUnix.size()));
  const StatusOr<std::string> pem = ReadFile(certificate_path);
  if (!pem.ok()) {
    return Annotate(pem.status(),
                    "drover-web needs its own certificate; create one with drover "
                    "operator create (docs/how-to/web-server.md)");
  }
  const StatusOr<rpc::IdentityFile> file = rpc::ParseIdentityFile(*pem);
  if (!file.ok()) return Annotate(file.status(), certificate_path);
  return rpc::MakeTlsChannel(address, file->identity);
}

}  // namespace drover::web
