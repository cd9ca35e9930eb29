#include "agent/compose/trial/trial_access.h"

namespace drover::agent {

v1::HttpAccess ProbeHttpAccess(Engine* engine, const std::string& container, uint32_t port) {
  // The container has no network, so the request comes from within. OpenSearch's own scripts need
  // bash. Only the Security plugin handles that path, and a TLS server closes the connection.
  constexpr char kScript[] = R"(
    exec 3<>"/dev/tcp/127.0.0.1/$1" || exit 1
    printf 'GET /_plugins/_security/health HTTP/1.0\r\n\r\n' >&3
    IFS= read -r -d '' -t 10 answer <&3
    [[ $? -gt 128 && -z $answer ]] && exit 1
    case $answer in
      HTTP/*'"status":"UP"'* | HTTP/*'"status":"DOWN"'*) exit 12 ;;
      HTTP/*) exit 11 ;;
      *) exit 13 ;;
    esac)";
  constexpr int kFirstCode = 10;  // plus the v1::HttpAccess
  const StatusOr<int> code =
      engine->RunInContainer(container, {"bash", "-c", kScript, "bash", std::to_string(port)},
                             {std::chrono::steady_clock::now() + std::chrono::seconds(15)});
  const int access = code.value_or(0) - kFirstCode;
  return v1::HttpAccess_IsValid(access) ? static_cast<v1::HttpAccess>(access)
                                        : v1::HTTP_ACCESS_UNSPECIFIED;
}

}  // namespace drover::agent
