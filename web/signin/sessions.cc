#include "web/signin/sessions.h"

#include <sys/stat.h>

#include <charconv>
#include <memory>
#include <sstream>

#include "common/base/files.h"
#include "common/base/log.h"
#include "common/base/person_name.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"

namespace drover::web {
namespace {

constexpr char kCookie[] = "__Host-drover";
constexpr char kAttributes[] = "; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=";
constexpr size_t kSignatureLength = 64;
// Beyond it a new key ends all sessions.
constexpr size_t kMaxSignedOut = 10'000;

std::string PathOf(const std::string& folder) { return folder + "/session.key"; }

// Each line has a cookie's digest, and the time by which it has expired.
std::string SignedOutPath(const std::string& key_path) { return key_path + ".signed-out"; }

Status WriteNewKey(const std::string& path) {
  return WriteFileAtomically(path, crypto::RandomHex(32) + "\n", 0600);
}

// The value of the cookie with our name in "a=1; b=2".
std::string ValueIn(const std::string& cookies) {
  const std::string name = std::string(kCookie) + "=";
  for (const std::string& one : SplitList(cookies, ";")) {
    if (one.starts_with(name)) return one.substr(name.size());
  }
  return "";
}

// Takes the text up to the next dot from `rest`.
std::string TakePart(std::string* rest) {
  const size_t dot = std::min(rest->find('.'), rest->size());
  std::string part = rest->substr(0, dot);
  rest->erase(0, dot + 1);
  return part;
}

}  // namespace

StatusOr<std::unique_ptr<Sessions>> Sessions::Open(const std::string& folder, Clock& clock) {
  const std::string path = PathOf(folder);
  if (const auto key = ReadFile(path); key.status().code() == StatusCode::kNotFound) {
    DROVER_RETURN_IF_ERROR(WriteNewKey(path));
  } else if (!key.ok()) {
    return key.status();
  }
  std::unique_ptr<Sessions> sessions(new Sessions(path, clock));
  if (sessions->Key().empty())
    return FailedPrecondition(
        path + " does not contain a valid key; delete the file to generate a new one");
  DROVER_RETURN_IF_ERROR(sessions->LoadSignedOut());
  return sessions;
}

Status Sessions::LoadSignedOut() {
  const StatusOr<std::string> text = ReadFile(SignedOutPath(path_));
  if (!text.ok()) return text.status().code() == StatusCode::kNotFound ? OkStatus() : text.status();
  std::istringstream lines(*text);
  std::string digest;
  for (int64_t end = 0; lines >> digest >> end; digest.clear())
    signed_out_.emplace(digest, FromUnixMillis(end));
  if (digest.empty()) return OkStatus();
  // The file is damaged, so any session may have been signed out.
  DROVER_RETURN_IF_ERROR(WriteNewKey(path_));
  return WriteFileAtomically(SignedOutPath(path_), "", 0600);
}

Status Sessions::SignOutAll(const std::string& folder) {
  const std::string path = PathOf(folder);
  const auto key = ReadFile(path);
  if (key.status().code() == StatusCode::kNotFound) return OkStatus();
  return key.ok() ? WriteNewKey(path) : key.status();
}

std::string Sessions::Key() {
  struct stat info {};
  const std::lock_guard lock(mutex_);
  if (::stat(path_.c_str(), &info) != 0) return "";
  const std::string stamp = std::to_string(info.st_ino) + "/" +
                            std::to_string(info.st_mtim.tv_sec) + "." +
                            std::to_string(info.st_mtim.tv_nsec);
  if (stamp != stamp_) {
    const auto key = ReadFile(path_);
    // Less than what is written there can be guessed.
    key_ = key.ok() && key->size() > kSignatureLength ? *key : "";
    stamp_ = stamp;
  }
  return key_;
}

// <signature>.<role>.<end>.<number>.<name>
std::string Sessions::Begin(Role role, const std::string& name) {
  const Millis life = role == Role::kViewer ? kViewerSessionLife : kSessionLife;
  const std::string text = Name(role) + "." + std::to_string(ToUnixMillis(clock_.Now() + life)) +
                           "." + crypto::RandomHex(8) + "." + EncodeUserName(name);
  return std::string(kCookie) + "=" + crypto::HmacSha256Hex(Key(), text) + "." + text +
         kAttributes + std::to_string(life.count() / 1000);
}

StatusOr<Person> Sessions::Read(const std::string& cookie) {
  const Status refused = Unauthenticated("you are not signed in, or your session has expired");
  std::string rest = cookie;
  const std::string signature = TakePart(&rest);
  const std::string key = Key();
  if (key.empty() || !crypto::EqualInConstantTime(signature, crypto::HmacSha256Hex(key, rest))) {
    return refused;
  }
  const std::optional<Role> role = RoleNamed(TakePart(&rest));
  const std::string end = TakePart(&rest);
  TakePart(&rest);
  int64_t ends_at = 0;
  std::from_chars(end.data(), end.data() + end.size(), ends_at);
  if (!role || clock_.Now() >= FromUnixMillis(ends_at)) return refused;
  const std::lock_guard lock(mutex_);
  if (signed_out_.contains(crypto::Sha256Hex(cookie))) return refused;
  return Person{*role, DecodeUserName(rest), cookie, {}};
}

StatusOr<Person> Sessions::Find(const std::string& cookies) { return Read(ValueIn(cookies)); }

bool Sessions::IsOpen(const std::string& cookie) { return Read(cookie).ok(); }

Status Sessions::End(const std::string& cookie) {
  if (!IsOpen(cookie)) return OkStatus();
  const std::lock_guard lock(mutex_);
  const Time now = clock_.Now();
  std::erase_if(signed_out_, [&](const auto& entry) { return entry.second <= now; });
  signed_out_.emplace(crypto::Sha256Hex(cookie), now + kViewerSessionLife);
  if (signed_out_.size() > kMaxSignedOut) {
    DROVER_RETURN_IF_ERROR(WriteNewKey(path_));
    signed_out_.clear();
  }
  std::string text;
  for (const auto& [digest, end] : signed_out_)
    text += digest + " " + std::to_string(ToUnixMillis(end)) + "\n";
  return WriteFileAtomically(SignedOutPath(path_), text, 0600);
}

std::string Sessions::EmptyCookie() { return std::string(kCookie) + "=" + kAttributes + "0"; }

}  // namespace drover::web
