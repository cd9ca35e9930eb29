// What operators do with the fleet: tokens, hosts, revocation. For the control services.
#ifndef DROVER_CONTROLLER_FLEET_FLEET_ADMIN_H_
#define DROVER_CONTROLLER_FLEET_FLEET_ADMIN_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/operation.h"
#include "controller/store/fleet_store.h"

namespace drover::fleet {

// A host with what only operators see of it. view.known is false once it is revoked.
struct HostStatus {
  rollout::HostView view;
  bool revoked = false;
  Time enrolled_at{};
  Time certificate_ends{};
  std::string address = {};  // from which its agent is connected, a literal; else empty
};

// Where a host stands among all: by name; of those of one name the one that is not revoked first,
// then the oldest.
struct HostPlace {
  std::string name;
  bool revoked = false;
  Time enrolled_at{};
  HostId id = {};
  auto operator<=>(const HostPlace&) const = default;
};

struct NewToken {
  std::string token;  // DROVER-1-…: shown once to the operator, never logged or stored
  Time expires_at{};
  std::string id = {};
};

struct TokenStatus {
  std::string id;
  store::TokenState state = store::TokenState::kActive;
  int uses = 1, used = 0;
  Time created_at{}, expires_at{};
  std::vector<std::string> hosts = {};  // that joined with it and are not revoked
};

inline constexpr int kTokenUsesMax = 10'000;
inline constexpr Millis kTokenLifeDefault{3'600'000};
inline constexpr Millis kTokenLifeMin{60'000};
inline constexpr Millis kTokenLifeMax{7LL * 24 * 3'600'000};

// Thread safe. Calls that change something return when the change is durable: they wait for the
// disk, so a gRPC reaction must not call them itself.
class FleetAdmin {
 public:
  virtual ~FleetAdmin() = default;

  // The fleet's name, as in its certificates' URIs: spiffe://<name>/agent/<host id>.
  virtual std::string FleetName() = 0;

  // A join token for `uses` hosts. A zero `ttl` is kTokenLifeDefault; INVALID_ARGUMENT outside of
  // kTokenLifeMin…kTokenLifeMax and 1…kTokenUsesMax.
  virtual StatusOr<NewToken> CreateToken(Millis ttl, int uses) = 0;
  // Newest first. Waits for the disk.
  virtual StatusOr<std::vector<TokenStatus>> ListTokens() = 0;
  // Revoking twice is no error. Errors do not repeat `id`, which may be a pasted secret.
  virtual StatusOr<TokenStatus> RevokeToken(const std::string& id) = 0;

  // Every host that was ever enrolled, by name; the revoked ones too. Does not block.
  virtual std::vector<HostStatus> ListHosts() = 0;

  // Shows the hosts behind `after` in the same order until `show` returns false, and returns the
  // last one's place; nothing where there was none. A new HostPlace is before all. The fleet waits
  // meanwhile: `show` must be quick.
  virtual std::optional<HostPlace> WalkHosts(
      const HostPlace& after, const std::function<bool(const HostStatus&)>& show) = 0;

  // `host` is a name or an id. Where a name was used again, the host that is not revoked.
  // NOT_FOUND names the hosts that exist. GetHost does not block.
  virtual StatusOr<HostStatus> GetHost(const std::string& host) = 0;

  // Refuses the host's certificates from now on and ends its connection. Its name is free again,
  // its id never. Revoking twice is no error.
  virtual StatusOr<HostStatus> RevokeHost(const std::string& host) = 0;
  // A cordoned host stays connected and takes no new operation. FAILED_PRECONDITION where it is
  // revoked.
  virtual StatusOr<HostStatus> CordonHost(const std::string& host) = 0;
  virtual StatusOr<HostStatus> UncordonHost(const std::string& host) = 0;

  // Calls `changed` after each change of a host (connected, lost, report, cordoned, revoked,
  // enrolled) from one of the fleet's threads; it must not block and must not call Unsubscribe.
  // After Unsubscribe returned, `changed` does not run any more. Neither blocks.
  virtual int64_t Subscribe(std::function<void(const HostStatus&)> changed) = 0;
  virtual void Unsubscribe(int64_t subscription) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_FLEET_ADMIN_H_
