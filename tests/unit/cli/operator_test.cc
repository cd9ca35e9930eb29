// Operators' certificates and sign-ins on the command line.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include "common/base/files.h"
#include "common/rpc/identity_file.h"
#include "drover/control/v1/access.grpc.pb.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kLeaf[] = "-----BEGIN CERTIFICATE-----\nleaf\n-----END CERTIFICATE-----\n";
constexpr char kAuthority[] = "-----BEGIN CERTIFICATE-----\nauthority\n-----END CERTIFICATE-----\n";

class FakeAccess final : public v1::AccessService::Service {
 public:
  v1::CreateOperatorRequest asked;
  v1::CreateSignInRequest sign_in;
  std::string revoked;
  grpc::Status status;

  grpc::Status CreateOperator(grpc::ServerContext*, const v1::CreateOperatorRequest* request,
                              v1::CreateOperatorResponse* response) override {
    asked = *request;
    response->mutable_operator_()->set_name(request->name());
    response->mutable_operator_()->set_role(request->role());
    response->mutable_operator_()->mutable_certificate_ends()->set_seconds(1'800'000'000);
    response->set_certificate(kLeaf);
    response->set_authority(kAuthority);
    response->set_address("controller.example:7441");
    return status;
  }
  grpc::Status RevokeOperator(grpc::ServerContext*, const v1::RevokeOperatorRequest* request,
                              v1::RevokeOperatorResponse* response) override {
    revoked = request->name();
    response->mutable_operator_()->set_name(revoked);
    return status;
  }
  grpc::Status CreateSignIn(grpc::ServerContext*, const v1::CreateSignInRequest* request,
                            v1::CreateSignInResponse* response) override {
    sign_in = *request;
    response->set_url("http://prod.localhost:7442/#0123");
    response->set_name(request->name());
    response->set_role(v1::ROLE_OPERATOR);
    return status;
  }
};

class OperatorCliTest : public CliTest {
 protected:
  OperatorCliTest() {
    variables_["DROVER_ADDRESS"] = "unix://" + Path("access.sock");
    variables_["USER"] = "root";
    grpc::ServerBuilder builder;
    builder.AddListeningPort("unix:" + Path("access.sock"), grpc::InsecureServerCredentials());
    builder.RegisterService(&access_).RegisterService(&own_fleet_);
    server_ = builder.BuildAndStart();
  }
  ~OperatorCliTest() override { server_->Shutdown(); }

  Result Create(const std::vector<std::string>& more = {}) {
    std::vector<std::string> words = {"operator", "create", "alice", "--role",
                                      "operator", "--out",  file_};
    words.insert(words.end(), more.begin(), more.end());
    return Run(words);
  }

  const std::string file_ = Path("alice.pem");
  FakeAccess access_;
  FakeFleet own_fleet_;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(OperatorCliTest, OneFileHasAllAndTheKeyStays) {
  const Result result = Create({"--for", "30d"});
  ASSERT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_EQ(result.out, file_ + "\n");
  EXPECT_EQ(access_.asked.role(), v1::ROLE_OPERATOR);
  EXPECT_EQ(access_.asked.ttl().seconds(), 30 * 86'400);
  EXPECT_THAT(access_.asked.signing_request(), HasSubstr("BEGIN CERTIFICATE REQUEST"));
  EXPECT_THAT(access_.asked.signing_request(), Not(HasSubstr("PRIVATE KEY")));
  struct stat info {};
  ASSERT_EQ(::stat(file_.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0600U);
  const auto file = rpc::ParseIdentityFile(*ReadFile(file_));
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(file->address, "controller.example:7441");
  EXPECT_EQ(file->identity.certificate_chain, kLeaf);
  EXPECT_EQ(file->identity.ca, kAuthority);
  EXPECT_THAT(file->identity.key, HasSubstr("PRIVATE KEY"));
  EXPECT_THAT(result.err, Not(HasSubstr("BEGIN")));

  const Result again = Create();
  EXPECT_EQ(again.exit, Exit::kError);
  EXPECT_THAT(again.err, HasSubstr("--out"));
}

TEST_F(OperatorCliTest, ARefusalLeavesNoFile) {
  access_.status = {grpc::StatusCode::ALREADY_EXISTS, "alice has a certificate"};
  EXPECT_EQ(Create().exit, Exit::kError);
  EXPECT_FALSE(ReadFile(file_).ok());
  EXPECT_THAT(Run({"operator", "create", "bob", "--role", "boss", "--out", file_}).err,
              HasSubstr("expected viewer, operator or admin"));
  EXPECT_THAT(Create({"--for", "soon"}).err, HasSubstr("90d"));
  EXPECT_FALSE(ReadFile(file_).ok());
}

TEST_F(OperatorCliTest, RevokesAfterAQuestion) {
  EXPECT_EQ(Run({"operator", "revoke", "alice"}).exit, Exit::kError);
  EXPECT_EQ(access_.revoked, "");
  EXPECT_EQ(Run({"operator", "revoke", "alice", "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(access_.revoked, "alice");
}

TEST_F(OperatorCliTest, TheLinkAloneIsData) {
  const Result own = Run({"web", "login"});
  EXPECT_EQ(own.out, "http://prod.localhost:7442/#0123\n");
  EXPECT_EQ(access_.sign_in.name(), "root");
  EXPECT_EQ(access_.sign_in.role(), v1::ROLE_UNSPECIFIED);
  EXPECT_EQ(Run({"web", "login", "--as", "alice", "--role", "viewer"}).exit, Exit::kOk);
  EXPECT_EQ(access_.sign_in.name(), "alice");
  EXPECT_EQ(access_.sign_in.role(), v1::ROLE_VIEWER);
}

}  // namespace
}  // namespace drover::cli
