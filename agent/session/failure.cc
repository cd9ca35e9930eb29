#include "agent/session/failure.h"

namespace drover::agent {
namespace {

// gRPC gives every fault of TCP and TLS the same code; only its text tells them apart.
std::string ExplainUnavailable(const std::string& text, const std::string& address) {
  const std::string where = "the controller at " + address;
  if (text.contains(kConnectionLost)) return "lost the connection to " + where;
  if (text.contains("backend unhealthy"))
    return "none of the controllers at " + address + " leads; drover status lists all controllers";
  if (text.contains("stands by")) return where + " does not lead";
  if (text.contains("CERTIFICATE_VERIFY_FAILED") || text.contains("certificate verify failed") ||
      text.contains("Hostname Verification") || text.contains("Peer name")) {
    return where +
           " presents a certificate from another CA: it is not the controller that enrolled this "
           "host, or it was reinstalled. If it was reinstalled, create a token there (drover token "
           "create) and run drover-agent join --force --name HOST on this host";
  }
  if (text.contains("Connection refused")) {
    return "nothing listens at " + address + ": is drover-controller running there?";
  }
  if (text.contains("DNS resolution") || text.contains("Domain name not found")) {
    return "the name in " + address + " does not resolve: check this host's DNS";
  }
  if (text.contains("Socket closed") || text.contains("handshak") || text.contains("Handshake") ||
      text.contains("Connection reset")) {
    return where +
           " closed the connection. If this continues, suspect TLS: this host's certificate may "
           "have expired or be from another CA (see drover-agent status), or the clocks differ";
  }
  return where + " is not reachable";
}

}  // namespace

Failure ExplainFailure(const Status& status, const std::string& address) {
  const std::string text = Message(status);
  const std::string said = text.empty() ? "" : " (" + text + ")";
  switch (status.code()) {
    case StatusCode::kPermissionDenied:
    case StatusCode::kUnauthenticated:
      return {"the controller at " + address + " refuses this host" + said +
                  ": its certificate is revoked or is not an agent's. Check drover host ls; to "
                  "re-enroll the host, create a token (drover token create) and run drover-agent "
                  "join --force --name HOST here",
              true};
    case StatusCode::kUnimplemented:
      return {"the server at " + address +
                  " is not a Drover controller's port for agents; its default is 7441" + said,
              true};
    case StatusCode::kUnavailable:
      return {ExplainUnavailable(text, address) + said, false};
    case StatusCode::kOk:
      return {"the controller at " + address + " closed the connection", false};
    default:
      return {"the connection to the controller at " + address + " failed: " + status.ToString(),
              false};
  }
}

}  // namespace drover::agent
