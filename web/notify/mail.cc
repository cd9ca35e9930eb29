#include <algorithm>
#include <ctime>

#include "common/base/quoting.h"
#include "web/notify/pack.h"
#include "web/notify/signing.h"

namespace drover::web::notify {
namespace {

constexpr char kNewLine[] = "\r\n";
constexpr size_t kBase64Line = 76;
// Bytes of an encoded word. RFC 2047 allows 76 characters in a line, including "Subject: ".
constexpr size_t kWordBytes = 39;

// "Mon, 23 Nov 2026 02:13:54 +0000", whatever the locale.
std::string MailDate(Time at) {
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const auto seconds = static_cast<time_t>(ToUnixMillis(at) / 1000);
  tm parts{};
  ::gmtime_r(&seconds, &parts);
  char rest[32];
  std::strftime(rest, sizeof(rest), "%Y %H:%M:%S +0000", &parts);
  return std::string(kDays[parts.tm_wday]) + ", " + std::to_string(parts.tm_mday) + " " +
         kMonths[parts.tm_mon] + " " + rest;
}

// Encoded words, which hold no character with a meaning of its own; none ends within a character.
std::string EncodedWords(const std::string& text) {
  std::string words;
  for (size_t begin = 0; begin < text.size();) {
    size_t end = std::min(begin + kWordBytes, text.size());
    while (end < text.size() && end > begin + 1 &&
           (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) {
      --end;
    }
    words += (words.empty() ? "=?UTF-8?B?" : "\r\n =?UTF-8?B?") +
             ToBase64(text.substr(begin, end - begin)) + "?=";
    begin = end;
  }
  return words;
}

}  // namespace

std::string MailText(const Fleet& fleet, const Target& target, const Message& message, Time at) {
  std::string to;
  for (const std::string& one : target.to) to += (to.empty() ? "" : ",\r\n ") + one;
  std::string mail = "Date: " + MailDate(at) + kNewLine + "From: " + target.from + kNewLine +
                     "To: " + to + kNewLine + "Message-ID: <" + message.id + "@drover>" + kNewLine +
                     "Subject: " + EncodedWords("[" + fleet.name + "] " + message.Title()) +
                     kNewLine + "Auto-Submitted: auto-generated" + kNewLine + "MIME-Version: 1.0" +
                     kNewLine + "Content-Type: text/plain; charset=utf-8" + kNewLine +
                     "Content-Transfer-Encoding: base64" + kNewLine + kNewLine;
  const std::string text = ToBase64(
      TextOf(fleet, target, message, [](const std::string& value) { return value; }) + "\n");
  for (size_t at_line = 0; at_line < text.size(); at_line += kBase64Line) {
    mail += text.substr(at_line, kBase64Line) + kNewLine;
  }
  return mail;
}

}  // namespace drover::web::notify
