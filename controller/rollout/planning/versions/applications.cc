#include "controller/rollout/planning/versions/applications.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "common/base/data_node.h"

namespace drover::rollout {
namespace {

struct ProductLimit {
  std::string_view product;
  std::string_view repository;    // its last parts
  std::optional<Version> before;  // holds for older releases of the product; nothing: for all
  Version unsupported;            // this OpenSearch version and later ones
  std::string_view source;
};

// As of December 2026. The first row that an upgrade crosses is reported.
constexpr std::string_view kGraylogMatrix = "Graylog2/graylog2-server#22662";
constexpr std::string_view kGraylog4 = "Graylog2/graylog2-server#12612";
constexpr auto kProductLimits = std::to_array<ProductLimit>({
    {"Graylog", "graylog", Version{7, 2, 0}, {3, 0, 0}, kGraylogMatrix},
    {"Graylog", "graylog-enterprise", Version{7, 2, 0}, {3, 0, 0}, kGraylogMatrix},
    {"Graylog", "graylog", Version{5, 0, 0}, {2, 0, 0}, kGraylog4},
    {"Graylog", "graylog-enterprise", Version{5, 0, 0}, {2, 0, 0}, kGraylog4},
    {"Graylog", "graylog", Version{6, 1, 0}, {2, 16, 0}, "Graylog2/graylog2-server#20119"},
    {"Graylog",
     "graylog-enterprise",
     Version{6, 1, 0},
     {2, 16, 0},
     "Graylog2/graylog2-server#20119"},
    {"OpenMetadata",
     "openmetadata/server",
     Version{1, 12, 0},
     {3, 0, 0},
     "docs.open-metadata.org/v1.11.x/deployment/minimum-requirements"},
    {"Jaeger",
     "jaegertracing/jaeger",
     Version{2, 9, 0},
     {3, 0, 0},
     "jaegertracing.io/docs/2.8/storage/opensearch"},
    {"Opencast",
     "opencast/allinone",
     Version{20, 0, 0},
     {2, 0, 0},
     "docs.opencast.org/r/19.x/admin/configuration/searchindex"},
    {"Opencast",
     "opencast/admin",
     Version{20, 0, 0},
     {2, 0, 0},
     "docs.opencast.org/r/19.x/admin/configuration/searchindex"},
});

bool IsImageOf(const std::string& image, std::string_view repository) {
  return ("/" + ParseImage(image).repository).ends_with("/" + std::string(repository));
}

struct ProductReleases {
  Version oldest, newest;
};

// What a tag can stand for: "6.1.4-1" for one release, "6.1" and "6" for several.
std::optional<ProductReleases> ReleasesOfTag(const std::string& tag) {
  const std::string numbers = tag.substr(0, tag.find('-'));
  for (const auto& [least, most] :
       {std::pair("", ""), std::pair(".0", ".999999"), std::pair(".0.0", ".999999.999999")}) {
    const auto oldest = ParseVersion(numbers + least), newest = ParseVersion(numbers + most);
    if (oldest && newest) return ProductReleases{*oldest, *newest};
  }
  return std::nullopt;
}

}  // namespace

std::vector<Application> ApplicationsOf(const ClusterSpec& spec, const World& world) {
  std::set<std::pair<std::string, std::string>> projects;
  for (const MemberSpec& member : spec.members) projects.emplace(member.host, member.project);
  std::vector<Application> applications;
  for (const auto& [host, name] : projects) {
    const ProjectView* project = world.KnownProject(host, name);
    if (project == nullptr) continue;
    for (const ServiceView& service : project->services) {
      Application found{host, name, service.name,
                        service.container ? service.container->image : ""};
      // A container shows an ID once its tag has moved.
      if (found.image.empty() || found.image.starts_with("sha256:")) found.image = service.image;
      if (!service.container && found.image.empty()) continue;
      const bool is_node = std::ranges::any_of(spec.members, [&found](const MemberSpec& member) {
        return member.host == found.host && member.project == found.project &&
               member.service == found.service;
      });
      if (!is_node) applications.push_back(std::move(found));
    }
  }
  return applications;
}

ApplicationLimit LimitOf(const Application& application, const Version& from, const Version& to) {
  const std::string tag = ParseImage(application.image).tag;
  const std::optional<ProductReleases> release = ReleasesOfTag(tag);
  ApplicationLimit possible;
  for (const ProductLimit& row : kProductLimits) {
    if (!IsImageOf(application.image, row.repository)) continue;
    if (row.before && release && release->oldest >= *row.before) continue;
    if (from >= row.unsupported || to < row.unsupported) continue;
    const std::string versions =
        std::to_string(row.unsupported.major) + "." +
        (row.unsupported.minor == 0 ? "x" : std::to_string(row.unsupported.minor) + " or later");
    if (row.before && !(release && release->newest < *row.before)) {
      possible.source = row.source;
      possible.doubt = std::string(row.product) + " before " + row.before->ToString() +
                       " does not support " + versions;
      continue;
    }
    return {.text = std::string(row.product) + (release ? " " + tag : "") + " does not support " +
                    versions,
            .source = std::string(row.source)};
  }
  return possible;
}

// Wazuh's upgrade guide, "Wazuh components compatibility".
bool SharesTagWith(const Application& application, const std::string& node_image) {
  return IsImageOf(node_image, "wazuh-indexer") &&
         (IsImageOf(application.image, "wazuh-manager") ||
          IsImageOf(application.image, "wazuh-dashboard"));
}

std::vector<Problem> MustFollow(const std::vector<Application>& applications,
                                const std::string& node_image) {
  const std::string tag = ParseImage(node_image).tag;
  std::vector<Problem> problems;
  for (const Application& application : applications) {
    const std::string has = ParseImage(application.image).tag;
    if (!SharesTagWith(application, node_image) || has == tag) continue;
    problems.push_back({application.service + " stays at " + has + " and must follow to " + tag,
                        "Wazuh requires one version of indexer, manager and dashboard: right after "
                        "this rollout, set their tags to " +
                            tag + " and recreate them, as Wazuh's upgrade guide describes"});
  }
  return problems;
}

// wazuh/wazuh-indexer#1545.
bool NeedsNewInstallation(const std::string& from_image, const std::string& to_image) {
  const auto from = ReleasesOfTag(ParseImage(from_image).tag);
  const auto to = ReleasesOfTag(ParseImage(to_image).tag);
  return IsImageOf(to_image, "wazuh-indexer") && from && to && from->newest.major < 5 &&
         to->oldest.major >= 5;
}

std::string WhyUnsupported(const std::string& node_image) {
  return IsImageOf(node_image, kDataNodeImage) ? kDataNodeRefusal : "";
}

}  // namespace drover::rollout
