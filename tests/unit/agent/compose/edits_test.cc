// What an edit would do is said before anything stops.
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Edits : public HostTest {
 protected:
  v1::Project Ask(const std::string& image = "r:5000/os:2.19.1",
                  const std::string& service = "os1") {
    v1::Query query;
    v1::InspectProject& inspect = *query.mutable_inspect_project();
    inspect.set_project("lab");
    inspect.add_images(image);
    v1::WantedImage* wanted = inspect.add_wanted_images();
    wanted->set_service(service);
    wanted->set_image(image);
    const v1::QueryResult result = verbs_->Answer(query);
    EXPECT_FALSE(result.has_error()) << result.error().message();
    return result.project();
  }
  v1::ImageEdit Edit(const std::string& image = "r:5000/os:2.19.1",
                     const std::string& service = "os1") {
    const v1::Project project = Ask(image, service);
    EXPECT_EQ(project.edits_size(), 1);
    EXPECT_THAT(project.denials(), IsEmpty());
    return project.edits(0);
  }
  std::string At(const std::string& name) const { return folder_.At("srv/lab/" + name); }
};

TEST_F(Edits, SaysWhetherGitTracksTheFile) {
  using namespace std::string_literals;
  EXPECT_FALSE(Edit().tracked());
  folder_.Write("srv/.git/index", "DIRC\024old/lab/compose.yaml\0"s);
  EXPECT_FALSE(Edit().tracked());
  folder_.Write("srv/.git/index", "DIRC\020lab/compose.yaml\0"s);
  EXPECT_TRUE(Edit().tracked());
}

TEST_F(Edits, NamesTheFile) {
  const v1::ImageEdit edit = Edit();
  EXPECT_EQ(edit.service(), "os1");
  EXPECT_EQ(edit.image(), "r:5000/os:2.19.1");
  EXPECT_EQ(edit.path(), At("compose.yaml"));
  EXPECT_EQ(edit.error(), "");
  EXPECT_EQ(Edit("r:5000/os:2.17.1").error(), "");  // nothing to do
}

TEST_F(Edits, ReadsAndResolvesOnce) {
  Ask();
  EXPECT_EQ(Called("config"), 1u);
}

// reports/01: the next version is only in another repository.
TEST_F(Edits, AnotherRepositoryIsAnEditLikeOthers) {
  EXPECT_EQ(Edit("r:5000/mirror:2.19.1").error(), "");
  const v1::StartOperation order = SetImageOrder("r:5000/mirror:2.19.1");
  ASSERT_EQ(Run(order).state(), v1::OPERATION_STATE_SUCCEEDED) << said_;
  EXPECT_THAT(folder_.Read("srv/lab/compose.yaml"),
              HasSubstr("    image: r:5000/mirror:2.19.1  # keep\n"));
  // Written by hand it is what was wanted.
  EXPECT_TRUE(Run(order).set_image().already_set());
}

TEST_F(Edits, AnotherRepositoryThatThePolicyDoesNotAllowIsDenied) {
  const v1::Project project = Ask("elsewhere/os:2.19.1");
  ASSERT_EQ(project.denials_size(), 1);
  EXPECT_THAT(project.denials(0), HasSubstr("elsewhere/os"));
  EXPECT_TRUE(project.denied_by_policy());
}

// reports/05: one variable for the node and for Dashboards.
TEST_F(Edits, NamesWhoGetsAnotherImageByTheSameEdit) {
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1: {image: 'r:5000/os:${V}'}\n  dash: {image: 'r:5000/d:${V}'}\n");
  folder_.Write("srv/lab/.env", "V=2.17.1\n");
  const v1::ImageEdit edit = Edit();
  EXPECT_EQ(edit.path(), At(".env"));
  EXPECT_EQ(edit.error(), "");
  ASSERT_EQ(edit.others_size(), 1);
  EXPECT_EQ(edit.others(0).service(), "dash");
  EXPECT_EQ(edit.others(0).image(), "r:5000/d:2.19.1");
}

// reports/12: the version is a variable that only the operator's shell had.
TEST_F(Edits, AVariableOfTheShellBelongsIntoTheEnvFile) {
  for (const char* image : {"r:5000/os:${OS_VERSION:-latest}", "r:5000/other:$OS_VERSION"}) {
    folder_.Write("srv/lab/compose.yaml",
                  std::string("services: {os1: {image: '") + image + "'}}\n");
    EXPECT_THAT(
        Edit().error(),
        AllOf(HasSubstr("OS_VERSION is not set in the agent's Compose environment; add it to " +
                        At(".env")),
              Not(HasSubstr(" up"))));
  }
  // It is not the variable that makes them differ.
  folder_.Write("srv/lab/compose.yaml", "services: {os1: {image: '${P}r:5000/os:2.18.0'}}\n");
  EXPECT_EQ(Edit().error(), "");
  // A default that is what runs is the version as people write it.
  folder_.Write("srv/lab/compose.yaml", "services: {os1: {image: 'r:5000/os:${V:-2.17.1}'}}\n");
  EXPECT_EQ(Edit().error(), "");
}

TEST_F(Edits, ATagThatOnlyTheShellHadIsReadFromTheContainer) {
  for (const char* tag : {"$V", "${V}", "${V:?set it}"}) {
    const std::string service = std::string("  os1:\n    image: r:5000/os:") + tag + "\n";
    folder_.Write("srv/lab/compose.yaml", "# export V first\nservices:\n" + service);
    const v1::Project project = Ask();
    EXPECT_EQ(project.services(0).image_variable(), "V") << tag;
    EXPECT_EQ(project.edits(0).error(), "");
    EXPECT_EQ(project.edits(0).line(), 4u);
    // After the edit, nothing would show the name of this volume.
    folder_.Write("srv/lab/compose.yaml", "services:\n" + service + "    volumes: [d-$V:/d]\n");
    EXPECT_THAT(Edit().error(), HasSubstr("V is not set"));
  }
}

// reports/13: a new tag alone would change nothing.
TEST_F(Edits, AnImageWithADigestGetsOneWithADigest) {
  folder_.Write("srv/lab/compose.yaml",
                "services: {os1: {image: 'r:5000/os:2.17.1@" + Digest('a') + "'}}\n");
  EXPECT_THAT(Edit().error(), HasSubstr("r:5000/os:2.19.1@sha256:"));
  EXPECT_EQ(Edit("r:5000/os:2.19.1@" + Digest('b')).error(), "");
}

// reports/20: another service has an env_file elsewhere, or the file is a link into a checkout.
TEST_F(Edits, OnlyAFileThatIsWrittenHasToLieBelowTheRoots) {
  folder_.Write("outside/mailer.env", "X=1\n");
  folder_.Write("srv/lab/compose.yaml", std::string(kCompose) +
                                            "  mailer: {image: 'r:5000/m:1', env_file: " +
                                            folder_.At("outside/mailer.env") + "}\n");
  EXPECT_EQ(Edit().error(), "");
  folder_.Write("outside/checkout.yaml", kCompose);
  std::filesystem::remove(At("compose.yaml"));
  std::filesystem::create_symlink(folder_.At("outside/checkout.yaml"), At("compose.yaml"));
  EXPECT_THAT(Edit().error(),
              AllOf(HasSubstr("outside/checkout.yaml"), HasSubstr("project_roots")));
}

TEST_F(Edits, AnImageThatIsBuiltHereHasToBeBuiltFirst) {
  folder_.Write("srv/lab/Dockerfile", "FROM x\n");
  folder_.Write("srv/lab/compose.yaml", "services: {os1: {image: 'r:5000/os:2.17.1', build: .}}\n");
  EXPECT_THAT(Edit().error(), HasSubstr("the image is built here (" + At("Dockerfile") +
                                        "); build it for the new version first"));
  engine_.images["r:5000/os:2.19.1"] = engine_.registry["r:5000/os:2.19.1"];
  EXPECT_EQ(Edit().error(), "");
  folder_.Write("srv/lab/compose.yaml",
                "services: {os1: {build: {dockerfile_inline: 'FROM os:2.17.1'}}}\n");
  EXPECT_THAT(Edit().error(), HasSubstr("the image is built here (" + At("compose.yaml")));
}

// docker/14: a project below /usr/local, which ProtectSystem makes read-only.
TEST_F(Edits, AFileSystemThatIsReadOnlyForTheAgentIsFoundBeforehand) {
  ComposeVerbs::Parts parts{&engine_, &compose_,           &policy_,
                            &clock_,  folder_.At("state"), Variables::Environment(),
                            Millis(1)};
  parts.may_replace = [](const std::string& path) { return ReplaceObstacle(path, EROFS); };
  verbs_ = std::make_unique<ComposeVerbs>(parts);
  EXPECT_THAT(Edit().error(), HasSubstr("ReadWritePaths=" + folder_.At("srv/lab")));
  const v1::OperationEnd end = Run(SetImageOrder());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_TRUE(MayReplace(At("compose.yaml")).ok());
}

TEST_F(Edits, SaysThatThereIsNoSuchService) {
  EXPECT_THAT(Edit("r:5000/os:2.19.1", "os9").error(), HasSubstr("no service os9"));
}

// A controller of before asks for denials alone.
TEST_F(Edits, WithoutWantedImagesWhatStandsInTheWayIsADenial) {
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1: {image: &i 'r:5000/os:2.17.1'}\n  os2: {image: *i}\n");
  v1::Query query;
  query.mutable_inspect_project()->set_project("lab");
  query.mutable_inspect_project()->add_images("r:5000/os:2.19.1");
  const v1::Project project = verbs_->Answer(query).project();
  EXPECT_EQ(project.edits_size(), 0);
  ASSERT_EQ(project.denials_size(), 2);
  EXPECT_FALSE(project.denied_by_policy());
  EXPECT_THAT(project.denials(0), HasSubstr("too: os2; give each service a tag of its own"));
}

TEST_F(Edits, AShellVariableInAnotherImageIsNotPartOfTheEdit) {
  AddContainer("c2", "app", "acme/app:v7", "running");
  engine_.containers.back().environment = {"SHOWN=v7"};
  for (const char* image : {"acme/app:${APP}", "acme/app:${APP:-head}", "${APP:-acme}/app:1"}) {
    folder_.Write("srv/lab/compose.yaml",
                  std::string("services:\n  os1: {image: 'r:5000/os:2.17.1'}\n  app: {image: '") +
                      image + "', environment: {SHOWN: '${APP}'}}\n");
    const v1::ImageEdit edit = Edit();
    EXPECT_EQ(edit.error(), "") << image;
    EXPECT_EQ(edit.others_size(), 0) << image;
    EXPECT_THAT(edit.variables(), IsEmpty()) << image;
  }
  EXPECT_EQ(Run(SetImageOrder()).state(), v1::OPERATION_STATE_SUCCEEDED) << said_;
}

}  // namespace
}  // namespace drover::agent
