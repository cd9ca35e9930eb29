#include "controller/driver/service_api.h"

#include <utility>

#include "controller/rollout/planning/services.h"

namespace drover::driver {
namespace {

using opensearch::SettingChanges;
using rollout::RepositoryView;
using rollout::SnapshotView;

constexpr char kAddressMark[] = "{address}";

class ServiceApi final : public opensearch::ClusterApi {
 public:
  ServiceApi(rollout::ClusterSpec spec, fleet::Agents& agents, AddressOf address_of, AskUrls ask)
      : spec_(std::move(spec)),
        agents_(agents),
        address_of_(std::move(address_of)),
        ask_(std::move(ask)) {}

  StatusOr<rollout::ClusterObservation> Observe() override {
    std::vector<std::string> urls;
    if (!spec_.service->url.empty()) {
      for (const rollout::MemberSpec& member : spec_.members) {
        urls.push_back(Reachable(member.host, rollout::AddressOn(*spec_.service, member.host)));
      }
    }
    return rollout::ObserveService(spec_, agents_.Hosts(), ask_(spec_, urls));
  }
  StatusOr<std::vector<rollout::NodeView>> Nodes() override {
    return rollout::ObserveService(spec_, agents_.Hosts(), {}).nodes;
  }
  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition&, Millis,
                                            const std::vector<std::string>&) override {
    DROVER_ASSIGN_OR_RETURN(const rollout::ClusterObservation seen, Observe());
    return seen.health;
  }
  Status AskMember(const std::string& host, const std::string& url) override {
    const std::string why_not = ask_(spec_, {Reachable(host, url)}).front();
    return why_not.empty() ? OkStatus() : Unavailable(why_not);
  }

  Status PutSettings(const SettingChanges&, const SettingChanges&) override { return HasNone(); }
  StatusOr<std::vector<std::string>> ClearArchivedSettings() override { return HasNone(); }
  Status Flush() override { return HasNone(); }
  Status AddVotingExclusions(const std::vector<std::string>&) override { return HasNone(); }
  Status ClearVotingExclusions() override { return HasNone(); }
  Status RetryFailedShards() override { return HasNone(); }
  StatusOr<rollout::AllocationExplanation> ExplainAllocation() override {
    return rollout::AllocationExplanation();
  }
  StatusOr<RepositoryView> GetRepository(const std::string&) override { return HasNone(); }
  Status RegisterRepository(const rollout::RepositorySpec&) override { return HasNone(); }
  StatusOr<std::vector<RepositoryView>> ListRepositories() override { return HasNone(); }
  Status DeleteRepository(const std::string&) override { return HasNone(); }
  Status CleanUpRepository(const std::string&) override { return HasNone(); }
  StatusOr<RepositoryView> VerifyRepository(const std::string&) override { return HasNone(); }
  Status BeginSnapshot(const std::string&, const std::string&) override { return HasNone(); }
  StatusOr<SnapshotView> GetSnapshot(const std::string&, const std::string&) override {
    return HasNone();
  }
  StatusOr<std::vector<SnapshotView>> ListSnapshots(const std::string&) override {
    return HasNone();
  }
  Status DeleteSnapshot(const std::string&, const std::string&) override { return HasNone(); }
  Status BeginRestore(const rollout::RestorePlan&, bool) override { return HasNone(); }
  StatusOr<opensearch::RestoreProgress> LookAtRestore(const std::vector<std::string>&) override {
    return HasNone();
  }
  StatusOr<uint64_t> CountDocuments(const std::string&) override { return HasNone(); }
  Status DeleteIndex(const std::string&) override { return HasNone(); }
  Status StopSnapshotPolicy(const std::string&) override { return HasNone(); }
  Status StartSnapshotPolicy(const std::string&) override { return HasNone(); }

 private:
  // An agent's address is known while it is connected; without one the address is no address.
  std::string Reachable(const std::string& host, std::string url) const {
    const size_t at = url.find(kAddressMark);
    if (at == std::string::npos) return url;
    std::string address = address_of_(host);
    if (address.find(':') != std::string::npos) address = "[" + address + "]";
    return url.replace(at, sizeof(kAddressMark) - 1, address);
  }

  Status HasNone() const {
    return FailedPrecondition(spec_.name +
                              " is a service (kind: service in its file): it has no settings, "
                              "indexes or snapshots. Name an OpenSearch cluster for this");
  }

  const rollout::ClusterSpec spec_;
  fleet::Agents& agents_;
  const AddressOf address_of_;
  const AskUrls ask_;
};

}  // namespace

opensearch::ClusterApiFactory WithServices(opensearch::ClusterApiFactory clusters,
                                           fleet::Agents& agents, AddressOf address_of,
                                           AskUrls ask) {
  return
      [clusters = std::move(clusters), &agents, address_of = std::move(address_of),
       ask = std::move(ask)](
          const rollout::ClusterSpec& spec) -> StatusOr<std::shared_ptr<opensearch::ClusterApi>> {
        if (!spec.service) return clusters(spec);
        return std::make_shared<ServiceApi>(spec, agents, address_of, ask);
      };
}

}  // namespace drover::driver
