// Operators' certificates, signed by the fleet's authority and kept in the store.
#ifndef DROVER_CONTROLLER_FLEET_OPERATORS_H_
#define DROVER_CONTROLLER_FLEET_OPERATORS_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "controller/fleet/authority.h"
#include "controller/fleet/operator_admin.h"

namespace drover::fleet {

// Answers from memory: each call of an operator asks.
class Operators final : public OperatorAdmin {
 public:
  // Reads them from the store. The first three outlive the object. `renewable` has the names that
  // may renew their own certificate.
  static StatusOr<std::unique_ptr<Operators>> Make(Authority& authority,
                                                   store::OperatorStore& store, Clock& clock,
                                                   const std::vector<std::string>& renewable = {});

  StatusOr<NewOperator> Create(const OperatorRequest& request) override;
  std::vector<store::OperatorRecord> List() override;
  StatusOr<store::OperatorRecord> Revoke(const std::string& name) override;
  StatusOr<std::string> Renew(const std::string& name, const OperatorCertificate& present,
                              const std::string& signing_request) override;
  Status NoteInUse(const std::string& name, const OperatorCertificate& present) override;
  Status Admit(const std::string& name, const OperatorCertificate& present) override;
  Status AdmitPerson(const std::string& name) override;

 private:
  Operators(Authority& authority, store::OperatorStore& store, Clock& clock)
      : authority_(authority), store_(store), clock_(clock) {}
  // ALREADY_EXISTS where the name has a certificate that is good.
  Status CheckFree(const std::string& name);
  Status Keep(const store::OperatorRecord& record);
  StatusOr<store::OperatorRecord> Admitted(const std::string& name,
                                           const OperatorCertificate& present);

  Authority& authority_;
  store::OperatorStore& store_;
  Clock& clock_;
  std::vector<std::string> renewable_;
  std::mutex changes_mutex_;  // held over a whole change, before mutex_
  std::mutex mutex_;
  std::map<std::string, store::OperatorRecord> operators_;  // as in the store; guarded by mutex_
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_OPERATORS_H_
