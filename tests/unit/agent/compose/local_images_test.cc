// Built and retained images, and files that must name the planned image.
#include "agent/compose/project/compose_config.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

class LocalImages : public HostTest {
 protected:
  static constexpr char kName[] = "r:5000/os:2.17.1";
  static constexpr char kRetained[] = "docker.io/library/drover-kept:lab.os1.drover-1";

  // The tag has moved, and the running image has none.
  void Rebuild() {
    engine_.images["dangling"] = engine_.images[kName];
    engine_.images[kName].id = "sha256:new";
  }

  v1::OperationEnd Use(const std::string& retain_as, const std::string& restore) {
    v1::StartOperation order = Order();
    v1::UseLocalImage* use = order.mutable_verb()->mutable_use_local_image();
    use->set_service("os1");
    use->set_image(kName);
    use->set_retain_as(retain_as);
    use->set_restore(restore);
    return Run(order);
  }
};

TEST_F(LocalImages, ThePreviousImageIsRetainedOnceAndRestored) {
  Rebuild();
  EXPECT_EQ(Use("drover-1", "").pull_image().image_id(), "sha256:new");
  engine_.containers.front().image_id = "sha256:new";
  Use("drover-1", "");
  EXPECT_EQ(engine_.images[kRetained].id, "sha256:old");
  EXPECT_EQ(Use("drover-2", "drover-1").pull_image().image_id(), "sha256:old");
  EXPECT_EQ(engine_.images[kName].id, "sha256:old");
  EXPECT_EQ(Use("", "drover-2").pull_image().image_id(), "sha256:new");
}

TEST_F(LocalImages, AFailureMovesNoTag) {
  Rebuild();
  EXPECT_EQ(Use("", "drover-9").error().code(), v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND);
  EXPECT_EQ(Use("a.b", "").error().code(), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
  engine_.images.erase("dangling");
  EXPECT_THAT(Use("drover-1", "").error().message(), testing::HasSubstr("cannot be retained"));
  EXPECT_EQ(engine_.images.size(), 1U);
}

TEST_F(LocalImages, ARetainedImageIsALeftover) {
  Use("drover-1", "");
  v1::Query query;
  query.mutable_list_leftovers();
  const v1::Leftovers listed = verbs_->Answer(query).leftovers();
  ASSERT_EQ(listed.leftovers_size(), 1);
  v1::RemoveLeftover* remove = query.mutable_remove_leftover();
  remove->set_kind(v1::LEFTOVER_KIND_IMAGE);
  remove->set_project("lab");
  remove->set_service("os1");
  remove->set_name("drover-1");
  EXPECT_TRUE(verbs_->Answer(query).has_removed_leftover());
  EXPECT_FALSE(engine_.images.contains(kRetained));
  EXPECT_TRUE(engine_.images.contains(kName));
}

TEST_F(LocalImages, TheNameOfABuiltImageIsNeverPulled) {
  folder_.Write("srv/lab/compose.yaml", std::string(kCompose) + "    build: .\n");
  EXPECT_THAT(Run(PullOrder()).error().message(),
              testing::HasSubstr("os1: the image is built here"));
  EXPECT_FALSE(engine_.images.contains("r:5000/os:2.19.1"));
}

TEST_F(LocalImages, NothingStopsOrStartsWhileTheFilesNameAnotherImage) {
  v1::Kept kept;
  kept.set_image("r:5000/os:2.19.1");
  kept.set_in_file(true);
  v1::StartOperation stop = StopOrder(), up = UpOrder();
  *stop.mutable_verb()->mutable_stop_service()->mutable_kept() = kept;
  *up.mutable_verb()->mutable_up_service()->mutable_kept() = kept;
  for (const v1::StartOperation& order : {stop, up}) {
    EXPECT_THAT(Run(order).error().message(),
                testing::HasSubstr("name r:5000/os:2.17.1 instead of r:5000/os:2.19.1"));
  }
  EXPECT_EQ(Called("stop") + Called("up"), 0U);
}

TEST(BuiltService, WithoutAnImageItHasComposesDefaultName) {
  EXPECT_EQ(
      ParseComposeConfig(R"({"services": {"os": {"build": {}}}})", "lab")->services["os"].image,
      "lab-os");
  EXPECT_EQ(ParseComposeConfig("services: {OS: {build: .}}", "lab")->services["OS"].image,
            "lab_os");
}

}  // namespace
}  // namespace drover::agent
