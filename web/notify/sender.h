// One message on its way out: what is sent, and what came of it.
#ifndef DROVER_WEB_NOTIFY_SENDER_H_
#define DROVER_WEB_NOTIFY_SENDER_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "web/notify/settings.h"

namespace drover::web::notify {

// A POST, or an e-mail where `to` has somebody.
struct Outgoing {
  std::string url;                   // may be a secret
  std::vector<std::string> headers;  // "name: value"; of a POST
  std::string body;                  // an e-mail's with its headers
  std::string from, user, password;
  std::vector<std::string> to;
  StartTls starttls = StartTls::kAuto;
  std::string ca_file;
  std::string token;  // a secret in the headers or the body, to keep out of errors
};

struct Outcome {
  long status = 0;      // HTTP's or SMTP's; 0: no answer
  std::string problem;  // a sentence without the address; empty: it was taken
  std::optional<Millis> retry_after;
  std::string answer;         // the beginning of the body
  std::string rejected = {};  // names the recipients that did not get a mail

  bool ok() const { return problem.empty(); }
  // The receiver does not want any of these again.
  bool gone() const { return status == 410; }
};

// Thread safe.
class Sender {
 public:
  virtual ~Sender() = default;
  // One attempt; blocks until there is an answer or the patience is over.
  virtual Outcome Send(const Outgoing& outgoing) = 0;
};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_SENDER_H_
