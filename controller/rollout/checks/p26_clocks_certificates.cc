#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "controller/model/agent_endpoint.h"
#include "controller/model/local_host.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/health/restart_together.h"

namespace drover::rollout {
namespace {

constexpr Millis kSkew{5'000};
constexpr Millis kDay{24LL * 60 * 60 * 1000};

struct SeenTimes {
  std::vector<std::string> ended, unknown;
  std::vector<Problem> soon;
  std::vector<std::string> isolating = {};  // no restarted node could connect to their nodes
};

std::string Expiry(const std::string& whose, Time ends, Time now) {
  return whose + (ends <= now ? " expired " : " expires ") + FormatTime(ends);
}

// Not after a rollout could still run: a node cannot join with a certificate that has ended.
void AddCertificate(const std::string& whose, const std::optional<Time>& ends, Time now,
                    SeenTimes* seen) {
  if (!ends) return;
  const Millis left = *ends - now;
  const std::string text = Expiry(whose, *ends, now);
  if (left < kDay) {
    if (std::ranges::count(seen->ended, text) == 0) seen->ended.push_back(text);
  } else if (left < kCertificateWarning) {
    seen->soon.push_back({text, "replace it before then"});
  }
}

// What the node reads at its next start; null if that is unknown.
const CertificateFile* NextCertificate(const CheckInput& in, const std::string& node,
                                       const std::string& layer) {
  for (const Match& match : in.matches) {
    if (match.Name() != node || match.service == nullptr || !match.service->comparison) continue;
    const std::vector<CertificateFile>& files = match.service->comparison->certificates;
    const auto found = std::ranges::find(files, layer, &CertificateFile::layer);
    if (found != files.end()) return &*found;
  }
  return nullptr;
}

// The owner may have renewed its file, and restart the node for that reason.
void AddNodeCertificate(const CheckInput& in, const std::string& whose,
                        const NodeCertificateView& running, SeenTimes* seen) {
  const Time now = in.world.at;
  const bool is_alone = in.world.cluster.nodes.size() == 1;
  const CertificateFile* next = NextCertificate(in, running.node, running.layer);
  if (next == nullptr) {
    const bool only_restarts = in.request.kind == Kind::kRestart && !in.request.HasTarget() &&
                               !in.request.KeepsContainers();
    if (!is_alone || !only_restarts || running.ends - now >= kDay)
      return AddCertificate(whose, running.ends, now, seen);
    return seen->soon.push_back(
        {Expiry(whose, running.ends, now), "replace it first, unless you have"});
  }
  AddCertificate(next->expires_at == running.ends ? whose : "the certificate in " + next->host_path,
                 next->expires_at, now, seen);
  const CertificateFile* transport = NextCertificate(in, running.node, "transport");
  if (running.ends <= now && !is_alone && in.request.strategy != Strategy::kFull &&
      transport != nullptr && transport->host_path == next->host_path)
    seen->isolating.push_back(Expiry(whose, running.ends, now));
}

// Those whose next transport certificate the running nodes would refuse.
std::vector<std::string> NodesWithNewAuthority(const CheckInput& in) {
  std::vector<std::string> names;
  if (in.world.cluster.nodes.size() < 2 || in.request.strategy == Strategy::kFull) return names;
  for (const Match& match : in.matches) {
    const CertificateFile* transport = NextCertificate(in, match.Name(), "transport");
    const CertificateFile* http = NextCertificate(in, match.Name(), "http");
    if (transport == nullptr || !transport->is_replaced) continue;
    // Of the running node, Drover sees only the issuer of its HTTP certificate.
    const auto has_other_issuer = [&](const EndpointView& endpoint) {
      return endpoint.node_name == match.Name() && !endpoint.certificate_issuer.empty() &&
             endpoint.certificate_issuer.find(transport->issuer) == std::string::npos;
    };
    if (transport->is_untrusted ||
        (http != nullptr && http->issuer == transport->issuer &&
         std::ranges::any_of(in.world.cluster.endpoints, has_other_issuer)))
      names.push_back(match.Name());
  }
  return names;
}

Finding RunP26(const CheckInput& in) {
  SeenTimes seen;
  bool secured = false;
  for (const EndpointView& endpoint : in.world.cluster.endpoints) {
    if (!UsesTls(endpoint) || !endpoint.error.empty()) continue;
    secured = true;
    if (!endpoint.certificate_ends) {
      seen.unknown.push_back("the expiry date of the certificate of " + endpoint.url +
                             " is not known");
      continue;
    }
    const bool is_named = UsesAgents(in.spec) && !endpoint.node_name.empty();
    AddNodeCertificate(in, "the certificate of " + (is_named ? endpoint.node_name : endpoint.url),
                       {endpoint.node_name, "http", *endpoint.certificate_ends}, &seen);
  }
  const auto& certificates = in.world.inspection.certificates;
  for (const NodeCertificateView& one : certificates.value_or(std::vector<NodeCertificateView>()))
    AddNodeCertificate(in, "the " + one.layer + " certificate of " + one.node, one, &seen);
  if (const std::optional<Time>& ends = in.world.client_certificate_ends;
      ends && *ends - in.world.at < kCertificateWarning) {
    const std::string text = Expiry(in.spec.tls.client_certificate, *ends, in.world.at);
    if (*ends - in.world.at < kDay)
      return Block(text, "Drover would lose its access; " + HowToRenewAccess(in.spec));
    seen.soon.push_back({text, HowToRenewAccess(in.spec)});
  }
  if (const std::vector<std::string> names = NodesWithNewAuthority(in); !names.empty()) {
    return Block(
        "the running nodes do not trust the CA of the new certificate of " + Join(names) +
            ", so a restarted node could not join them",
        "choose one:\n1. Without downtime: put the old certificates back, add the new CA to each "
        "node's file of trusted CAs, and restart. Then install the new certificates, and restart "
        "again\n2. Or " +
            HowToRestartTogether(in.spec) +
            (in.spec.tls.client_certificate.empty()
                 ? ""
                 : "\nThe admin certificate needs the new CA too; " + HowToRenewAccess(in.spec)));
  }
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
    return Block(Join(seen.ended),
                 "replace the certificate first: a node that restarts with it cannot join. If you "
                 "have: --waive P26 --reason TEXT");
  }
  if (!seen.isolating.empty()) {
    return Block(Join(seen.isolating) + ", so a restarted node could not join the others",
                 "the files are renewed; " + HowToRestartTogether(in.spec));
  }
  if (!seen.soon.empty()) return WarnOf(seen.soon);
  if (!seen.unknown.empty())
    return NotChecked(Join(seen.unknown), "check it with openssl s_client");
  if (certificates)
    return Pass("clocks are in sync, and all node certificates are valid for at least 30 days");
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
