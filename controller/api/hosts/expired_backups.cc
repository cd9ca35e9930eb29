#include "controller/api/hosts/expired_backups.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "controller/driver/find_rollout.h"
#include "controller/jobs/leftovers.h"

namespace drover::api {

namespace pb = drover::control::v1;

Status FindExpiredBackups(const jobs::Parts& parts, const pb::ListExpiredBackupsRequest& request,
                          pb::ListExpiredBackupsResponse* response) {
  if (request.cluster().empty()) return InvalidArgument("the cluster's name is missing");
  if (request.keep() == 0) return InvalidArgument("keep: expected at least 1");
  pb::ListLeftoversResponse listed;
  DROVER_RETURN_IF_ERROR(jobs::ListLeftovers(parts, request.cluster(), &listed));
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          driver::LoadHistory(*parts.rollouts, request.cluster()));
  std::vector<const pb::Leftover*> backups;
  std::set<std::string> owners;
  for (const pb::Leftover& one : listed.leftovers()) {
    if (one.kind() != pb::LEFTOVER_KIND_SNAPSHOT && one.kind() != pb::LEFTOVER_KIND_COLD_COPY)
      continue;
    backups.push_back(&one);
    owners.insert(one.rollout());
  }
  const auto verdicts = history.JudgeBackups(owners, request.keep());
  for (const pb::Leftover* one : backups) {
    const rollout::BackupVerdict& verdict = verdicts.at(one->rollout());
    pb::JudgedBackup* judged = verdict.expired ? response->add_expired() : response->add_kept();
    *judged->mutable_backup() = *one;
    judged->set_reason(verdict.reason);
  }
  // What could not be listed matters only if a backup there could have expired.
  for (const rollout::Rollout& one : history.rollouts()) owners.insert(one.id.str());
  if (std::ranges::any_of(history.JudgeBackups(owners, request.keep()),
                          [](const auto& verdict) { return verdict.second.expired; })) {
    *response->mutable_unseen() = listed.unseen();
  }
  return OkStatus();
}

}  // namespace drover::api
