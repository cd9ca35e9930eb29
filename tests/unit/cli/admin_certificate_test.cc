// What `host add` and single-host mode do with a registered cluster's admin certificate.
#include <gmock/gmock.h>

#include <filesystem>
#include <sstream>

#include "common/base/files.h"
#include "controller/cli/host_add/clusters.h"
#include "controller/cli/host_add/report.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/project.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::cli {
namespace {

using local::ClusterFile;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kDiscoveredFile[] = R"(name: shop
endpoints: {via: agents, scheme: https, port: 9200}
members: [{host: h1, project: shop, service: os}]
)";
constexpr char kValidPem[] = "-----BEGIN CERTIFICATE-----\nvalid\n";
constexpr char kExpiredPem[] = "-----BEGIN CERTIFICATE-----\nexpired\n";

// A controller with one cluster. Like the Security plugin, that cluster ignores the password of a
// request with the admin certificate.
class SecuredClusterService final : public v1::ClusterService::Service {
 public:
  grpc::Status ListClusters(grpc::ServerContext*, const v1::ListClustersRequest*,
                            v1::ListClustersResponse* response) override {
    response->add_clusters()->set_file(registered.text);
    return {};
  }
  grpc::Status ApplyCluster(grpc::ServerContext*, const v1::ApplyClusterRequest* request,
                            v1::ApplyClusterResponse*) override {
    registered = ClusterFile::Parse(request->file(), "").value();
    return {};
  }
  grpc::Status StorePassword(grpc::ServerContext*, const v1::StorePasswordRequest* request,
                             v1::StorePasswordResponse* response) override {
    folder.Write("passwords/" + request->name(), request->password());
    response->set_password_file(folder.At("passwords/" + request->name()));
    return {};
  }
  grpc::Status TryClusterAccess(grpc::ServerContext*, const v1::TryClusterAccessRequest* request,
                                v1::TryClusterAccessResponse* response) override {
    const ClusterFile file = ClusterFile::Parse(request->file(), "").value();
    if (ReadFile(file.client_certificate).value_or("") == kValidPem) {
      response->set_is_admin(true);
    } else if (requires_certificate || !file.client_certificate.empty()) {
      response->set_access_error("the TLS handshake failed");
      response->set_access_fault(v1::ACCESS_FAULT_OTHER);
    } else if (ReadFile(file.password_file).value_or("") != password) {
      response->set_access_error("answered 401");
      response->set_access_fault(v1::ACCESS_FAULT_LOGIN);
    }
    return {};
  }

  agent::TempFolder folder;
  ClusterFile registered;
  std::string password = "first";
  bool requires_certificate = false;
};

constexpr char kUnjoinedFile[] = "name: shop-new\nmembers: [{host: h1, project: new, service: os}]";
constexpr char kBothFile[] = R"(name: shop
endpoints: {via: agents, scheme: https, port: 9200}
members: [{host: h1, project: shop, service: os}, {host: h1, project: new, service: os}]
)";

class DiscoveringFleet final : public v1::FleetService::Service {
 public:
  bool has_unjoined_node = false;

  grpc::Status StreamHosts(grpc::ServerContext*, const v1::StreamHostsRequest*,
                           grpc::ServerWriter<v1::StreamHostsResponse>*) override {
    return {};
  }
  grpc::Status StreamClusters(grpc::ServerContext*, const v1::StreamClustersRequest* request,
                              grpc::ServerWriter<v1::StreamClustersResponse>* writer) override {
    v1::StreamClustersResponse found;
    const auto add = [&](const char* file, const char* error, v1::AccessFault fault) {
      v1::DiscoveredCluster* const cluster = found.add_clusters();
      cluster->set_file(file);
      cluster->set_access_error(error);
      cluster->set_access_fault(fault);
    };
    // Nodes that do not answer are grouped by their cluster.name.
    if (has_unjoined_node && std::ranges::count(request->login().containers(), "h1/shop/os") == 0) {
      add(kBothFile, "answered 401", v1::ACCESS_FAULT_LOGIN);
    } else {
      found.add_clusters()->set_file(kDiscoveredFile);
      if (has_unjoined_node) add(kUnjoinedFile, "not initialized", v1::ACCESS_FAULT_OTHER);
    }
    writer->Write(found);
    return {};
  }
};

class AdminCertificateTest : public testing::Test {
 protected:
  AdminCertificateTest() {
    std::filesystem::current_path(service_.folder.path());  // host add saves the cluster file there
    env_.out = env_.err = &output_;
    env_.variable = [](const std::string&) { return std::string(); };
    env_.size = [] { return TerminalSize{100, 30}; };
    env_.clock = &clock_;
    const std::string address = "unix://" + service_.folder.At("control.sock");
    server_ = grpc::ServerBuilder()
                  .AddListeningPort(address, grpc::InsecureServerCredentials())
                  .RegisterService(&service_)
                  .RegisterService(&fleet_)
                  .BuildAndStart();
    connection_ = Connection::Open({address, "", "", ""}).value();
    file_ = ClusterFile::Parse(kDiscoveredFile, "").value();
    file_ = file_.WithLogin("owner", Write("stored", "first")).value();
    file_ = file_
                .WithAdminCertificate(Write("admin.pem", kValidPem),
                                      Write("key.pem", "-----BEGIN PRIVATE KEY-----\n"))
                .value();
  }
  ~AdminCertificateTest() override { std::filesystem::current_path(directory_); }

  std::string Write(const std::string& name, const std::string& text) {
    service_.folder.Write(name, text);
    return service_.folder.At(name);
  }

  Status HostAdd(const AdminCertificateArgs& admin = {}) {
    Session session(env_, options_, connection_.get());
    return host_add::RegisterClusters(session, {"h1"}, {"shop", admin, true}).value().at(0).status;
  }

  const std::filesystem::path directory_ = std::filesystem::current_path();
  SecuredClusterService service_;
  DiscoveringFleet fleet_;
  ClusterFile& file_ = service_.registered;
  SystemClock clock_;
  std::ostringstream output_;
  Environment env_{};
  GlobalOptions options_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<Connection> connection_;
};

TEST_F(AdminCertificateTest, HostAddTriesAPasswordWithoutIt) {
  service_.password = "second";
  options_.password_file = Write("given", "mistyped");
  EXPECT_FALSE(HostAdd().ok());
  EXPECT_EQ(ReadFile(file_.password_file).value(), "first");
  EXPECT_THAT(output_.str(), HasSubstr("Trying the password on the nodes of shop."));
  Write("given", "second");
  EXPECT_EQ(HostAdd(), OkStatus());
  EXPECT_EQ(ReadFile(file_.password_file).value(), "second");
  EXPECT_EQ(ReadFile(file_.client_certificate).value(), kValidPem);
}

TEST_F(AdminCertificateTest, HostAddSendsItToAClusterThatRequiresOne) {
  service_.requires_certificate = true;
  EXPECT_EQ(HostAdd(), OkStatus());
}

TEST_F(AdminCertificateTest, HostAddReplacesAnExpiredOneOnlyWithOneThatWorks) {
  const std::string expired = Write("admin.pem", kExpiredPem), key = file_.client_key;
  EXPECT_THAT(Message(HostAdd()), HasSubstr("host add --cluster shop --admin-certificate FILE"));
  EXPECT_THAT(output_.str(), HasSubstr("The stored certificate of shop does not work"));
  EXPECT_THAT(Message(HostAdd({Write("new.pem", kExpiredPem), key})), HasSubstr("does not accept"));
  EXPECT_EQ(file_.client_certificate, expired);
  EXPECT_EQ(HostAdd({Write("new.pem", kValidPem), key}), OkStatus());
  EXPECT_EQ(ReadFile(file_.client_certificate).value(), kValidPem);
}

TEST_F(AdminCertificateTest, HostAddNamesANodeThatHasNotJoined) {
  file_ = file_.AsGenerated("shop").value();
  fleet_.has_unjoined_node = true;
  Session session(env_, options_, connection_.get());
  const auto results = host_add::RegisterClusters(session, {"h1"}, {"", {}, true}).value();
  ASSERT_EQ(results.size(), 1U);
  EXPECT_THAT(Message(results[0].status),
              AllOf(HasSubstr("h1/new/os has not joined cluster shop (not initialized)"),
                    HasSubstr("drover logs h1/new/os")));
}

TEST_F(AdminCertificateTest, HostAddHandlesAClusterOnceWhileANodeStarts) {
  file_ = file_.WithMembers({{"h1", "new", "os"}}).value().AsGenerated("shop").value();
  fleet_.has_unjoined_node = true;
  Session session(env_, options_, connection_.get());
  const auto results = host_add::RegisterClusters(session, {"h1"}, {"shop", {}, true}).value();
  ASSERT_EQ(results.size(), 1U);
  EXPECT_EQ(results[0].status, OkStatus());
  EXPECT_EQ(file_.members.size(), 2U);
}

TEST_F(AdminCertificateTest, HostAddSaysWhatItHasRegisteredBeforeAnError) {
  host_add::ClusterResult result;
  result.name = "shop";
  result.status = InvalidArgument("wrong certificate");
  result.change = host_add::ClusterChange::kRegister;
  Session session(env_, options_, connection_.get());
  session.Explain(host_add::RenderClusterResult(result, local::Hints(env_), session.OutView()));
  EXPECT_THAT(output_.str(),
              AllOf(HasSubstr("wrong certificate"), HasSubstr("shop is registered")));
}

TEST_F(AdminCertificateTest, ASingleHostKeepsItWhileItsFilesExist) {
  file_ = file_.AsGenerated("shop").value();
  const LocalState state{service_.folder.path()};
  const local::Mode mode{state, local::Hints(env_)};
  Session session(env_, options_, connection_.get(), &mode);
  ASSERT_EQ(local::RegisterDiscovered(session, {"shop"}, "").status(), OkStatus());
  EXPECT_EQ(file_.client_certificate, service_.folder.At("admin.pem"));
  ASSERT_TRUE(std::filesystem::remove(file_.client_key));
  ASSERT_EQ(local::RegisterDiscovered(session, {"shop"}, "").status(), OkStatus());
  EXPECT_EQ(file_.client_certificate, "");
}

}  // namespace
}  // namespace drover::cli
