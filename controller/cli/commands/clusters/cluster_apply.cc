#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"
#include "controller/cli/text_file.h"

namespace drover::cli {
namespace {

struct ApplyFilesArgs {
  std::vector<std::string> files;
  std::string selector;
  bool dry_run = false, prune = false, yes = false;
};

class FileSet {
 public:
  FileSet(Session& session, const ApplyFilesArgs& args) : session_(session), args_(args) {}

  Exit Run() {
    if (const Status can = session_.CanShow(); !can.ok()) return session_.Fail(can);
    for (const auto step : {&FileSet::Validate, &FileSet::FindUnlisted, &FileSet::ApplyAll}) {
      if (const Exit exit = (this->*step)(); exit != Exit::kOk) return exit;
    }
    return Prune();
  }

 private:
  using Stub = v1::ClusterService::Stub;

  Status Read(const std::string& file) {
    DROVER_ASSIGN_OR_RETURN(const std::string text, ReadClusterFileText(file));
    requests_.emplace_back().set_file(text);
    requests_.back().set_file_name(file);
    return OkStatus();
  }

  // Reports every invalid file.
  Exit Validate() {
    Exit exit = Exit::kOk;
    for (const std::string& file : args_.files) {
      if (const Status read = Read(file); !read.ok()) exit = session_.Fail(read);
    }
    const bool needs_names = args_.dry_run || args_.prune;
    if (args_.files.size() == 1 && !needs_names) return exit;
    for (const v1::ApplyClusterRequest& one : requests_) {
      v1::ValidateClusterRequest request;
      *request.mutable_request() = one;
      v1::ValidateClusterResponse response;
      const grpc::Status status = Call(&Stub::ValidateCluster, request, response);
      if (!status.ok()) {
        exit = session_.Fail(status);
        if (status.error_code() == grpc::StatusCode::UNAVAILABLE) return exit;
        continue;
      }
      const auto [first, added] =
          files_.emplace(response.result().cluster().name(), one.file_name());
      if (!added) {
        exit = session_.Fail(first->second + " and " + one.file_name() + " both define cluster " +
                             first->first + "; remove or rename one");
      }
      previews_.push_back(response.result());
    }
    if (exit != Exit::kOk) session_.Say("nothing was applied");
    return exit;
  }

  Exit FindUnlisted() {
    if (!args_.prune) return Exit::kOk;
    v1::ListClustersRequest request;
    request.set_selector(args_.selector);
    request.set_files_only(true);
    v1::ListClustersResponse response;
    const grpc::Status status = Call(&Stub::ListClusters, request, response);
    // No cluster may have the selector's labels yet.
    if (!status.ok() && status.error_code() != grpc::StatusCode::NOT_FOUND)
      return session_.Fail(status);
    for (const v1::Cluster& cluster : response.clusters()) {
      if (!files_.contains(cluster.name())) unlisted_.push_back(cluster.name());
    }
    if (unlisted_.empty() || args_.dry_run ||
        session_.Confirm("Unregister " + Sanitize(Joined(unlisted_, ", ")) +
                             ", which no file defines? Nothing is stopped or deleted.",
                         args_.yes)) {
      return Exit::kOk;
    }
    return session_.Fail("nothing was applied");
  }

  Exit Show(const v1::ApplyClusterResponse& response) {
    const std::string would = args_.dry_run ? " would be" : "";
    Lines lines;
    lines.emplace_back("cluster " + Sanitize(response.cluster().name()) +
                       (response.created()             ? would + " created"
                        : response.changes_size() == 0 ? " is unchanged"
                                                       : would + " changed"));
    for (const std::string& change : response.changes())
      lines.emplace_back("  " + Sanitize(change));
    if (args_.files.size() == 1 && !args_.dry_run) {
      lines.emplace_back();
      Append(lines, RenderCluster(response.cluster(), session_.OutView()));
    }
    return session_.Show(response, lines);
  }

  Exit ApplyAll() {
    for (size_t i = 0; i < requests_.size(); ++i) {
      v1::ApplyClusterResponse response;
      if (args_.dry_run) {
        response = previews_[i];
      } else if (const auto status = Call(&Stub::ApplyCluster, requests_[i], response);
                 !status.ok()) {
        return session_.Fail(status);
      }
      if (const Exit exit = Show(response); exit != Exit::kOk) return exit;
    }
    return Exit::kOk;
  }

  Exit Prune() {
    Exit exit = Exit::kOk;
    for (const std::string& name : unlisted_) {
      v1::RemoveClusterRequest request;
      request.set_name(name);
      v1::RemoveClusterResponse response;
      const grpc::Status status =
          args_.dry_run ? grpc::Status::OK : Call(&Stub::RemoveCluster, request, response);
      if (status.ok()) {
        session_.Explain({Line("cluster " + Sanitize(name) + (args_.dry_run ? " would be" : " is") +
                               " unregistered")});
      } else {
        exit = session_.Fail(status);
      }
    }
    return exit;
  }

  template <typename Method, typename Request, typename Response>
  grpc::Status Call(Method method, const Request& request, Response& response) {
    return session_.Call(session_.connection().clusters(), method, request, response,
                         kObserveTimeout);
  }

  Session& session_;
  const ApplyFilesArgs& args_;
  std::vector<v1::ApplyClusterRequest> requests_;
  std::vector<v1::ApplyClusterResponse> previews_;  // of `requests_`, once they are validated
  std::map<std::string, std::string> files_;        // cluster → file
  std::vector<std::string> unlisted_;
};

Exit ApplyFiles(Session& session, const ApplyFilesArgs& args) {
  return FileSet(session, args).Run();
}

}  // namespace

void AddClusterApply(ArgParser& clusters, Command& selected) {
  auto args = std::make_shared<ApplyFilesArgs>();
  ArgParser* sub =
      clusters.add_subcommand("apply", "Register or update clusters from cluster files");
  sub->add_option("file", args->files, "Cluster files; if one is invalid, none is applied")
      ->type_name("FILE")
      ->required();
  sub->add_flag("--dry-run", args->dry_run, "Validate the files and show what would change");
  ArgOption* const prune = sub->add_flag(
      "--prune", args->prune, "Unregister all other clusters, or those that --selector matches");
  AddSelector(sub, args->selector);
  sub->get_option("--selector")->needs(prune);
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &ApplyFiles);
}

}  // namespace drover::cli
