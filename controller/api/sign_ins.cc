#include "controller/api/sign_ins.h"

#include <algorithm>

#include "common/base/person_name.h"
#include "common/crypto/crypto.h"

namespace drover::api {
namespace {

constexpr Millis kCodeLife{5 * 60'000};
constexpr Millis kPageLife{5 * 60'000};
constexpr size_t kCodeBytes = 16;
constexpr size_t kMostCodes = 1'000;
constexpr size_t kUrlMax = 200;

// What people are sent to: nothing that a terminal or a browser could take for more than a place.
bool IsPageUrl(const std::string& url) {
  constexpr char kAllowed[] =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_~:/[]%";
  const size_t host = url.starts_with("https://") ? 8 : url.starts_with("http://") ? 7 : 0;
  return host != 0 && url.size() > host && url.size() <= kUrlMax && url[host] != '/' &&
         url.find_first_not_of(kAllowed) == std::string::npos;
}

std::string LinkTo(const std::string& page, const std::string& code) {
  return page + (page.ends_with('/') ? "#" : "/#") + code;
}

}  // namespace

const SignIns::AnnouncedPage* SignIns::PageLocked() {
  return page_ && clock_.Now() - page_->at <= kPageLife ? &*page_ : nullptr;
}

StatusOr<bool> SignIns::Announce(const std::string& url, const Caller& page) {
  if (!IsPageUrl(url)) {
    return InvalidArgument(
        "`" + url.substr(0, kUrlMax) +
        "` is not a valid web UI address: expected http(s)://HOST[:PORT][/PATH]");
  }
  const std::lock_guard lock(mutex_);
  const AnnouncedPage* const present = PageLocked();
  if (present != nullptr && present->caller.name != page.name && present->caller.role > page.role) {
    return PermissionDenied("the web UI of " + present->caller.name + " is at " + present->url +
                            ", and " + page.name + " has a lower role: stop that one first");
  }
  const bool is_new = present == nullptr || present->url != url;
  page_ = {url, page, clock_.Now()};
  return is_new;
}

std::string SignIns::Page() {
  const std::lock_guard lock(mutex_);
  const AnnouncedPage* const page = PageLocked();
  return page == nullptr ? "" : page->url;
}

void SignIns::Forget(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (page_ && page_->caller.name == name) page_.reset();
}

StatusOr<NewSignIn> SignIns::Create(const std::string& name, std::optional<Role> role,
                                    const Caller& caller) {
  if (!IsUserName(name)) {
    return InvalidArgument("the user name is invalid: expected 1 to 256 bytes of printable text");
  }
  const std::lock_guard lock(mutex_);
  const AnnouncedPage* const page = PageLocked();
  if (page == nullptr) {
    return FailedPrecondition(
        "no web UI has registered with the controller: install drover-web, or check its log");
  }
  if (name != caller.Person() && caller.role != Role::kAdmin) {
    return PermissionDenied("only an admin can create a link for another user; you are " +
                            caller.Person());
  }
  const Role most = std::min(caller.role, page->caller.role);
  if (role.value_or(most) > most) {
    return PermissionDenied("the role " + Name(*role) + " is more than " +
                            (caller.role < *role ? caller.Person() : "the web UI") +
                            " has: choose at most " + Name(most));
  }
  const Time now = clock_.Now();
  std::erase_if(by_hash_, [now](const auto& one) { return one.second.expires_at <= now; });
  if (by_hash_.size() >= kMostCodes) {
    return MakeStatus(StatusCode::kResourceExhausted,
                      "there are too many unused sign-in links; try again in five minutes");
  }
  const std::string code = crypto::RandomHex(kCodeBytes);
  const SignIn who{name, role.value_or(most), now + kCodeLife};
  by_hash_[crypto::Sha256Hex(code)] = who;
  return NewSignIn{who, LinkTo(page->url, code)};
}

StatusOr<SignIn> SignIns::Redeem(const std::string& code, const Caller& page) {
  if (code.empty()) return InvalidArgument("expected the code of a link");
  const std::lock_guard lock(mutex_);
  const auto found = by_hash_.find(crypto::Sha256Hex(code));
  if (found == by_hash_.end() || found->second.expires_at <= clock_.Now()) {
    return PermissionDenied(
        "this link was used or is older than five minutes: create another with `drover web login`");
  }
  SignIn who = found->second;
  by_hash_.erase(found);
  who.role = std::min(who.role, page.role);
  return who;
}

}  // namespace drover::api
