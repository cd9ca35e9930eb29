#include "controller/opensearch/http/connection_settings.h"

#include <gmock/gmock.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

#include <fstream>

#include "tests/support/temp_folder.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;

// Root reads every file. For other users the calls have no effect.
Status LoadWithoutRoot(const rollout::ClusterSpec& spec) {
  constexpr uid_t kNobody = 65534;
  const auto before = static_cast<uid_t>(::setfsuid(kNobody));
  Status status = LoadConnectionSettings(spec).status();
  ::setfsuid(before);
  return status;
}

TEST(ConnectionSettingsTest, AnUnreadableKeyIsDroversOwnFaultAndHasARemedy) {
  const drover::testing::TempFolder folder;
  rollout::ClusterSpec spec = SpecOf({});
  spec.tls.client_certificate = spec.tls.client_key = folder.File("admin.pem");
  EXPECT_EQ(rollout::FaultOf(LoadConnectionSettings(spec).status()),
            rollout::AccessFault::kLocalFile);
  std::ofstream(spec.tls.client_key) << "key";
  ::chmod(spec.tls.client_key.c_str(), 0);
  ::chmod(folder.path().c_str(), 0755);
  const Status status = LoadWithoutRoot(spec);
  EXPECT_EQ(rollout::FaultOf(status), rollout::AccessFault::kLocalFile);
  EXPECT_THAT(Message(status), AllOf(HasSubstr("sudo chown "), EndsWith(spec.tls.client_key)));
  ::chmod(folder.path().c_str(), 0);
  EXPECT_THAT(Message(LoadWithoutRoot(spec)), HasSubstr("cannot enter its directory"));
  ::chmod(folder.path().c_str(), 0700);
}

}  // namespace
}  // namespace drover::opensearch
