#include "tests/commands/installation.h"

#include <grpc/grpc.h>
#include <grpcpp/support/server_interceptor.h>

#include <algorithm>
#include <filesystem>
#include <iomanip>
#include <sstream>
#include <thread>
#include <utility>

#include "common/base/log.h"
#include "controller/api/control_server.h"
#include "controller/cli/app.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/driver/campaigns/live_campaigns.h"
#include "controller/driver/live_coordinator.h"
#include "controller/store/store.h"
#include "tests/commands/no_certificates.h"
#include "tests/commands/screen.h"
#include "tests/commands/site_cluster.h"
#include "tests/commands/site_copier.h"

namespace drover::commands {
namespace {

// For this long, a new controller waits in real time for agents that are away.
constexpr Millis kReconnectTime{11'000};
constexpr Millis kLongestStep{60'000};
constexpr std::chrono::hours kLongestCommand{12};

void Require(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}

Result RunCli(const std::string& command, cli::Interrupts& interrupts, Screen& screen) {
  std::istringstream words(command), in;
  std::ostream out(&screen);
  cli::Environment env;
  env.in = &in;
  env.out = env.err = &out;
  env.variable = [](const std::string&) { return std::string(); };
  env.clock = &VirtualTime::Get();
  env.interrupts = &interrupts;
  env.sleep = [](Millis time) { VirtualTime::Get().Sleep(time); };
  std::vector<std::string> arguments;
  for (std::string word; words >> std::quoted(word, '\'');) arguments.push_back(word);
  const int exit = static_cast<int>(cli::Run(arguments, env));
  const std::string text = screen.Text();
  return {exit, text, text.substr(text.rfind('\n', text.size() - 2) + 1)};
}

class CountedWatch final : public grpc::experimental::Interceptor {
 public:
  CountedWatch() {
    VirtualTime::Get().Update([](Activity& now) { ++now.watches; });
  }
  ~CountedWatch() override {
    VirtualTime::Get().Update([](Activity& now) {
      --now.watches;
      now.is_switching = false;
    });
  }
  CountedWatch(const CountedWatch&) = delete;
  CountedWatch& operator=(const CountedWatch&) = delete;
  void Intercept(grpc::experimental::InterceptorBatchMethods* call) override { call->Proceed(); }
};

class WatchCounter final : public grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  grpc::experimental::Interceptor* CreateServerInterceptor(
      grpc::experimental::ServerRpcInfo* call) override {
    const bool is_watch = std::string_view(call->method()).find("/Watch") != std::string_view::npos;
    return is_watch ? std::make_unique<CountedWatch>().release() : nullptr;
  }
};

}  // namespace

// As controller/main.cc puts it together.
struct Installation::Controller {
  explicit Controller(Installation& self)
      : hosts(self.hosts_), admin(self.hosts_), copier(self.fleet_, self.hosts_, *self.store_) {
    VirtualTime::Get().SetRunning(true);
    jobs::Parts parts;
    parts.agents = &hosts;
    parts.leftovers = &hosts;
    parts.fleet = &admin;
    parts.clusters = self.store_.get();
    parts.rollouts = self.store_.get();
    parts.clock = &VirtualTime::Get();
    parts.cluster_api = [&all = self.fleet_](const rollout::ClusterSpec& spec) {
      return MakeClusterApi(*std::ranges::find(all.sites, spec.name, &Site::name));
    };
    for (const Site& site : self.fleet_.sites) {
      specs[site.name] = site.spec;
      const std::string file = clusterfile::WriteClusterFile(site.spec, {});
      Require(self.store_->PutCluster({site.name, file, Now()}));
    }
    const auto find = [this](const std::string& name) -> StatusOr<rollout::ClusterSpec> {
      if (!specs.contains(name)) return NotFound("there is no cluster " + name);
      return specs.at(name);
    };
    parts.parse_cluster_file = [find](const std::string& /*text*/, const std::string& name) {
      return find(name);
    };
    coordinator = std::make_unique<driver::LiveCoordinator>(*self.store_, hosts, hosts,
                                                            parts.cluster_api, find, *parts.clock);
    coordinator->SetDismissals(self.store_.get());
    coordinator->SetCopier(&copier);
    parts.coordinator = coordinator.get();
    coordinator->SubscribeRecords([&self](const store::StoredRecord& stored) {
      const auto lock = VirtualTime::Get().Lock();
      if (stored.record.kind.starts_with("campaign.")) self.campaign_runs_.reset();
      if (stored.record.kind == "rollback.reverting") {
        self.automatic_revert_ = stored.record.fields.at("revert");
        VirtualTime::Get().Update([](Activity& now) { now.is_switching = now.watches > 0; });
      }
      if (stored.record.kind == "rollout.state")
        self.NoteState(stored.rollout.str(), stored.record.fields.at("to"));
    });
    campaigns = std::make_unique<driver::LiveCampaigns>(
        *self.store_, *coordinator, [this] { return hosts.Hosts(); }, nullptr, *parts.clock);
    control = std::make_unique<api::ControlServer>(
        parts, admin,
        api::ControlOptions{.campaigns = campaigns.get(), .attention = self.store_.get()});
    Require(coordinator->Recover());
    Require(campaigns->Recover());
    hosts.SetListener(coordinator.get());
    Listen(self.directory_);
  }
  ~Controller() {
    hosts.SetListener(nullptr);
    copier.Stop();
    coordinator->OnFenced({});  // as if it were killed: it handles no further result
    VirtualTime::Get().SetRunning(false);
    control->Shutdown();
    server->Shutdown(std::chrono::system_clock::now());
    campaigns->Stop();
    coordinator->Stop();
  }
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void Listen(const std::string& directory) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("unix:" + directory + "/control.sock",
                             grpc::InsecureServerCredentials());
    std::vector<std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface>> counters;
    counters.push_back(std::make_unique<WatchCounter>());
    builder.experimental().SetInterceptorCreators(std::move(counters));
    for (grpc::Service* service : control->Services()) builder.RegisterService(service);
    server = builder.BuildAndStart();
  }

  SiteHosts& hosts;
  NoCertificates admin;
  SiteCopier copier;
  std::map<std::string, rollout::ClusterSpec> specs;
  std::unique_ptr<driver::LiveCoordinator> coordinator;
  std::unique_ptr<driver::LiveCampaigns> campaigns;
  std::unique_ptr<api::ControlServer> control;
  std::unique_ptr<grpc::Server> server;
};

Installation::Installation(Fleet& all, StoreFactory make_store)
    : fleet_(all),
      hosts_(all),
      directory_(std::filesystem::temp_directory_path() / "drover-commands-XXXXXX"),
      make_store_(std::move(make_store)) {
  grpc_init();  // never undone, because that takes seconds
  SetLogLevel(LogLevel::kError);
  if (::mkdtemp(directory_.data()) == nullptr) Require(Unavailable("cannot create " + directory_));
  LoseDatabase();
}

Installation::~Installation() {
  controller_.reset();
  std::filesystem::remove_all(directory_);
}

void Installation::StartController() {
  controller_ = std::make_unique<Controller>(*this);
  Pass(kReconnectTime);
}

void Installation::LoseDatabase() {
  controller_.reset();
  store_ = make_store_ ? make_store_() : store::OpenStore(store::kInMemory).value();
  states_.clear();
  campaign_runs_.reset();
  StartController();
}

void Installation::RestartController() {
  controller_.reset();
  StartController();
}

void Installation::Reboot() {
  controller_.reset();
  for (const rollout::HostView& host : hosts_.Hosts())
    hosts_.Reboot(host.name, std::chrono::minutes(14));
  Pass(std::chrono::minutes(15));
  StartController();
}

// The call that has started a rollout blocks until its checks have passed.
void Installation::NoteState(const std::string& rollout, const std::string& state) {
  static const std::set<std::string> kEnded = {"SUCCEEDED", "FAILED", "ABORTED", "ROLLED_BACK"};
  if (std::ranges::count(rollout_ids_, rollout) == 0) rollout_ids_.push_back(rollout);
  states_[rollout] = state;
  if (kEnded.contains(state)) states_.erase(rollout);
  const auto checking = std::ranges::count_if(states_, [this](const auto& one) {
    return one.second == "CHECKING" && one.first != automatic_revert_;
  });
  VirtualTime::Get().Update(
      [checking](Activity& now) { now.blocked = static_cast<int>(checking); });
}

bool Installation::IsWorking() {
  const auto lock = VirtualTime::Get().Lock();
  if (!campaign_runs_) {
    campaign_runs_ = std::ranges::any_of(store_->LoadUnfinishedCampaigns().value(),
                                         [](const auto& one) { return !IsClosed(one.phase); });
  }
  return *campaign_runs_ ||
         std::ranges::any_of(states_, [](const auto& one) { return one.second != "PAUSED"; });
}

void Installation::Step(Time limit) {
  const auto lock = VirtualTime::Get().Lock();
  VirtualTime::Get().Step(std::min(limit, Now() + kLongestStep));
  on_step();
}

void Installation::Pass(Millis time) {
  VirtualTime& clock = VirtualTime::Get();
  const Time end = Now() + time;
  for (clock.AwaitQuiet(); Now() < end; clock.AwaitQuiet()) clock.Step(end);
}

void Installation::PassWhileWorking(Millis limit) {
  VirtualTime& clock = VirtualTime::Get();
  const Time end = Now() + limit;
  for (clock.AwaitQuiet(); Now() < end && IsWorking(); clock.AwaitQuiet()) Step(end);
}

void Installation::RunCaller(const std::function<void(cli::Interrupts&)>& caller,
                             const std::function<bool()>& during) {
  VirtualTime& clock = VirtualTime::Get();
  cli::Interrupts interrupts;
  clock.Update([](Activity& now) { ++now.commands; });
  std::thread process([&] {
    caller(interrupts);
    clock.Update([](Activity& now) { --now.commands; });
  });
  const Time limit = Now() + kLongestCommand;
  bool is_interrupted = false;
  uint64_t seen = 0;
  for (Activity now = clock.AwaitQuiet(); now.commands + now.watches > 0;
       now = clock.AwaitQuiet(seen)) {
    const bool watches =
        now.commands > 0 && now.watches > 0 && !now.is_switching && !is_interrupted && IsWorking();
    seen = 0;
    if (watches && (Now() >= limit || (during && !during()))) {
      is_interrupted = interrupts.Trigger();
      std::this_thread::yield();
    } else if (watches || now.callers + now.blocked > 0) {
      Step(Time::max());
    } else {
      seen = now.changes;
    }
  }
  process.join();
}

Result Installation::Drover(const std::string& command, const std::function<bool()>& during) {
  Result result;
  const std::string line = command + " --address unix://" + directory_ + "/control.sock";
  Screen screen;
  const auto goes_on = [&] {
    if (!during || during()) return true;
    screen.Await(std::exchange(awaited_output, ""));
    return false;
  };
  RunCaller([&](cli::Interrupts& interrupts) { result = RunCli(line, interrupts, screen); },
            goes_on);
  return result;
}

Result Installation::DroverFor(Millis time, const std::string& command) {
  return Drover(command, [until = Now() + time] { return Now() < until; });
}

std::string Installation::PlanBackup(const std::string& cluster) {
  rollout::PlanRequest request;
  request.cluster = cluster;
  request.kind = rollout::Kind::kRestart;
  request.strategy = rollout::Strategy::kFull;
  request.backup_only = request.accept_downtime = true;
  std::string id;
  RunCaller([&](cli::Interrupts& /*unused*/) {
    const auto plan = controller_->coordinator->CreatePlan(request, "owner");
    if (plan.ok()) id = (*plan)->id.str();
  });
  return id;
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

}  // namespace drover::commands
