// A Docker host as far as a verb can tell: its Engine, one Compose project with one OpenSearch
// container, the project's file, the images it has.
#ifndef DROVER_TESTS_SIMULATION_SIM_HOST_H_
#define DROVER_TESTS_SIMULATION_SIM_HOST_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <functional>
#include "controller/model/operation.h"
#include "controller/rollout/planning/plan.h"
#include "tests/simulation/promises.h"
#include "tests/simulation/scenario.h"
#include "tests/simulation/sim_companion.h"
#include "tests/simulation/simulation.h"

namespace drover::simulation {

inline constexpr char kRepository[] = "registry.test:5000/opensearch";

inline constexpr char kNewDigest[] = "sha256:rebuilt";

class SimHost;

// What a Compose file says of the image: of one member, or of all that take it from one place.
struct SimFile {
  std::string image;
  std::vector<const SimHost*> members;
};

// How the nodes of one image fail, each time they start.
struct FaultyBuild {
  std::optional<FaultKind> start = std::nullopt;
  rollout::TrialOutcome trial = rollout::TrialOutcome::kStarted;
  Millis crashes_after = {};  // of a node that starts well; 0: never
};

// Members that share a file are services of one project on one host; what goes wrong on it goes
// wrong for one of them.
class SimHost {
 public:
  // Without a file it has one of its own.
  SimHost(Schedule& schedule, Random& random, SimCluster& cluster, Promises& promises, int index,
          std::shared_ptr<SimFile> shared = nullptr);

  const std::string& name() const { return name_; }
  const std::string& project() const { return project_; }
  // Gives it another name than "h1", "h2", …, and its Compose project than "search".
  void Rename(const std::string& name, const std::string& project) {
    name_ = name;
    project_ = project;
  }
  const std::string& node() const { return node_; }
  const std::string& service() const { return service_; }
  int index() const { return index_; }
  bool up() const { return up_; }
  bool engine_up() const { return engine_up_; }
  // How much longer everything takes.
  int slowness() const { return slow_ ? 6 : 1; }

  // One verb, all at once, at the instant when it takes effect.
  rollout::OperationEnd Act(const OperationId& id, const rollout::Verb& verb);
  // What became of a verb that began at `began`, after the agent was restarted.
  rollout::OperationEnd Examine(const OperationId& id, const rollout::Verb& verb, Time began) const;

  // Another rollout begins: what is there now is what was there before it.
  void Settle();
  // What was brought about is undone from now on.
  void BeginUndo();
  // Its agent reports what a repair asks for from now on.
  void BeginRepair();
  // The node exits, and does not start on that data again.
  void DamageData();

  // A volume, or a copy of one.
  struct Data {
    std::string opened_by = {};
    bool damaged = false;
    SimCluster::Volume volume = {};
    Time at = {};            // when it was copied or set aside
    std::string image = {};  // of the container at that time
  };
  // By name. The temporary backup for a return is not among them.
  const std::map<std::string, Data>& backups() const { return copies_; }
  const std::map<std::string, Data>& retained() const { return retained_; }
  // Its name and data; no value if there is none.
  std::optional<std::pair<std::string, Data>> ReturnBackup() const;
  // The names of its backups and retained data.
  std::vector<std::string> Leftovers() const;
  void RemoveLeftover(const std::string& name);

  // Reference → when Drover pulled it.
  const std::map<std::string, Time>& pulled() const { return pulled_; }
  // Null if the host lacks it.
  const std::string* VersionIn(const std::string& image) const;
  rollout::OperationEnd Pull(const std::string& image);
  void RemoveImage(const std::string& image);
  // Empty: the one in its file.
  rollout::OperationEnd Try(const std::string& image);
  std::string IdOf(const std::string& image, const std::string& content) const;
  rollout::NodeFacts Facts() const;

  // By tag. A tag is a version, or a version, a hyphen and the name of a build.
  std::map<std::string, FaultyBuild> faulty_builds;
  // Counts the owner's edits of the Compose file that are not about the image.
  int file_revision = 0;
  bool links = false;  // it can back up its running node
  int container_revision() const { return container_revision_; }

  // The tool that owns the files makes them name this image; the companion's get that version.
  void Deliver(const std::string& image, const std::string& version);
  // The container's image is built on the host under one name, which now has this version.
  void Build(const std::string& version);

  // Has a companion of the cluster from now on.
  void AddCompanion();
  const SimCompanion* companion() const { return companion_ ? &*companion_ : nullptr; }

  rollout::ContainerView Container() const;
  rollout::ProjectView Project() const;
  const std::string& file_image() const { return file_image_; }
  bool running() const { return running_; }
  bool closed() const { return closed_; }
  // Whether the process is gone because of a verb, and no later verb has started it.
  bool stopped_by_verb() const { return stopped_by_verb_; }
  // Whether its container was made again from the same image.
  bool made_again() const { return made_again_; }
  // What verbs have changed on the host.
  const HostChanges& changes() const { return changes_; }

  // Faults. What they break stays broken until Heal().
  void Break(FaultKind kind);
  void Mend(FaultKind kind);
  void Reboot(Millis away);
  void PowerOff();
  void PowerOn();
  void KillNode();
  void Heal();
  // The operator's hand, where the cluster lacks what is down.
  void StartByHand();
  // The owner sets that tag in the file; then also runs `docker compose up -d`.
  void EditByHand(const std::string& tag);
  void UpByHand(const std::string& tag);
  // `docker compose stop`
  void StopByHand();
  // Of a stopped node.
  void DeleteData();
  // Its node is no part of the cluster until UpByHand.
  void Retire() {
    StopByHand();
    retired_ = true;
  }
  bool retired() const { return retired_; }
  // How many operations the cluster had when that copy of the volume was made.
  uint64_t OperationsIn(const std::string& copy) const { return copied_operations_.at(copy); }
  // The container from before the rollout exists, and could serve as it is.
  bool has_its_former() const;
  // When a verb last stopped the node, and when one last failed to edit its file or to start it.
  Time stopped_at() const { return stopped_at_; }
  Time failed_at() const { return failed_at_; }

  // Why its previous container cannot serve again, once another one has run.
  bool IsReturnUnsafe() const;
  bool IsReturnImpossible() const;
  std::string return_backup() const { return has_return_backup_ ? return_backup_ : ""; }
  bool has_return_backup() const { return has_return_backup_; }

  bool answers_clients() const { return !unreachable_; }
  // Its agent would report now.
  std::function<void()> on_fault = [] {};
  // The owner starts its container just before the next UpService.
  bool starts_before_up = false;

 private:
  struct Verbs;
  // One that was stopped and is there still, while another was made and has not started.
  struct Former {
    int container = 0;
    std::string image, content;
    Time created_at{}, started_at{};
    int revision = 0;
    bool closed = false;
  };
  // What a volume backup holds beside the data.
  struct Saved {
    std::string image, content;
    int joins = 0;
    Data data = {};
    int all_joins = 0, revision = 0;
    bool temporary = false;
    Time started_at{};
  };
  // sim_backups.cc
  Data CurrentData() const;
  Saved CurrentSaved(bool temporary) const;
  void SetAside(const std::string& name);
  void UseData(const Data& data);
  rollout::OperationEnd Copy(const rollout::CopyVolume& copy);
  rollout::OperationEnd Link(const rollout::CopyVolume& copy);
  rollout::OperationEnd Restore(const rollout::RestoreVolume& restore);
  rollout::OperationEnd Empty(const rollout::SetAsideVolume& aside);
  // sim_safeguards.cc
  bool WasUsedSince(const std::string& backup, rollout::NodeUse use) const;
  void CheckRestoreOfOneNode(const Saved& saved);
  rollout::OperationEnd Save(const rollout::CopyVolume& copy);
  void Release(const std::string& backup);
  void CreateSaved(const Saved& saved);
  static bool IsSafeguard(const rollout::Verb& verb);
  rollout::OperationEnd Compare(const rollout::CompareVolume& compare) const;
  rollout::OperationEnd Return(const rollout::RestoreContainer& restore);
  std::string ContainerId() const { return "c" + std::to_string(container_); }
  // Compose makes nothing while its container is down.
  bool ComposeFails() const { return compose_fails_ && !running_; }
  // Why the next container would not have what is `kept`; empty: it would.
  std::string NotKept(const rollout::Kept& kept) const;
  // Starts the container from before as it is; false where it is gone. `id` empty: whichever it is.
  bool StartFormer(const std::string& id);
  rollout::OperationEnd MakeAnew(const OperationId& id, const rollout::UpService& up);
  rollout::OperationEnd Up() const;
  void StartContainer();
  void EndContainer(int exit_code, bool by_verb);
  void StopByVerb(const OperationId& id);
  void Join();
  void Boot(uint64_t life);
  void BootBroken(FaultKind how, uint64_t life);
  void CrashAfter(Millis delay, uint64_t life, bool out_of_memory = false);
  health::NodeRun Run() const;
  bool NewContainer() const;
  bool CanStart() const { return started_at_ != Time{} || container_ == returned_container_; }
  std::string ContentOf(const std::string& image) const;
  // Services that would get an image which they do not run by this edit, and do not go along.
  std::vector<std::string> InTheWay(const std::string& image,
                                    const std::vector<std::string>& along) const;
  FaultyBuild FaultOf(const std::string& image) const;
  bool BreaksFileRule(const rollout::Kept& kept) const {
    return kept.in_file && kept.image != file_image_;
  }
  rollout::OperationEnd UseLocal(const rollout::PullImage& pull);
  void AddImages(rollout::ProjectView* project) const;
  rollout::OperationEnd Edit(const OperationId& id, const rollout::SetImage& set);
  rollout::OperationEnd PutBack(const rollout::RestoreFile& restore);

  Schedule& schedule_;
  Random& random_;
  SimCluster& cluster_;
  Promises& promises_;
  int index_;
  std::shared_ptr<SimFile> file_;
  std::string name_, node_, service_, project_ = "search";

  bool up_ = true, engine_up_ = true, slow_ = false, disk_full_ = false;
  bool registry_up_ = true, image_exists_ = true, moved_tag_ = false;
  bool compose_fails_ = false, other_volume_ = false;
  std::optional<FaultKind> next_start_;  // how the next start of a new container goes wrong

  std::optional<SimCompanion> companion_;
  std::string& file_image_;
  std::map<OperationId, std::string> kept_;    // what a SetImage replaced
  std::map<std::string, std::string> images_;  // reference → version inside
  std::map<std::string, Time> pulled_;

  std::string delivered_;  // empty: Drover owns the files
  bool built_ = false;

  int container_ = 1, containers_ = 1, container_revision_ = 0;
  int returned_container_ = 0;  // it can be started although it never ran
  std::optional<Former> former_;
  bool closed_ = false;  // the container, to clients
  std::string image_, content_;
  bool running_ = true, hung_ = false, stopped_by_verb_ = false, restarts_ = true;
  Time created_at_{}, started_at_{};  // of the container
  Time stopped_at_{}, failed_at_{};
  int exit_code_ = 0, restart_count_ = 0;
  // Of the present run, and of the last exit.
  bool booted_ = true, fatal_error_ = false, unreachable_ = false, data_disk_full_ = false;
  bool oom_killed_ = false, booted_before_ = false;
  std::string root_cause_;
  Time finished_at_{};
  bool made_again_ = false;
  uint64_t life_ = 1;
  HostChanges changes_;
  std::string base_image_;  // of before the rollout
  std::string base_content_ = kOldVersion;
  bool told_how_to_begin_ = false;  // how a new cluster forms, by its Compose file
  std::map<std::string, Data> copies_, retained_;
  std::map<std::string, uint64_t> copied_operations_;
  std::map<std::string, Saved> saved_;
  int joins_ = 0;  // of the old version
  int all_joins_ = 0;
  Time voted_at_{}, safeguard_failed_at_{};
  std::string return_backup_;  // the newest temporary one; `saved_` remembers it after its release
  bool has_return_backup_ = false;
  bool retired_ = false, damaged_ = false, reports_facts_ = false;
  bool owner_downgraded_ = false;    // the owner has started a version that is too old for the data
  std::set<std::string> set_aside_;  // what the volume held before
  std::set<std::string> moved_back_;
  // The newest version that has opened the volume; empty: none, it is empty.
  std::string opened_by_ = kOldVersion;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_HOST_H_
