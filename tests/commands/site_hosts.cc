#include "tests/commands/site_hosts.h"

#include <algorithm>
#include <utility>

#include "common/base/protocol.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::commands {
namespace {

constexpr Millis kReportDelay{100};

uint64_t FreeBytes(const Site& site, const SimHost& host) {
  return kGigabyte * static_cast<uint64_t>(100 - site.DiskUse(host));
}

// What an agent reports without being asked.
rollout::ProjectView ReportOf(const Site& site, const SimHost& host) {
  rollout::ProjectView project = host.Project();
  project.images.clear();
  rollout::ServiceView& service = project.services.front();
  service.comparison.reset();
  service.backup.reset();
  if (const std::string* version = host.VersionIn(service.image))
    service.image_id = host.IdOf(service.image, *version);
  std::string nodes;
  for (const SimHost& each : site.hosts) nodes += (nodes.empty() ? "" : ",") + each.node();
  service.environment["discovery.seed_hosts"] = nodes;
  service.environment["cluster.initial_cluster_manager_nodes"] = nodes;
  rollout::ContainerView& container = service.container.value();
  container.image_bytes = kGigabyte;
  container.restart_policy = "unless-stopped";
  if (host.running()) container.processes = {{100, 0, "java"}};
  if (const auto removed = site.removed_containers.find(host.name());
      removed != site.removed_containers.end() && removed->second == container.started_at)
    service.container.reset();
  return project;
}

rollout::ImageView InspectImage(const Fleet& fleet, SimHost& host, const std::string& image,
                                bool pulls) {
  rollout::ImageView view;
  view.reference = image;
  const bool is_published = fleet.tags.contains(TagOf(image));
  if (pulls && is_published) view.error = host.Pull(image).message;
  const std::string* version = host.VersionIn(image);
  if (version == nullptr) {
    if (fleet.registry_answers && is_published) view.digest = "sha256:" + image;
    if (fleet.registry_answers && !is_published) view.not_found = "manifest unknown";
    return view;
  }
  const std::string& library = rollout::LibraryFolders().front();
  view.present = true;
  view.bytes = kGigabyte;
  view.entries.emplace();
  view.paths = {library, library + "/" + rollout::LibraryOf(*version)};
  view.id = host.IdOf(image, *version);
  return view;
}

rollout::ProjectView Inspect(const Fleet& fleet, const Site& site, SimHost& host,
                             const fleet::ProjectQuestion& question) {
  rollout::ProjectView project = ReportOf(site, host);
  rollout::ServiceView& service = project.services.front();
  if (!question.backed_up_services.empty())
    service.backup =
        rollout::BackupEstimate{0, "/copies", 1, FreeBytes(site, host), true, site.links};
  if (!question.restores.empty()) service.restore_obstacle = "";
  if (!question.diagnosed_services.empty())
    service.node = std::make_shared<rollout::NodeFacts>(host.Facts());
  if (host.file_revision != host.container_revision()) {
    service.differences = {
        {rollout::DifferenceKind::kVariable, "action.auto_create_index", "", "set"}};
  }
  if (!question.compared_services.empty()) {
    service.comparison.emplace();
    if (!site.can_return) service.return_obstacle = "the Engine cannot create its container again";
  }
  for (const std::string& image : question.images)
    project.images.push_back(InspectImage(fleet, host, image, question.pull_images));
  for (const auto& [name, image] : question.wanted_images)
    project.edits.push_back({name, image, project.file_sha256.begin()->first, {}, "", 3, {}, true});
  return project;
}

std::vector<fleet::Leftover> LeftoversOf(const Site& site, const SimHost& host) {
  std::vector<fleet::Leftover> all;
  const std::set<std::string> present = site.cluster.Indexes();
  const auto add = [&](fleet::LeftoverKind kind, const std::string& name, const std::string& folder,
                       const SimHost::Data& data) {
    fleet::Leftover one{kind, host.project(), host.service(), name, folder + name};
    one.created_at = data.at;
    one.disk_total_bytes = 100 * kGigabyte;
    one.disk_free_bytes = FreeBytes(site, host);
    for (const std::string& index : data.volume.Indexes()) {
      one.bytes += kIndexSize * kGigabyte;
      if (present.contains(index)) one.shared_bytes += kIndexSize * kGigabyte;
    }
    all.push_back(std::move(one));
  };
  for (const auto& [name, data] : host.backups())
    add(fleet::LeftoverKind::kColdCopy, name, "/copies/", data);
  for (const auto& [name, data] : host.retained())
    add(fleet::LeftoverKind::kKeptVolume, name, "/kept/", data);
  if (const auto backup = host.ReturnBackup()) {
    add(fleet::LeftoverKind::kColdCopy, backup->first, "/copies/", backup->second);
    all.back().temporary = true;
  }
  for (const auto& [image, at] : host.pulled()) {
    if (image == host.Container().image) continue;
    all.push_back({fleet::LeftoverKind::kImage, host.project(), host.service(),
                   "pulled-" + TagOf(image), image, "", kGigabyte, at});
    all.back().pulled = true;
  }
  return all;
}

Status NotConnected(const std::string& host) {
  return Unavailable("the agent of " + host + " is not connected");
}

}  // namespace

SiteHosts::SiteHosts(Fleet& all) : fleet_(all) {
  simulation::Schedule& schedule = VirtualTime::Get().schedule();
  for (Site& site : fleet_.sites) {
    for (SimHost& host : site.hosts) {
      Link& link = links_[host.name()] = {&site, &host};
      link.agent = std::make_unique<simulation::SimAgent>(
          schedule, site.random, host,
          [this, &link](const OperationId& id, const rollout::OperationEnd& end) {
            SendEnd(link, id, end);
          },
          [] {});
      host.on_fault = [this, &link, &schedule] {
        schedule.After(kReportDelay, [this, &link] {
          if (listener_ != nullptr && link.reachable) listener_->OnFaultReported(link.host->name());
        });
      };
    }
  }
}

void SiteHosts::SendEnd(Link& link, const OperationId& id, const rollout::OperationEnd& end) {
  if (const auto verb = link.unfinished.extract(id); verb && link.site->on_operation)
    link.site->on_operation(*link.host, verb.mapped(), end);
  if (listener_ != nullptr && link.reachable)
    listener_->OnOperationEvent(link.host->name(), {id, 1, end.state, false, {}, true, end});
}

void SiteHosts::Connect(Link& link) {
  if (listener_ == nullptr || !link.reachable) return;
  listener_->OnAgentConnected(link.host->name());
  link.agent->SendAgain();
}

void SiteHosts::SetListener(fleet::AgentListener* listener) {
  const auto lock = VirtualTime::Get().Lock();
  listener_ = listener;
  for (auto& [name, link] : links_) Connect(link);
}

void SiteHosts::Reboot(const std::string& host, Millis away) {
  const auto lock = VirtualTime::Get().Lock();
  Link& link = links_.at(host);
  link.host->Reboot(away);
  link.agent->Die();
}

void SiteHosts::SetReachable(const std::string& host, bool reachable) {
  const auto lock = VirtualTime::Get().Lock();
  Link& link = links_.at(host);
  if (std::exchange(link.reachable, reachable) == reachable) return;
  if (reachable) {
    link.host->PowerOn();
    // The agent takes a few seconds to start, and an order that is sent earlier would be lost.
    link.reachable = false;
    VirtualTime::Get().schedule().After(std::chrono::seconds(5), [this, &link] {
      link.reachable = link.host->up();
      Connect(link);
    });
    return;
  }
  link.host->PowerOff();
  link.agent->Die();
  if (listener_ != nullptr) listener_->OnAgentLost(host, "connection lost");
}

std::optional<rollout::HostView> SiteHosts::Host(const std::string& name) {
  const auto lock = VirtualTime::Get().Lock();
  if (!links_.contains(name)) return std::nullopt;
  const Link& link = links_.at(name);
  rollout::HostView host;
  host.name = name;
  host.known = true;
  host.connected = link.reachable;
  host.protocol = link.site->older_agents.contains(name) ? kProtocol - 1 : kProtocol;
  host.compose_versions = {"docker compose 2.26.1"};
  host.disks = {{"/var/lib/docker", 1000 * kGigabyte, 500 * kGigabyte, true}};
  host.kernel_settings = {{"vm.max_map_count", "262144"}};
  host.projects = {ReportOf(*link.site, *link.host)};
  return host;
}

std::vector<rollout::HostView> SiteHosts::Hosts() {
  std::vector<rollout::HostView> hosts;
  hosts.reserve(links_.size());
  for (const auto& [name, link] : links_) hosts.push_back(Host(name).value_or(rollout::HostView()));
  return hosts;
}

Status SiteHosts::Start(const rollout::OperationOrder& order) {
  const auto lock = VirtualTime::Get().Lock();
  Link& link = links_.at(order.host);
  if (!link.reachable) return NotConnected(order.host);
  if (!link.agent->HasEnded(order.id)) link.unfinished.emplace(order.id, order.verb);
  link.agent->Receive(order, 0);
  return OkStatus();
}

Status SiteHosts::Cancel(const std::string& host, const OperationId& id) {
  const auto lock = VirtualTime::Get().Lock();
  if (!IsReachable(host)) return NotConnected(host);
  links_.at(host).agent->Cancel(id);
  return OkStatus();
}

void SiteHosts::Acknowledge(const std::string& host, const OperationId& id, uint64_t /*sequence*/) {
  const auto lock = VirtualTime::Get().Lock();
  links_.at(host).agent->Acknowledge(id);
}

template <typename T>
void SiteHosts::Ask(const std::string& host, const Done<T>& done,
                    const std::function<T(Link&)>& read) {
  auto lock = VirtualTime::Get().Lock();
  Link& link = links_.at(host);
  StatusOr<T> answer = link.reachable ? StatusOr<T>(read(link)) : NotConnected(host);
  lock.unlock();
  done(std::move(answer));
}

void SiteHosts::InspectProject(const std::string& host, const std::string& /*project*/,
                               const fleet::ProjectQuestion& question, Millis /*timeout*/,
                               Done<rollout::ProjectView> done) {
  Ask<rollout::ProjectView>(host, done, [&](Link& link) {
    if (!question.compared_services.empty() && link.site->on_comparison)
      std::exchange(link.site->on_comparison, nullptr)();
    return Inspect(fleet_, *link.site, *link.host, question);
  });
}

void SiteHosts::ListTags(const std::string& host, const std::string& /*image*/, bool host_only,
                         Millis /*timeout*/, const Done<fleet::ImageTags>& done) {
  Ask<fleet::ImageTags>(host, done, [&](Link& link) {
    fleet::ImageTags found;
    if (host_only || !fleet_.registry_answers) found.no_registry = "the registry does not answer";
    for (const std::string& tag : fleet_.tags) {
      if (found.no_registry.empty() || link.host->VersionIn(ImageOf(tag)) != nullptr)
        found.tags.push_back(tag);
    }
    return found;
  });
}

void SiteHosts::TryStart(const std::string& host, const std::string& /*project*/,
                         const rollout::TrialStart& trial,
                         const Done<rollout::OperationEnd>& done) {
  Ask<rollout::OperationEnd>(host, done, [&](Link& link) { return link.host->Try(trial.image); });
}

void SiteHosts::TailLog(const std::string& host, const std::string& /*project*/,
                        const std::string& /*service*/, int /*lines*/, bool /*last_start*/,
                        Millis /*timeout*/, Done<fleet::LogChunk> done) {
  Ask<fleet::LogChunk>(host, done, [](Link&) { return fleet::LogChunk{{"the last line"}}; });
}

void SiteHosts::FollowLog(const std::string& /*host*/, const std::string& /*project*/,
                          const std::string& /*service*/, int /*lines*/,
                          std::function<bool(const fleet::LogChunk&)> /*sink*/,
                          std::function<void(Status)> done) {
  done(OkStatus());
}

void SiteHosts::ListLeftovers(const std::string& host, Millis /*timeout*/,
                              Done<std::vector<fleet::Leftover>> done) {
  Ask<std::vector<fleet::Leftover>>(host, done,
                                    [](Link& link) { return LeftoversOf(*link.site, *link.host); });
}

void SiteHosts::RemoveLeftover(const std::string& host, const fleet::Leftover& which,
                               Millis /*timeout*/, Done<fleet::Leftover> done) {
  Ask<fleet::Leftover>(host, done, [&which](Link& link) {
    if (which.kind == fleet::LeftoverKind::kImage) {
      link.host->RemoveImage(ImageOf(which.name.substr(which.name.find('-') + 1)));
    } else {
      link.host->RemoveLeftover(which.name);
    }
    return which;
  });
}

}  // namespace drover::commands
