#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/attention/drains.h"
#include "controller/attention/rules.h"
#include "controller/model/restart_command.h"

namespace drover::attention {
namespace {

constexpr Millis kExpiryWarning = std::chrono::days(14);
// Replacing the CA means enrolling every host again.
constexpr Millis kCaExpiryWarning = std::chrono::days(180);
// An operator certificate with this lifetime or less is meant to expire.
constexpr Millis kTemporaryAccess = std::chrono::days(1);
constexpr Millis kNotifierSilence = std::chrono::minutes(2);
// Allows for two retries.
constexpr Millis kDeliveryGrace = std::chrono::minutes(1);

pb::AttentionItem& AddCertificate(const std::string& owner, Time expires, Time now,
                                  const std::string& advice, const std::string& command,
                                  Result* result) {
  const bool expired = expires <= now;
  const std::string summary = "the certificate of " + owner +
                              (expired ? " expired on " : " expires on ") +
                              FormatTime(expires).substr(0, 10);
  auto& item = AddItem(pb::ATTENTION_KIND_CERTIFICATE_EXPIRING, pb::SEVERITY_WARNING,
                       {"certificate " + owner, summary, advice, command},
                       expired ? expires : Time(), result);
  item.set_name(owner);
  return item;
}

// Host → "rollout 7f3c9a1e of logs has stopped os-2 there".
std::map<std::string, std::string> NodesDownByHost(const State& state) {
  std::map<std::string, std::string> down;
  for (const auto& [name, cluster] : state.clusters) {
    for (const pb::Rollout& rollout : cluster.rollouts) {
      for (const pb::MemberProgress& node : rollout.members()) {
        const bool is_back =
            rollout.returned_to_service() && node.version() == rollout.from_version();
        if (rollout.has_ended_at() || !IsDown(node) || is_back) continue;
        down[node.member().host()] = "rollout " + rollout.id() + " of " + name + " has stopped " +
                                     node.member().name() + " there";
      }
    }
  }
  return down;
}

// Host → a line for each running rollout that has lost it.
std::map<std::string, std::string> AdviceByLostHost(const State& state) {
  std::map<std::string, std::string> lines;
  for (const auto& [name, cluster] : state.clusters) {
    for (const auto& [host, advice] : cluster.lost_hosts) {
      if (!advice.empty()) lines[host] += "\n" + advice.substr(1);
    }
  }
  return lines;
}

void AddHost(const State& state, const Host& host, bool in_maintenance,
             const std::string& node_down, const std::string& advice, Result* result) {
  if (host.certificate_expires - state.now < kExpiryWarning) {
    AddCertificate("host " + host.name, host.certificate_expires, state.now,
                   "a connected agent renews it; once it has expired, re-enroll the host",
                   "drover host show " + host.name, result)
        .set_host(host.name);
  }
  const bool is_expected = (host.cordoned && node_down.empty()) || in_maintenance;
  const bool is_silent = host.connected && state.silent_hosts.contains(host.name);
  if (is_expected || (host.connected && host.engine_error.empty() && !is_silent)) return;
  ItemText text{"host " + host.name, "the Docker Engine of " + host.name + " is unreachable",
                host.engine_error + "\nIf it is stopped, run there: sudo systemctl start docker",
                "drover host show " + host.name};
  if (host.connected && !is_silent) {
    AddItem(pb::ATTENTION_KIND_HOST_ENGINE_DOWN, pb::SEVERITY_WARNING, text, Time(), result)
        .set_host(host.name);
    return;
  }
  text.summary =
      "the agent of " + host.name + (is_silent ? " does not answer" : " is disconnected");
  text.reason = node_down.empty()
                    ? "check drover-agent on the host, or cordon the host during maintenance"
                    : node_down + "; check the host and its drover-agent";
  text.reason += advice;
  const Time since = is_silent ? state.silent_hosts.at(host.name) : host.last_seen;
  const bool confirmed = state.now - std::max(since, state.started_at) >= kReconnectGrace;
  AddItem(pb::ATTENTION_KIND_HOST_DISCONNECTED,
          confirmed ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN, text, since, result)
      .set_host(host.name);
}

void AddHosts(const State& state, Result* result) {
  const int first = result->list.items_size();
  const DrainsByHost drains = DrainsOf(state);
  const auto nodes_down = NodesDownByHost(state), advice = AdviceByLostHost(state);
  const auto text_of = [](const auto& texts, const Host& host) {
    return texts.contains(host.name) ? texts.at(host.name) : "";
  };
  for (const Host& host : state.hosts) {
    const auto drain = drains.find(host.name);
    AddHost(state, host, drain != drains.end() && drain->second.state() <= pb::DRAIN_STATE_ACTION,
            text_of(nodes_down, host), text_of(advice, host), result);
  }
  if (first == result->list.items_size()) return;
  std::map<std::string, std::set<std::string>> clusters_on;
  for (const auto& [name, cluster] : state.clusters) {
    for (const auto& member : cluster.spec.members) clusters_on[member.host].insert(name);
  }
  for (int i = first; i < result->list.items_size(); ++i) {
    pb::AttentionItem& item = *result->list.mutable_items(i);
    for (const std::string& name : clusters_on[item.host()]) item.add_related_clusters(name);
  }
}

void AddOperator(const State& state, const Operator& holder, Result* result) {
  const Millis lifetime = holder.expires - holder.issued;
  const Millis left = holder.expires - state.now;
  if (lifetime <= kTemporaryAccess && !state.notifiers.contains(holder.name)) return;
  if (left >= std::min(kExpiryWarning, lifetime / 4) || left < -kExpiryWarning) return;
  const std::string key = "certificate " + holder.name + " " + FormatTime(holder.expires);
  if (state.closed.contains(key)) return;
  auto& item = AddCertificate("operator " + holder.name, holder.expires, state.now,
                              "revoke it, and create a new one if it is still needed",
                              "drover operator ls", result);
  AllowDismissal(key, &item, result);
}

void AddNotifier(const State& state, const std::string& name, const Notifier& notifier,
                 std::set<std::string>* targets, Result* result) {
  const Time heard = notifier.reported_at.value_or(state.started_at);
  const bool silent = notifier.locked_out || state.now - heard >= kNotifierSilence;
  if (silent || !notifier.reported_at) {
    const ItemText text{"notifier " + name,
                        "drover-web (" + name +
                            (silent ? ") is not sending notifications" : ") has not reported yet"),
                        notifier.locked_out ? "its certificate was revoked or has expired"
                                            : "it is stopped or cannot reach the controller",
                        "systemctl status drover-web"};
    auto& item =
        AddItem(pb::ATTENTION_KIND_NOTIFIER_SILENT,
                silent ? pb::SEVERITY_CRITICAL : pb::SEVERITY_UNKNOWN, text, heard, result);
    item.set_name(name);
    item.set_dismissible(true);
    return;
  }
  for (const pb::NotifierTarget& target : notifier.report.targets()) {
    if (target.problem().empty() || !targets->insert(target.name()).second) continue;
    const Time since = ToTime(target.failing_since());
    const ItemText text{"target " + target.name(),
                        "notifications to " + target.name() + " are failing", target.problem(),
                        "drover-web --test-notify " + target.name()};
    AddItem(pb::ATTENTION_KIND_NOTIFIER_FAILING,
            state.now - since >= kDeliveryGrace ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN, text,
            since, result)
        .set_name(target.name());
  }
}

void AddStandby(const State& state, const pb::ControllerStatus& standby, Result* result) {
  const std::string& name = standby.address();
  ItemText text{"controller " + name, "the standby " + name + " cannot lead", standby.problem(),
                ""};
  if (standby.state() == pb::CONTROLLER_STATE_LEADS) {
    text.summary = "the leader " + name + " failed its self-check";
    text.reason += "; fix that, or hand over to a standby";
  }
  if (!standby.problem().empty()) {
    AddItem(pb::ATTENTION_KIND_CONTROLLER_STANDBY, pb::SEVERITY_WARNING, text, Time(), result)
        .set_name(name);
  }
  const Time seen = ToTime(standby.last_seen());
  const std::string key = text.subject + " " + FormatTime(seen);
  if (standby.state() != pb::CONTROLLER_STATE_ABSENT || state.closed.contains(key)) return;
  text.summary = "the standby " + name + " is absent";
  text.reason = "it is stopped or cannot reach the database; check drover-controller there";
  const bool confirmed = state.now - std::max(seen, state.started_at) >= kReconnectGrace;
  auto& item = AddItem(pb::ATTENTION_KIND_CONTROLLER_STANDBY,
                       confirmed ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN, text, seen, result);
  item.set_name(name);
  AllowDismissal(key, &item, result);
}

}  // namespace

void AddOwnAccess(const State& state, const Cluster& cluster, const Sample& sample,
                  Result* result) {
  const std::string& name = cluster.spec.name;
  const std::string command =
      rollout::IsOnLocalHost(cluster.spec) ? "" : printed::UpdateCluster(name);
  if (sample.client_certificate_ends) {
    AddCertificate("the admin of " + name, *sample.client_certificate_ends, state.now,
                   "Drover has no access without it; renew " +
                       (command.empty() ? cluster.spec.tls.client_certificate
                                        : "it, and give Drover the new files"),
                   command, result)
        .add_clusters(name);
  }
  if (sample.certificate_is_not_admin) {
    const ItemText text{
        "cluster " + name + " admin certificate",
        name + " does not accept the stored certificate as an admin certificate",
        "a rollback from the snapshot needs one that is in plugins.security.authcz.admin_dn",
        command};
    AddItem(pb::ATTENTION_KIND_CLUSTER_CERTIFICATE_NOT_ADMIN, pb::SEVERITY_WARNING, text, Time(),
            result)
        .add_clusters(name);
  }
  if (!sample.refuses_password) return;
  const ItemText text{"cluster " + name + " password",
                      name + " refuses the stored password of " + cluster.spec.auth.username,
                      "only the admin certificate still gives Drover access", command};
  AddItem(pb::ATTENTION_KIND_CLUSTER_PASSWORD_REFUSED, pb::SEVERITY_WARNING, text, Time(), result)
      .add_clusters(name);
}

void AddInfrastructureItems(const State& state, Result* result) {
  AddHosts(state, result);
  for (const Operator& holder : state.operators) AddOperator(state, holder, result);
  if (state.ca_expires && *state.ca_expires - state.now < kCaExpiryWarning) {
    AddCertificate("the CA", *state.ca_expires, state.now,
                   "set up a new controller and re-enroll the hosts", "", result)
        .set_subject("certificate CA");
  }
  for (const auto& [name, cluster] : state.clusters) {
    if (!cluster.sample || !cluster.sample->expiring_certificate) continue;
    const pb::NodeCertificate& certificate = *cluster.sample->expiring_certificate;
    AddCertificate("node " + certificate.node() + " in " + name, ToTime(certificate.expires_at()),
                   state.now, "renew its files, and then restart it",
                   rollout::RestartCommand(cluster.spec), result)
        .add_clusters(name);
  }
  std::set<std::string> targets;
  for (const auto& [name, notifier] : state.notifiers)
    AddNotifier(state, name, notifier, &targets, result);
  for (const auto& standby : state.controllers) AddStandby(state, standby, result);
  if (!state.controller_problem.empty()) {
    AddItem(pb::ATTENTION_KIND_CONTROLLER_LIMITED, pb::SEVERITY_CRITICAL,
            {"controller capacity",
             state.database_failing ? "the controller cannot write to its database"
                                    : "the controller cannot serve all agents",
             state.controller_problem, ""},
            Time(), result);
  }
}

}  // namespace drover::attention
