#include "tests/nights/installation.h"

#include <grpc/grpc.h>
#include <gtest/gtest.h>
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <thread>

#include "common/base/files.h"
#include "common/base/log.h"
#include "controller/api/control_server.h"
#include "controller/cli/app.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/driver/campaigns/live_campaigns.h"
#include "controller/driver/live_coordinator.h"
#include "tests/nights/fake_cluster.h"
#include "tests/nights/no_certificates.h"

namespace drover::nights {
namespace {

// Timers are late by up to this much, so that a watch of ten minutes takes few steps.
constexpr Millis kStep{14'000};

std::string ClusterFileOf(const Site& site) {
  rollout::ClusterSpec spec;
  spec.name = site.name;
  if (site.has_repository) spec.snapshot = {"backups", "fs", {{"location", "/snap"}}};
  for (const Node& node : site.nodes) {
    spec.endpoints.push_back(EndpointOf(node));
    spec.members.push_back({node.name, "search", "opensearch", node.name});
  }
  return clusterfile::WriteClusterFile(spec, {});
}

Result RunCli(const std::string& command, cli::Interrupts& interrupts,
              std::function<void(Millis)> sleep) {
  std::istringstream words(command), in;
  std::ostringstream out;
  cli::Environment env;
  env.in = &in;
  env.out = env.err = &out;
  env.variable = [](const std::string&) { return std::string(); };
  env.clock = &VirtualTime::Get();
  env.interrupts = &interrupts;
  env.sleep = std::move(sleep);
  const std::vector<std::string> arguments(std::istream_iterator<std::string>(words), {});
  const int exit = static_cast<int>(cli::Run(arguments, env));
  const std::string text = out.str();
  return {exit, text, text.substr(text.rfind('\n', text.size() - 2) + 1)};
}

}  // namespace

std::string ShippedCommand(const std::string& target) {
  const std::string unit =
      ReadFile(DROVER_SOURCE_DIR "/deploy/systemd/drover-patch@.service").value();
  const size_t begin = unit.find(' ', unit.find("ExecStart="));
  std::string command = unit.substr(begin, unit.find('\n', begin) - begin);
  return command.replace(command.find("%f"), 2, target);
}

// As controller/main.cc puts it together.
struct Installation::Controller {
  explicit Controller(Installation& self) {
    jobs::Parts parts;
    parts.agents = &self.hosts_;
    parts.leftovers = &self.hosts_;
    parts.fleet = &admin;
    parts.clusters = self.store_.get();
    parts.rollouts = self.store_.get();
    parts.clock = &VirtualTime::Get();
    parts.cluster_api = [&all = self.fleet_](const rollout::ClusterSpec& spec) {
      return MakeFakeCluster(all, *std::ranges::find(all.sites, spec.name, &Site::name));
    };
    for (const Site& site : self.fleet_.sites) {
      specs[site.name] = clusterfile::ParseClusterFile(ClusterFileOf(site), site.name).value();
      EXPECT_TRUE(self.store_->PutCluster({site.name, ClusterFileOf(site), Now()}).ok());
    }
    const auto find = [this](const std::string& name) -> StatusOr<rollout::ClusterSpec> {
      if (!specs.contains(name)) return NotFound("there is no cluster " + name);
      return specs.at(name);
    };
    parts.parse_cluster_file = [find](const std::string& /*text*/, const std::string& name) {
      return find(name);
    };
    coordinator = std::make_unique<driver::LiveCoordinator>(*self.store_, self.hosts_, self.hosts_,
                                                            parts.cluster_api, find, *parts.clock);
    parts.coordinator = coordinator.get();
    self.hosts_.set_listener(coordinator.get());
    campaigns = std::make_unique<driver::LiveCampaigns>(
        *self.store_, *coordinator, [&self] { return self.hosts_.Hosts(); }, nullptr, *parts.clock);
    control = std::make_unique<api::ControlServer>(
        parts, admin,
        api::ControlOptions{.campaigns = campaigns.get(), .attention = self.store_.get()});
    EXPECT_TRUE(coordinator->Recover().ok() && campaigns->Recover().ok());
    for (const rollout::HostView& host : self.hosts_.Hosts())
      coordinator->OnAgentConnected(host.name);
    grpc::ServerBuilder builder;
    builder.AddListeningPort("unix:" + self.directory_ + "/control.sock",
                             grpc::InsecureServerCredentials());
    for (grpc::Service* service : control->Services()) builder.RegisterService(service);
    server = builder.BuildAndStart();
  }
  ~Controller() {
    control->Shutdown();
    server->Shutdown(std::chrono::system_clock::now());
    campaigns->Stop();
    coordinator->Stop();
    VirtualTime::Get().DropTimers();
  }
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  NoCertificates admin;
  std::map<std::string, rollout::ClusterSpec> specs;
  std::unique_ptr<driver::LiveCoordinator> coordinator;
  std::unique_ptr<driver::LiveCampaigns> campaigns;
  std::unique_ptr<api::ControlServer> control;
  std::unique_ptr<grpc::Server> server;
};

Installation::Installation(Fleet& all)
    : fleet_(all),
      hosts_(all),
      directory_(std::filesystem::temp_directory_path() / "drover-nights-XXXXXX") {
  grpc_init();  // never undone, because that takes seconds
  SetLogLevel(LogLevel::kError);
  EXPECT_NE(::mkdtemp(directory_.data()), nullptr);
  LoseDatabase();
}

Installation::~Installation() {
  controller_.reset();
  std::filesystem::remove_all(directory_);
}

void Installation::LoseDatabase() {
  controller_.reset();
  store_ = std::make_unique<testing::MemoryStore>();
  controller_ = std::make_unique<Controller>(*this);
}

void Installation::Reboot() {
  controller_.reset();
  VirtualTime::Get().Advance(std::chrono::minutes(15));
  for (Site& site : fleet_.sites) {
    for (Node& node : site.nodes) {
      if (node.running) site.Start(node);
    }
  }
  controller_ = std::make_unique<Controller>(*this);
  VirtualTime::Get().AwaitQuiet();
}

bool Installation::IsWorking() {
  const auto rolls = [](const rollout::Rollout& one) {
    return one.phase != rollout::Phase::kPaused;
  };
  const auto goes_on = [](const campaign::Campaign& one) { return !IsClosed(one.phase); };
  return std::ranges::any_of(store_->LoadUnfinished().value(), rolls) ||
         std::ranges::any_of(store_->LoadUnfinishedCampaigns().value(), goes_on);
}

void Installation::Step(Millis time) {
  const std::lock_guard lock(fleet_.mutex);
  VirtualTime::Get().Advance(time);
  for (Site& site : fleet_.sites) site.Tick();
}

void Installation::PassDay() {
  const Time evening = Now() + std::chrono::hours(23);
  for (VirtualTime::Get().AwaitQuiet(); IsWorking() && Now() < evening;
       VirtualTime::Get().AwaitQuiet())
    Step(kStep);
  Step(evening + std::chrono::hours(1) - Now());
  VirtualTime::Get().AwaitQuiet();
  for (Site& site : fleet_.sites) site.RotateIndexes();
}

Result Installation::Drover(const std::string& command, const std::function<bool()>& during) {
  VirtualTime& time = VirtualTime::Get();
  cli::Interrupts interrupts;
  Result result;
  std::atomic<bool> has_ended = false;
  std::thread process([&] {
    result = RunCli(command + " --address unix://" + directory_ + "/control.sock", interrupts,
                    [this](Millis span) { Step(span); });
    has_ended = true;
    time.NoteActivity();
  });
  const Time limit = Now() + std::chrono::hours(12);
  for (uint64_t seen = time.AwaitQuiet(); !has_ended; seen = time.AwaitQuiet(seen)) {
    if (!IsWorking()) continue;
    if (Now() < limit && (!during || during())) {
      Step(kStep);
    } else {
      interrupts.Trigger();
      std::this_thread::yield();
    }
    time.NoteActivity();
  }
  process.join();
  time.AwaitQuiet();
  return result;
}

Result Installation::DroverFor(Millis time, const std::string& command) {
  return Drover(command, [until = Now() + time] { return Now() < until; });
}

std::string Installation::OpenCampaign() {
  const auto open = store_->LoadUnfinishedCampaigns().value();
  return open.empty() ? "" : open.front().id;
}

std::optional<rollout::Rollout> Installation::OpenRollout(const std::string& cluster) {
  const auto open = store_->LoadUnfinished().value();
  for (const rollout::Rollout& one : open) {
    if (one.plan->spec.name == cluster) return one;
  }
  return std::nullopt;
}

}  // namespace drover::nights
