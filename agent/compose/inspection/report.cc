#include <re2/re2.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/containers/dashboards_log.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/inspection/host_reporter.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/shell_variables.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/image_store.h"
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/health/dashboards_image.h"
#include "common/rpc/limits.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr Millis kConfigTimeout{30'000};
constexpr Millis kSpellingsAge{5 * 60 * 1000};
constexpr size_t kMaxServices = 100;
constexpr size_t kMaxReportedProjects = 100;
// Leaves room within a message for what else goes with the report.
constexpr size_t kMaxReportBytes = rpc::kMaxMessageBytes * 3 / 4;

std::set<std::string> ServicesOf(const HostScan& scan, const std::string& project) {
  std::set<std::string> names;
  for (const ContainerSummary& container : scan.containers) {
    if (Label(container.labels, kProjectLabel) != project) continue;
    const std::string service = Label(container.labels, kServiceLabel);
    if (!service.empty()) names.insert(service);
  }
  return names;
}

// The first variable without a default that its health check cannot read. Empty if there is none.
std::string DescribeLackingVariable(const ContainerDetail& container) {
  static const RE2 use(R"(\$(?:\{([A-Z]\w*)\}|([A-Z]\w*)))");
  for (const auto& [field, test] : container.fields) {
    re2::StringPiece rest(test);
    for (std::string braced, bare;
         field.back() == "Test" && RE2::FindAndConsume(&rest, use, &braced, &bare);) {
      const std::string name = braced + bare;
      if (name != "HOSTNAME" && name != "HOME" && test.find(name + "=") == std::string::npos &&
          ContainerVariable(container, name).empty())
        return "it uses $" + name + ", which the container lacks";
    }
  }
  return "";
}

void FillContainer(const ContainerDetail& detail, v1::Container* to) {
  to->set_id(detail.id);
  to->set_name(detail.name);
  to->set_image(detail.image);
  to->set_image_id(detail.image_id);
  to->set_state(detail.state);
  to->set_health(detail.health);
  if (detail.health == "unhealthy") {
    std::string output = detail.health_output;
    std::ranges::replace(output, '\n', ' ');
    std::vector<std::string> parts = ShowableMessages(detail, {output}, 2);
    if (const std::string lack = DescribeLackingVariable(detail); !lack.empty())
      parts.push_back(lack);
    to->set_health_output(ValidUtf8(Joined(parts, "; ")));
  }
  to->set_exit_code(detail.exit_code);
  to->set_restart_count(detail.restart_count);
  to->set_oom_killed(detail.oom_killed);
  to->set_hostname(detail.hostname);
  to->set_closed(detail.closed_port != 0);
  to->set_host_network(detail.network_mode == "host");
  if (const std::string prefix = "container:"; detail.network_mode.starts_with(prefix))
    to->set_network_container(detail.network_mode.substr(prefix.size()));
  to->set_restart_policy(detail.restart_policy);
  for (const ContainerNetwork& network : detail.networks) {
    if (!network.address.empty()) to->add_addresses(network.address);
    for (const std::string& alias : network.aliases) to->add_aliases(alias);
  }
  if (detail.started_at != Time{}) *to->mutable_started_at() = ToTimestamp(detail.started_at);
  if (detail.finished_at != Time{}) *to->mutable_finished_at() = ToTimestamp(detail.finished_at);
  for (const ContainerMount& mount : detail.mounts) {
    v1::Mount* entry = to->add_mounts();
    entry->set_type(mount.type);
    entry->set_name(mount.type == "volume" ? mount.name : "");
    entry->set_source(mount.source);
    entry->set_destination(mount.destination);
    entry->set_anonymous(IsAnonymousVolume(mount));
    entry->set_read_only(!mount.writable);
  }
  for (const ContainerPort& port : detail.ports) {
    v1::PublishedPort* entry = to->add_ports();
    entry->set_host_ip(port.host_ip);
    entry->set_host_port(port.host_port);
    entry->set_container_port(port.container_port);
    entry->set_ephemeral(port.ephemeral);
  }
}

// Not by getifaddrs, whose netlink socket the agent's systemd unit does not allow.
void AddHostAddresses(v1::HostReport* report) {
  static const RE2 local(R"(\|-- (\S+)[^|]*?/32 host LOCAL)");
  const std::string routes = ReadFile("/proc/self/net/fib_trie", size_t{1} << 20).value_or("");
  re2::StringPiece rest(routes);
  std::set<std::string> addresses;
  for (std::string one; RE2::FindAndConsume(&rest, local, &one);) addresses.insert(one);
  report->mutable_addresses()->Add(addresses.begin(), addresses.end());
}

void FillRun(const health::NodeRun& run, v1::NodeRun* to) {
  to->set_started(run.started);
  to->set_fatal_error(run.fatal_error);
  to->set_ports_known(run.listening_ports.has_value());
  for (const int port : run.listening_ports.value_or(std::set<int>()))
    to->add_listening_ports(static_cast<uint32_t>(port));
  if (run.last_exit_code) to->set_last_exit_code(*run.last_exit_code);
  to->set_last_oom_killed(run.last_oom_killed);
  to->set_started_before(run.started_before);
  to->set_root_cause(run.root_cause);
  to->set_disk_full(run.disk_full);
  to->set_join_fault(run.join_fault);
}

}  // namespace

v1::Project HostReporter::ReportProject(const HostScan& scan, const ProjectPlace& place) {
  if (!place.ours)
    return DescribeProject(parts_.engine, scan, place, ProjectView(), parts_.runs, /*fresh=*/false);
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + kConfigTimeout;
  const ProjectView view =
      parts_.catalog->View(scan, place, [&](const ProjectPlace& way, const ProjectFiles& files) {
        return parts_.catalog->Resolve(way, files, options);
      });
  v1::Project project =
      DescribeProject(parts_.engine, scan, place, view, parts_.runs, /*fresh=*/false);
  AddComposeCommands(parts_.compose, view, &project);
  return project;
}

v1::Project DescribeProject(Engine* engine, const HostScan& scan, const ProjectPlace& place,
                            const ProjectView& view, NodeRuns* runs, bool fresh) {
  v1::Project project;
  project.set_name(place.name);
  project.set_working_dir(ValidUtf8(place.working_dir));
  project.set_error(ValidUtf8(place.error));
  // What else runs on this host is not told.
  if (!place.ours) return project;
  std::set<std::string> names = ServicesOf(scan, place.name);
  if (!view.error.ok()) project.set_error(ToOperationError(view.error).message());
  for (const ProjectFile& file : view.Files()) {
    v1::ProjectFile* entry = project.add_files();
    entry->set_path(ValidUtf8(file.path));
    entry->set_sha256(file.sha256);
  }
  for (const auto& [name, config] : view.services) names.insert(name);
  if (!view.ways.empty() && view.ways.front().files.ok()) {
    for (const auto& [name, profiles] : ServiceProfiles(*view.ways.front().files)) {
      if (!names.contains(name) && !profiles.empty()) project.add_inactive_services(name);
    }
  }
  for (const std::string& name : names) {
    if (static_cast<size_t>(project.services_size()) >= kMaxServices) break;
    v1::Service* service = project.add_services();
    service->set_name(name);
    if (const auto config = view.services.find(name); config != view.services.end()) {
      const ResolvedService& resolved = config->second->services.at(name);
      service->set_image(resolved.image);
      service->set_built(resolved.built);
      if (ParseImageReference(resolved.image).ok()) {
        service->set_image_id(engine->InspectImage(resolved.image).value_or(ImageDetail()).id);
      }
      service->set_hostname(resolved.hostname);
      service->mutable_depends_on()->insert(resolved.depends_on.begin(), resolved.depends_on.end());
      if (resolved.stop_grace_period) {
        *service->mutable_stop_grace_period() = ToDuration(*resolved.stop_grace_period);
      }
    }
    if (const ReadWay* way = WayOf(view.ways, name); way && way->place.tag_variables.contains(name))
      service->set_image_variable(way->place.tag_variables.at(name));
    const auto error = view.errors.find(name);
    if (view.error.ok() && error != view.errors.end()) {
      service->set_error(ToOperationError(error->second).message());
    }
    const ContainerSummary* container = scan.ContainerOf(place.name, name);
    if (container == nullptr) continue;
    const auto detail = engine->InspectContainer(container->id);
    if (!detail.ok()) continue;
    FillContainer(*detail, service->mutable_container());
    // The files may mount a formerly anonymous volume by its name.
    for (v1::Mount& mount : *service->mutable_container()->mutable_mounts()) {
      if (view.services.contains(name) &&
          std::ranges::count(view.services.at(name)->services.at(name).mounts, mount.name(),
                             &ContainerMount::name) > 0)
        mount.set_anonymous(false);
    }
    if (service->image_id() != detail->image_id)
      service->mutable_container()->set_image_id(LocalImageId(engine, *detail));
    if (LooksLikeNode(*detail)) {
      FillRun(runs->Read(*detail, fresh), service->mutable_container()->mutable_run());
    } else if (health::IsDashboardsImage(detail->image)) {
      FillDashboardsRun(runs->dashboards().Read(*detail, fresh),
                        service->mutable_container()->mutable_dashboards());
    }
  }
  return project;
}

std::vector<std::string> ComposeCommandOf(Compose* compose, const ProjectPlace& place) {
  std::vector<std::string> words = compose->UpCommand(place).value_or(std::vector<std::string>());
  const auto verb = std::find(words.rbegin(), words.rend(), "up");
  words.erase(verb == words.rend() ? words.begin() : verb.base() - 1, words.end());
  return words;
}

void AddComposeCommands(Compose* compose, const ProjectView& view, v1::Project* project) {
  for (v1::Service& service : *project->mutable_services()) {
    const v1::Container& container = service.container();
    const bool is_current = container.state() == "running" && container.image() == service.image();
    const ReadWay* way = WayOf(view.ways, service.name());
    if (way == nullptr || (is_current && !service.built() && !container.has_dashboards())) continue;
    for (const std::string& word : ComposeCommandOf(compose, way->place))
      service.add_compose(ValidUtf8(word));
    if (!way->files.ok()) continue;
    for (const std::string& name :
         VariablesOnlyInShell(*way->files, service.name(), way->place.shell))
      service.add_unset_variables(name);
  }
}

void HostReporter::AddDisks(const HostScan& scan, v1::HostReport* report) {
  std::vector<std::string> folders;
  const StatusOr<EngineInfo> info = parts_.engine->Info();
  // Where images go comes first.
  if (info.ok() && !info->image_dir.empty()) folders.push_back(info->image_dir);
  if (info.ok() && !info->root_dir.empty()) folders.push_back(info->root_dir);
  folders.push_back(parts_.state_dir);
  for (const ProjectPlace& place : scan.places) {
    if (place.ours) folders.push_back(place.working_dir);
  }
  struct stat copies {};
  const bool known = stat(parts_.state_dir.c_str(), &copies) == 0;
  std::set<dev_t> seen;
  for (const std::string& folder : folders) {
    struct stat about {};
    struct statvfs space {};
    if (stat(folder.c_str(), &about) != 0 || !seen.insert(about.st_dev).second) continue;
    if (statvfs(folder.c_str(), &space) != 0) continue;
    v1::Disk* disk = report->add_disks();
    disk->set_path(ValidUtf8(folder));
    disk->set_total_bytes(static_cast<uint64_t>(space.f_blocks) * space.f_frsize);
    disk->set_free_bytes(static_cast<uint64_t>(space.f_bavail) * space.f_frsize);
    disk->set_holds_copies(known && about.st_dev == copies.st_dev);
  }
}

void HostReporter::AddKernelSettings(v1::HostReport* report) {
  // Only what some service is known to need: a report stays small.
  static const std::map<std::string, std::string> wanted = {
      {"vm.max_map_count", "/proc/sys/vm/max_map_count"}};
  for (const auto& [name, path] : wanted) {
    const StatusOr<std::string> text = ReadFile(path, 64);
    if (!text.ok()) continue;
    (*report->mutable_kernel_settings())[name] = text->substr(0, text->find_first_of(" \t\n"));
  }
}

uint64_t AvailableMemory() {
  static constexpr char kName[] = "MemAvailable:";
  const StatusOr<std::string> text = ReadFile("/proc/meminfo", 16 * 1024);
  const size_t at = text.ok() ? text->find(kName) : std::string::npos;
  if (at == std::string::npos) return 0;
  return std::strtoull(text->c_str() + at + sizeof(kName) - 1, nullptr, 10) * 1024;
}

void HostReporter::AddVersions(auto* message) {
  const std::string engine = parts_.engine->Info().value_or(EngineInfo()).version;
  message->set_engine_version(engine);
  {
    const std::lock_guard<std::mutex> lock(hello_mutex_);
    const auto now = std::chrono::steady_clock::now();
    // Compose is usually upgraded together with the Engine.
    if (!asked_spellings_at_ || now - *asked_spellings_at_ > kSpellingsAge ||
        engine != engine_version_) {
      if (asked_spellings_at_) parts_.compose->Forget();
      asked_spellings_at_ = now;
      engine_version_ = engine;
    }
  }
  for (const ComposeSpelling& spelling : parts_.compose->Spellings()) {
    v1::ComposeVersion* version = message->add_compose_versions();
    version->set_spelling(spelling.spelling);
    version->set_version(spelling.version);
  }
}

v1::HostReport HostReporter::Report() {
  v1::HostReport report;
  *report.mutable_host_time() = ToTimestamp(parts_.clock->Now());
  try {
    const HostScan scan = parts_.catalog->Scan();
    if (!scan.engine.ok()) report.set_engine_error(Message(scan.engine));
    for (const ProjectPlace& place : scan.places) {
      if (static_cast<size_t>(report.projects_size()) >= kMaxReportedProjects) break;
      *report.add_projects() = ReportProject(scan, place);
      if (report.ByteSizeLong() <= kMaxReportBytes) continue;
      v1::Project* last = report.mutable_projects(report.projects_size() - 1);
      last->clear_services();
      last->set_error("This host has more projects than fit into a report");
      break;
    }
    for (const std::string& line : parts_.policy->Current()->Summary()) {
      report.add_policy_summary(line);
    }
    AddDisks(scan, &report);
    AddKernelSettings(&report);
    AddHostAddresses(&report);
    report.set_memory_available_bytes(AvailableMemory());
    AddVersions(&report);
  } catch (const std::exception& error) {
    report.set_engine_error(std::string("Inspecting the host failed: ") + error.what());
  }
  return report;
}

void HostReporter::FillHello(v1::Hello* hello) {
  AddVersions(hello);
  for (const std::string& line : parts_.policy->Current()->Summary()) {
    hello->add_policy_summary(line);
  }
}

}  // namespace drover::agent
