// Compose files as people have published them, read where they lie beside this source tree. Each
// gets the edit that their index gives for it, byte for byte, or a refusal that names the cause.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>
#include <regex>

#include "agent/compose/compose_verbs.h"
#include "agent/compose/project/compose_cli.h"
#include "common/base/words.h"
#include "tests/unit/agent/compose/fake_command_runner.h"
#include "tests/unit/agent/compose/fake_engine.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

const std::string kProjects = std::string(DROVER_SOURCE_DIR) + "/../shared/cases/compose";

// `before` in that line of a file becomes `after`.
struct LineEdit {
  std::string file;
  int line = 0;
  std::string before, after;
};

struct Row {
  std::string folder;
  std::string main_file;
  std::vector<std::string> services;
  std::vector<LineEdit> edits;
};

// What the index says in words alone.
struct Said {
  std::vector<LineEdit> edits;
  std::string image;    // that is refused
  std::string refusal;  // with these words
};

const std::string kDigest = "@sha256:" + std::string(64, 'e');

const std::map<std::string, Said>& SaidInWords() {
  const std::string image = "opensearchproject/opensearch:2.19.4";
  static const std::map<std::string, Said> said = {
      {"010-bare-dollar-variable",
       {{}, image, "OS_VERSION is not set in the agent's Compose environment"}},
      {"019-malcolm",
       {{{"docker-compose.yml", 5, "malcolm/opensearch:26.01.0", "malcolm/opensearch:26.02.0"}},
        "",
        ""}},
      {"020-digests-and-profiles",
       {{{"docker-compose.yml", 125,
          "4.14.6@sha256:27261711c6479e2e503171918aae9a23b3fc4dcfc2d28d204e75985c1e0fb4c5",
          "4.14.7" + kDigest},
         {"docker-compose.yml", 308,
          "3.2.0@sha256:23297b8d8545e129dd58c254ed08d786dc552410ba772983ad2af31048d2f04b",
          "3.8.0" + kDigest}},
        "",
        ""}},
      {"022-jaeger-v2-digest", {{}, image, "specify the new image with a digest too"}},
      {"027-opencast-inline-dockerfile",
       {{}, "opencast/opensearch:2", "the image is built here ("}},
      {"028-openrag-build-default",
       {{{"docker-compose.yml", 3, "VERSION:-latest}", "VERSION:-0.2.0}"}}, "", ""}},
      {"029-magento-suffix-tag", {{{"compose.yaml", 77, ":2.12-0", ":2.19-0"}}, "", ""}},
      {"053-nuxeo-whole-image-variable", {{}, image, "OPENSEARCH_IMAGE is not set in"}},
      {"055-build-only", {{}, image, "the image is built here ("}},
      {"065-docs-extends-shell-variable",
       {{}, image, "OS_VERSION is not set in the agent's Compose environment"}},
  };
  return said;
}

std::string ReadAll(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

std::vector<LineEdit> EditsIn(const std::string& text) {
  static const std::regex edit(R"re(([^\s\[;]+):(\d+): (['"])(.*?)\3 -> \3(.*?)\3(?=[;\]]|$))re");
  std::vector<LineEdit> result;
  for (std::sregex_iterator it(text.begin(), text.end(), edit), end; it != end; ++it) {
    result.push_back({(*it)[1], std::stoi((*it)[2]), (*it)[4], (*it)[5]});
  }
  return result;
}

std::vector<Row> ReadIndex() {
  std::vector<Row> rows;
  std::istringstream index(ReadAll(kProjects + "/INDEX.tsv"));
  std::string line;
  std::getline(index, line);  // the titles
  while (std::getline(index, line)) {
    const std::vector<std::string> cells = Split(line, '\t');
    const std::string path = cells[1].substr(0, cells[1].rfind('@'));
    Row row{cells[0], path.substr(path.find_last_of(":/") + 1), {}, EditsIn(cells.back())};
    for (const std::string& name : Split(cells[3], ',')) {
      row.services.push_back(name.substr(name.find_first_not_of(' ')));
    }
    if (row.edits.empty() && SaidInWords().count(row.folder) > 0) {
      row.edits = SaidInWords().at(row.folder).edits;
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

std::string WithEdit(const std::string& text, const LineEdit& edit) {
  size_t begin = 0;
  for (int i = 1; i < edit.line; ++i) begin = text.find('\n', begin) + 1;
  const size_t at = text.find(edit.before, begin);
  EXPECT_LT(at, text.find('\n', begin)) << edit.file << ":" << edit.line;
  return std::string(text).replace(at, edit.before.size(), edit.after);
}

// A host with one of the projects, of which every service runs what its files say.
class Host {
 public:
  explicit Host(const Row& row) : row_(row) {
    folder_.Write("policy.yaml",
                  "project_roots: [" + folder_.path() + "/srv]\nimages: ['*']\nverbs: all\n");
    fs::create_directories(folder_.At("srv"));
    fs::create_directories(folder_.At("state"));
    fs::copy(kProjects + "/" + row.folder, At(""), fs::copy_options::recursive);
    for (const auto& entry : fs::recursive_directory_iterator(folder_.path())) {
      fs::permissions(entry, fs::perms::owner_write, fs::perm_options::add);
    }
    setenv("DOCKER_CONFIG", folder_.At("no-docker-config").c_str(), 1);
    place_.name = row.folder;
    place_.working_dir = folder_.At("srv/" + row.folder);
    place_.files = {At(row.main_file)};
    // A project of two files that are always given together.
    const bool all_there = AllImages(Files()).count(row.services[0]) > 0;
    if (!all_there && !row.edits.empty() && fs::exists(At(row.edits[0].file)) &&
        row.edits[0].file != ".env") {
      place_.files.push_back(At(row.edits[0].file));
    }
    std::string labelled;
    for (const std::string& file : place_.files) labelled += (labelled.empty() ? "" : ",") + file;
    for (const std::string& service : ServiceNames(Files())) {
      ContainerDetail container;
      container.id = container.name = service;
      container.image_id = "sha256:old";
      container.image = ResolveImage(Files(), service).value_or("");
      if (!ParseImageReference(container.image).ok()) container.image = "some/image:1.0.0";
      container.state = "running";
      container.labels = {{kProjectLabel, row.folder},   {kServiceLabel, service},
                          {kNumberLabel, "1"},           {kWorkingDirLabel, place_.working_dir},
                          {kConfigFilesLabel, labelled}, {kVersionLabel, "2.26.1"}};
      engine_.containers.push_back(container);
    }
  }

  std::string At(const std::string& name) const {
    return folder_.At("srv/" + row_.folder + (name.empty() ? "" : "/" + name));
  }
  ProjectFiles Files(const std::map<std::string, std::string>& replaced = {}) const {
    StatusOr<ProjectFiles> files = LoadProjectFiles(place_, {}, replaced);
    EXPECT_TRUE(files.ok()) << files.status();
    return *std::move(files);
  }
  void Bring(const std::string& image) {
    const std::string name = ParseImageReference(image)->Canonical();
    engine_.images[name] = {"sha256:" + name, {}, {}, Time{}};
  }

  v1::ImageEdit Ask(const std::string& service, const std::string& image) {
    v1::Query query;
    query.mutable_inspect_project()->set_project(row_.folder);
    v1::WantedImage* wanted = query.mutable_inspect_project()->add_wanted_images();
    wanted->set_service(service);
    wanted->set_image(image);
    const v1::QueryResult result = verbs_.Answer(query);
    EXPECT_EQ(result.project().edits_size(), 1)
        << result.error().message() << result.project().error();
    return result.project().edits_size() == 1 ? result.project().edits(0) : v1::ImageEdit();
  }

  v1::OperationEnd Set(const std::string& service, const std::string& image,
                       const v1::ImageEdit& asked) {
    v1::StartOperation order;
    order.set_operation_id("set/" + service);
    order.set_project(row_.folder);
    v1::SetImage& verb = *order.mutable_verb()->mutable_set_image();
    verb.set_service(service);
    verb.set_image(image);
    verb.set_expect(ResolveImage(Files(), service).value_or(""));
    for (const v1::ChangedImage& other : asked.others()) verb.add_along(other.service());
    return verbs_.Run(order, nullptr, stop_);
  }

 private:
  // Compose's `config` as the files say.
  StatusOr<CommandResult> Act(const std::string& line) const {
    if (line == "docker compose version --short") return Printed("2.26.1\n");
    if (line.find(" config") == std::string::npos) return NotFound("no such program");
    nlohmann::json services;
    for (const auto& [service, image] : AllImages(Files())) services[service]["image"] = image;
    return Printed(nlohmann::json{{"services", services}}.dump());
  }

  const Row& row_;
  TempFolder folder_;
  ProjectPlace place_;
  SystemClock clock_;
  FakeEngine engine_;
  FakeCommandRunner runner_{[this](const std::string& line) { return Act(line); }};
  ComposeCli compose_{&runner_, "/run/x.sock"};
  PolicyFile policy_{folder_.At("policy.yaml"), geteuid()};
  ComposeVerbs verbs_{{&engine_, &compose_, &policy_, &clock_, folder_.At("state"), {}, Millis(1)}};
  StopRequest stop_;
};

// Each service after the other gets the image that it has once all edits are made.
void Edit(const Row& row) {
  Host host(row);
  std::map<std::string, std::string> expected;
  for (const LineEdit& edit : row.edits) {
    std::string& text = expected[host.At(edit.file)];
    if (text.empty()) text = ReadAll(host.At(edit.file));
    text = WithEdit(text, edit);
  }
  const ProjectFiles after = host.Files(expected);
  for (const std::string& service : row.services) {
    const StatusOr<std::string> given = ResolveImage(after, service);
    ASSERT_TRUE(given.ok() && ParseImageReference(*given).ok()) << service << given.status();
    const std::string& image = *given;
    if (!BuildFileOf(after, service).empty()) {
      EXPECT_THAT(host.Ask(service, image).error(), HasSubstr("the image is built here ("));
    }
    host.Bring(image);
    const v1::ImageEdit asked = host.Ask(service, image);
    EXPECT_EQ(asked.error(), "");
    const v1::OperationEnd end = host.Set(service, image, asked);
    EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  }
  for (const ProjectFile& file : host.Files().files) {
    const auto changed = expected.find(file.real_path);
    const std::string name = file.real_path.substr(host.At("").size() + 1);
    EXPECT_TRUE(file.text == (changed != expected.end()
                                  ? changed->second
                                  : ReadAll(kProjects + "/" + row.folder + "/" + name)))
        << name << " is now\n"
        << file.text;
  }
}

void Refuse(const Row& row, const Said& said) {
  Host host(row);
  for (const std::string& service : row.services) {
    EXPECT_THAT(host.Ask(service, said.image).error(), HasSubstr(said.refusal)) << service;
    const v1::OperationEnd end = host.Set(service, said.image, {});
    // What is built may be edited once the image is there, which only the question knows.
    if (said.refusal.find("built here") != std::string::npos) continue;
    EXPECT_THAT(end.error().message(), HasSubstr(said.refusal)) << service;
  }
}

// The variable that only a shell had, once it is where it belongs.
TEST(PublicProjects, OneVariableOfTheEnvFileServesFiveNodesThatExtendOne) {
  if (!fs::exists(kProjects)) {
    GTEST_SKIP() << "the public Compose files are not there: " << kProjects;
  }
  const Row row{"065-docs-extends-shell-variable", "docker-compose.yml", {"opensearch-master"}, {}};
  Host host(row);
  std::ofstream(host.At(".env")) << "A=1\nOS_VERSION=2.17.1\n";
  const std::string image = "opensearchproject/opensearch:2.19.4";
  v1::ImageEdit asked = host.Ask("opensearch-master", image);
  EXPECT_GE(asked.others_size(), 4);
  const v1::OperationEnd end = host.Set("opensearch-master", image, asked);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(ReadAll(host.At(".env")), "A=1\nOS_VERSION=2.19.4\n");
}

TEST(PublicProjects, GetTheirEditOrARefusalThatNamesTheCause) {
  if (!fs::exists(kProjects)) {
    GTEST_SKIP() << "the public Compose files are not there: " << kProjects;
  }
  int edited = 0, refused = 0;
  for (const Row& row : ReadIndex()) {
    SCOPED_TRACE(row.folder);
    if (!row.edits.empty()) {
      Edit(row);
      ++edited;
      continue;
    }
    const auto said = SaidInWords().find(row.folder);
    ASSERT_NE(said, SaidInWords().end()) << "neither an edit nor a refusal is known";
    Refuse(row, said->second);
    ++refused;
  }
  EXPECT_GE(edited + refused, 48);
  std::cout << edited << " projects edited, " << refused << " refused\n";
}

}  // namespace
}  // namespace drover::agent
