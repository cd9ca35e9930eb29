// Several clusters in one command, by their labels. One real cluster stands for all of them, under
// a file for each case.
#include <gmock/gmock.h>

#include <map>

#include "tests/lab/lab_fixture.h"

namespace drover::lab {
namespace {

using testing::HasSubstr;

constexpr char kCluster[] = "steady";
constexpr int kUnreachable = 8;

class ManyClustersTest : public LabTest {
 protected:
  void SetUp() override {
    LabTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    EnsureCluster(kCluster, "2.17.1", {"--style", "mixed"});
    MustLab({"images", "2.19.1"});
    Add("many-good", "labels: {suite: many}\n");
    Add("many-stays", "labels: {suite: many}\nstay: \"2.17\"\n");
    Add("many-blocked", "labels: {suite: many}\n", "service: opensearch}", "service: opensaerch}");
  }

  void TearDown() override {
    for (const std::string& name : names_) Drover({"cluster", "remove", name, "--yes"});
  }

  // The cluster again, under another name and with more lines in its file.
  void Add(const std::string& name, const std::string& lines, const std::string& from = "",
           const std::string& to = "") {
    const std::string path = ClusterFile(kCluster, name, from, to);
    WriteText(path, ReadText(path) + lines);
    Apply(name, path);
  }

  void Apply(const std::string& name, const std::string& path) {
    names_.push_back(name);
    const Outcome apply = Drover({"cluster", "apply", path});
    ASSERT_EQ(apply.exit_code, 0) << apply.out << apply.err;
  }

  // Cluster → how it stands.
  static std::map<std::string, std::string> OutlooksIn(const json& answer) {
    std::map<std::string, std::string> outlooks;
    for (const json& cluster : answer["clusters"]) outlooks[cluster["name"]] = cluster["outlook"];
    return outlooks;
  }

 private:
  std::vector<std::string> names_;
};

TEST_F(ManyClustersTest, WhichCanGoAndWhatKeepsTheOthers) {
  const json before = Drover({"rollout", "ls", "-o", "json"}).Json();

  const Outcome check =
      Drover({"cluster", "check", "--selector", "suite=many", "--to", "2.19.1", "-o", "json"});

  EXPECT_EQ(check.exit_code, kRefused) << check.out << check.err;
  EXPECT_EQ(OutlooksIn(check.Json()),
            (std::map<std::string, std::string>{{"many-blocked", "OUTLOOK_BLOCKED"},
                                                {"many-good", "OUTLOOK_READY"},
                                                {"many-stays", "OUTLOOK_STAYS"}}));
  const Outcome plan = Drover({"plan", "--selector", "suite=many", "--to", "2.19.1"});
  EXPECT_EQ(plan.exit_code, kRefused) << plan.out << plan.err;
  EXPECT_THAT(plan.out, HasSubstr("3 clusters to 2.19.1: 1 blocked · 1 ready"));
  EXPECT_EQ(Drover({"rollout", "ls", "-o", "json"}).Json(), before);
}

TEST_F(ManyClustersTest, OneThatIsOffIsNamedAndTheOthersAreAnswered) {
  const std::string path = LabHome() + "/many-off.yaml";
  WriteText(path,
            "name: many-off\nlabels: {suite: many}\nendpoints: [http://10.77.0.1:9599]\n"
            "members: [{host: h1, project: none, service: opensearch}]\n");
  Apply("many-off", path);

  const Outcome check =
      Drover({"cluster", "check", "--selector", "suite=many", "--to", "2.19.1", "-o", "json"});

  EXPECT_EQ(check.exit_code, kUnreachable) << check.out << check.err;
  auto outlooks = OutlooksIn(check.Json());
  EXPECT_EQ(outlooks["many-off"], "OUTLOOK_UNREACHABLE");
  EXPECT_EQ(outlooks["many-good"], "OUTLOOK_READY");
}

TEST_F(ManyClustersTest, AClusterThatStaysIsNotUpgradedByItsNameEither) {
  const Outcome upgrade = Drover({"upgrade", "many-stays", "--to", "2.19.1", "--yes"});
  EXPECT_EQ(upgrade.exit_code, kRefused) << upgrade.out << upgrade.err;
  EXPECT_THAT(upgrade.Text(), HasSubstr("the cluster file says stay: \"2.17\""));
}

}  // namespace
}  // namespace drover::lab
