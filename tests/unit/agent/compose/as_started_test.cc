// Compose is run as whoever started a service ran it: same folder, files, env files, environment.
#include "agent/compose/project/accounts.h"
#include "agent/compose/project/operator_environment.h"
#include "common/base/words.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class AsStarted : public HostTest {
 protected:
  // A container of `service` that is newer than all others, started with these files of srv/lab.
  ContainerDetail& Newest(const std::string& id, const std::string& service,
                          const std::string& files) {
    AddContainer(id, service, "r:5000/os:2.17.1", "running");
    std::rotate(engine_.containers.begin(), engine_.containers.end() - 1, engine_.containers.end());
    engine_.containers[0].name = id;
    Started(&engine_.containers[0], files);
    return engine_.containers[0];
  }
  void Started(ContainerDetail* container, const std::string& files) {
    std::string label;
    for (const std::string& file : Split(files, ',')) {
      label += (label.empty() ? "" : ",") + folder_.At("srv/lab/" + file);
    }
    container->labels[kConfigFilesLabel] = label;
  }
  // The commands with `verb`, each after "docker compose ".
  std::vector<std::string> Commands(const std::string& verb) const {
    std::vector<std::string> result;
    for (const std::string& line : runner_.lines()) {
      if (line.find(" -p lab ") == std::string::npos) continue;
      if (line.find(" " + verb) != std::string::npos) result.push_back(line);
    }
    return result;
  }
  std::string LastVariable(const std::string& name) const {
    std::string result;
    const Command last = runner_.commands().back();
    for (const auto& [key, value] : last.environment) {
      if (key == name) result = value;
    }
    return result;
  }
};

TEST_F(AsStarted, EachServiceGoesByItsOwnContainer) {
  folder_.Write("srv/lab/production.yaml", "services: {os1: {volumes: ['/srv/data:/data']}}\n");
  folder_.Write("srv/lab/compose.yaml", std::string(kCompose) + "  dash: {image: 'r:5000/d:1'}\n");
  Started(&engine_.containers[0], "compose.yaml,production.yaml");
  Newest("dash-1", "dash", "compose.yaml");
  const std::string first = "-f " + folder_.At("srv/lab/compose.yaml");
  const std::string both = first + " -f " + folder_.At("srv/lab/production.yaml") + " ";
  ASSERT_EQ(Run(StopOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_THAT(Commands("stop"), ElementsAre(HasSubstr(both + "stop")));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(verbs_->Report().projects(0).files_size(), 2);
  // Once for each way, and remembered apart.
  EXPECT_THAT(Commands("config"), testing::UnorderedElementsAre(HasSubstr(first + " config"),
                                                                HasSubstr(both + "config")));
}

TEST_F(AsStarted, NamesTheContainersOfOneServiceThatDiffer) {
  folder_.Write("srv/lab/production.yaml", "services: {}\n");
  Newest("lab-os1-2", "os1", "compose.yaml,production.yaml");
  EXPECT_EQ(Refused(StopOrder()), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_, HasSubstr("lab-os1-2 and lab-os1-1 of os1"));
  EXPECT_THAT(verbs_->Report().projects(0).error(), HasSubstr("lab-os1-2 and lab-os1-1"));
  Started(&engine_.containers[0], "compose.yaml");
  EXPECT_EQ(Refused(StopOrder()), v1::OPERATION_ERROR_CODE_UNSPECIFIED) << said_;
}

TEST_F(AsStarted, NothingTakesThePlaceOfAFileThatIsGone) {
  folder_.Write("srv/lab/.env", "DATA=/tmp/scratch\n");
  engine_.containers[0].labels[kEnvironmentFileLabel] = folder_.At("srv/lab/production.env");
  EXPECT_EQ(Refused(UpOrder()), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_,
              AllOf(HasSubstr("lab-os1-1 was started with the env file " +
                              folder_.At("srv/lab/production.env") + ", which no longer exists"),
                    HasSubstr("restore the file")));
  EXPECT_THAT(verbs_->Report().projects(0).error(), HasSubstr("production.env"));
  engine_.containers[0].labels.erase(kEnvironmentFileLabel);
  Started(&engine_.containers[0], "compose.yaml,production.yaml");
  EXPECT_EQ(Refused(StopOrder()), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_, HasSubstr("the Compose file " + folder_.At("srv/lab/production.yaml")));
  engine_.containers[0].labels.erase(kConfigFilesLabel);
  EXPECT_EQ(Refused(StopOrder()), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_, HasSubstr("from standard input"));
}

TEST_F(AsStarted, ANeighbourWhoseFilesAreGoneStopsNobodyElse) {
  ContainerDetail& dash = Newest("dash-1", "dash", "gone.yaml");
  EXPECT_EQ(Refused(StopOrder()), v1::OPERATION_ERROR_CODE_UNSPECIFIED) << said_;
  const v1::Project project = verbs_->Report().projects(0);
  EXPECT_EQ(project.error(), "");
  EXPECT_THAT(project.services(0).error(), HasSubstr("dash-1 was started with"));
  // Left over from a service that the files no longer have.
  dash.state = "exited";
  EXPECT_EQ(verbs_->Report().projects(0).services(0).error(), "");
}

// As in the official sample: the password was exported once, and stands in no file.
TEST_F(AsStarted, AVariableThatOnlyTheShellHadGoesAlong) {
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1:\n    image: r:5000/os:2.17.1\n    environment:\n"
                "      - ADMIN_PASSWORD=${ADMIN_PASSWORD}\n");
  engine_.containers[0].environment = {"ADMIN_PASSWORD=s3cret"};
  ASSERT_EQ(Run(StopOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(LastVariable("ADMIN_PASSWORD"), "s3cret");
  for (const std::string& line : runner_.lines()) EXPECT_THAT(line, Not(HasSubstr("s3cret")));
  folder_.Write("srv/lab/.env", "ADMIN_PASSWORD=new\n");
  engine_.containers[0].state = "running";
  ASSERT_EQ(Run(StopOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(LastVariable("ADMIN_PASSWORD"), "");
}

TEST_F(AsStarted, TheMountsShowWhoseHomeAndWhichFolderItWas) {
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1:\n    image: r:5000/os:2.17.1\n    volumes:\n"
                "      - ~/data:/data\n      - {type: bind, source: '${PWD}/conf', target: /conf}\n"
                "      - /etc/hosts:/hosts:ro\n");
  engine_.containers[0].mounts = {{"bind", "", "/home/ops/data", "/data"},
                                  {"bind", "", folder_.At("srv") + "/conf", "/conf"},
                                  {"bind", "", "/etc/hosts", "/hosts"}};
  ASSERT_EQ(Run(StopOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(LastVariable("HOME"), "/home/ops");
  EXPECT_EQ(LastVariable("PWD"), folder_.At("srv"));
  EXPECT_EQ(runner_.commands().back().working_dir, folder_.At("srv"));
}

TEST_F(AsStarted, ByDefaultTheHomeIsTheAgentsAndTheFolderTheProjects) {
  engine_.containers[0].mounts = {{"bind", "", "/home/ops/data", "/data"}};
  ASSERT_EQ(Run(StopOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(LastVariable("HOME"), AgentHome());
  EXPECT_EQ(LastVariable("PWD"), folder_.At("srv/lab"));
}

TEST_F(AsStarted, AnAccountsHomeCountsWhereTheFilesReferToOne) {
  ProjectPlace place;
  place.working_dir = folder_.At("srv/lab");
  place.files = {folder_.At("srv/lab/compose.yaml")};
  const std::vector<Account> accounts = {{"ops", 1000, "/home/ops"}, {"daemon", 1, "/srv"}};
  const std::vector<ContainerMount> mounts = {{"bind", "", "/home/ops/data", "/data"},
                                              {"bind", "", "/srv/x", "/x"}};
  FindOperator("os1", mounts, accounts, {}, &place);
  EXPECT_EQ(place.home, "");
  folder_.Write("srv/lab/compose.yaml",
                "services: {os1: {image: 'x:1', env_file: '${HOME}/os.env',\n"
                "                 volumes: ['/home/ops/data:/data']}}\n");
  FindOperator("os1", mounts, accounts, {}, &place);
  EXPECT_EQ(place.home, "/home/ops");
}

TEST_F(AsStarted, OnlyProfilesInUseAreResolved) {
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1: {image: 'r:5000/os:2.17.1', profiles: [cluster]}\n"
                "  os1-debug: {image: 'r:5000/os:2.17.1', profiles: [debug], env_file: [no.env]}\n"
                "  spare: {image: 'r:5000/os:2.17.1'}\n");
  // docker-compose 1.x prints services of every profile.
  instead_ = [](const std::string&) {
    return Printed("{\"services\": {\"os1\": {}, \"os1-debug\": {}, \"spare\": {}}}");
  };
  const v1::Project project = verbs_->Report().projects(0);
  EXPECT_THAT(Commands("config"),
              ElementsAre(AllOf(HasSubstr("--profile cluster config"), Not(HasSubstr("debug")))));
  ASSERT_EQ(project.services_size(), 2);
  EXPECT_EQ(project.services(0).name(), "os1");
  EXPECT_EQ(project.services(1).name(), "spare");
}

// The file is written while the member is down: what stands against it is said before.
TEST_F(AsStarted, ATagInAFileThatMayNotBeWrittenIsDeniedBeforeTheStop) {
  folder_.Write("outside/base.yml", "services: {os: {image: 'r:5000/os:2.17.1'}}\n");
  folder_.Write("srv/lab/compose.yaml",
                "services:\n  os1:\n    extends: {file: ../../outside/base.yml, service: os}\n");
  v1::Query query;
  query.mutable_inspect_project()->set_project("lab");
  query.mutable_inspect_project()->add_images("r:5000/os:2.19.1");
  const v1::QueryResult result = verbs_->Answer(query);
  ASSERT_EQ(result.project().denials_size(), 1) << result.error().message();
  EXPECT_THAT(result.project().denials(0), HasSubstr("outside/base.yml"));
}

TEST_F(AsStarted, SaysOfWhatRunsElsewhereOnlyWhere) {
  ContainerDetail& port = Newest("port-os-1", "os", "compose.yaml");
  port.labels[kProjectLabel] = "port";
  port.labels[kWorkingDirLabel] = "/data/compose/7";
  ContainerDetail stack;
  stack.id = "s1";
  stack.labels = {{kStackLabel, "stk"}};
  engine_.containers.push_back(stack);
  folder_.Write("srv/stk/compose.yaml", kCompose);
  const v1::HostReport report = verbs_->Report();
  ASSERT_EQ(report.projects_size(), 3);
  EXPECT_EQ(report.projects(0).name(), "lab");
  EXPECT_THAT(
      report.projects(1).error(),
      HasSubstr("project port runs here, but its directory /data/compose/7 is not on this host"));
  EXPECT_EQ(report.projects(1).services_size(), 0);
  EXPECT_THAT(report.projects(2).error(), HasSubstr("stk runs as a Swarm stack"));
  v1::StartOperation order = StopOrder();
  order.set_project("port");
  order.mutable_verb()->mutable_stop_service()->set_service("os");
  EXPECT_EQ(Refused(order), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_, HasSubstr("/data/compose/7"));
  order.set_project("stk");
  EXPECT_EQ(Refused(order), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(said_, HasSubstr("com.docker.stack.namespace=stk"));
}

}  // namespace
}  // namespace drover::agent
