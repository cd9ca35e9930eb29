// Drover's own password and admin certificate.
#include <gtest/gtest.h>

#include "tests/unit/attention/attention_fixture.h"

namespace drover::attention {
namespace {

TEST_F(AttentionTest, DroversOwnAccessIsWatched) {
  auto seen =
      Proto<pb::Cluster>("health: 'green' nodes: ['n1', 'n2', 'n3'] refuses_password: true");
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "cluster_password_refused");
  EXPECT_EQ(First().command(), "drover host add --cluster logs");
  seen.clear_refuses_password();
  seen.set_certificate_is_not_admin(true);
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "cluster_certificate_not_admin");
  seen.clear_certificate_is_not_admin();
  seen.mutable_client_certificate_expires_at()->set_seconds(1);
  logs_.sample = NextSample(logs_, seen, state_.now);
  ASSERT_EQ(Kinds(), "certificate_expiring");
  EXPECT_EQ(First().command(), "drover host add --cluster logs");
}

}  // namespace
}  // namespace drover::attention
