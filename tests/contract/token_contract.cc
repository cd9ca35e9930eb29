#include <gmock/gmock.h>

#include "tests/contract/store_contract.h"

namespace drover::testing {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_P(StoreContract, ATokenCountsItsUsesAndCanBeRevoked) {
  const auto enroll = [&](const std::string& token, const std::string& name) {
    store::HostRecord host;
    host.id = HostId(name);
    host.name = name;
    host.token_id = token;
    host.request_sha256 = "request";
    return store_->Enroll(token, now_, host);
  };
  store::TokenRecord two{"a", now_, now_ + Millis(1000), std::nullopt, 2};
  store::TokenRecord newer{"b", now_ + Millis(1), now_ + Millis(1000), std::nullopt, 5};
  ASSERT_TRUE(store_->AddToken(two).ok());
  ASSERT_TRUE(store_->AddToken(newer).ok());
  EXPECT_TRUE(enroll("a", "h-1").ok());
  EXPECT_TRUE(enroll("a", "h-2").ok());
  EXPECT_THAT(Message(enroll("a", "h-3")), HasSubstr("used"));
  EXPECT_EQ(store_->RevokeToken("c").code(), StatusCode::kNotFound);
  EXPECT_TRUE(store_->RevokeToken("b").ok());
  EXPECT_THAT(Message(enroll("b", "h-3")), HasSubstr("revoked"));
  EXPECT_EQ(store_->ListHosts()->at(0).token_id, "a");
  EXPECT_EQ(store_->ListHosts()->at(0).request_sha256, "request");
  two.used = 2;
  two.used_at = now_;
  newer.revoked = true;
  EXPECT_THAT(*store_->ListTokens(), ElementsAre(newer, two));
}

}  // namespace drover::testing
