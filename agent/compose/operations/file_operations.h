// SetImage and RestoreFile, which edit a project's files (verb_set_image.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_FILE_OPERATIONS_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_FILE_OPERATIONS_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/compose/editing/image_editor.h"
#include "agent/compose/editing/kept_files.h"
#include "agent/compose/operations/job.h"

namespace drover::agent {

// Thread safe.
class FileOperations {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    std::string state_dir;
    std::function<Status(const std::string& path)> may_replace;
  };

  explicit FileOperations(Parts parts) : parts_(std::move(parts)) {}

  StatusOr<v1::OperationEnd> SetImage(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineSetImage(const v1::StartOperation& order,
                                             const Prepared& prepared);
  // During a stop: has Compose resolve the edit that will follow, so that SetImage need not wait.
  void ForeseeImage(const Job& job, const Prepared& prepared);

  // Whether the saved file exists, and the policy allows its path.
  Status CheckRestore(const v1::StartOperation& order);
  StatusOr<v1::OperationEnd> RestoreFile(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineRestore(const v1::RestoreFile& verb);

 private:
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

  const Parts parts_;
  KeptFiles kept_{parts_.state_dir};
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_FILE_OPERATIONS_H_
