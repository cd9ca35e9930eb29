#include "controller/api/snapshots/prepare_repository.h"

#include <string>
#include <utility>
#include <vector>

#include "controller/api/snapshots/snapshots.h"
#include "controller/rollout/planning/snapshots/repository_setup.h"

namespace drover::api {
namespace {

// Each is verified by every node, which takes its time where one hangs.
constexpr size_t kMostVerified = 5;

// Those that were made for one upgrade each are no place for others.
bool IsOfOneUpgrade(const std::string& name) { return name.find("-drover-") != std::string::npos; }

rollout::RepositoryView Verified(opensearch::ClusterApi& api, rollout::RepositoryView repository) {
  StatusOr<rollout::RepositoryView> verified = api.VerifyRepository(repository.name);
  if (!verified.ok()) {
    repository.verify_error = Message(verified.status());
    return repository;
  }
  repository.verified = verified->verified;
  repository.verified_node_ids = verified->verified_node_ids;
  repository.verify_error = verified->verify_error;
  return repository;
}

}  // namespace

Status PrepareRepository(const jobs::Parts& parts, bool verify,
                         const control::v1::PrepareRepositoryRequest& request,
                         control::v1::PrepareRepositoryResponse* response) {
  DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record,
                          parts.clusters->GetCluster(request.cluster()));
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec,
                          parts.parse_cluster_file(record.file, request.cluster()));
  DROVER_ASSIGN_OR_RETURN(rollout::World world, parts.coordinator->Observe(request.cluster()));
  if (!world.cluster_error.empty()) return Unavailable(world.cluster_error);
  DROVER_ASSIGN_OR_RETURN(const auto api, parts.cluster_api(spec));
  DROVER_ASSIGN_OR_RETURN(std::vector<rollout::RepositoryView> registered, api->ListRepositories());
  std::vector<rollout::RepositoryView> others;
  world.repository = {};
  world.repository.name = spec.snapshot.repository;
  for (rollout::RepositoryView& repository : registered) {
    repository.exists = true;
    if (repository.name == spec.snapshot.repository) {
      world.repository = verify ? Verified(*api, repository) : repository;
    } else if (verify && !IsOfOneUpgrade(repository.name) && others.size() < kMostVerified) {
      others.push_back(Verified(*api, repository));
    }
  }
  DROVER_ASSIGN_OR_RETURN(
      rollout::RepositorySetup setup,
      rollout::PlanRepository({request.type(), request.place()}, spec, world, others));
  // Everything else is in place.
  const auto advice = setup.files.empty() ? AdviseOnRepositoryError(parts, {spec, api},
                                                                    world.repository.verify_error)
                                          : std::nullopt;
  if (advice) {
    setup.findings = {"repository " + world.repository.name +
                      " failed verification: " + advice->problem};
    setup.next.insert(setup.next.begin(),
                      advice->command.empty() ? advice->remedy : advice->command);
  }
  for (const std::string& finding : setup.findings) response->add_findings(finding);
  for (const rollout::FileLines& file : setup.files) {
    control::v1::FileLines* const lines = response->add_files();
    lines->set_host(file.host);
    lines->set_path(file.path);
    lines->set_below(file.below);
    for (const std::string& line : file.lines) lines->add_lines(line);
  }
  for (const std::string& step : setup.next) response->add_next(step);
  response->set_ready(setup.ready);
  return OkStatus();
}

}  // namespace drover::api
