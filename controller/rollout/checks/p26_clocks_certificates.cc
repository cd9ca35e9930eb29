#include <optional>
#include <string>
#include <vector>

#include "controller/model/agent_endpoint.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr Millis kSkew{5'000};
constexpr Millis kDay{24LL * 60 * 60 * 1000};
constexpr Millis kSoon = 30 * kDay;

struct SeenTimes {
  std::vector<std::string> ended, unknown;
  std::vector<Problem> soon;
};

// Not after a rollout could still run: a node cannot join with a certificate that has ended.
void AddCertificate(const std::string& whose, const std::optional<Time>& ends, Time now,
                    SeenTimes* seen) {
  if (!ends) return;
  const Millis left = *ends - now;
  const std::string text = whose + " expires " + FormatTime(*ends);
  if (left < kDay) {
    seen->ended.push_back(text);
  } else if (left < kSoon) {
    seen->soon.push_back({text, "replace it before then"});
  }
}

Finding RunP26(const CheckInput& in) {
  SeenTimes seen;
  bool secured = false;
  for (const EndpointView& endpoint : in.world.cluster.endpoints) {
    if (!IsTlsEndpoint(endpoint.url) || !endpoint.error.empty()) continue;
    secured = true;
    AddCertificate("the certificate of " + (UsesAgents(in.spec) && !endpoint.node_name.empty()
                                                ? endpoint.node_name
                                                : endpoint.url),
                   endpoint.certificate_ends, in.world.at, &seen);
    if (!endpoint.certificate_ends) {
      seen.unknown.push_back("the expiry date of the certificate of " + endpoint.url +
                             " is not known");
    }
  }
  const auto& certificates = in.world.inspection.certificates;
  if (certificates) {
    for (const NodeCertificateView& certificate : *certificates) {
      AddCertificate("the " + certificate.layer + " certificate of " + certificate.node,
                     certificate.ends, in.world.at, &seen);
    }
  }
  AddCertificate(in.spec.tls.client_certificate, in.world.client_certificate_ends, in.world.at,
                 &seen);
  for (const Match& match : in.matches) {
    if (match.host == nullptr || !match.host->connected) continue;
    const Millis offset = match.host->clock_offset;
    if (offset <= kSkew && offset >= -kSkew) continue;
    seen.soon.push_back({"the clock of " + match.host->name + " is " +
                             FormatDuration(offset < Millis(0) ? -offset : offset) +
                             (offset < Millis(0) ? " behind" : " ahead"),
                         "synchronize the clocks with NTP"});
  }
  if (!seen.ended.empty()) {
    return Block(Join(seen.ended) + ": within a day",
                 "replace the certificate first: a node that restarts with it cannot join");
  }
  if (!seen.soon.empty()) return WarnOf(seen.soon);
  if (!seen.unknown.empty())
    return NotChecked(Join(seen.unknown), "check it with openssl s_client");
  if (certificates)
    return Pass(
        "clocks are in sync, and all node certificates are valid for at least 30 days; only the "
        "trial start tests their CA");
  return Pass(secured ? "clocks are in sync, and endpoint certificates are valid for at least 30 "
                        "days; checking transport certificates requires the admin certificate"
                      : "clocks are in sync; the endpoints present no certificate");
}

}  // namespace

Check P26() {
  return {.id = "P26",
          .title = "Clocks and certificate expiry",
          .asks =
              "the clock of each host, the certificates that the endpoints show, the client "
              "certificate; with an admin certificate GET _plugins/_security/api/certificates",
          .needs_cluster = false,
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP26};
}

}  // namespace drover::rollout
