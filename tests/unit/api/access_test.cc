// Operators with certificates, over real TLS, and the sign-ins of people at the page.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/crypto/renewal.h"
#include "common/rpc/channel.h"
#include "common/rpc/identity_file.h"
#include "controller/fleet/operators.h"
#include "drover/control/v1/access.grpc.pb.h"
#include "drover/control/v1/fleet.grpc.pb.h"
#include "tests/support/memory_store.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/api/served.h"
#include "web/bridge/renewal.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr Millis kHour{3'600'000};

// TLS looks at the machine's time, so that a test can only move what the controller takes for it.
class MovedClock final : public Clock {
 public:
  Time Now() override { return system_.Now() + Millis(moved.load()); }
  std::atomic<int64_t> moved = 0;

 private:
  SystemClock system_;
};

struct Answer {
  grpc::Status status;
  pb::GetCallerResponse caller;
};

class AccessTest : public ::testing::Test {
 protected:
  AccessTest()
      : authority_(*fleet::Authority::Open({folder_.File("ca"), "test-fleet", {}, {}}, clock_)),
        operators_(*fleet::Operators::Make(*authority_, store_, clock_, {"web"})),
        tls_{*operators_, rpc::MakeServerCredentials(authority_->server_files(), Millis(1000))},
        served_(false, &tls_) {}

  // Asks over the socket, as the owner of the machine does.
  pb::AccessService::Stub& Admin() { return *admin_; }

  rpc::Identity Make(const std::string& name, pb::Role role, Millis ttl = Millis(0)) {
    const std::string key = *crypto::GenerateKey();
    pb::CreateOperatorRequest request;
    request.set_name(name);
    request.set_role(role);
    request.set_signing_request(*crypto::MakeSigningRequest(key, "anybody"));
    if (ttl != Millis(0)) request.mutable_ttl()->set_seconds(ttl.count() / 1000);
    grpc::ClientContext context;
    pb::CreateOperatorResponse made;
    const grpc::Status status = Admin().CreateOperator(&context, request, &made);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return {made.authority(), key, made.certificate()};
  }

  std::shared_ptr<grpc::Channel> Channel(const rpc::Identity& identity) const {
    return rpc::MakeTlsChannel("127.0.0.1:" + std::to_string(tls_.port), identity);
  }

  static Answer Ask(const std::shared_ptr<grpc::Channel>& channel, const std::string& as = "") {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
    if (!as.empty()) context.AddMetadata("drover-as", as);
    Answer answer;
    answer.status = pb::AccessService::NewStub(channel)->GetCaller(&context, {}, &answer.caller);
    return answer;
  }

  grpc::Status Revoke(const std::string& name) {
    pb::RevokeOperatorRequest request;
    request.set_name(name);
    grpc::ClientContext context;
    pb::RevokeOperatorResponse answer;
    return Admin().RevokeOperator(&context, request, &answer);
  }

  drover::testing::TempFolder folder_;
  MovedClock clock_;
  drover::testing::MemoryStore store_;
  std::unique_ptr<fleet::Authority> authority_;
  std::unique_ptr<fleet::Operators> operators_;
  TlsPort tls_;
  Served served_;
  std::unique_ptr<pb::AccessService::Stub> admin_ = pb::AccessService::NewStub(served_.channel);
};

TEST_F(AccessTest, ACertificateGivesItsRole) {
  const Answer answer = Ask(Channel(Make("alice", pb::ROLE_OPERATOR)));
  ASSERT_TRUE(answer.status.ok()) << answer.status.error_message();
  EXPECT_EQ(answer.caller.name(), "alice");
  EXPECT_EQ(answer.caller.role(), pb::ROLE_OPERATOR);
  EXPECT_EQ(answer.caller.fleet(), "test-fleet");
  EXPECT_THAT(answer.caller.calls(), Contains("RolloutService/StartRollout"));
  EXPECT_THAT(answer.caller.calls(), Not(Contains("AccessService/CreateOperator")));
}

TEST_F(AccessTest, ARevokedOneIsRefusedAndItsStreamsEnd) {
  const auto channel = Channel(Make("alice", pb::ROLE_VIEWER));
  ASSERT_TRUE(Ask(channel).status.ok());
  grpc::ClientContext context;
  const auto stub = pb::FleetService::NewStub(channel);
  const auto watch = stub->WatchHosts(&context, {});
  ASSERT_TRUE(Eventually([&] { return served_.fleet.Observers() == 1; }));
  ASSERT_TRUE(Revoke("alice").ok());
  pb::WatchHostsResponse seen;
  while (watch->Read(&seen)) {
  }
  EXPECT_EQ(watch->Finish().error_code(), grpc::StatusCode::PERMISSION_DENIED);
  const grpc::Status refused = Ask(channel).status;
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(refused.error_message(), HasSubstr("drover operator create alice"));
  EXPECT_EQ(served_.coordinator.appended.back().kind, "operator.revoked");
}

TEST_F(AccessTest, OnlyTheNewestCertificateOfANameIsGood) {
  const auto old = Channel(Make("alice", pb::ROLE_ADMIN));
  ASSERT_TRUE(Revoke("alice").ok());
  const auto now = Channel(Make("alice", pb::ROLE_VIEWER));
  EXPECT_EQ(Ask(old).status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(Ask(now).caller.role(), pb::ROLE_VIEWER);
}

TEST_F(AccessTest, OneThatEndsIsRefusedOnAConnectionThatStands) {
  const auto channel = Channel(Make("alice", pb::ROLE_ADMIN, kHour));
  ASSERT_TRUE(Ask(channel).status.ok());
  clock_.moved = (2 * kHour).count();
  const grpc::Status refused = Ask(channel).status;
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(refused.error_message(), HasSubstr("expired at"));
}

// The handshake fails: no call is ever heard.
TEST_F(AccessTest, OneThatEndedIsNotLetIn) {
  clock_.moved = (-5 * kHour).count();
  const rpc::Identity ended = Make("alice", pb::ROLE_ADMIN, kHour);
  clock_.moved = 0;
  EXPECT_EQ(Ask(Channel(ended)).status.error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(AccessTest, AnotherFleetsIsNotLetIn) {
  const auto foreign =
      *fleet::Authority::Open({folder_.File("other"), "test-fleet", {}, {}}, clock_);
  const std::string key = *crypto::GenerateKey();
  const auto issued = *foreign->IssueOperator(*crypto::MakeSigningRequest(key, "x"),
                                              fleet::Role::kAdmin, "alice", kHour);
  Make("alice", pb::ROLE_ADMIN);
  const rpc::Identity identity{authority_->certificate(), key, issued.chain};
  EXPECT_EQ(Ask(Channel(identity)).status.error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(AccessTest, WhoShowsNoneOrAnAgentsIsNobody) {
  const rpc::Identity none{authority_->certificate(), "", ""};
  EXPECT_EQ(Ask(Channel(none)).status.error_code(), grpc::StatusCode::UNAUTHENTICATED);
  const std::string key = *crypto::GenerateKey();
  const auto agent =
      *authority_->IssueAgent(*crypto::MakeSigningRequest(key, "x"), HostId("0a"), "h1");
  const rpc::Identity identity{authority_->certificate(), key, agent.chain};
  EXPECT_EQ(Ask(Channel(identity)).status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
}

TEST_F(AccessTest, AGoodNameIsNotGivenTwice) {
  Make("alice", pb::ROLE_VIEWER);
  pb::CreateOperatorRequest request;
  request.set_name("alice");
  request.set_role(pb::ROLE_VIEWER);
  request.set_signing_request(*crypto::MakeSigningRequest(*crypto::GenerateKey(), "x"));
  pb::CreateOperatorResponse made;
  {
    grpc::ClientContext context;
    EXPECT_EQ(Admin().CreateOperator(&context, request, &made).error_code(),
              grpc::StatusCode::ALREADY_EXISTS);
  }
  request.set_name("../alice");
  grpc::ClientContext context;
  EXPECT_EQ(Admin().CreateOperator(&context, request, &made).error_code(),
            grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(AccessTest, ThePageAsksForPeopleUpToItsOwnRole) {
  const auto web = Channel(Make("web", pb::ROLE_OPERATOR));
  const Answer alice = Ask(web, "viewer/alice");
  ASSERT_TRUE(alice.status.ok()) << alice.status.error_message();
  EXPECT_EQ(alice.caller.name(), "alice");
  EXPECT_EQ(alice.caller.role(), pb::ROLE_VIEWER);
  EXPECT_EQ(Ask(web, "admin/alice").status.error_code(), grpc::StatusCode::PERMISSION_DENIED);

  served_.fleet.Put({TestHost("h1"), false, {}, {}});
  pb::CordonHostRequest cordon;
  cordon.set_host("h1");
  grpc::ClientContext context;
  context.AddMetadata("drover-as", "operator/alice");
  pb::CordonHostResponse cordoned;
  ASSERT_TRUE(pb::FleetService::NewStub(web)->CordonHost(&context, cordon, &cordoned).ok());
  EXPECT_EQ(served_.coordinator.appended.back().fields.at("by"), "alice by web");

  Make("bob", pb::ROLE_OPERATOR);
  ASSERT_TRUE(Revoke("bob").ok());
  EXPECT_EQ(Ask(web, "viewer/bob").status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
}

class SignInTest : public AccessTest {
 protected:
  SignInTest() : web_(pb::AccessService::NewStub(Channel(Make("web", pb::ROLE_OPERATOR)))) {}

  grpc::Status Announce(const std::string& url) {
    pb::AnnouncePageRequest request;
    request.set_url(url);
    grpc::ClientContext context;
    pb::AnnouncePageResponse answer;
    return web_->AnnouncePage(&context, request, &answer);
  }
  // The code in the link, or nothing and `status_`.
  std::string Link(const std::string& name, pb::Role role = pb::ROLE_UNSPECIFIED) {
    pb::CreateSignInRequest request;
    request.set_name(name);
    request.set_role(role);
    grpc::ClientContext context;
    pb::CreateSignInResponse made;
    status_ = Admin().CreateSignIn(&context, request, &made);
    EXPECT_THAT(made.url(), StartsWith(status_.ok() ? "http://test.localhost:7442/#" : ""));
    return made.url().substr(made.url().find('#') + 1);
  }
  StatusOr<pb::RedeemSignInResponse> Redeem(const std::string& code) {
    pb::RedeemSignInRequest request;
    request.set_code(code);
    grpc::ClientContext context;
    pb::RedeemSignInResponse who;
    const grpc::Status status = web_->RedeemSignIn(&context, request, &who);
    if (!status.ok()) return rpc::FromGrpc(status);
    return who;
  }

  std::unique_ptr<pb::AccessService::Stub> web_;
  grpc::Status status_;
};

TEST_F(SignInTest, ALinkIsGoodOnce) {
  Link("alice");
  EXPECT_EQ(status_.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  ASSERT_TRUE(Announce("http://test.localhost:7442").ok());
  const std::string code = Link("alice");
  const auto who = Redeem(code);
  ASSERT_TRUE(who.ok()) << who.status();
  EXPECT_EQ(who->name(), "alice");
  EXPECT_EQ(who->role(), pb::ROLE_OPERATOR);  // an admin made it, the page is an operator
  EXPECT_EQ(Redeem(code).status().code(), StatusCode::kPermissionDenied);
  for (const rollout::Record& record : served_.coordinator.appended) {
    EXPECT_THAT(record.text, Not(HasSubstr(code)));
  }
}

TEST_F(SignInTest, ALinkIsGoodForFiveMinutesAndForNoMoreThanThePage) {
  ASSERT_TRUE(Announce("http://test.localhost:7442").ok());
  const std::string code = Link("alice", pb::ROLE_VIEWER);
  Link("alice", pb::ROLE_ADMIN);
  EXPECT_EQ(status_.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(status_.error_message(), HasSubstr("the web UI"));
  Link("alice\nb");
  EXPECT_EQ(status_.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  served_.clock.now += Millis(5 * 60'000);
  EXPECT_EQ(Redeem(code).status().code(), StatusCode::kPermissionDenied);
}

TEST_F(SignInTest, ThePageIsWhereItSaysUntilItIsSilent) {
  const auto page = [&] {
    grpc::ClientContext context;
    pb::GetControllerResponse answer;
    pb::FleetService::NewStub(served_.channel)->GetController(&context, {}, &answer);
    return answer.page();
  };
  EXPECT_EQ(Announce("javascript:alert(1)").error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(page(), "");
  ASSERT_TRUE(Announce("http://test.localhost:7442").ok());
  EXPECT_EQ(page(), "http://test.localhost:7442");
  served_.clock.now += Millis(6 * 60'000);
  EXPECT_EQ(page(), "");
  ASSERT_TRUE(Announce("http://test.localhost:7442").ok());
  ASSERT_TRUE(Revoke("web").ok());
  EXPECT_EQ(page(), "");
}

class RenewalTest : public AccessTest {
 protected:
  // A certificate of ten hours, six of which have passed.
  void Install(const std::string& name) {
    clock_.moved = (-6 * kHour).count();
    original_ = Make(name, pb::ROLE_OPERATOR, 10 * kHour);
    clock_.moved = 0;
    ASSERT_TRUE(
        WriteFileAtomically(paths_.configured, rpc::FormatIdentityFile({"", original_}, "")).ok());
    client_.emplace(Channel(original_));
  }
  Status Renew(const web::IdentityPaths& paths) {
    return web::RenewIfDue(paths, "127.0.0.1:" + std::to_string(tls_.port), clock_.Now(), *client_);
  }
  bool Announce() {
    pb::AnnouncePageRequest request;
    request.set_url("http://localhost:7442");
    pb::AnnouncePageResponse response;
    return client_
        ->Wait(*web::FindCall("AccessService/AnnouncePage"), request, "", Millis(10'000), &response)
        .ok();
  }
  Time Expiry() { return operators_->List().at(0).certificate_ends; }

  web::IdentityPaths paths_{folder_.File("web.pem"), folder_.File("renewed.pem")};
  rpc::Identity original_;
  std::optional<web::Controller> client_;
};

TEST_F(RenewalTest, ARenewalOutlivesTheOriginalAndARestore) {
  Install("web");
  const auto restored = *fleet::Operators::Make(*authority_, store_, clock_);
  const std::string configured = *ReadFile(paths_.configured);
  ASSERT_EQ(Renew(paths_), OkStatus());
  EXPECT_EQ(*ReadFile(paths_.configured), configured);
  ASSERT_EQ(web::CurrentIdentity(paths_), paths_.renewed);
  const std::string renewed = *ReadFile(paths_.renewed);
  ASSERT_EQ(Renew(paths_), OkStatus());
  EXPECT_EQ(*ReadFile(paths_.renewed), renewed) << "it is not due again";

  clock_.moved = (5 * kHour).count();
  EXPECT_FALSE(Ask(Channel(original_)).status.ok());
  EXPECT_TRUE(Announce());
  EXPECT_EQ(std::chrono::round<std::chrono::hours>(Expiry() - clock_.Now()), 5 * kHour);
  const rpc::Identity identity = rpc::ParseIdentityFile(renewed)->identity;
  EXPECT_EQ(Ask(Channel(identity)).caller.role(), pb::ROLE_OPERATOR);
  const auto info = *crypto::ReadCertificate(identity.certificate_chain);
  EXPECT_EQ(restored->Admit("web", {crypto::OriginalSerial(info), info.not_before, info.not_after}),
            OkStatus());

  clock_.moved = (6 * kHour).count();
  ASSERT_EQ(Renew(paths_), OkStatus());
  EXPECT_NE(*ReadFile(paths_.renewed), renewed);
  EXPECT_TRUE(Announce());
  ASSERT_TRUE(Revoke("web").ok());
  EXPECT_FALSE(Announce());
  Install("web");
  EXPECT_FALSE(Ask(Channel(identity)).status.ok());
  EXPECT_EQ(web::CurrentIdentity(paths_), paths_.configured);
}

TEST_F(RenewalTest, ALostCertificateChangesNothing) {
  Install("web");
  const Time expiry = Expiry();
  for (int i = 0; i < 2; ++i)
    EXPECT_FALSE(Renew({paths_.configured, folder_.File("missing/renewed.pem")}).ok());
  EXPECT_TRUE(Announce());
  EXPECT_EQ(Expiry(), expiry) << "the warning depends on it";
  EXPECT_EQ(Renew(paths_), OkStatus());
}

TEST_F(RenewalTest, PeopleCannotExtendTheirAccess) {
  Install("alice");
  EXPECT_THAT(Message(Renew(paths_)), HasSubstr("renewable_certificates"));
  Install("web");
  pb::RenewOperatorResponse response;
  EXPECT_EQ(client_
                ->Wait(*web::FindCall("AccessService/RenewOperator"), pb::RenewOperatorRequest(),
                       "viewer/web", Millis(10'000), &response)
                .error_code(),
            grpc::StatusCode::FAILED_PRECONDITION);
}

}  // namespace
}  // namespace drover::api
