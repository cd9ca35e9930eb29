#include "controller/cli/local/access_change.h"

#include <algorithm>

#include "controller/cli/local/mode.h"
#include "controller/cli/local/project.h"
#include "controller/cli/local/registry.h"

namespace drover::cli::local {
namespace {

bool IsOfCommand(Session& session, const v1::Rollout& rollout) {
  return session.local() != nullptr && session.local()->cluster == rollout.cluster();
}

StatusOr<ClusterFile> FileOfCommand(Session& session) {
  DROVER_ASSIGN_OR_RETURN(const auto registered, RegisteredClusters(session));
  const auto file = std::ranges::find(registered, session.local()->cluster, &ClusterFile::name);
  if (file != registered.end()) return *file;
  return NotFound("cluster " + session.local()->cluster + " is no longer registered");
}

}  // namespace

bool CanSupplyLogin(Session& session, const v1::Rollout& rollout) {
  return IsOfCommand(session, rollout) &&
         std::ranges::any_of(rollout.checks(), &v1::CheckResult::needs_login) &&
         (session.env().CanAsk() || !session.options().password_file.empty());
}

bool RefusesLogin(Session& session, const v1::Rollout& rollout) {
  return IsOfCommand(session, rollout) &&
         (rollout.changes_security() || rollout.repair() ||
          rollout.kind() == v1::ROLLOUT_KIND_ROLLBACK) &&
         !LoginRefusal(session, rollout.cluster()).value_or(AccessError()).text.empty();
}

Status SupplyLogin(Session& session) {
  DROVER_ASSIGN_OR_RETURN(const ClusterFile file, FileOfCommand(session));
  return AskForLogin(session, file);
}

void FollowSecurityChange(Session& session, const v1::Rollout& rollout) {
  if (!IsOfCommand(session, rollout) || !rollout.changes_security()) return;
  // The next command with a path would do it too.
  if (const auto file = FileOfCommand(session); file.ok())
    DiscoverAgain(session, *file).IgnoreError();
}

}  // namespace drover::cli::local
