#include "controller/clusterfile/service_keys.h"

#include <re2/re2.h>

namespace drover::clusterfile {
namespace {

constexpr char kService[] = "service";

// Why `url` cannot be asked; "" where it can. A password in it is never repeated.
std::string UrlProblem(const std::string& url) {
  constexpr size_t kLongest = 300;
  if (url.find('@') != std::string::npos) {
    return "health.url: a URL must not contain a user or password; use auth: {username: …, "
           "password_file: …}";
  }
  static const RE2 form(
      R"(https?://(\{host\}|\{address\}|[A-Za-z0-9][A-Za-z0-9._-]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[!-~]*)?)");
  if (url.size() <= kLongest && RE2::FullMatch(url, form)) return "";
  return "health.url is \"" + url.substr(0, kLongest) +
         "\"; expected an address such as http://{host}:4900/list";
}

void ReadImage(const YAML::Node& node, rollout::ServiceSpec& service, Problems& problems) {
  service.image = ReadText(node, "image", "an image with {version} in it", problems);
  if (service.image.empty() || service.image.find(rollout::kVersionMark) != std::string::npos)
    return;
  problems.Add(node.Mark(), "image is \"" + service.image + "\"; expected {version} in it");
}

void ReadHealth(const YAML::Node& node, rollout::ServiceSpec& service, Problems& problems) {
  const auto read_url = [&](const YAML::Node& value) {
    service.url =
        ReadText(value, "health.url", "an address such as http://{host}:4900/list", problems);
    const std::string problem = service.url.empty() ? "" : UrlProblem(service.url);
    if (!problem.empty()) problems.Add(value.Mark(), problem);
  };
  const auto read_steady = [&](const YAML::Node& value) {
    service.steady = ReadDuration(value, "health.steady", service.steady, problems);
  };
  ReadFields(node, "health", {{"url", false, read_url}, {"steady", false, read_steady}}, problems);
}

void ReadData(const YAML::Node& node, rollout::ServiceSpec& service, Problems& problems) {
  const std::string text = ReadText(node, "data", "none", problems);
  service.no_data = text == "none";
  if (text.empty() || service.no_data) return;
  problems.Add(node.Mark(), "data is \"" + text +
                                "\"; expected none if an older image can read everything that the "
                                "service writes; otherwise omit the key");
}

}  // namespace

bool IsService(const YAML::Node& root) {
  if (!root.IsMap()) return false;
  const YAML::Node kind = root["kind"];
  return kind && kind.IsScalar() && kind.Scalar() == kService;
}

void CheckKind(const YAML::Node& node, Problems& problems) {
  const std::string expected = "service or cluster (the default)";
  const std::string kind = ReadText(node, "kind", expected, problems);
  if (kind.empty() || kind == kService || kind == "cluster") return;
  problems.Add(node.Mark(), "kind is \"" + kind + "\"; expected " + expected);
}

std::vector<Field> ServiceFields(rollout::ServiceSpec& service, Problems& problems) {
  const auto with = [&service, &problems](auto read) {
    return [&service, &problems, read](const YAML::Node& node) { read(node, service, problems); };
  };
  return {{"image", false, with(&ReadImage)},
          {"health", false, with(&ReadHealth)},
          {"data", false, with(&ReadData)}};
}

}  // namespace drover::clusterfile
