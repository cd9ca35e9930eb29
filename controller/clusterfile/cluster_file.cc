#include "controller/clusterfile/cluster_file.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>

#include "common/yaml/yaml_file.h"
#include "controller/clusterfile/endpoints.h"
#include "controller/clusterfile/hooks.h"
#include "controller/clusterfile/keys.h"
#include "controller/clusterfile/labels.h"
#include "controller/clusterfile/service_keys.h"
#include "controller/clusterfile/values.h"
#include "controller/clusterfile/windows.h"
#include "controller/clusterfile/yaml_reader.h"
#include "controller/rollout/planning/batches.h"
#include "controller/rollout/planning/services.h"

namespace drover::clusterfile {
namespace {

using rollout::ClusterSpec;
using rollout::MemberSpec;

constexpr size_t kLongestFile = 1024 * 1024;

// Reads the parts of one file into a spec.
class Reader {
 public:
  Reader(ClusterSpec& spec, Problems& problems) : spec_(spec), problems_(problems) {}

  void Read(const YAML::Node& root) {
    if (IsService(root)) return ReadService(root);
    const auto with = [this](void (Reader::*read)(const YAML::Node&)) {
      return [this, read](const YAML::Node& value) { (this->*read)(value); };
    };
    ReadFields(
        root, "",
        {{"name", true, with(&Reader::ReadName)},
         {"endpoints", true, [this](const YAML::Node& value) { endpoints_.ReadEndpoints(value); }},
         {"tls", false, with(&Reader::ReadTls)},
         {"auth", false, with(&Reader::ReadAuth)},
         {"snapshot", false, with(&Reader::ReadSnapshot)},
         {"members", true, with(&Reader::ReadMembers)},
         {"companions", false, with(&Reader::ReadCompanions)},
         {"rules", false, with(&Reader::ReadRules)},
         {"kind", false, [this](const YAML::Node& value) { CheckKind(value, problems_); }},
         {"labels", false,
          [this](const YAML::Node& value) { spec_.labels = ReadLabels(value, problems_); }},
         {"files", false, with(&Reader::ReadFiles)},
         {"hooks", false,
          [this](const YAML::Node& value) { spec_.hooks = ReadHooks(value, problems_); }},
         {"stay", false,
          [this](const YAML::Node& value) { spec_.stay = ReadStay(value, problems_); }},
         {"windows", false,
          [this](const YAML::Node& value) { spec_.windows = ReadWindows(value, problems_); }}},
        problems_);
    endpoints_.Finish();
    CheckPauses();
  }

 private:
  void ReadService(const YAML::Node& root) {
    std::vector<Field> fields = ServiceFields(spec_.service.emplace(), problems_);
    const auto add = [&](const std::string& key, bool required, auto read) {
      fields.push_back({key, required, read});
    };
    add("kind", true, [](const YAML::Node&) {});
    add("name", true, [this](const YAML::Node& value) { ReadName(value); });
    add("members", true, [this](const YAML::Node& value) { ReadMembers(value); });
    add("rules", false, [this](const YAML::Node& value) { ReadRules(value); });
    add("tls", false, [this](const YAML::Node& value) { ReadTls(value); });
    add("auth", false, [this](const YAML::Node& value) { ReadAuth(value); });
    add("labels", false,
        [this](const YAML::Node& value) { spec_.labels = ReadLabels(value, problems_); });
    add("files", false, [this](const YAML::Node& value) { ReadFiles(value); });
    add("hooks", false,
        [this](const YAML::Node& value) { spec_.hooks = ReadHooks(value, problems_); });
    add("stay", false,
        [this](const YAML::Node& value) { spec_.stay = ReadStay(value, problems_); });
    add("windows", false,
        [this](const YAML::Node& value) { spec_.windows = ReadWindows(value, problems_); });
    ReadFields(root, "", fields, problems_);
    rollout::NameMembers(&spec_);
    endpoints_.Finish();
    CheckPauses();
  }

  void ReadFiles(const YAML::Node& node) {
    const std::string expected = "external, if another tool owns the Compose files";
    const std::string text = ReadText(node, "files", expected, problems_);
    spec_.external_files = text == "external";
    if (text.empty() || spec_.external_files) return;
    problems_.Add(node.Mark(), "files is \"" + text + "\"; expected " + expected);
  }

  Field Text(const std::string& what, const std::string& key, bool required,
             const std::string& expected, std::string& out) {
    return {key, required, [this, what, key, expected, &out](const YAML::Node& value) {
              out = ReadText(value, what + "." + key, expected, problems_);
            }};
  }

  // An absolute path: the daemon's working folder is not the operator's.
  Field Path(const std::string& what, const std::string& key, std::string& out) {
    return {key, false, [this, what, key, &out](const YAML::Node& value) {
              const std::string name = what + "." + key;
              if (!out.empty()) {
                problems_.Add(value.Mark(), name + " is set under both tls and auth; remove one");
              }
              out = ReadText(value, name, "the path of a file", problems_);
              if (!out.empty() && out.front() != '/') {
                // The value may be the secret itself.
                problems_.Add(value.Mark(), name +
                                                " is not an absolute path; expected the path of a "
                                                "file on the controller's machine");
              }
            }};
  }

  Field Duration(const std::string& key, Millis& out) {
    return {key, false, [this, key, &out](const YAML::Node& value) {
              out = ReadDuration(value, "rules." + key, out, problems_);
            }};
  }

  Field Number(const std::string& key, int least, int& out) {
    return {key, false, [this, key, least, &out](const YAML::Node& value) {
              out = ReadInt(value, "rules." + key, least, problems_);
            }};
  }

  void ReadName(const YAML::Node& node) {
    spec_.name = ReadText(node, "name", "the cluster's name", problems_);
    const std::string problem = spec_.name.empty() ? "" : NameProblem(spec_.name);
    if (!problem.empty()) problems_.Add(node.Mark(), "name is \"" + spec_.name + "\"; " + problem);
  }

  // The client's certificate may stand under tls or under auth.
  void AddCertificate(const std::string& what, std::vector<Field>& fields) {
    fields.push_back(Path(what, "client_certificate", spec_.tls.client_certificate));
    fields.push_back(Path(what, "client_key", spec_.tls.client_key));
  }

  void ReadTls(const YAML::Node& node) {
    std::vector<Field> fields = {Path("tls", "ca", spec_.tls.ca)};
    AddCertificate("tls", fields);
    for (Field& field : endpoints_.TlsFields()) fields.push_back(std::move(field));
    ReadFields(node, "tls", fields, problems_);
    CheckPair(node, "client_certificate", spec_.tls.client_certificate, "client_key",
              spec_.tls.client_key);
  }

  void ReadAuth(const YAML::Node& node) {
    std::vector<Field> fields = {
        Text("auth", "username", false, "a user of the cluster", spec_.auth.username),
        Path("auth", "password_file", spec_.auth.password_file)};
    AddCertificate("auth", fields);
    ReadFields(node, "auth", fields, problems_);
    CheckPair(node, "username", spec_.auth.username, "password_file", spec_.auth.password_file);
    CheckPair(node, "client_certificate", spec_.tls.client_certificate, "client_key",
              spec_.tls.client_key);
  }

  void CheckPair(const YAML::Node& node, const std::string& first, const std::string& first_value,
                 const std::string& second, const std::string& second_value) {
    if (!node.IsMap() || !(node[first] || node[second])) return;
    if (first_value.empty() == second_value.empty()) return;
    const bool has_first = !first_value.empty();
    problems_.Add(node.Mark(), (has_first ? first : second) + " is set without " +
                                   (has_first ? second : first) + "; expected both");
  }

  void ReadSnapshot(const YAML::Node& node) {
    rollout::RepositorySpec& repository = spec_.snapshot;
    const std::vector<Entry> entries = ReadMap(node, "snapshot", problems_);
    for (const Entry& entry : entries) {
      const std::string what = "snapshot." + entry.key;
      if (entry.key == "repository") {
        repository.repository =
            ReadText(entry.value, what, "the name of a snapshot repository", problems_);
      } else if (entry.key == "type") {
        repository.type =
            ReadText(entry.value, what, "a repository type such as fs or s3", problems_);
      } else if (entry.key == "upgrade_folder") {
        ReadUpgradeFolder(entry.value);
      } else if (entry.key == "use") {
        ReadSnapshotUse(entry.value);
      } else if (entry.key == "settings") {
        for (const Entry& setting : ReadMap(entry.value, what, problems_)) AddSetting(setting);
      } else {
        AddSetting(entry);
      }
    }
    if (!node.IsMap()) return;
    if (!node["repository"]) {
      problems_.Add(
          node.Mark(),
          "snapshot.repository is required. If the cluster has no repository, omit snapshot");
    }
    if (repository.type.empty() && !node["type"] && !repository.settings.empty()) {
      const std::string& key = repository.settings.begin()->first;
      problems_.Add(node.Mark(), "snapshot has \"" + key +
                                     "\" but no type; expected type: fs (or s3, …), or only the "
                                     "repository's name if it is already registered");
    }
  }

  void ReadUpgradeFolder(const YAML::Node& value) {
    const std::string what = "snapshot.upgrade_folder";
    const std::string folder = ReadText(value, what, "auto, own or shared", problems_);
    spec_.snapshot.auto_folder = folder == "auto";
    spec_.snapshot.shared_folder = folder == "shared";
    if (folder.empty() || folder == "auto" || folder == "own" || folder == "shared") return;
    problems_.Add(value.Mark(), what + " is \"" + folder + "\"; expected auto, own or shared");
  }

  void ReadSnapshotUse(const YAML::Node& value) {
    const std::string use = ReadText(value, "snapshot.use", "required or optional", problems_);
    spec_.snapshot.is_optional = use == "optional";
    if (use.empty() || use == "required" || use == "optional") return;
    problems_.Add(value.Mark(), "snapshot.use is \"" + use + "\"; expected required or optional");
  }

  void AddSetting(const Entry& entry) {
    if (NamesSecret(entry.key)) {
      problems_.Add(entry.key_mark, SecretHint("snapshot", entry.key));
      return;
    }
    const std::string value =
        ReadText(entry.value, "snapshot." + entry.key, "the setting's value", problems_);
    if (!spec_.snapshot.settings.emplace(entry.key, value).second) {
      problems_.Add(entry.key_mark, "snapshot." + entry.key + " appears twice; remove one");
    }
  }

  void ReadMembers(const YAML::Node& node) {
    const std::string expected = "a list of {host: …, project: …, service: …}";
    for (const YAML::Node& item : ReadList(node, "members", expected, problems_)) {
      const std::string what = "members[" + std::to_string(spec_.members.size() + 1) + "]";
      MemberSpec member;
      std::vector<Field> fields = {
          Text(what, "host", true, "a host's name", member.host),
          Text(what, "project", true, "a Compose project's name", member.project),
          Text(what, "service", true, "a service of the project", member.service)};
      if (!spec_.service) {
        fields.push_back(Text(what, "node", false, "the name of its OpenSearch node", member.node));
        fields.push_back(endpoints_.MemberPortField(what));
      }
      ReadFields(item, what, fields, problems_);
      CheckPlace(item, what, member.host, member.project, member.service);
      if (!member.node.empty()) CheckTwice(item, what, "node " + member.node);
      spec_.members.push_back(member);
    }
  }

  void ReadCompanions(const YAML::Node& node) {
    const std::string expected = "a list of {host: …, project: …, service: …, image: …}";
    for (const YAML::Node& item : ReadList(node, "companions", expected, problems_)) {
      const std::string what = "companions[" + std::to_string(spec_.companions.size() + 1) + "]";
      rollout::CompanionSpec companion;
      ReadFields(
          item, what,
          {Text(what, "host", true, "a host's name", companion.host),
           Text(what, "project", true, "a Compose project's name", companion.project),
           Text(what, "service", true, "a service of the project", companion.service),
           Text(what, "image", true, "an image with {version} for its tag", companion.image)},
          problems_);
      CheckPlace(item, what, companion.host, companion.project, companion.service);
      if (!companion.image.empty() &&
          companion.image.find(rollout::kVersionMark) == std::string::npos) {
        problems_.Add(item["image"].Mark(),
                      what + ".image is \"" + companion.image + "\"; expected {version} in it");
      }
      spec_.companions.push_back(companion);
    }
  }

  // One container is one member or one companion.
  void CheckPlace(const YAML::Node& node, const std::string& what, const std::string& host,
                  const std::string& project, const std::string& service) {
    if (host.empty() || project.empty() || service.empty()) return;
    CheckTwice(node, what, "service " + service + " of project " + project + " on host " + host);
  }

  void CheckTwice(const YAML::Node& node, const std::string& what, const std::string& thing) {
    const auto [entry, is_new] = seen_.emplace(thing, what);
    if (is_new) return;
    problems_.Add(node.Mark(),
                  what + " is " + thing + ", which duplicates " + entry->second + "; remove one");
  }

  void ReadRules(const YAML::Node& node) {
    rollout::Rules& rules = spec_.rules;
    std::vector<Field> fields = {
        {"max_unavailable", false, [this](const YAML::Node& value) { ReadMaxUnavailable(value); }},
        Duration("join_timeout", rules.join_timeout),
        Duration("stop_timeout", rules.stop_timeout),
        Duration("pull_timeout", rules.pull_timeout),
        {"pause_after", false, [this](const YAML::Node& value) { pauses_ = value; }}};
    if (!spec_.service) {
      fields.push_back(Number("min_copies", 1, rules.min_copies));
      fields.push_back(Duration("recover_stall", rules.recover_stall));
      fields.push_back(Duration("snapshot_stall", rules.snapshot_stall));
      fields.push_back(Duration("request_timeout", rules.request_timeout));
      fields.push_back(Duration("connect_timeout", rules.connect_timeout));
      fields.push_back({"min_healthy_time", false,
                        [this](const YAML::Node& value) { ReadMinHealthyTime(value); }});
      fields.push_back(Number("recovery_concurrency", 0, rules.recovery_concurrency));
    }
    ReadFields(node, "rules", fields, problems_);
  }

  void ReadMinHealthyTime(const YAML::Node& node) {
    Millis& time = spec_.rules.min_healthy_time;
    const bool is_zero = node.IsScalar() && ParseDuration(node.Scalar()) == Millis(0);
    time = is_zero ? Millis(0) : ReadDuration(node, "rules.min_healthy_time", time, problems_);
  }

  void ReadMaxUnavailable(const YAML::Node& node) {
    const std::string expected =
        spec_.service ? "a whole number of at least 1, or a percentage such as 25%"
                      : "a whole number of at least 1, a percentage such as 25%, or zone";
    const std::string text = ReadText(node, "rules.max_unavailable", expected, problems_);
    const bool fits = rollout::ParseMost(text, &spec_.rules);
    if (text.empty() || (fits && !(spec_.service && spec_.rules.whole_zones))) return;
    problems_.Add(node.Mark(), "rules.max_unavailable is \"" + text + "\"; expected " + expected);
  }

  // After the members are known, wherever they stand in the file.
  void CheckPauses() {
    if (!pauses_.IsDefined()) return;
    const std::string expected = "[start], [first], [each] or node names";
    const std::vector<YAML::Node> items =
        pauses_.IsScalar() ? std::vector<YAML::Node>{pauses_}
        : pauses_.IsSequence() && pauses_.size() == 0
            ? std::vector<YAML::Node>{}
            : ReadList(pauses_, "rules.pause_after", expected, problems_);
    for (const YAML::Node& item : items) {
      const std::string name = ReadText(item, "rules.pause_after", expected, problems_);
      if (name.empty()) continue;
      CheckPause(item, name);
      spec_.rules.pause_after.push_back(name);
    }
  }

  void CheckPause(const YAML::Node& item, const std::string& name) {
    std::vector<std::string> known = {"start", "first", "each"};
    for (const MemberSpec& member : spec_.members) {
      // Its node's name is found out later and may be any.
      if (member.node.empty()) return;
      known.push_back(member.node);
    }
    if (std::count(known.begin(), known.end(), name) > 0) return;
    const std::string nearest = Nearest(name, known);
    problems_.Add(item.Mark(), "rules.pause_after has \"" + name +
                                   "\", which is not a node under members; " +
                                   (nearest.empty() ? "expected start, first, each or a node name"
                                                    : "did you mean " + nearest + "?"));
  }

  ClusterSpec& spec_;
  Problems& problems_;
  EndpointsReader endpoints_{spec_, problems_};
  YAML::Node pauses_{YAML::NodeType::Undefined};
  std::map<std::string, std::string> seen_;  // member, companion or node → where it stands
};

}  // namespace

StatusOr<ClusterSpec> ParseClusterFile(const std::string& text, const std::string& file_name) {
  Problems problems(file_name);
  if (text.size() > kLongestFile) {
    return InvalidArgument(file_name + ": the file is larger than 1 MiB; expected a cluster file");
  }
  ClusterSpec spec;
  const auto read = [&](const YAML::Node& document) -> Status {
    if (const std::optional<YAML::Mark> second = yaml::SecondDocument(text)) {
      problems.Add(*second, "a second YAML document starts here; expected one cluster per file");
    } else if (document.IsNull()) {
      return InvalidArgument(file_name +
                             ":1:1: the file is empty; expected a cluster: name, "
                             "endpoints, snapshot, members");
    } else {
      Reader(spec, problems).Read(document);
    }
    return problems.ToStatus();
  };
  DROVER_RETURN_IF_ERROR(yaml::Read(text, file_name, read));
  return spec;
}

}  // namespace drover::clusterfile
