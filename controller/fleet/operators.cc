#include "controller/fleet/operators.h"

#include <algorithm>
#include <optional>

#include "common/base/log.h"
#include "common/crypto/renewal.h"

namespace drover::fleet {
namespace {

constexpr size_t kNameMax = 64;
constexpr size_t kSigningRequestMax = 16 * 1024;

std::string HowToMake(const std::string& name) {
  return "an admin can create a new one with `drover operator create " + name + "`";
}

Status CheckRequest(const OperatorRequest& request, std::optional<Role> role) {
  if (!IsPeerName(request.name) || request.name.size() > kNameMax) {
    return InvalidArgument("the name \"" + request.name.substr(0, kNameMax) +
                           "\" is not valid: expected 1 to 64 letters, digits, and ._-@");
  }
  if (role != Role::kViewer && role != Role::kOperator && role != Role::kAdmin) {
    return InvalidArgument("`" + request.role +
                           "` is not an operator role: expected viewer, operator or admin");
  }
  if (request.life < kOperatorLifeMin || request.life > kOperatorLifeMax) {
    return InvalidArgument("an operator's certificate can be valid for one hour to 365 days, not " +
                           FormatDuration(request.life) + ": choose another time");
  }
  if (request.signing_request.size() > kSigningRequestMax) {
    return InvalidArgument("the signing request is longer than 16 KiB");
  }
  return OkStatus();
}

}  // namespace

StatusOr<std::unique_ptr<Operators>> Operators::Make(Authority& authority,
                                                     store::OperatorStore& store, Clock& clock,
                                                     const std::vector<std::string>& renewable) {
  std::unique_ptr<Operators> made(new Operators(authority, store, clock));
  made->renewable_ = renewable;
  DROVER_ASSIGN_OR_RETURN(const std::vector<store::OperatorRecord> known, store.ListOperators());
  for (const store::OperatorRecord& record : known) made->operators_[record.name] = record;
  return made;
}

Status Operators::CheckFree(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto known = operators_.find(name);
  if (known == operators_.end() || known->second.revoked_at ||
      known->second.certificate_ends <= clock_.Now()) {
    return OkStatus();
  }
  return AlreadyExists(name + " has a certificate that is valid until " +
                       FormatTime(known->second.certificate_ends) +
                       ": choose another name, or revoke it first (drover operator revoke " + name +
                       ")");
}

Status Operators::Keep(const store::OperatorRecord& record) {
  DROVER_RETURN_IF_ERROR(store_.PutOperator(record));
  const std::lock_guard lock(mutex_);
  operators_[record.name] = record;
  return OkStatus();
}

StatusOr<NewOperator> Operators::Create(const OperatorRequest& wanted) {
  OperatorRequest request = wanted;
  if (request.life == Millis(0)) request.life = kOperatorLifeDefault;
  const std::optional<Role> role = RoleNamed(request.role);
  DROVER_RETURN_IF_ERROR(CheckRequest(request, role));
  const std::lock_guard changes(changes_mutex_);
  DROVER_RETURN_IF_ERROR(CheckFree(request.name));
  DROVER_ASSIGN_OR_RETURN(
      const IssuedCertificate issued,
      authority_.IssueOperator(request.signing_request, *role, request.name, request.life));
  store::OperatorRecord record;
  record.name = request.name;
  record.role = request.role;
  record.certificate_serial = issued.serial_hex;
  record.certificate_ends = issued.not_after;
  record.created_at = clock_.Now();
  record.created_by = request.by;
  DROVER_RETURN_IF_ERROR(Keep(record));
  LogInfo("fleet", request.by + " gave " + record.name + " a certificate of the role " +
                       record.role + " until " + FormatTime(record.certificate_ends));
  const std::string& authority = authority_.certificate();
  return NewOperator{record, issued.chain.substr(0, issued.chain.size() - authority.size()),
                     authority};
}

std::vector<store::OperatorRecord> Operators::List() {
  const std::lock_guard lock(mutex_);
  std::vector<store::OperatorRecord> all;
  for (const auto& [name, record] : operators_) all.push_back(record);
  return all;
}

StatusOr<store::OperatorRecord> Operators::Revoke(const std::string& name) {
  const std::lock_guard changes(changes_mutex_);
  std::optional<store::OperatorRecord> record;
  std::string names;
  for (const store::OperatorRecord& known : List()) {
    if (known.name == name) record = known;
    names += (names.empty() ? "" : ", ") + known.name;
  }
  if (!record) {
    return NotFound("no operator " + name + " has a certificate; " +
                    (names.empty() ? "nobody has one" : "there is " + names));
  }
  if (record->revoked_at) return *record;
  record->revoked_at = clock_.Now();
  DROVER_RETURN_IF_ERROR(Keep(*record));
  LogInfo("fleet", "revoked the operator " + name);
  return *record;
}

Status Operators::AdmitPerson(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto known = operators_.find(name);
  if (known == operators_.end() || !known->second.revoked_at) return OkStatus();
  return PermissionDenied(name + " was revoked at " + FormatTime(*known->second.revoked_at) + "; " +
                          HowToMake(name));
}

StatusOr<store::OperatorRecord> Operators::Admitted(const std::string& name,
                                                    const OperatorCertificate& present) {
  DROVER_RETURN_IF_ERROR(AdmitPerson(name));
  const std::lock_guard lock(mutex_);
  const auto known = operators_.find(name);
  if (known == operators_.end() || known->second.certificate_serial != present.serial) {
    return PermissionDenied("this controller does not know this certificate of " + name +
                            " (any more); " + HowToMake(name));
  }
  if (present.not_after > clock_.Now()) return known->second;
  return PermissionDenied("the certificate of " + name + " expired at " +
                          FormatTime(present.not_after) + "; " + HowToMake(name));
}

Status Operators::Admit(const std::string& name, const OperatorCertificate& present) {
  return Admitted(name, present).status();
}

StatusOr<std::string> Operators::Renew(const std::string& name, const OperatorCertificate& present,
                                       const std::string& signing_request) {
  DROVER_ASSIGN_OR_RETURN(const store::OperatorRecord record, Admitted(name, present));
  const std::optional<Role> role = RoleNamed(record.role);
  if (!role || std::find(renewable_.begin(), renewable_.end(), name) == renewable_.end()) {
    return PermissionDenied("the certificate of " + name +
                            " is not renewable: add the name to renewable_certificates in "
                            "controller.yaml and restart the controller");
  }
  if (signing_request.size() > kSigningRequestMax) {
    return InvalidArgument("the signing request is longer than 16 KiB");
  }
  DROVER_ASSIGN_OR_RETURN(const IssuedCertificate issued,
                          authority_.RenewOperator(signing_request, *role, name, present.serial,
                                                   present.not_after - present.not_before));
  return issued.chain.substr(0, issued.chain.size() - authority_.certificate().size());
}

Status Operators::NoteInUse(const std::string& name, const OperatorCertificate& present) {
  const std::lock_guard changes(changes_mutex_);
  DROVER_ASSIGN_OR_RETURN(store::OperatorRecord record, Admitted(name, present));
  if (record.certificate_ends == present.not_after) return OkStatus();
  record.created_at = present.not_before + crypto::kBackdate;
  record.certificate_ends = present.not_after;
  return Keep(record);
}

}  // namespace drover::fleet
