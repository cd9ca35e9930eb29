#include "controller/opensearch/http/refused_logins.h"

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <sstream>
#include <utility>

#include "common/base/files.h"
#include "controller/opensearch/http/transfer_failure.h"

namespace drover::opensearch {
namespace {

constexpr long kProbeOk = 200, kLoginRefused = 401, kFirstServerError = 500;
// By default, a limiter blocks for ten minutes after ten failures in an hour. These waits allow
// six.
constexpr Millis kFirstLoginWait = std::chrono::minutes(1);
constexpr Millis kLoginWait = std::chrono::minutes(15);
constexpr Millis kAnonymousWait = std::chrono::hours(1);

// Too short to confirm a guess of the text. A collision only delays a login.
uint16_t ShortHash(const std::string& text) {
  return static_cast<uint16_t>(std::hash<std::string>()(text));
}

struct LoginKey {
  std::string address;
  uint16_t user = 0, password = 0;
  auto operator<=>(const LoginKey&) const = default;
};

struct LoginRefusal {
  Time retry_at;
  long probe_status = kProbeOk;  // the latest unusual one
};

struct RefusedLogins {
  std::mutex mutex;  // guards the rest
  std::string file;
  Clock* clock = nullptr;
  std::map<LoginKey, LoginRefusal> refusals;

  // Without the file, only the next process sends a login too early.
  void Save() {
    const Time oldest = clock->Now() - kAnonymousWait;
    std::erase_if(refusals, [oldest](const auto& one) { return one.second.retry_at < oldest; });
    std::ostringstream text;
    for (const auto& [key, refusal] : refusals) {
      text << key.address << ' ' << key.user << ' ' << key.password << ' '
           << ToUnixMillis(refusal.retry_at) << ' ' << refusal.probe_status << '\n';
    }
    WriteFileAtomically(file, text.str(), 0600).IgnoreError();
  }

  // Of several callers, only the first gets a retry that is due. A spare may never be sent.
  bool MaySend(const LoginKey& key, const Transfer& transfer, bool has_login) {
    const std::scoped_lock lock(mutex);
    const auto found = refusals.find(key);
    if (found == refusals.end()) return true;
    const Millis left = found->second.retry_at - clock->Now();
    if (transfer.spare || (left > Millis(0) && left <= kAnonymousWait)) return false;
    found->second.retry_at = clock->Now() + (has_login ? kLoginWait : kAnonymousWait);
    Save();
    return true;
  }

  // True if the node has begun to answer the probe differently: it is starting, or has no security.
  bool HasChanged(const LoginKey& key, long probe_status) {
    if (probe_status == kProbeOk || probe_status == kLoginRefused) return false;
    const std::scoped_lock lock(mutex);
    const auto found = refusals.find(key);
    if (found == refusals.end()) return true;
    if (std::exchange(found->second.probe_status, probe_status) == probe_status) return false;
    found->second.retry_at = clock->Now();
    return true;
  }

  void Note(const LoginKey& key, const Transfer& sent, bool has_login) {
    const std::scoped_lock lock(mutex);
    if (clock == nullptr) return;
    const size_t before = refusals.size();
    if (sent.curl_code != 0) {
      // A node that restarts forgets its count, and may have other users.
      const bool is_down =
          MayBeOtherScheme(sent) ||
          (!TimedOut(sent) && FaultOfTransfer(sent, {}) == rollout::AccessFault::kNoConnection);
      if (is_down)
        std::erase_if(refusals, [&](const auto& one) { return one.first.address == key.address; });
    } else if (sent.without_password) {
      return;
    } else if (sent.status == kLoginRefused) {
      refusals.try_emplace(
          key, LoginRefusal{clock->Now() + (has_login ? kFirstLoginWait : kAnonymousWait)});
    } else if (refusals.erase(key) > 0 && has_login && sent.status < kFirstServerError) {
      Retry(key.password);  // at the cluster's other nodes
    }
    if (refusals.size() != before) Save();
  }

  void Retry(uint16_t password) {
    for (auto& [key, refusal] : refusals) {
      if (key.password == password) refusal.retry_at = clock->Now();
    }
    if (!refusals.empty()) Save();
  }
};

RefusedLogins& TheRefusedLogins() {
  static auto* const logins = new RefusedLogins;
  return *logins;
}

}  // namespace

void RememberRefusedLogins(const std::string& file, Clock* clock) {
  RefusedLogins& logins = TheRefusedLogins();
  const std::scoped_lock lock(logins.mutex);
  logins.file = file;
  logins.clock = clock;
  logins.refusals.clear();
  std::istringstream text(clock == nullptr ? "" : ReadFile(file).value_or(""));
  LoginKey key;
  int64_t retry_at = 0;
  long probe_status = 0;
  while (text >> key.address >> key.user >> key.password >> retry_at >> probe_status)
    logins.refusals[key] = {FromUnixMillis(retry_at), probe_status};
}

void RetryPassword(const std::string& password_file) {
  rollout::ClusterSpec spec;
  if (!password_file.empty()) spec.auth = {"any", password_file};
  const StatusOr<ConnectionSettings> settings = LoadConnectionSettings(spec);
  RefusedLogins& logins = TheRefusedLogins();
  const std::scoped_lock lock(logins.mutex);
  if (settings.ok()) logins.Retry(ShortHash(settings->password));
}

void RunUnlessRefused(const ConnectionSettings& settings, const std::vector<std::string>& addresses,
                      const std::string& probe_path, std::vector<Transfer>& transfers,
                      const std::function<void(std::vector<Transfer>&)>& run) {
  RefusedLogins& logins = TheRefusedLogins();
  const bool has_login = !settings.username.empty() || !settings.client_certificate_pem.empty();
  const auto key_of = [&](const Transfer& transfer) {
    return LoginKey{addresses[transfer.endpoint],
                    ShortHash(settings.username + settings.client_certificate_pem),
                    ShortHash(settings.password)};
  };
  std::map<size_t, Transfer> withheld;  // by position
  for (size_t i = 0; i < transfers.size(); ++i) {
    Transfer& transfer = transfers[i];
    if (logins.MaySend(key_of(transfer), transfer, has_login)) continue;
    withheld[i] = transfer;
    transfer.url = addresses[transfer.endpoint] + probe_path;
    transfer.method = "GET";
    transfer.body.clear();
    transfer.without_password = true;
    if (transfer.spare) transfer.ends_run = nullptr;
  }
  run(transfers);
  for (const Transfer& transfer : transfers) logins.Note(key_of(transfer), transfer, has_login);
  for (auto& [i, original] : withheld) {
    Transfer& probe = transfers[i];
    if (probe.curl_code != 0) {
      if (original.method != "GET") probe.sent = false;
    } else if (logins.HasChanged(key_of(probe), probe.status)) {
      original.spare = false;
      std::vector<Transfer> again = {std::move(original)};
      RunUnlessRefused(settings, addresses, probe_path, again, run);
      probe = std::move(again.front());
    } else {
      probe.status = kLoginRefused;
    }
  }
}

}  // namespace drover::opensearch
