#include "agent/compose/project/project_catalog.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <set>

#include "agent/compose/project/operator_environment.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/shell_variables.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

constexpr size_t kMaxRemembered = 500;
constexpr size_t kMaxContainers = 5000;

// Equal for places that are run by the same command in the same environment.
std::string KeyOf(const ProjectPlace& place) {
  std::string key = place.name + "\n" + place.working_dir + "\n" + place.started_in + "\n" +
                    place.home + "\n" + (place.made_by.rfind("1.", 0) == 0 ? "v1" : "");
  for (const std::string& file : place.files) key += "\n-f " + file;
  for (const std::string& file : place.env_files) key += "\n--env-file " + file;
  std::string shell;
  for (const auto& [name, value] : place.shell) shell += name + "=" + value + "\n";
  return shell.empty() ? key : key + "\n" + crypto::Sha256Hex(shell);
}

std::string KeyOf(const ProjectPlace& place, const ProjectFiles& files) {
  std::string key = KeyOf(place);
  for (const std::string& profile : ProfilesInUse(files, place.services)) {
    key += "\n--profile " + profile;
  }
  return key;
}

// v1 prints services whose profiles are off as well.
void RemoveUnused(const ProjectFiles& files, const std::set<std::string>& profiles,
                  ResolvedConfig* config) {
  if (profiles.count("*") > 0) return;
  for (const auto& [service, names] : ServiceProfiles(files)) {
    const bool on = std::any_of(names.begin(), names.end(), [&profiles](const std::string& name) {
      return profiles.count(name) > 0;
    });
    if (!on) config->services.erase(service);
  }
}

bool BetterSummary(const ContainerSummary& a, const ContainerSummary& b) {
  const bool a_runs = a.state == "running";
  const bool b_runs = b.state == "running";
  if (a_runs != b_runs) return a_runs;
  // As in SettleContainers: its replacement counts only once it has run.
  if ((a.state == "created") != (b.state == "created")) return b.state == "created";
  return std::atoi(Label(a.labels, kNumberLabel).c_str()) <
         std::atoi(Label(b.labels, kNumberLabel).c_str());
}

// Stopped containers of services that the files no longer have: whatever they were started with
// matters to nobody.
bool IsLitter(const HostScan& scan, const ReadWay& way, const std::set<std::string>& known) {
  return std::all_of(way.services.begin(), way.services.end(), [&](const std::string& service) {
    const ContainerSummary* container = scan.ContainerOf(way.place.name, service);
    return known.count(service) == 0 && container != nullptr && container->state != "running";
  });
}

std::set<std::string> NamesIn(const std::vector<ReadWay>& ways) {
  std::set<std::string> names;
  for (const ReadWay& way : ways) {
    if (!way.files.ok()) continue;
    for (const std::string& name : ServiceNames(*way.files)) names.insert(name);
  }
  return names;
}

}  // namespace

const ContainerSummary* HostScan::ContainerOf(const std::string& project,
                                              const std::string& service) const {
  const ContainerSummary* best = nullptr;
  for (const ContainerSummary& container : containers) {
    if (Label(container.labels, kProjectLabel) != project) continue;
    if (Label(container.labels, kServiceLabel) != service) continue;
    if (best == nullptr || BetterSummary(container, *best)) best = &container;
  }
  return best;
}

uint32_t HostScan::CountOf(const std::string& project, const std::string& service) const {
  std::set<std::string> numbers;
  for (const ContainerSummary& container : containers) {
    if (Label(container.labels, kProjectLabel) != project) continue;
    if (Label(container.labels, kServiceLabel) != service) continue;
    numbers.insert(Label(container.labels, kNumberLabel));
  }
  return static_cast<uint32_t>(numbers.size());
}

std::vector<ProjectFile> ProjectView::Files() const {
  std::vector<ProjectFile> files;
  std::set<std::string> seen;
  for (const ReadWay& way : ways) {
    if (!way.files.ok()) continue;
    for (const ProjectFile& file : way.files->files) {
      if (seen.insert(file.real_path).second) files.push_back(file);
    }
  }
  return files;
}

const ReadWay* WayOf(const std::vector<ReadWay>& ways, const std::string& service) {
  for (const ReadWay& way : ways) {
    if (way.services.count(service) > 0) return &way;
  }
  for (const ReadWay& way : ways) {
    if (!way.files.ok()) continue;
    const std::vector<std::string> names = ServiceNames(*way.files);
    return std::find(names.begin(), names.end(), service) == names.end() ? nullptr : &way;
  }
  return nullptr;
}

ProjectCatalog::ProjectCatalog(Engine* engine, Compose* compose, PolicyFile* policy,
                               Variables::Environment environment)
    : engine_(engine), compose_(compose), policy_(policy), environment_(std::move(environment)) {}

HostScan ProjectCatalog::Scan() {
  HostScan scan;
  auto containers = engine_->ListContainers({kProjectLabel});
  scan.engine = containers.status();
  if (containers.ok()) {
    for (ContainerSummary& container : *containers) {
      if (!IsServiceContainer(container.labels)) continue;
      scan.containers.push_back(std::move(container));
    }
  }
  std::vector<ContainerSummary> all = scan.containers;
  if (auto stacks = engine_->ListContainers({kStackLabel}); stacks.ok()) {
    all.insert(all.end(), stacks->begin(), stacks->end());
  }
  Discovered found = DiscoverProjects(*policy_->Current(), all, environment_);
  std::map<std::string, const ProjectPlace*> by_container;
  for (auto& [key, place] : found.services) {
    AddOperator(key.second, &place);
    by_container[place.container] = &place;
  }
  for (ProjectPlace& place : found.projects) {
    const auto same = by_container.find(place.container);
    if (same == by_container.end()) continue;
    place.started_in = same->second->started_in;
    place.home = same->second->home;
  }
  scan.places = std::move(found.projects);
  scan.services = std::move(found.services);
  return scan;
}

void ProjectCatalog::AddOperator(const std::string& service, ProjectPlace* place) {
  if (!place->error.empty()) return;
  std::optional<std::vector<ContainerMount>> mounts;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    const auto it = mounts_.find(place->container);
    if (it != mounts_.end()) mounts = it->second;
  }
  if (!mounts) {
    const StatusOr<ContainerDetail> detail = engine_->InspectContainer(place->container);
    if (!detail.ok()) return;
    mounts = detail->mounts;
    const std::lock_guard<std::mutex> lock(mutex_);
    if (mounts_.size() >= kMaxContainers) mounts_.clear();
    mounts_[place->container] = *mounts;
  }
  const bool binds = std::any_of(mounts->begin(), mounts->end(),
                                 [](const auto& mount) { return mount.type == "bind"; });
  if (binds) FindOperator(service, *mounts, AccountsOf(), environment_, place);
}

StatusOr<ProjectPlace> ProjectCatalog::Find(const HostScan& scan, const std::string& name) {
  const ProjectPlace* found = nullptr;
  for (const ProjectPlace& place : scan.places) {
    if (place.name != name) continue;
    // With two of one name the error is with the second; neither may be driven.
    if (!place.error.empty()) {
      return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, place.error);
    }
    found = &place;
  }
  if (found != nullptr) return *found;
  return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_PROJECT,
                   "There is no Compose project " + name +
                       " in the directories that this host's policy allows. If its directory was "
                       "moved or renamed, move it back");
}

StatusOr<ProjectPlace> ProjectCatalog::Find(const HostScan& scan, const std::string& name,
                                            const std::string& service) {
  if (service.empty()) return Find(scan, name);
  const auto own = scan.services.find({name, service});
  if (own == scan.services.end()) {
    DROVER_ASSIGN_OR_RETURN(ProjectPlace place, Find(scan, name));
    place.services.insert(service);
    return place;
  }
  if (own->second.error.empty()) return own->second;
  return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, own->second.error);
}

StatusOr<ContainerDetail> ProjectCatalog::FindContainer(const std::string& project,
                                                        const std::string& service) {
  const HostScan scan = Scan();
  DROVER_RETURN_IF_ERROR(scan.engine);
  DROVER_RETURN_IF_ERROR(Find(scan, project).status());
  const ContainerSummary* found = scan.ContainerOf(project, service);
  if (found == nullptr) {
    return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
                     "The service " + service + " of " + project + " has no container here");
  }
  return engine_->InspectContainer(found->id);
}

void ProjectCatalog::AddShell(const HostScan& scan, const std::set<std::string>& services,
                              ProjectFiles* files, ProjectPlace* place, const std::string& image) {
  const auto add = [&](const std::string& service, bool wanted) {
    const ContainerSummary* container = scan.ContainerOf(place->name, service);
    if (container == nullptr) return;
    const auto detail = [&] {
      return engine_->InspectContainer(container->id).value_or(ContainerDetail());
    };
    place->shell.merge(ShellVariables(*files, service, detail, &place->exported));
    for (const auto& [name, tag] : TagVariable(
             *files, service, [&] { return wanted && !image.empty() ? image : detail().image; })) {
      if (wanted) place->tag_variables[service] = name;
      place->shell.emplace(name, tag);
      place->exported.insert(name);
    }
  };
  const std::string way = KeyOf(*place);
  for (const std::string& service : services) add(service, true);
  // Compose expands the variables of all services, whichever one it is asked to change.
  for (const auto& [key, other] : scan.services) {
    if (!services.contains(key.second) && KeyOf(other) == way) add(key.second, false);
  }
  if (place->tag_variables.empty()) return;
  if (StatusOr<ProjectFiles> again = Open(*place); again.ok()) *files = *std::move(again);
}

StatusOr<ProjectFiles> ProjectCatalog::Open(const ProjectPlace& place) {
  const std::shared_ptr<const Policy> policy = policy_->Current();
  DROVER_RETURN_IF_ERROR(policy->AllowsPath(place.working_dir));
  StatusOr<ProjectFiles> files = LoadProjectFiles(place, environment_);
  if (!files.ok()) {
    return AsVerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, files.status());
  }
  return files;
}

std::vector<ReadWay> ProjectCatalog::Read(const HostScan& scan, const ProjectPlace& project) {
  std::vector<ReadWay> ways = {{project, {}, NotFound("")}};
  for (const auto& [key, own] : scan.services) {
    if (key.first != project.name) continue;
    const ProjectPlace& place = own;
    auto way = std::find_if(ways.begin(), ways.end(), [&place](const ReadWay& known) {
      return known.place.error == place.error && KeyOf(known.place) == KeyOf(place);
    });
    if (way == ways.end()) way = ways.insert(ways.end(), {place, {}, NotFound("")});
    way->services.insert(key.second);
  }
  for (ReadWay& way : ways) {
    way.files = way.place.error.empty()
                    ? Open(way.place)
                    : VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, way.place.error);
    if (way.files.ok()) AddShell(scan, way.services, &*way.files, &way.place);
  }
  return ways;
}

ProjectView ProjectCatalog::View(const HostScan& scan, const ProjectPlace& project,
                                 const Resolver& resolve) {
  ProjectView view;
  view.ways = Read(scan, project);
  const std::set<std::string> known = NamesIn(view.ways);
  bool has_rest = false;  // services without a container go by the first way that resolves
  for (const ReadWay& way : view.ways) {
    const auto config = way.files.ok()
                            ? resolve(way.place, *way.files)
                            : StatusOr<std::shared_ptr<const ResolvedConfig>>(way.files.status());
    if (!config.ok()) {
      if (&way != view.ways.data() && IsLitter(scan, way, known)) continue;
      if (view.error.ok()) view.error = config.status();
      for (const std::string& service : way.services) view.errors[service] = config.status();
      continue;
    }
    for (const auto& [name, service] : (*config)->services) {
      const bool rest = !has_rest && scan.services.count({project.name, name}) == 0;
      if (rest || way.services.count(name) > 0) view.services[name] = *config;
    }
    has_rest = true;
  }
  if (!view.services.empty()) view.error = OkStatus();
  return view;
}

std::shared_ptr<std::mutex> ProjectCatalog::AskingOf(const ProjectPlace& place,
                                                     const ProjectFiles& files) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (asking_.size() >= kMaxRemembered) asking_.clear();
  std::shared_ptr<std::mutex>& mutex = asking_[KeyOf(place, files)];
  if (mutex == nullptr) mutex = std::make_shared<std::mutex>();
  return mutex;
}

std::optional<ProjectCatalog::Remembered> ProjectCatalog::Recall(const ProjectPlace& place,
                                                                 const ProjectFiles& files) {
  const std::pair key(KeyOf(place, files), files.Fingerprint());
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto it = remembered_.find(key);
  return it == remembered_.end() ? std::nullopt : std::optional(it->second);
}

// Without the values of environment variables: they may be secrets.
void ProjectCatalog::Remember(const ProjectPlace& place, const ProjectFiles& files,
                              StatusOr<ResolvedConfig> config) {
  const Status refusal = config.status();
  std::shared_ptr<const ResolvedConfig> known;
  if (refusal.ok()) {
    for (auto& [name, service] : config->services) service.environment.clear();
    known = std::make_shared<const ResolvedConfig>(*std::move(config));
  }
  std::pair key(KeyOf(place, files), files.Fingerprint());
  const std::lock_guard<std::mutex> lock(mutex_);
  if (remembered_.size() >= kMaxRemembered) remembered_.clear();
  remembered_.insert_or_assign(std::move(key),
                               refusal.ok() ? Remembered(std::move(known)) : refusal);
}

std::shared_ptr<const ResolvedConfig> ProjectCatalog::Known(const ProjectPlace& place,
                                                            const ProjectFiles& files) {
  const std::optional<Remembered> known = Recall(place, files);
  return known && known->ok() ? **known : nullptr;
}

StatusOr<std::shared_ptr<const ResolvedConfig>> ProjectCatalog::Resolve(const ProjectPlace& place,
                                                                        const ProjectFiles& files,
                                                                        const RunOptions& options) {
  if (auto known = Recall(place, files)) return *std::move(known);
  const std::shared_ptr<std::mutex> asking = AskingOf(place, files);
  const std::lock_guard<std::mutex> lock(*asking);
  if (auto known = Recall(place, files)) return *std::move(known);
  DROVER_ASSIGN_OR_RETURN(ResolvedConfig config, Ask(place, files, options));
  return std::make_shared<const ResolvedConfig>(std::move(config));
}

StatusOr<ResolvedConfig> ProjectCatalog::ResolveAfresh(const ProjectPlace& place,
                                                       const ProjectFiles& files,
                                                       const RunOptions& options) {
  const std::shared_ptr<std::mutex> asking = AskingOf(place, files);
  const std::lock_guard<std::mutex> lock(*asking);
  return Ask(place, files, options);
}

StatusOr<ResolvedConfig> ProjectCatalog::Ask(const ProjectPlace& place, const ProjectFiles& files,
                                             const RunOptions& options) {
  StatusOr<ResolvedConfig> config = Config(place, files, options);
  if (config.ok()) {
    Remember(place, files, *config);
  } else if (ToOperationError(config.status()).code() == v1::OPERATION_ERROR_CODE_INVALID_PROJECT) {
    Remember(place, files, config.status());
  }
  return config;
}

StatusOr<ResolvedConfig> ProjectCatalog::Config(const ProjectPlace& place,
                                                const ProjectFiles& files,
                                                const RunOptions& options) {
  RunOptions with_room = options;
  with_room.capture_limit = 8 * 1024 * 1024;
  const std::set<std::string> profiles = ProfilesInUse(files, place.services);
  const StatusOr<CommandResult> result =
      compose_->Config(place, {profiles.begin(), profiles.end()}, with_room);
  if (const Status failure = CommandFailure("compose config for " + place.name, result);
      !failure.ok()) {
    const bool refused = result.ok() && !result->canceled && !result->timed_out;
    if (!refused) return failure;
    const v1::OperationError error = ToOperationError(failure);
    const std::string advice = error.message().find("required variable") == std::string::npos
                                   ? ""
                                   : ". Drover does not see the variables of your shell: add this "
                                     "one to the project's .env file";
    return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                     "Compose rejects " + place.files[0] + ": " + error.message() + advice,
                     {error.output().begin(), error.output().end()});
  }
  DROVER_ASSIGN_OR_RETURN(ResolvedConfig config, ParseComposeConfig(result->out, place.name));
  RemoveUnused(files, profiles, &config);
  return config;
}

}  // namespace drover::agent
