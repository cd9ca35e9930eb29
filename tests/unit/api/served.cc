#include "tests/unit/api/served.h"

#include <grpc/grpc.h>

#include <cstdlib>
#include <filesystem>
#include <thread>

#include "common/rpc/channel.h"

namespace drover::api {
namespace {

StatusOr<Caller> ByMetadata(const grpc::CallbackServerContext& context) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find("test-role");
  if (found == metadata.end()) return Unauthenticated("no role");
  const std::string word(found->second.data(), found->second.size());
  for (const Role role : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
    if (Name(role) == word) return Caller{role, "tester"};
  }
  return PermissionDenied("no such role");
}

// A controller that has had no campaign yet.
class NoCampaigns final : public driver::Campaigns {
 public:
  StatusOr<campaign::Campaign> Start(campaign::Campaign, const std::string&) override {
    return None();
  }
  StatusOr<campaign::Campaign> Ask(const std::string&, const campaign::Asked&) override {
    return None();
  }
  StatusOr<campaign::Campaign> Get(const std::string&) override { return None(); }
  StatusOr<std::vector<campaign::Campaign>> List(size_t) override {
    return std::vector<campaign::Campaign>();
  }
  driver::SubscriptionId Subscribe(const std::string&, Observer) override { return 0; }
  void Unsubscribe(driver::SubscriptionId) override {}

 private:
  static Status None() { return NotFound("there is no campaign"); }
};

// Nobody has a certificate, nobody gets one.
class NoOperators final : public fleet::OperatorAdmin {
 public:
  StatusOr<fleet::NewOperator> Create(const fleet::OperatorRequest&) override {
    return InvalidArgument("no operators here");
  }
  std::vector<store::OperatorRecord> List() override { return {}; }
  StatusOr<store::OperatorRecord> Revoke(const std::string&) override {
    return NotFound("no operators here");
  }
  Status Admit(const std::string&, const fleet::OperatorCertificate&) override {
    return PermissionDenied("no operators here");
  }
  Status AdmitPerson(const std::string&) override { return OkStatus(); }
};

}  // namespace

Served::Served(bool identify_by_metadata, TlsPort* tls) {
  // Kept for the process: tearing gRPC down after the last test object may wait 10 s for its
  // backup poller (gRPC 1.51, grpc_iomgr_shutdown).
  [[maybe_unused]] static const bool initialised = (grpc_init(), true);
  jobs::Parts parts;
  parts.coordinator = &coordinator;
  parts.agents = &agents;
  parts.fleet = &fleet;
  parts.leftovers = &leftovers;
  parts.processes = &processes;
  parts.clusters = &clusters;
  parts.rollouts = &store;
  parts.cluster_api = [this](const rollout::ClusterSpec& spec) {
    const auto own = cluster_apis.find(spec.name);
    return own == cluster_apis.end() ? cluster_api : own->second;
  };
  parts.reindex_api = [api = reindex_api](const rollout::ClusterSpec&) { return api; };
  parts.rehearsal_hosts = &rehearsal_hosts;
  parts.rehearsal_node = [node = rehearsal_node](const auto&, const auto&) { return node; };
  parts.parse_cluster_file = ParseTestFile;
  parts.write_cluster_file = WriteTestFile;
  parts.clock = &clock;
  parts.info = {"0.1.0", clock.now, 7, "controller:7441", "/var/lib/drover"};
  static NoCampaigns campaigns;
  static NoOperators nobody;
  control = std::make_unique<ControlServer>(
      parts, tls != nullptr ? tls->operators : nobody,
      ControlOptions{identify_by_metadata ? IdentifyFunction(ByMetadata) : nullptr, &campaigns,
                     [] { return std::string("drover_hosts 1\n"); }});

  std::string pattern = (std::filesystem::temp_directory_path() / "drover-api-XXXXXX").string();
  folder_ = ::mkdtemp(pattern.data());
  const std::string path = folder_ + "/control.sock";
  grpc::ServerBuilder builder;
  rpc::SetServerLimits(builder);
  builder.AddListeningPort("unix:" + path, grpc::InsecureServerCredentials());
  if (tls != nullptr) builder.AddListeningPort("127.0.0.1:0", tls->credentials, &tls->port);
  for (grpc::Service* service : control->Services()) builder.RegisterService(service);
  server_ = builder.BuildAndStart();
  channel = rpc::MakeUnixChannel(path);
}

Served::~Served() {
  cluster_api->Open();
  Shutdown();
  std::filesystem::remove_all(folder_);
}

void Served::Shutdown() {
  control->Shutdown();
  server_->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(5));
}

bool Eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

drover::control::v1::ErrorReason ReasonOf(const grpc::Status& status) {
  drover::control::v1::ErrorDetail detail;
  detail.ParseFromString(status.error_details());
  return detail.reason();
}

}  // namespace drover::api
