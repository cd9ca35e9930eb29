#include "controller/opensearch/http/refusal.h"

#include <gmock/gmock.h>

namespace drover::opensearch {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// The reasons are those of real nodes.
TEST(Refusal, AMissingPermissionIsNamed) {
  EXPECT_THAT(RemedyOfRefusal("security_exception: no permissions for [indices:monitor/stats] and "
                              "User [name=drover, backend_roles=[], requestedTenant=null]",
                              "drover"),
              HasSubstr("give the user a role with the permission indices:monitor/stats"));
  EXPECT_THAT(
      RemedyOfRefusal("security_exception: no permissions for [] and User [name=drover]", "drover"),
      HasSubstr("admin certificate"));
}

TEST(Refusal, ABlockIsLiftedAndNoRoleHelps) {
  const auto blocked = [](const std::string& block) {
    return RemedyOfRefusal("cluster_block_exception: " + block, "drover");
  };
  for (const auto& [block, call] : std::map<std::string, std::string>{
           {"index [logs] blocked by: [FORBIDDEN/5/index read-only (api)];",
            R"(PUT logs/_settings {"index.blocks.read_only": null})"},
           {"index [logs] blocked by: [FORBIDDEN/8/index write (api)];",
            R"(PUT logs/_settings {"index.blocks.write": null})"},
           {"index [logs] blocked by: [FORBIDDEN/9/index metadata (api)];",
            R"(PUT logs/_settings {"index.blocks.metadata": null})"},
           {"blocked by: [FORBIDDEN/6/cluster read-only (api)];",
            R"(PUT _cluster/settings {"persistent": {"cluster.blocks.read_only": null}})"},
           {"blocked by: [FORBIDDEN/10/cluster create-index blocked (api)];",
            R"(PUT _cluster/settings {"persistent": {"cluster.blocks.create_index": null}})"},
           {"blocked by: [FORBIDDEN/13/cluster read-only / allow delete (api)];",
            "cluster.blocks.read_only_allow_delete"},
           {"index [logs] blocked by: [TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage "
            "watermark, index has read-only-allow-delete block];",
            "free disk space"},
           {"index [logs] blocked by: [FORBIDDEN/4/index closed];", "POST logs/_open"}}) {
    EXPECT_THAT(blocked(block), HasSubstr(call));
    EXPECT_THAT(blocked(block), Not(HasSubstr("give the user a role")));
  }
}

TEST(Refusal, SomethingElseMayAnswerThere) {
  EXPECT_THAT(RemedyOfRefusal("<html>Forbidden</html>", ""), HasSubstr("proxy"));
}

}  // namespace
}  // namespace drover::opensearch
