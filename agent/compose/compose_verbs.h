// HostVerbs over Compose, the Engine and the host's policy.
#ifndef DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_
#define DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>

#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/editing/image_editor.h"
#include "agent/compose/editing/kept_files.h"
#include "agent/compose/editing/shared_place.h"
#include "agent/compose/operations/signal_relay.h"
#include "agent/compose/project/project_catalog.h"
#include "agent/compose/rehearsal/rehearsals.h"
#include "agent/compose/verbs.h"
#include "agent/docker/image_reference.h"
#include "agent/process/terminate.h"
#include "agent/volumes/cold_copy.h"
#include "agent/volumes/kept_volumes.h"

namespace drover::agent {

// Thread safe. Files by theme: compose_verbs.cc (check, run), verb_pull.cc, verb_set_image.cc,
// verb_service.cc, verb_up.cc, verb_copy.cc, verb_volume.cc, stopped_folder.cc, leftovers.cc,
// examine.cc, report.cc, answer.cc, edits.cc, look.cc, watch.cc.
class ComposeVerbs final : public HostVerbs {
 public:
  // All outlive this.
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    std::string state_dir;
    Variables::Environment environment;
    // How long Examine waits for an Engine that is still starting.
    Millis engine_wait{30'000};
    // How a process in a container is ended.
    SignalRelay::Terminate terminate = Terminate;
    // Whether the agent can put another file in the place of one.
    std::function<Status(const std::string& path)> may_replace = MayReplace;
    // Where the system shows its processes.
    std::string proc = "/proc";
  };

  explicit ComposeVerbs(const Parts& parts);

  v1::OperationError Check(const v1::StartOperation& order) override;
  v1::OperationEnd Run(const v1::StartOperation& order, const Progress& progress,
                       const StopRequest& stop) override;
  v1::OperationEnd Examine(const v1::StartOperation& order, Time started_at) override;
  v1::HostReport Report() override;
  void FillHello(v1::Hello* hello) override;
  v1::QueryResult Answer(const v1::Query& query) override;
  Status FollowLog(const v1::TailLog& request, const StopRequest& stop,
                   const std::function<bool(const std::string& bytes)>& sink) override;
  bool WaitForChange(Millis timeout) override;

 private:
  // An order that may run, and what it is about.
  struct Prepared {
    ProjectPlace place;
    ProjectFiles files;
    HostScan scan;
  };
  // A verb that runs.
  struct Job {
    const v1::StartOperation& order;
    const Progress& progress;
    const StopRequest& stop;
    SteadyTime deadline;
  };

  // An open guard, and the socket that Compose is given.
  struct Guarded {
    std::unique_ptr<EngineGuard> guard;
    std::string socket;
  };

  // guarded_compose.cc. Adds the socket and the service's labels to `rules`.
  StatusOr<Guarded> GuardService(const std::string& project, const std::string& service,
                                 GuardRules rules);
  // The guard's refusal, or else the command's failure.
  Status FailureOf(const std::string& what, const Guarded& guarded,
                   const StatusOr<CommandResult>& result);
  Status GuardedUp(const Prepared& prepared, UpRequest request, const GuardRules& rules,
                   const RunOptions& options);

  StatusOr<Prepared> Prepare(const v1::StartOperation& order);
  Status CheckArguments(const v1::StartOperation& order);
  Status CheckService(const Prepared& prepared, const std::string& service);
  SteadyTime DeadlineOf(const v1::StartOperation& order);
  RunOptions OptionsOf(const Job& job) const;
  // CommandFailure; ENGINE_DOWN whatever Compose said, where the Engine does not answer any more.
  Status FailureOf(const std::string& what, const StatusOr<CommandResult>& result);
  StatusOr<v1::OperationEnd> RunVerb(const Job& job, const Prepared& prepared);

  // An empty `platform` is the host's own.
  StatusOr<v1::OperationEnd> Pull(const Job& job, const std::string& platform);
  // For a rehearsal: a pull that no order asked for.
  Status PullFor(const std::string& image, const Progress& progress, const StopRequest& stop);
  // These return the digest that the pull announced, if any.
  StatusOr<std::string> PullFresh(const Job& job, const ImageReference& reference,
                                  const std::string& platform);
  StatusOr<std::string> PullByEngine(const Job& job, const std::string& image,
                                     const std::string& platform);
  StatusOr<std::string> PullByCli(const Job& job, const std::string& image,
                                  const std::string& platform);
  v1::PullImageResult PullResult(const std::string& image, const ImageDetail& detail) const;

  // local_images.cc
  StatusOr<v1::OperationEnd> UseLocalImage(const Prepared& prepared, const v1::UseLocalImage& verb);
  Status RetainImage(const Prepared& prepared, const v1::UseLocalImage& verb);
  // What the files name, or Compose's default name for a service that only has `build:`.
  StatusOr<std::string> ImageToStart(const Prepared& prepared, const std::string& service);
  std::vector<v1::Leftover> RetainedImages() const;

  StatusOr<v1::OperationEnd> SetImage(const Job& job, const Prepared& prepared);
  StatusOr<ImageEdit> PlanEdit(const Job& job, const Prepared& prepared);
  // The files of every service of the project, each as it is run.
  std::vector<ReadWay> AllWays(const Prepared& prepared, const std::string& project);
  std::vector<std::string> InTheWay(const Job& job, const Prepared& prepared,
                                    const ImageEdit& edit);
  std::optional<KeptFile> FoundBefore(const Job& job, const Prepared& prepared);
  Status KeepAlong(const Job& job, const Prepared& prepared, v1::SetImageResult* result);
  Status WriteEdit(const Job& job, const Prepared& prepared, const ImageEdit& edit,
                   const v1::SetImageResult& result);
  std::vector<std::string> RunAsNamed(const Job& job, const Prepared& prepared,
                                      const KeptFile& kept);
  Status VerifyImage(const ProjectPlace& place, const std::string& service,
                     const std::string& wanted, const RunOptions& options,
                     bool may_be_foreseen = false);
  void ForeseeImage(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> RestoreFile(const Job& job, const Prepared& prepared);

  StatusOr<v1::OperationEnd> Stop(const Job& job, const Prepared& prepared);
  // What the order allows its process, or what the file gives it, if that is longer.
  Millis StopTime(const Job& job, const Prepared& prepared);
  Status ComesBack(const Job& job, const Prepared& prepared, const std::string& id);
  StatusOr<v1::OperationEnd> Up(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> StartFormer(const Job& job, const Prepared& prepared);
  Status UpByCompose(const Job& job, const Prepared& prepared,
                     const std::optional<ContainerDetail>& before);
  Status MayStart(const v1::UpService& verb, const std::optional<ContainerDetail>& before,
                  const std::string& id);
  StatusOr<v1::OperationEnd> StartAsItIs(const Job& job, const Prepared& prepared,
                                         const ContainerDetail& container);
  // A sentence that says what was done; empty: nothing.
  std::string BringNeighbours(const Job& job, const Prepared& prepared, const std::string& former,
                              const std::string& now);
  StatusOr<v1::OperationEnd> Down(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> Copy(const Job& job);
  v1::StopServiceResult StopResult(const ContainerDetail& stopped, Time since, SentSignals sent);

  StatusOr<v1::OperationEnd> ExamineVerb(const v1::StartOperation& order, Time started_at);
  StatusOr<v1::OperationEnd> ExaminePull(const v1::PullImage& verb, Time started_at);
  StatusOr<v1::OperationEnd> ExamineSetImage(const v1::StartOperation& order,
                                             const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineRestore(const v1::RestoreFile& verb);
  StatusOr<v1::OperationEnd> ExamineStop(const v1::StopService& verb, const Prepared& prepared,
                                         Time started_at);
  StatusOr<v1::OperationEnd> ExamineCopy(const v1::StartOperation& order) const;
  StatusOr<v1::OperationEnd> RestoreVolume(const Job& job);
  StatusOr<v1::OperationEnd> SetAsideVolume(const Job& job);
  StatusOr<v1::OperationEnd> ExamineVolume(const v1::StartOperation& order) const;
  // Where on the host the service's container, which must be stopped, has the folder `path`.
  // Below a mount of it, links resolved; below one that it may write to where it is `to_change`.
  // INVALID_PROJECT where Docker alone can reach it, or where it is a part of a volume.
  StatusOr<std::string> StoppedFolder(const std::string& project, const std::string& service,
                                      const std::string& path, bool to_change);
  // The folder on the host that is, or will be, mounted for `mount`.
  StatusOr<std::string> FolderOfMount(const ContainerDetail& container,
                                      const ContainerMount& mount);
  // Whether StoppedFolder still gives `folder`, to change it.
  StillStopped StillStoppedAt(const std::string& folder, const VolumePlace& place,
                              const std::string& path);
  CopyOptions CopyOptionsOf(const Job& job) const;
  StatusOr<v1::OperationEnd> ExamineUp(const v1::UpService& verb, const Prepared& prepared,
                                       Time started_at);
  void WaitForEngine();

  v1::Project ReportProject(const HostScan& scan, const ProjectPlace& place);
  v1::Project Describe(const HostScan& scan, const ProjectPlace& place, const ProjectView& view);
  void AddDisks(const HostScan& scan, v1::HostReport* report);
  static void AddKernelSettings(v1::HostReport* report);
  static void AddMemory(v1::HostReport* report);
  // To a Hello or a HostReport.
  void AddVersions(auto* message);
  void AddImages(const v1::InspectProject& query, v1::Project* project);
  void AddContents(const v1::InspectProject& query, const ImageDetail& detail, v1::Image* image);
  Status AddPaths(const v1::InspectProject& query, const ImageDetail& detail, v1::Image* image);
  void AddRegistryAnswer(SteadyTime deadline, v1::Image* image);
  // What would come of the edits that the query asks about.
  void AddEdits(const v1::InspectProject& query, const HostScan& scan, const ProjectView& view,
                v1::Project* project);
  Status DescribeEdit(const HostScan& scan, const ProjectView& view, v1::ImageEdit* edit);
  Status EditDenial(const ReadWay& way, const std::string& service, const std::string& now,
                    const std::string& wanted);
  // For a controller that does not ask for edits: why a tag could not be set, of each service that
  // has an image of that repository.
  void AddEditDenials(const v1::InspectProject& query, const ProjectView& view,
                      v1::Project* project);
  void AddContainerFacts(const v1::InspectProject& query, v1::Container* container);
  // Cached by the image's id: an image does not change.
  StatusOr<std::vector<std::string>> NamesInImage(const ImageDetail& image,
                                                  const std::string& reference,
                                                  const std::string& folder);
  // `next` is null where the service is in no configuration.
  static void AddEnvironment(const v1::InspectProject& query, const ResolvedService* next,
                             const StatusOr<ContainerDetail>& container, v1::Service* service);
  void AddServiceFacts(const v1::InspectProject& query, const HostScan& scan,
                       const ProjectView& view, v1::Service* service);
  // compare.cc. `service` has a container.
  void Compare(const v1::InspectProject& query, const ProjectView& view, const RunOptions& options,
               v1::Service* service);
  Status CompareByDryRun(const v1::LayerRules& rules, const ReadWay& way,
                         const ContainerDetail& container, const RunOptions& options,
                         v1::Service* service);
  StatusOr<ContainerPreview> DryRunUp(const ReadWay& way, const std::string& service,
                                      const Guarded& guarded, const RunOptions& options);
  StatusOr<v1::Project> InspectProject(const v1::InspectProject& query, Millis limit);
  StatusOr<v1::FoundProcesses> Search(const v1::FindProcesses& query);
  StatusOr<v1::LogTail> ReadLogTail(const v1::TailLog& query);
  v1::Leftovers ListLeftovers() const;
  StatusOr<v1::RemovedLeftover> RemoveLeftover(const v1::RemoveLeftover& query);
  StatusOr<ContainerDetail> FindContainer(const std::string& project, const std::string& service);
  bool IsOurs(const EngineEvent& event);

  const Parts parts_;
  ProjectCatalog catalog_;
  MountIdentity mounted_{parts_.engine, parts_.proc};
  KeptFiles kept_;
  ColdCopies copies_;
  KeptVolumes kept_volumes_;
  // Held by verbs that use copies and kept volumes together, by a removal alone.
  std::shared_mutex leftovers_mutex_;
  Rehearsals rehearsals_;

  std::atomic<uint64_t> next_guard_{0};

  std::mutex hello_mutex_;
  std::optional<SteadyTime> asked_spellings_at_;
  std::string engine_version_;  // at that time

  // What is known of images.
  std::mutex looks_mutex_;
  // "image id folder" → its names.
  std::map<std::string, std::vector<std::string>> folders_;
  // Image id and path → whether it is there.
  std::map<std::pair<std::string, std::string>, bool> paths_;
  // Reference → when its registry was asked, and the digest.
  std::map<std::string, std::pair<SteadyTime, StatusOr<std::string>>> registry_answers_;

  std::mutex watch_mutex_;
  std::unique_ptr<EventStream> events_;
  bool watched_before_ = false;
  bool engine_lost_ = false;
};

// INVALID_PROJECT if Compose would run a program for the service, which no guard can contain.
Status RefuseHostProgram(const ResolvedConfig& config, const std::string& service);

// Fills `to` with what the Engine says of a container.
void FillContainer(const ContainerDetail& detail, v1::Container* to);

// As Policy::AllowsImage, but the project's retained images may be inspected too.
Status MayInspectImage(const Policy& policy, const std::string& project,
                       const std::string& reference);

// A successful end with neither result nor times yet.
v1::OperationEnd Succeeded();

// Shows a command's lines as a verb's progress.
std::function<void(OutputStream, const std::string&)> TellingLines(
    const HostVerbs::Progress& progress);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_
