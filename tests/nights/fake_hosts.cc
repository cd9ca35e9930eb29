#include "tests/nights/fake_hosts.h"

#include <algorithm>
#include <variant>

#include "common/base/capabilities.h"

namespace drover::nights {
namespace {

constexpr char kComposeFile[] = "/srv/search/compose.yaml";

std::string ImageId(int patch) { return "sha256:" + std::to_string(patch); }
std::string ContainerId(const Node& node) {
  return node.name + "-" + std::to_string(node.container);
}
bool HasImage(const Node& node, int patch) {
  return patch == kFirstPatch || node.pulled.contains(patch);
}
uint64_t FreeBytes(const Site& site, const Node& node) {
  return kGigabyte * static_cast<uint64_t>(100 - site.DiskUse(node));
}

rollout::ContainerView ContainerOf(const Node& node) {
  rollout::ContainerView view;
  view.id = view.name = ContainerId(node);
  view.image = ImageOf(node.patch);
  view.image_id = ImageId(node.patch);
  view.image_bytes = kGigabyte;
  view.state = node.running ? "running" : "exited";
  view.exit_code = node.exit_code;
  view.restart_count = node.crashes;
  view.restart_policy = "unless-stopped";
  view.started_at = node.started_at;
  view.finished_at = node.stopped_at;
  view.mounts = {{"bind", "", "/data", kDataPath}, {"bind", "", "/snap", "/snap"}};
  view.processes = {{100, 0, "java"}};
  view.run = {.started = node.running,
              .started_before = node.crashes > 0,
              .root_cause = node.crashes > 0 ? "java.lang.OutOfMemoryError" : ""};
  return view;
}

rollout::ProjectView ProjectOf(const Node& node) {
  rollout::ProjectView project;
  project.name = "search";
  project.working_dir = "/srv/search";
  project.file_sha256[kComposeFile] =
      VersionOf(node.file_patch) + "/" + std::to_string(node.file_settings);
  rollout::ServiceView& service = project.services.emplace_back();
  service.name = "opensearch";
  service.image = ImageOf(node.file_patch);
  service.image_id = ImageId(node.file_patch);
  service.container = ContainerOf(node);
  service.environment = {{"node.name", node.name}};
  return project;
}

struct Operation {
  Site& site;
  Node& node;
  bool registry_answers;
  rollout::OperationEnd end = {};

  void Fail(const std::string& why) {
    end.state = rollout::OperationState::kFailed;
    end.error = rollout::OperationErrorCode::kInternal;
    end.message = why;
  }
  [[nodiscard]] DataCopy Copy() const {
    return {site.indexes, Now(), node.patch, node.settings, node.joins};
  }
  void Recreate(int patch, int settings) {
    if (patch < node.patch) site.rejected = std::max(site.rejected, node.patch);
    ++node.container;
    node.patch = patch;
    node.settings = settings;
    node.exit_code = node.crashes = 0;
  }

  void operator()(const rollout::PullImage& pull) {
    const int patch = PatchOf(pull.image);
    if (!HasImage(node, patch) && !registry_answers) return Fail("the registry does not answer");
    if (!HasImage(node, patch)) node.pulled[patch] = Now();
    end.image_id = end.digest = ImageId(patch);
  }
  void operator()(const rollout::TrialStart& trial) {
    using rollout::TrialOutcome;
    const Defect defect = site.DefectOf(PatchOf(trial.image));
    end.trial.outcome = end.current_trial.outcome =
        defect == Defect::kTrialTimesOut ? TrialOutcome::kTimedOut : TrialOutcome::kStarted;
    if (defect == Defect::kFailsTrial) end.trial = {TrialOutcome::kExited, 1};
    node.passed_trial = end.trial.outcome == TrialOutcome::kStarted ? PatchOf(trial.image) : 0;
    if (site.during_trial) std::exchange(site.during_trial, nullptr)();
  }
  void operator()(const rollout::StopService& /*stop*/) {
    if (std::exchange(node.running, false)) node.stopped_at = Now();
  }
  void operator()(const rollout::SetImage& edit) {
    end.path = kComposeFile;
    end.old_image = ImageOf(std::exchange(node.file_patch, PatchOf(edit.image)));
  }
  void operator()(const rollout::RestoreFile& /*restore*/) { node.file_patch = node.patch; }
  void operator()(const rollout::UpService& up) {
    if (up.former.empty()) {
      if (!HasImage(node, node.file_patch)) return Fail("no such image");
      if (node.file_patch > node.patch) {
        const bool has_backup = std::ranges::any_of(
            node.backups, [this](const auto& one) { return one.second.at > node.stopped_at; });
        site.upgrades.push_back(
            {node.file_patch, node.passed_trial == node.file_patch, site.can_return && has_backup});
        site.upgraded_at = Now();
      }
      Recreate(node.file_patch, node.file_settings);
    }
    site.Start(node);
    end.former = !up.former.empty();
    end.image_id = ImageId(node.patch);
  }
  void operator()(const rollout::CopyVolume& copy) {
    (node.backups[copy.name] = Copy()).temporary = copy.purpose != rollout::CopyPurpose::kBackup;
    end.copy = "/backups/" + copy.name;
  }
  void operator()(const rollout::ReleaseBackup& release) { node.backups.erase(release.name); }
  void operator()(const rollout::CompareVolume& compare) {
    if (node.backups.at(compare.name).joins != node.joins) end.added = "translog-2.tlog";
  }
  void operator()(const rollout::SetAsideVolume& aside) {
    node.retained[aside.name] = Copy();
    node.id += "x";
    end.aside = "/retained/" + aside.name;
  }
  void operator()(const rollout::RestoreVolume& restore) {
    node.retained[restore.aside] = Copy();
    if (site.nodes.size() == 1) site.indexes = node.backups.at(restore.name).indexes;
    end.aside = "/retained/" + restore.aside;
  }
  void operator()(const rollout::RestoreContainer& restore) {
    (*this)(restore.volume);
    const DataCopy& backup = node.backups.at(restore.volume.name);
    Recreate(backup.patch, backup.settings);
  }
  void operator()(const auto& /*other*/) { Fail("a patch does not need this operation"); }
};

fleet::Leftover LeftoverOf(const Site& site, const Node& node, const std::string& name,
                           const DataCopy& copy) {
  fleet::Leftover one{fleet::LeftoverKind::kColdCopy, "search", "opensearch", name,
                      "/backups/" + name};
  one.created_at = copy.at;
  one.temporary = copy.temporary;
  one.disk_total_bytes = 100 * kGigabyte;
  one.disk_free_bytes = FreeBytes(site, node);
  for (const auto& [index, writes] : copy.indexes) {
    one.bytes += kIndexSize * kGigabyte;
    if (site.indexes.contains(index)) one.shared_bytes += kIndexSize * kGigabyte;
  }
  return one;
}

}  // namespace

std::pair<Site&, Node&> FakeHosts::Find(const std::string& host) {
  Site& site = *std::ranges::find(fleet_.sites, host.substr(0, host.size() - 1), &Site::name);
  return {site, *std::ranges::find(site.nodes, host, &Node::name)};
}

std::optional<rollout::HostView> FakeHosts::Host(const std::string& name) {
  const std::lock_guard lock(fleet_.mutex);
  const auto [site, node] = Find(name);
  rollout::HostView host;
  host.name = name;
  host.known = host.connected = true;
  host.capabilities = {std::begin(capability::kAll), std::end(capability::kAll)};
  if (site.has_old_agent) host.capabilities.erase(capability::kStartChecks);
  host.compose_versions = {"docker compose 2.26.1"};
  host.disks = {{"/var/lib/docker", 1000 * kGigabyte, 500 * kGigabyte, true}};
  host.kernel_settings = {{"vm.max_map_count", "262144"}};
  host.projects = {ProjectOf(node)};
  return host;
}

std::vector<rollout::HostView> FakeHosts::Hosts() {
  std::vector<rollout::HostView> hosts;
  for (const Site& site : fleet_.sites) {
    for (const Node& node : site.nodes)
      hosts.push_back(Host(node.name).value_or(rollout::HostView()));
  }
  return hosts;
}

Status FakeHosts::Start(const rollout::OperationOrder& order) {
  const std::lock_guard lock(fleet_.mutex);
  const auto [site, node] = Find(order.host);
  Operation operation{site, node, fleet_.registry_answers};
  operation.end.started_at = Now();
  std::visit(operation, order.verb);
  operation.end.ended_at = Now();
  operation.end.container_id = ContainerId(node);
  listener_->OnOperationEvent(order.host,
                              {order.id, 1, operation.end.state, false, {}, true, operation.end});
  return OkStatus();
}

void FakeHosts::InspectProject(const std::string& host, const std::string& /*project*/,
                               const fleet::ProjectQuestion& question, Millis /*timeout*/,
                               Done<rollout::ProjectView> done) {
  const std::lock_guard lock(fleet_.mutex);
  const auto [site, node] = Find(host);
  rollout::ProjectView project = ProjectOf(node);
  rollout::ServiceView& service = project.services.front();
  service.backup = rollout::BackupEstimate{0, "/backups", 1, FreeBytes(site, node), true};
  service.restore_obstacle = "";
  if (site.nodes.size() > 1)
    service.environment["discovery.seed_hosts"] =
        site.name + "1," + site.name + "2," + site.name + "3";
  if (!question.diagnosed_services.empty()) service.node = std::make_shared<rollout::NodeFacts>();
  if (!question.compared_services.empty()) {
    service.comparison.emplace();
    if (!site.can_return) service.return_obstacle = "the Engine cannot create its container again";
    if (node.file_settings != node.settings)
      service.differences = {
          {rollout::DifferenceKind::kVariable, "action.auto_create_index", "", "set"}};
  }
  for (const std::string& image : question.images) {
    const int patch = PatchOf(image);
    rollout::ImageView& view = project.images.emplace_back();
    view.reference = image;
    view.digest = ImageId(patch);
    if (!HasImage(node, patch)) continue;
    const std::string lib = "/usr/share/opensearch/lib";
    view = {image,     true,
            kGigabyte, std::vector<std::string>(),
            "",        {lib, lib + "/opensearch-" + VersionOf(patch) + ".jar"}};
    view.id = ImageId(patch);
  }
  for (const auto& [name, image] : question.wanted_images)
    project.edits.push_back({name, image, kComposeFile, {}, "", 3, {}, true});
  done(project);
}

void FakeHosts::ListTags(const std::string& host, const std::string& /*image*/, bool host_only,
                         Millis /*timeout*/, const Done<fleet::ImageTags>& done) {
  const std::lock_guard lock(fleet_.mutex);
  fleet::ImageTags found;
  if (host_only || !fleet_.registry_answers) found.no_registry = "127.0.0.1:1 does not answer";
  for (int patch = kFirstPatch; patch <= fleet_.newest_patch; ++patch) {
    if (found.no_registry.empty() || HasImage(Find(host).second, patch))
      found.tags.push_back(VersionOf(patch));
  }
  done(found);
}

void FakeHosts::ListLeftovers(const std::string& host, Millis /*timeout*/,
                              Done<std::vector<fleet::Leftover>> done) {
  const std::lock_guard lock(fleet_.mutex);
  const auto [site, node] = Find(host);
  std::vector<fleet::Leftover> all;
  all.reserve(node.backups.size() + node.retained.size() + node.pulled.size());
  for (const auto& [name, copy] : node.backups) all.push_back(LeftoverOf(site, node, name, copy));
  for (const auto& [name, copy] : node.retained)
    all.emplace_back(LeftoverOf(site, node, name, copy)).kind = fleet::LeftoverKind::kKeptVolume;
  for (const auto& [patch, at] : node.pulled) {
    if (patch == node.patch) continue;
    all.push_back({fleet::LeftoverKind::kImage, "search", "opensearch",
                   "pulled-" + VersionOf(patch), ImageOf(patch), "", kGigabyte, at});
    all.back().pulled = true;
  }
  done(all);
}

void FakeHosts::RemoveLeftover(const std::string& host, const fleet::Leftover& which,
                               Millis /*timeout*/, Done<fleet::Leftover> done) {
  const std::lock_guard lock(fleet_.mutex);
  Node& node = Find(host).second;
  if (which.kind == fleet::LeftoverKind::kImage) {
    node.pulled.erase(PatchOf(which.name));
  } else {
    (which.kind == fleet::LeftoverKind::kColdCopy ? node.backups : node.retained).erase(which.name);
  }
  done(which);
}

}  // namespace drover::nights
