#include "controller/cli/context.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "common/base/files.h"
#include "common/base/time.h"
#include "common/crypto/crypto.h"
#include "common/rpc/identity_file.h"
#include "controller/cli/connection.h"

namespace drover::cli {
namespace {

class ContextTest : public testing::Test {
 protected:
  ContextTest() {
    std::string name = testing::TempDir() + "drover-context-XXXXXX";
    folder_ = mkdtemp(name.data());
    std::filesystem::create_directories(folder_ + "/.config/drover");
    variables_["HOME"] = folder_;
  }
  ~ContextTest() override { std::filesystem::remove_all(folder_); }

  void WriteContexts(const std::string& text) {
    ASSERT_TRUE(WriteFileAtomically(folder_ + "/.config/drover/contexts.yaml", text).ok());
  }

  StatusOr<Target> Choose() {
    return ChooseTarget(options_, [this](const std::string& name) { return variables_[name]; });
  }

  std::string folder_;
  std::map<std::string, std::string> variables_;
  GlobalOptions options_;
};

constexpr char kTwo[] =
    "current: lab\n"
    "contexts:\n"
    "  lab: {address: unix:///tmp/lab.sock}\n"
    "  prod: {address: \"c1:7441\", ca: /ca.pem, certificate: /me.pem, key: /me.key}\n";

TEST_F(ContextTest, DefaultsToTheLocalSocket) {
  const StatusOr<Target> target = Choose();
  ASSERT_TRUE(target.ok());
  EXPECT_EQ(target->socket_path(), "/run/drover/control.sock");
}

TEST_F(ContextTest, OrderOfChoice) {
  WriteContexts(kTwo);
  EXPECT_EQ(Choose()->socket_path(), "/tmp/lab.sock");
  variables_["DROVER_ADDRESS"] = "unix:///tmp/env.sock";
  EXPECT_EQ(Choose()->socket_path(), "/tmp/env.sock");
  options_.context = "prod";
  EXPECT_EQ(Choose()->address, "c1:7441");
  EXPECT_EQ(Choose()->key, "/me.key");
  options_.address = "unix:/tmp/option.sock";
  EXPECT_EQ(Choose()->socket_path(), "/tmp/option.sock");
}

TEST_F(ContextTest, CertificateFilesCanBeReplaced) {
  WriteContexts(kTwo);
  options_.context = "prod";
  variables_["DROVER_CA"] = "/env-ca.pem";
  variables_["DROVER_KEY"] = "/env.key";
  options_.key = "/option.key";
  EXPECT_EQ(Choose()->ca, "/env-ca.pem");
  EXPECT_EQ(Choose()->key, "/option.key");
  EXPECT_EQ(Choose()->certificate, "/me.pem");
}

TEST_F(ContextTest, UnknownContextNamesThoseThatExist) {
  WriteContexts(kTwo);
  options_.context = "prd";
  EXPECT_NE(Message(Choose().status()).find("it has lab, prod"), std::string::npos);
}

TEST_F(ContextTest, NetworkAddressNeedsCertificates) {
  options_.address = "c1:7441";
  EXPECT_NE(Message(Choose().status()).find("--certificate"), std::string::npos);
}

// What `drover operator create` wrote is enough: it says where the controller is.
TEST_F(ContextTest, OneFileIsEnough) {
  const std::string file = folder_ + "/alice.pem";
  const rpc::Identity identity = {"-----BEGIN CERTIFICATE-----\nca\n-----END CERTIFICATE-----\n",
                                  "-----BEGIN PRIVATE KEY-----\nkey\n-----END PRIVATE KEY-----\n",
                                  "-----BEGIN CERTIFICATE-----\nme\n-----END CERTIFICATE-----\n"};
  ASSERT_TRUE(
      WriteFileAtomically(file, rpc::FormatIdentityFile({"c2:7441", identity}, "alice")).ok());
  const auto read = rpc::ParseIdentityFile(*ReadFile(file));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->identity.ca, identity.ca);
  EXPECT_EQ(read->identity.key, identity.key);
  EXPECT_EQ(read->identity.certificate_chain, identity.certificate_chain);

  WriteContexts(kTwo);
  variables_["DROVER_CERTIFICATE"] = file;
  EXPECT_EQ(Choose()->address, "c2:7441");
  EXPECT_EQ(Choose()->ca, "");
  options_.address = "other:7441";
  EXPECT_EQ(Choose()->address, "other:7441");
  variables_.erase("DROVER_CERTIFICATE");
  options_.address.clear();
  WriteContexts("current: prod\ncontexts:\n  prod: {certificate: " + file + "}\n");
  EXPECT_EQ(Choose()->address, "c2:7441");
  ASSERT_TRUE(WriteFileAtomically(file, rpc::FormatIdentityFile({"", identity}, "alice")).ok());
  EXPECT_NE(Message(Choose().status()).find("Address: HOST:PORT"), std::string::npos);
  std::filesystem::remove(file);
  EXPECT_EQ(Choose().status().code(), StatusCode::kNotFound);
}

TEST_F(ContextTest, AnUnreadableCertificateDoesNotLeadToAnotherController) {
  WriteContexts(kTwo);
  options_.certificate = folder_ + "/mistyped.pem";
  EXPECT_NE(Message(Choose().status()).find(options_.certificate), std::string::npos);
  variables_["DROVER_CERTIFICATE"] = std::exchange(options_.certificate, "");
  EXPECT_EQ(Choose().status().code(), StatusCode::kNotFound);
}

TEST_F(ContextTest, AnExpiredCertificateIsNamedAsTheCause) {
  const std::string key = *crypto::GenerateKey();
  const Time now = SystemClock().Now();
  const auto advice = [&](Time not_after) {
    const std::string pem = *crypto::MakeAuthority(key, "alice", now - Millis(120'000), not_after);
    const std::string file = variables_["DROVER_CERTIFICATE"] = folder_ + "/alice.pem";
    EXPECT_TRUE(WriteFileAtomically(
                    file, rpc::FormatIdentityFile({"127.0.0.1:1", {pem, key, pem}}, "alice"))
                    .ok());
    return (*Connection::Open(*Choose()))->WhatToCheck();
  };
  EXPECT_TRUE(advice(now - Millis(60'000)).starts_with("Your certificate"));
  EXPECT_TRUE(advice(now + Millis(3'600'000)).starts_with("Check that drover-controller"));
}

TEST_F(ContextTest, RefusesWhatIsNoAddress) {
  for (const std::string address : {"c1", "http://c1:1", "unix:relative", "unix:"}) {
    options_.address = address;
    EXPECT_EQ(Choose().status().code(), StatusCode::kInvalidArgument) << address;
  }
}

TEST(ParseContexts, ErrorsNameLineAndColumn) {
  const auto error = [](const std::string& text) {
    return Message(ParseContexts(text, "c.yaml").status());
  };
  EXPECT_EQ(error("contexts:\n  lab:\n    adress: x\n"),
            "c.yaml:3:5: unknown key `adress`; expected address, ca, certificate or key");
  EXPECT_NE(error("current: [\n").find("c.yaml:"), std::string::npos);
  EXPECT_EQ(error("contexts:\n  lab: {ca: x}\n"),
            "c.yaml:2:8: context lab has neither `address` nor `certificate`");
  EXPECT_NE(error("context: {}\n").find("`context` is not expected here"), std::string::npos);
  EXPECT_TRUE(ParseContexts("", "c.yaml").ok());
}

}  // namespace
}  // namespace drover::cli
