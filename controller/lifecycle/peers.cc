#include "controller/lifecycle/peers.h"

#include <algorithm>
#include <chrono>

#include "common/base/build_version.h"
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/metrics/registry.h"
#include "common/rpc/proto_time.h"

namespace drover::lifecycle {
namespace {

namespace pb = control::v1;

constexpr Millis kSelfCheckInterval{10'000};
constexpr Millis kSuccessorTimeout{3'000};
// Lets the answer and the event of a hand-over out. Nothing breaks if they take longer.
constexpr Millis kHandOverDelay{100};

std::string ProblemsOf(const store::RosterView& view, const std::string& address) {
  const auto found = std::ranges::find(view.controllers, address, &store::RosterEntry::address);
  return found == view.controllers.end() ? "" : found->problem;
}

bool StandsBy(const pb::ControllerStatus& controller) {
  return controller.state() == pb::CONTROLLER_STATE_STANDS_BY;
}

bool HasName(const pb::ControllerStatus& controller, const std::string& name) {
  const std::string& address = controller.address();
  return address == name || address.substr(0, address.rfind(':')) == name;
}

// What the leader lacks and a standby has, or what is wrong with the leader itself.
std::string ProblemOfLeader(const store::RosterView& view, const std::string& address,
                            Millis lease) {
  const std::string own = ProblemsOf(view, address);
  if (!own.starts_with(kClusterProblem)) return ProblemsBeyond(own, "");
  for (const store::RosterEntry& other : view.controllers) {
    std::string lacks = ProblemsBeyond(own, other.problem);
    if (other.silent_for < lease && !lacks.empty()) return lacks;
  }
  return "";
}

Status CheckObstacles(const Peers::Obstacles& obstacles) {
  if (!obstacles.commit_problem.empty()) {
    return FailedPrecondition("the database refuses changes (" + obstacles.commit_problem +
                              "), so the next leader may not start. Fix that, or add --force");
  }
  if (!obstacles.jobs.empty()) {
    return FailedPrecondition("a hand-over would end " + Joined(obstacles.jobs, ", ") +
                              ". Wait until that has finished, or add --force");
  }
  return OkStatus();
}

}  // namespace

Peers::Peers(const store::PostgresOptions& options, std::string own_address,
             rpc::IdentityFiles identity, const Restarter& restarter)
    : options_(options),
      own_address_(std::move(own_address)),
      identity_(std::move(identity)),
      restarter_(restarter),
      roster_(options) {
  Poll();
}

void Peers::Poll() {
  Refresh();
  thread_.Post([this] { Poll(); }, options_.poll_interval);
}

void Peers::RefreshSoon() {
  thread_.Post([this] { Refresh(); });
}

StatusOr<store::RosterView> Peers::ReportAndRead() {
  const Millis now = store::BootTime();
  if (now >= next_check_) {
    const auto files = roster_.ClusterFiles();
    if (!files.ok() && files.status().code() != StatusCode::kFailedPrecondition) {
      return files.status();
    }
    own_problems_ = files.ok() ? self_check_.Run(*files) : Message(files.status()) + "\n";
    if (roster_.IsPasswordRefused()) {
      own_problems_.insert(0, "the database refuses new connections of " + own_address_ +
                                  ": correct database.password_file there\n");
    }
    next_check_ = now + kSelfCheckInterval;
  }
  if (now >= next_report_) {
    std::string problems = own_problems_;
    if (now < address_shared_until_) {
      problems.insert(0, "several controllers have the agent_address " + own_address_ +
                             ": give each its own\n");
    }
    DROVER_ASSIGN_OR_RETURN(const bool shared,
                            roster_.Report({own_address_, BuildVersion(), problems}));
    if (shared) address_shared_until_ = now + options_.lease;
    next_report_ = now + options_.renew_interval;
  }
  return roster_.Read();
}

// The lease has its own connection, and reports an outage of the database.
void Peers::Refresh() {
  if (auto view = ReportAndRead(); view.ok()) {
    const std::lock_guard lock(mutex_);
    view_ = *std::move(view);
    read_at_ = store::BootTime();
  }
  const std::lock_guard lock(tell_mutex_);
  if (tell_agents_) tell_agents_(AddressesForAgents());
}

void Peers::TellAgents(std::function<void(const std::vector<std::string>&)> tell_agents) {
  const std::lock_guard lock(tell_mutex_);
  tell_agents_ = std::move(tell_agents);
  if (tell_agents_) tell_agents_(AddressesForAgents());
}

bool Peers::IsFit() {
  const std::lock_guard lock(mutex_);
  return ProblemsBeyond(ProblemsOf(view_, own_address_), ProblemsOf(view_, view_.leader)).empty();
}

std::pair<std::string, int64_t> Peers::Leader() {
  const std::lock_guard lock(mutex_);
  return {view_.leader, view_.term};
}

StatusOr<std::shared_ptr<grpc::Channel>> Peers::Dial(const std::string& address) const {
  rpc::Identity identity;
  DROVER_ASSIGN_OR_RETURN(identity.ca, ReadFile(identity_.ca));
  DROVER_ASSIGN_OR_RETURN(identity.key, ReadFile(identity_.key));
  DROVER_ASSIGN_OR_RETURN(identity.certificate_chain, ReadFile(identity_.certificate_chain));
  return rpc::MakeRelayChannel(address, identity);
}

std::vector<std::string> Peers::AddressesForAgents() {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> addresses;
  if (view_.controllers.size() < 2) return addresses;
  for (const store::RosterEntry& entry : view_.controllers) addresses.push_back(entry.address);
  return addresses;
}

std::string Peers::Addresses() {
  const std::vector<std::string> addresses = AddressesForAgents();
  return addresses.empty() ? own_address_ : Joined(addresses, ",");
}

void Peers::Describe(pb::GetControllerResponse* response) {
  const std::lock_guard lock(mutex_);
  const bool is_current = store::BootTime() - read_at_ < options_.renew_interval * 2;
  pb::ControllerStatus* const leader = response->add_controllers();
  leader->set_address(own_address_);
  leader->set_version(BuildVersion());
  leader->set_state(pb::CONTROLLER_STATE_LEADS);
  if (is_current) leader->set_problem(ProblemOfLeader(view_, own_address_, options_.lease));
  for (const store::RosterEntry& entry : view_.controllers) {
    if (entry.address == own_address_) continue;
    pb::ControllerStatus* const other = response->add_controllers();
    other->set_address(entry.address);
    other->set_version(entry.version);
    *other->mutable_last_seen() = ToTimestamp(entry.seen_at);
    if (!is_current) {
      other->set_state(pb::CONTROLLER_STATE_UNKNOWN);
    } else if (entry.silent_for >= options_.lease) {
      other->set_state(pb::CONTROLLER_STATE_ABSENT);
    } else {
      other->set_problem(ProblemsBeyond(entry.problem, ProblemsOf(view_, own_address_)));
      other->set_state(other->problem().empty() ? pb::CONTROLLER_STATE_STANDS_BY
                                                : pb::CONTROLLER_STATE_CANNOT_LEAD);
    }
  }
  if (!is_current) return;
  if (std::ranges::none_of(response->controllers(), StandsBy)) {
    response->add_warnings("no standby is ready to take over if this controller is lost");
  }
  if (!view_.replicates_synchronously) {
    response->add_warnings(
        "PostgreSQL does not replicate synchronously: its failover can undo approvals, pauses and "
        "revocations");
  }
}

std::string Peers::Metrics() {
  pb::GetControllerResponse described;
  Describe(&described);
  metrics::Registry registry;
  registry.Gauge("drover_controller_standbys", "Controllers that are ready to take over.")
      .Set({}, static_cast<double>(std::ranges::count_if(described.controllers(), StandsBy)));
  return registry.Text();
}

Status Peers::CheckSuccessor(const pb::ControllerStatus& standby) const {
  if (standby.state() == pb::CONTROLLER_STATE_CANNOT_LEAD) {
    return FailedPrecondition("cannot lead: " + standby.problem());
  }
  DROVER_ASSIGN_OR_RETURN(const auto channel, Dial(standby.address()));
  if (channel->WaitForConnected(std::chrono::system_clock::now() + kSuccessorTimeout)) {
    return OkStatus();
  }
  return FailedPrecondition("does not answer at that address, so agents may not reach it either");
}

StatusOr<std::string> Peers::ChooseSuccessor(const pb::HandOverRequest& request) {
  // A standby may have started since the last poll.
  thread_.Call<bool>(
      [this] {
        Refresh();
        return true;
      },
      false);
  if (!request.force() && !AddressesForAgents().empty()) {
    DROVER_RETURN_IF_ERROR(CheckObstacles(obstacles_()));
  }
  pb::GetControllerResponse described;
  Describe(&described);
  std::vector<std::string> refusals;
  std::string forced;
  for (const pb::ControllerStatus& other : described.controllers()) {
    const std::string& address = other.address();
    if (!request.to().empty() && !HasName(other, request.to())) continue;
    if (other.state() == pb::CONTROLLER_STATE_LEADS) {
      if (!request.to().empty()) refusals.push_back(address + " leads already");
    } else if (other.state() == pb::CONTROLLER_STATE_UNKNOWN) {
      refusals.push_back("the state of " + address + " is unknown without the database");
    } else if (other.state() == pb::CONTROLLER_STATE_ABSENT) {
      refusals.push_back(address + " is absent");
    } else {
      const Status fit = CheckSuccessor(other);
      if (fit.ok()) return address;
      refusals.push_back(address + " " + Message(fit));
      forced = address;
    }
  }
  if (request.force() && !forced.empty()) return forced;
  if (!refusals.empty()) return FailedPrecondition("cannot hand over: " + Joined(refusals, "; "));
  if (request.to().empty()) {
    return FailedPrecondition(
        "cannot hand over: there is no standby. Start a second controller on this database, with "
        "an agent_address of its own");
  }
  return NotFound("no controller is named " + request.to() + "; the controllers are " +
                  Addresses());
}

// The lease moves only after the restart, when no request of this process can be under way.
void Peers::HandOver(const std::string& successor) {
  hand_over_.Post(
      [this, successor] { restarter_.Restart("handing over to " + successor, successor); },
      kHandOverDelay);
}

}  // namespace drover::lifecycle
