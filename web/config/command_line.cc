#include <iostream>

#include "common/args/arg_parser.h"
#include "common/base/files.h"
#include "web/config/config.h"

namespace drover::web {

CommandLine ReadCommandLine(int argc, const char* const* argv, const std::string& version,
                            const IsCall& is_call) {
  CommandLine out;
  std::string path = kDefaultConfigPath;
  bool sign_out_all = false;
  ArgParser app("Serve Drover's web UI, HTTP API and metrics", "drover-web");
  app.set_version_flag("--version", "drover-web " + version);
  const ArgOption* named =
      app.add_option("--config", path, "Configuration file")->capture_default_str();
  app.add_flag("--sign-out-all", sign_out_all, "Sign all users out of the web UI, and exit");
  const ArgOption* test =
      app.add_option("--test-notify", out.target,
                     "Send a test notification to this target, print the response, and exit");
  app.add_option("--pages", out.pages,
                 "Serve the web UI's files from this directory, for development")
      ->ExistingDirectory();
  app.footer("Example:\n  drover-web --config /etc/drover/web.yaml");
  out.exit_code = app.ParseOrExplain(argc, argv, 2);
  if (out.exit_code) return out;
  if (sign_out_all) out.command = Command::kSignOutAll;
  if (test->count() > 0) out.command = Command::kTestNotify;
  const StatusOr<std::string> text = ReadFile(path);
  Status status = text.status();
  if (text.ok()) {
    StatusOr<Config> config = ParseConfig(*text, path, is_call);
    status = config.status();
    if (config.ok()) out.config = std::move(*config);
  } else if (named->count() == 0 && status.code() == StatusCode::kNotFound) {
    status = OkStatus();
  }
  if (!status.ok()) {
    std::cerr << "drover-web: " << Message(status) << "\n";
    out.exit_code = 2;
  }
  return out;
}

}  // namespace drover::web
