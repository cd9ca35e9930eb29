// Operators' certificates: for the control services.
#ifndef DROVER_CONTROLLER_FLEET_OPERATOR_ADMIN_H_
#define DROVER_CONTROLLER_FLEET_OPERATOR_ADMIN_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/operator_store.h"

namespace drover::fleet {

inline constexpr Millis kOperatorLifeDefault{90LL * 24 * 3'600'000};
inline constexpr Millis kOperatorLifeMin{3'600'000};
inline constexpr Millis kOperatorLifeMax{365LL * 24 * 3'600'000};

struct OperatorRequest {
  std::string name;
  std::string role;             // "viewer", "operator" or "admin"
  std::string signing_request;  // PEM; its key alone counts
  Millis life{};                // zero: kOperatorLifeDefault
  std::string by;               // who gives it, for the record
};

struct NewOperator {
  store::OperatorRecord record;
  std::string certificate;  // PEM, without the authority's
  std::string authority;    // PEM
};

// The verified certificate that a caller presented.
struct OperatorCertificate {
  // Of the certificate that an admin created. Its renewals have the same value here.
  std::string serial;
  Time not_before{}, not_after{};
};

// Thread safe. Calls that change something return when the change is durable.
class OperatorAdmin {
 public:
  virtual ~OperatorAdmin() = default;

  // Signs a certificate. ALREADY_EXISTS where the name has one that is good: two people would be
  // one in every record. INVALID_ARGUMENT says what does not fit.
  virtual StatusOr<NewOperator> Create(const OperatorRequest& request) = 0;

  // Everybody who ever got one, with the newest; by name. Does not block.
  virtual std::vector<store::OperatorRecord> List() = 0;

  // Refuses the name's certificates from now on. Revoking twice is no error; NOT_FOUND names those
  // that exist.
  virtual StatusOr<store::OperatorRecord> Revoke(const std::string& name) = 0;

  // Signs a successor of `present`, as PEM. Stores nothing, so a lost reply does no harm.
  // PERMISSION_DENIED unless the certificates of `name` are renewable.
  virtual StatusOr<std::string> Renew(const std::string& /*name*/,
                                      const OperatorCertificate& /*present*/,
                                      const std::string& /*signing_request*/) {
    return Unimplemented("this controller does not renew certificates");
  }
  // Records the expiry date of the certificate that `name` uses now.
  virtual Status NoteInUse(const std::string& /*name*/, const OperatorCertificate& /*present*/) {
    return OkStatus();
  }

  // PERMISSION_DENIED, with the way out, if the certificate was replaced or revoked, or has
  // expired. Does not block.
  virtual Status Admit(const std::string& name, const OperatorCertificate& present) = 0;
  // The same for somebody in whose name another operator's program asks: who never had a
  // certificate may come so, who was revoked may not.
  virtual Status AdmitPerson(const std::string& name) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_OPERATOR_ADMIN_H_
