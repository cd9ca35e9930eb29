#include "controller/cli/host_add/controller_service.h"

#include <re2/re2.h>

#include <filesystem>
#include <system_error>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/cli/local/programs.h"

namespace drover::cli::host_add {
namespace {

constexpr char kArchiveUnit[] = "/usr/local/lib/systemd/system/drover-controller.service";
constexpr char kPackageUnit[] = "/usr/lib/systemd/system/drover-controller.service";

Status RunSystemdTool(local::Arguments arguments) {
  const std::string command = Joined(arguments, " ");
  arguments.front() = local::FindInPath(arguments.front(), "/usr/bin:/bin");
  DROVER_ASSIGN_OR_RETURN(const local::ProcessOutput output, local::RunProcess(arguments, {}));
  if (output.ok) return OkStatus();
  return Unavailable("cannot start the controller: `" + command + "` failed: " + output.text);
}

}  // namespace

bool IsNewController(const Target& target) {
  const auto is_missing = [](const std::string& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) && !error;
  };
  return target.address == kDefaultAddress && is_missing(target.socket_path()) &&
         is_missing("/var/lib/drover/drover.db") &&
         !RE2::PartialMatch(ReadFile("/etc/drover/controller.yaml").value_or(""),
                            "(?m)^[^#\n]*(data_folder|database|control_socket)");
}

StatusOr<ControllerStart> PlanControllerStart(const Environment& env) {
  const std::string elsewhere = ". To use a controller on another machine, pass --certificate";
  std::error_code ignored;
  if (!std::filesystem::exists("/run/systemd/system", ignored)) {
    return FailedPrecondition(
        "no controller runs on this machine, and without systemd Drover cannot start one: run "
        "drover-controller yourself" +
        elsewhere);
  }
  if (!IsFile(kArchiveUnit)) {
    if (IsFile(kPackageUnit)) return ControllerStart();
    return FailedPrecondition(
        "no controller is installed on this machine: install the package drover-controller, or "
        "unpack the archive into /usr/local" +
        elsewhere);
  }
  Environment installed = env;
  installed.executable = "/usr/local/bin/drover";
  DROVER_ASSIGN_OR_RETURN(const local::Arguments command, local::ControllerCommand(installed));
  if (command.size() == 1) return ControllerStart();
  return ControllerStart{
      "# Written by drover host add. Delete it once libcurl and OpenSSL 3 are installed.\n"
      "[Service]\nSyslogIdentifier=drover-controller\nExecStart=\nExecStart=" +
      Joined(command, " ") + "\n"};
}

Status StartController(const ControllerStart& start) {
  if (!start.drop_in.empty()) {
    const std::string directory = std::string(kArchiveUnit) + ".d";
    std::error_code ignored;
    std::filesystem::create_directory(directory, ignored);
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(directory + "/libraries.conf", start.drop_in));
  }
  DROVER_RETURN_IF_ERROR(RunSystemdTool({"systemd-sysusers", "drover-controller.conf"}));
  DROVER_RETURN_IF_ERROR(RunSystemdTool({"systemctl", "daemon-reload"}));
  return RunSystemdTool({"systemctl", "enable", "--quiet", "--now", "drover-controller.service"});
}

}  // namespace drover::cli::host_add
