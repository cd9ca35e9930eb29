// A curl command as a POSIX shell would split it. Nothing is run, expanded or opened.
#ifndef DROVER_CONTROLLER_CLI_CURL_COMMAND_H_
#define DROVER_CONTROLLER_CLI_CURL_COMMAND_H_

#include <string>
#include <string_view>

#include "common/base/status.h"

namespace drover::cli {

struct CurlCommand {
  size_t size = 0;  // in the text, with the rest of its pipeline
  std::string method = "GET";
  std::string url;  // with variables as ${NAME}; may hold credentials
  std::string body;
  size_t body_offset = 0;
  std::string body_problem;  // why `body` is not what the author meant to send
};

// `text` begins after the word "curl". Errors quote no argument, which could be a password.
StatusOr<CurlCommand> ParseCurlCommand(std::string_view text);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_CURL_COMMAND_H_
