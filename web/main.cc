// drover-web: the program. Reads its settings, builds the real parts and serves until told to stop.
#include <grpc/grpc.h>
#include <signal.h>

#include <algorithm>
#include <cstring>
#include <iostream>
#include <memory>
#include <random>
#include <string>

#include "common/base/build_version.h"
#include "common/base/executor.h"
#include "common/base/log.h"
#include "common/base/notify.h"
#include "common/base/time.h"
#include "common/base/words.h"
#include "common/rpc/set_up.h"
#include "web/bridge/calls.h"
#include "web/bridge/connect.h"
#include "web/bridge/controller.h"
#include "web/bridge/renewal.h"
#include "web/config/config.h"
#include "web/notify/curl_sender.h"
#include "web/notify/follower.h"
#include "web/notify/notifier.h"
#include "web/notify/pack.h"
#include "web/server/embedded.h"
#include "web/server/pages.h"
#include "web/server/server.h"
#include "web/signin/door.h"
#include "web/signin/sessions.h"
#include "web/site/site.h"

namespace drover::web {
namespace {

constexpr char kRoom[] = "web";
// How often the controller is told where the page is, and until it was told once.
constexpr timespec kAnnounce{5, 0}, kAnnounceFirst{1, 0};
constexpr Millis kRenewalCheck{60'000};

int Fail(const Status& status) {
  std::cerr << "drover-web: " << Message(status) << "\n";
  return 1;
}

sigset_t BlockSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  return signals;
}

std::vector<Token> TokensOf(const Config& config) {
  std::vector<Token> tokens;
  for (const Config::Token& token : config.tokens) {
    tokens.push_back({token.name, *RoleNamed(token.role), token.secret, token.may});
  }
  return tokens;
}

Proxy ProxyOf(const Config& config) {
  if (!config.proxy) return {};
  Proxy proxy{
      config.proxy->peers, config.proxy->secret, config.proxy->user, config.proxy->groups, {}};
  for (const auto& [group, role] : config.proxy->roles) proxy.roles[group] = *RoleNamed(role);
  return proxy;
}

ServerOptions ServerOptionsOf(const Config& config) {
  ServerOptions options;
  options.address = config.listen_address;
  options.port = config.port;
  options.certificate = config.tls_certificate;
  options.key = config.tls_key;
  return options;
}

// FLEET.localhost: cookies know no ports, so two tunnels to two fleets need two names.
std::string UrlOf(const Config& config) {
  if (!config.url.empty()) return config.url;
  return (config.tls_certificate.empty() ? "http" : "https") + std::string("://FLEET.localhost:") +
         std::to_string(config.port);
}

notify::Chance MakeChance() {
  return [random = std::mt19937(std::random_device()())]() mutable {
    return std::uniform_real_distribution<double>()(random);
  };
}

// Tells people, and asks other systems, what the settings say.
class Messenger {
 public:
  Messenger(const Config& config, Controller& controller, Clock& clock)
      : needed_(!config.notifications.targets.empty() || !config.notifications.questions.empty()),
        notifier_(config.notifications, sender_, clock, MakeChance(),
                  config.data_folder + "/notify.json"),
        follower_(controller, notifier_, clock, [this] { return whose_(); }) {}

  std::string Metrics() const { return notifier_.Metrics(); }

  void Start(const notify::WhoseFleet& whose) {
    if (!needed_) return;
    whose_ = whose;
    notifier_.Start(
        [this](const std::string& rollout, const std::string& reason, const std::string& by) {
          return follower_.ApproveRollout(rollout, reason, by);
        });
    follower_.Start();
  }

  // After the controller's, so that nobody waits for an answer.
  void Stop() {
    follower_.Stop();
    notifier_.Stop([this] { sender_.Stop(); });
  }

 private:
  const bool needed_;
  notify::WhoseFleet whose_;
  notify::CurlSender sender_;
  notify::Notifier notifier_;
  notify::Follower follower_;
};

void Notify(const std::string& state) {
  if (const Status status = NotifyServiceManager(state); !status.ok()) {
    LogWarning(kRoom, Message(status));
  }
}

IdentityPaths IdentityOf(const Config& config) {
  return {config.certificate, config.data_folder + "/renewed.pem"};
}

// Each error is logged once.
void KeepRenewing(const Config& config, Controller& controller, Executor& timer,
                  const Status& last) {
  // gRPC resolves a single name again by itself, but not those of a list.
  if (SplitList(config.controller).size() > 1 && !controller.IsUp()) {
    const auto channel = Connect(config.controller, CurrentIdentity(IdentityOf(config)));
    if (channel.ok()) controller.Reconnect(*channel);
  }
  const Status status =
      RenewIfDue(IdentityOf(config), config.controller, SystemClock().Now(), controller);
  if (!status.ok() && status != last)
    LogWarning(kRoom, "cannot renew the certificate: " + Message(status));
  timer.Post(
      [&config, &controller, &timer, status] { KeepRenewing(config, controller, timer, status); },
      kRenewalCheck);
}

Status Serve(const CommandLine& command, const sigset_t& signals) {
  const Config& config = command.config;
  SystemClock clock;
  DROVER_ASSIGN_OR_RETURN(const auto sessions, Sessions::Open(config.data_folder, clock));
  DROVER_ASSIGN_OR_RETURN(auto channel,
                          Connect(config.controller, CurrentIdentity(IdentityOf(config))));
  Controller controller(std::move(channel));
  Door door(TokensOf(config), ProxyOf(config), *sessions, clock);
  const Pages pages(EmbeddedFiles(), command.pages);
  Messenger messenger(config, controller, clock);
  SiteOptions options{BuildVersion(), UrlOf(config)};
  options.more_metrics = [&messenger] { return messenger.Metrics(); };
  Site site(options, controller, door, *sessions, pages);
  DROVER_ASSIGN_OR_RETURN(
      const auto server,
      Server::Listen(ServerOptionsOf(config),
                     [&site](const Request& request, std::shared_ptr<Answer> answer) {
                       site.Handle(request, std::move(answer));
                     }));
  LogInfo(kRoom, std::string("drover-web ") + BuildVersion() + " listens on " +
                     config.listen_address + " port " + std::to_string(server->port()) +
                     ", for the controller at " + config.controller);
  messenger.Start([&site] { return notify::Fleet{site.place().fleet, site.place().url}; });
  Executor renewals;
  renewals.Post([&] { KeepRenewing(config, controller, renewals, OkStatus()); });
  Notify("READY=1");
  int signal = 0;
  do {
    site.Announce();
    signal = ::sigtimedwait(&signals, nullptr, site.ready() ? &kAnnounce : &kAnnounceFirst);
  } while (signal < 0);
  LogInfo(kRoom, std::string("stopping on ") + ::strsignal(signal));
  Notify("STOPPING=1");
  server->Stop();
  controller.Stop();
  messenger.Stop();
  return OkStatus();
}

int Run(const CommandLine& command) {
  const sigset_t signals = BlockSignals();
  rpc::SetUpGrpc();
  // Held to the end of the process: the last gRPC object to go would wait 10 s for gRPC's own
  // threads (1.51, grpc_iomgr_shutdown).
  grpc_init();
  SetLogLevel(command.config.log_level);
  const Status status = Serve(command, signals);
  return status.ok() ? 0 : Fail(status);
}

int SignOutAll(const Config& config) {
  const Status status = Sessions::SignOutAll(config.data_folder);
  if (!status.ok()) return Fail(status);
  std::cout << "all users are signed out of the web UI\n";
  return 0;
}

int TestNotify(const Config& config, const std::string& name) {
  const auto& targets = config.notifications.targets;
  const auto target = std::find_if(targets.begin(), targets.end(),
                                   [&](const notify::Target& one) { return one.name == name; });
  if (target == targets.end())
    return Fail(NotFound("web.yaml has no notification target '" + name + "'"));
  ::signal(SIGPIPE, SIG_IGN);
  // Only the controller knows the fleet's name, and it may be away.
  std::string url = UrlOf(config);
  if (const size_t at = url.find("FLEET."); at != std::string::npos) url.erase(at, 6);
  const Time now = SystemClock().Now();
  notify::Notice notice;
  notice.subject = notice.kind = "test";
  notice.summary = "test notification";
  notice.reason = "sent by drover-web --test-notify " + name;
  notice.at = now;
  notify::Message message{"test_" + std::to_string(ToUnixMillis(now)), {notice}, "test"};
  const auto send = [&] {
    return notify::CurlSender().Send(notify::Pack({"test", url}, *target, message, now));
  };
  notify::Outcome outcome = send();
  if (outcome.ok() && target->type == notify::TargetType::kPagerDuty) {
    message.notices.front().resolved = true;
    outcome = send();
  }
  if (!outcome.ok()) return Fail(Unavailable(name + ": " + outcome.problem));
  if (!outcome.rejected.empty())
    return Fail(Unavailable(name + ": " + outcome.rejected + "; it accepted the other recipients"));
  std::cout << name << " accepted the message: " << outcome.status << " "
            << notify::OneLine(outcome.answer) << "\n";
  return 0;
}

}  // namespace
}  // namespace drover::web

int main(int argc, char** argv) {
  using drover::web::Command;
  const auto command =
      drover::web::ReadCommandLine(argc, argv, drover::BuildVersion(), [](const std::string& name) {
        return name == "metrics" || drover::web::FindCall(name) != nullptr;
      });
  if (command.exit_code) return *command.exit_code;
  if (command.command == Command::kSignOutAll) return drover::web::SignOutAll(command.config);
  if (command.command == Command::kTestNotify) {
    return drover::web::TestNotify(command.config, command.target);
  }
  return drover::web::Run(command);
}
