// The machine of a controller that shares a database: its clock, its kernel timer, and the threads
// that wait for the lease, renew it and watch it. They take their decisions from lease_rules.h.
#ifndef DROVER_TESTS_SIMULATION_STANDBYS_MACHINE_H_
#define DROVER_TESTS_SIMULATION_STANDBYS_MACHINE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "controller/store/epoch_store.h"
#include "controller/store/postgres/lease_rules.h"
#include "tests/simulation/standbys/database.h"

namespace drover::simulation {

class ControllerGroup;

// What a controller runs while it leads.
class TermWork {
 public:
  virtual void BeginTerm() = 0;
  // `silently`: its connections are not closed.
  virtual void EndTerm(bool silently) = 0;
  virtual void OnFrozen() = 0;

 protected:
  ~TermWork() = default;
};

class ControllerMachine {
 public:
  using Task = Schedule::Task;
  using Write = SimDatabase::Write;

  // Both outlive it.
  ControllerMachine(ControllerGroup& group, std::string name, TermWork& work);

  bool frozen() const { return frozen_; }
  bool lost() const { return lost_; }
  // It may only believe so.
  bool leads() const { return leader_.has_value(); }
  // Its last term; 0 if it had none.
  int64_t term() const { return term_; }
  Time term_began() const { return term_began_; }
  bool has_newest_term() const { return term_ == database_.row().term; }

  // The work of a term calls these.

  // Runs `task` now, or when the process wakes. It is dropped if the process ends first.
  void Run(Task task);
  void SendOrder(Task send);
  // Like Run, but waits for the guard.
  void SendChange(Task send);
  bool MayChange() const;
  Status CheckReadable();
  // `detach` returns a copy of `write` that can run after this call.
  Status Commit(const Write& write, const std::function<Write()>& detach);
  // An agent knows a newer epoch.
  void OnFenced();
  // The service manager starts the process again, a few seconds after `downtime`.
  void Crash(Millis downtime = {});

  void StartProcess();
  // Of the kinds that concern one machine.
  void Suffer(const LeaseFault& fault);

 private:
  enum class Fate : uint8_t { kAnswered, kLost, kAnswerLost, kLate };
  using Purpose = store::LeaderRules::Purpose;

  // machine.cc
  Millis Now() const;
  void EndProcess(const std::string& why, Millis downtime, bool silently = false);
  void Restart(const std::string& why, const std::string& successor = "");
  void Freeze(const LeaseFault& fault);
  void Wake();
  void AwaitGuard(const Task& send);
  void Transmit(const Task& send);

  // machine_lease.cc
  // Continues a thread of this process.
  template <auto Step>
  void After(Millis delay);
  bool Reachable() const;
  Fate DrawFate();
  Millis AnswerDelay();
  // Returns nothing, and disconnects, unless the answer arrives.
  template <typename Statement>
  auto Exchange(Fate fate, Millis lateness, const Statement& statement)
      -> std::optional<decltype(statement())>;
  Status Transact(Purpose purpose, const Write& write, const std::function<Write()>& detach);
  void Poll();
  void Take();
  void Lead();
  void KeepLease();
  void Settle();
  void Watch();

  ControllerGroup& group_;
  LeaseWorld& world_;
  SimDatabase& database_;
  TermWork& work_;
  const store::PostgresOptions options_{};
  const std::string name_;

  // Of the machine.
  const int clock_speed_;  // in percent
  Millis clock_offset_;
  const bool fit_;  // by its self-check
  int boots_ = 0;
  bool lost_ = false;
  Time cut_off_until_{};
  int64_t noted_commits_ = 0;  // in its data directory
  int64_t term_ = 0;
  std::optional<LeaseFault> next_commit_;

  // Of the process.
  uint64_t process_ = 0;
  bool running_ = false, frozen_ = false, killable_ = true;
  bool clock_lags_ = false;  // it has stopped since the last renewal
  std::vector<Task> frozen_work_, frozen_threads_;
  std::string holder_, successor_;
  bool connected_ = false;
  int server_run_ = 0;
  Time connected_at_{}, blocked_until_{};
  std::optional<store::StandbyRules> standby_;
  store::Leadership found_, wanted_;  // by the last read or claim; by the next takeover
  Millis read_at_{};
  bool saw_loss_ = false;
  std::optional<store::LeaderRules> leader_;
  uint64_t known_version_ = 0;
  Time term_began_{};
  store::WatchDecision watch_;
  int unsent_changes_ = 0;
};

// As a controller does at its start. `machine` is null without a lease.
StatusOr<uint64_t> TakeEpoch(store::EpochStore& epochs, ControllerMachine* machine, Time now);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_STANDBYS_MACHINE_H_
