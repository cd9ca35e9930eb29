#include "web/notify/curl_sender.h"

#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <string_view>

#include "common/base/words.h"
#include "web/notify/notice.h"

namespace drover::web::notify {
namespace {

// Of an answer: an approval is a few bytes, a complaint is read by people.
constexpr size_t kMostAnswer = 4096;
constexpr size_t kMostQuoted = 200;

struct Text {
  const std::string& text;
  size_t at = 0;
};

size_t TakeAnswer(char* data, size_t size, size_t count, void* user) {
  std::string& answer = *static_cast<std::string*>(user);
  answer.append(data, std::min(size * count, kMostAnswer - answer.size()));
  return size * count;
}

size_t GiveMail(char* buffer, size_t size, size_t count, void* user) {
  Text& mail = *static_cast<Text*>(user);
  const size_t bytes = std::min(size * count, mail.text.size() - mail.at);
  std::copy_n(mail.text.data() + mail.at, bytes, buffer);
  mail.at += bytes;
  return bytes;
}

int WhetherToStop(void* user, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(user)->load() ? 1 : 0;
}

struct Recipients {
  std::string pending;  // whose RCPT command has no reply yet
  std::string rejected;
};

// libcurl reports the reply to each recipient only to its debug callback.
int WatchRecipients(CURL*, curl_infotype type, char* data, size_t size, void* user) {
  constexpr std::string_view kCommand = "RCPT TO:<";
  Recipients& recipients = *static_cast<Recipients*>(user);
  const std::string_view line(data, size);
  if (type == CURLINFO_HEADER_OUT && line.starts_with(kCommand)) {
    recipients.pending = line.substr(kCommand.size(), line.find('>') - kCommand.size());
  } else if (type == CURLINFO_HEADER_IN && !recipients.pending.empty()) {
    if (!line.starts_with('2')) {
      recipients.rejected +=
          (recipients.rejected.empty() ? "the mail server rejected " : ", ") + recipients.pending +
          " (" + OneLine(std::string(line.substr(0, line.find('\r'))), kMostQuoted) + ")";
    }
    recipients.pending.clear();
  }
  return 0;
}

// An error page may repeat the request, and errors are logged and shown to viewers.
std::string WithoutSecrets(std::string text, const Outgoing& outgoing) {
  const std::string& url = outgoing.url;
  const std::string path =
      url.substr(std::min(url.find_first_of("/?", url.find("://") + 3), url.size()));
  for (const std::string& secret : {path, path.substr(0, path.find('?')), outgoing.token}) {
    if (secret.size() >= 2) text = Replaced(text, secret, "...");
  }
  return text;
}

// One transfer with all it points to.
class Exchange {
 public:
  explicit Exchange(const Outgoing& outgoing)
      : easy_(curl_easy_init()), outgoing_(outgoing), mail_{outgoing.body} {}
  ~Exchange() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(list_);
  }
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  Outcome Run(Millis patience, const std::atomic<bool>& stopping) {
    if (easy_ == nullptr) return {0, "cannot initialize libcurl", std::nullopt, ""};
    Set(CURLOPT_URL, outgoing_.url.c_str());
    Set(CURLOPT_NOSIGNAL, 1L);
    Set(CURLOPT_TIMEOUT_MS, static_cast<long>(patience.count()));
    Set(CURLOPT_FOLLOWLOCATION, 0L);
    Set(CURLOPT_ERRORBUFFER, error_);
    Set(CURLOPT_USERAGENT, "drover-web");
    Set(CURLOPT_WRITEFUNCTION, &TakeAnswer);
    Set(CURLOPT_WRITEDATA, &answer_);
    Set(CURLOPT_NOPROGRESS, 0L);
    Set(CURLOPT_XFERINFOFUNCTION, &WhetherToStop);
    Set(CURLOPT_XFERINFODATA, &stopping);
    if (!outgoing_.ca_file.empty()) Set(CURLOPT_CAINFO, outgoing_.ca_file.c_str());
    if (outgoing_.to.empty()) {
      SetPost();
    } else {
      SetMail();
    }
    return Judge(curl_easy_perform(easy_));
  }

 private:
  template <typename T>
  void Set(CURLoption option, T value) {
    curl_easy_setopt(easy_, option, value);
  }

  void SetPost() {
    Set(CURLOPT_PROTOCOLS_STR, "http,https");
    for (const std::string& header : outgoing_.headers) {
      list_ = curl_slist_append(list_, header.c_str());
    }
    Set(CURLOPT_HTTPHEADER, list_);
    Set(CURLOPT_POSTFIELDSIZE, static_cast<long>(outgoing_.body.size()));
    Set(CURLOPT_POSTFIELDS, outgoing_.body.c_str());
  }

  void SetMail() {
    Set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    // A password never goes unencrypted.
    const bool secret = !outgoing_.password.empty();
    long tls = outgoing_.starttls == StartTls::kOff ? CURLUSESSL_NONE : CURLUSESSL_TRY;
    if (secret || outgoing_.starttls == StartTls::kRequired) tls = CURLUSESSL_ALL;
    Set(CURLOPT_USE_SSL, tls);
    if (secret) {
      Set(CURLOPT_USERNAME, outgoing_.user.c_str());
      Set(CURLOPT_PASSWORD, outgoing_.password.c_str());
    }
    Set(CURLOPT_MAIL_FROM, outgoing_.from.c_str());
    for (const std::string& to : outgoing_.to) list_ = curl_slist_append(list_, to.c_str());
    Set(CURLOPT_MAIL_RCPT, list_);
    Set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);  // the only spelling before libcurl 8.2
    Set(CURLOPT_DEBUGFUNCTION, &WatchRecipients);
    Set(CURLOPT_DEBUGDATA, &recipients_);
    Set(CURLOPT_VERBOSE, 1L);
    Set(CURLOPT_UPLOAD, 1L);
    Set(CURLOPT_READFUNCTION, &GiveMail);
    Set(CURLOPT_READDATA, &mail_);
  }

  Outcome Judge(CURLcode code) {
    Outcome outcome;
    outcome.answer = answer_;
    outcome.rejected = recipients_.rejected;
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &outcome.status);
    if (code != CURLE_OK) {
      const std::string detail = error_[0] == '\0' ? curl_easy_strerror(code) : error_;
      outcome.problem = OneLine(detail, kMostQuoted);
      if (!outcome.rejected.empty()) outcome.problem += "; " + outcome.rejected;
      if (code == CURLE_PEER_FAILED_VERIFICATION)
        outcome.problem += "; a notification target with a private CA needs ca_file";
      return outcome;
    }
    if (!outgoing_.to.empty() || (outcome.status >= 200 && outcome.status < 300)) return outcome;
    curl_off_t wait = 0;
    curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &wait);
    if (wait > 0) outcome.retry_after = Millis(std::min<curl_off_t>(wait, 604'800) * 1000);
    outcome.problem = "the server answered " + std::to_string(outcome.status);
    if (outcome.status >= 300 && outcome.status < 400) {
      outcome.problem += ", a redirect, which is not followed: configure the final URL";
    } else if (!answer_.empty()) {
      outcome.problem += ": " + OneLine(WithoutSecrets(answer_, outgoing_), kMostQuoted);
    }
    return outcome;
  }

  CURL* const easy_;
  const Outgoing& outgoing_;
  Text mail_;
  Recipients recipients_;
  curl_slist* list_ = nullptr;
  std::string answer_;
  char error_[CURL_ERROR_SIZE] = {};
};

}  // namespace

Outcome CurlSender::Send(const Outgoing& outgoing) {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (started != CURLE_OK) return {0, "cannot initialize libcurl", std::nullopt, ""};
  return Exchange(outgoing).Run(patience_, stopping_);
}

}  // namespace drover::web::notify
