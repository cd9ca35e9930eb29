#include "controller/rollout/trial/access_change.h"

#include "controller/model/agent_endpoint.h"
#include "controller/model/local_host.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/planning/health/restart_together.h"

namespace drover::rollout {
namespace {

std::string HowToAddLogin(const ClusterSpec& spec) {
  return IsOnLocalHost(spec) ? "run the command in a terminal, or add --user USER --password-file "
                               "FILE; omit --detach"
                             : "set auth.username and auth.password_file in the cluster file, "
                               "apply it, and try again";
}

std::string HowToFollowScheme(const ClusterSpec& spec, bool tls) {
  if (tls) return "set tls.ca in the cluster file, apply it, and try again";
  return "change the endpoints in the cluster file to HTTP and apply it, then " +
         HowToRestartTogether(spec);
}

std::string HowToChangeImageAgain(const Plan& plan, const PlannedMember& node) {
  const PlanRequest& request = plan.request;
  if (request.from_files)
    return "name " + node.to_image + " there again: " + printed::UpgradeFromFiles(plan.spec.name);
  if (!plan.ChangesVersion()) return "run: " + RestartCommand(plan.spec, node.to_image);
  if (!request.final_version.empty()) return "run this upgrade again";
  return "run: " + printed::Upgrade(plan.spec.name, plan.Target(), request.image);
}

// Without an agent, a proxy may end TLS. The plans of earlier releases say nothing about it.
bool ChangesScheme(const Plan& plan, const NodeAccess& before, const NodeAccess& next) {
  return UsesAgents(plan.spec) && next.security != Security::kUnknown &&
         (before.tls || before.security != Security::kUnknown) && before.tls != next.tls;
}

std::string DescribeAccessChange(Security change, bool tls) {
  if (change == Security::kOn) return "has security, and the running one has none";
  if (change == Security::kOff) return "has no security, unlike the running one";
  return tls ? "answers by HTTPS instead of HTTP" : "answers by HTTP instead of HTTPS";
}

}  // namespace

Security SecurityChange(const Plan& plan, const PlannedMember& node, const NodeAccess& next) {
  NodeAccess before = node.baseline.access;
  // A trial cannot tell whether a node with TLS also needs a login. A proxy may end TLS.
  if (before.tls && (next.tls || UsesAgents(plan.spec))) before.security = Security::kOn;
  const bool differs = before.security != Security::kUnknown && before.security != next.security;
  return differs ? next.security : Security::kUnknown;
}

std::optional<StartCheck> JudgeAccessChange(const Plan& plan, const PlannedMember& node,
                                            const NodeAccess& next) {
  const Security change = SecurityChange(plan, node, next);
  const bool changes_security = change != Security::kUnknown;
  if (!changes_security && !ChangesScheme(plan, node.baseline.access, next)) return std::nullopt;
  const bool adds = changes_security ? change == Security::kOn : next.tls;
  StartCheck check{.verdict = Verdict::kBlock,
                   .evidence = "its new container " + DescribeAccessChange(change, next.tls),
                   .has_started = true};
  const ClusterSpec& spec = plan.spec;
  // Nothing could return the node after a failure, and a new image may have lost the settings.
  if (plan.ChangesVersion() || (plan.ChangesImages() && !adds)) {
    check.remedy =
        "if the new image is the cause, correct the security settings of the node. If you "
        "have changed them, apply that first, with " +
        node.from_image + " in the Compose file: " + RestartCommand(spec) + "; then " +
        HowToChangeImageAgain(plan, node);
  } else if (changes_security && plan.observed_nodes > 1) {
    check.evidence += ", so it could not join the other nodes";
    check.remedy =
        "change the files of every node" +
        std::string(IsOnLocalHost(spec) ? ""
                                        : ", and the endpoints, tls and auth in the cluster file") +
        ". Then " + HowToRestartTogether(spec);
  } else if (next.tls != node.baseline.access.tls && !MayUseOtherScheme(spec)) {
    check.evidence += ", so the endpoints in the cluster file would not reach it";
    check.remedy = HowToFollowScheme(spec, next.tls);
  } else if (change == Security::kOn && !spec.HasCredentials()) {
    check.evidence += ", so Drover needs a login";
    check.remedy = HowToAddLogin(spec);
    check.needs_login = true;
  } else {
    return std::nullopt;
  }
  return check;
}

}  // namespace drover::rollout
