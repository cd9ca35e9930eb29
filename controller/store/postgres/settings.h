// Checks the database URL, and reads the files with secrets.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_SETTINGS_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_SETTINGS_H_

#include <string>

#include "common/base/status.h"

namespace drover::store {

// INVALID_ARGUMENT if the URL is malformed, contains a password, or leads to another machine
// without sslmode=verify-full. Errors do not quote it; a URL that passes is safe to log.
Status CheckPostgresUrl(const std::string& url);

// The contents without the final line break. Refuses a file that is empty or open to all users.
// `setting` names it in errors.
StatusOr<std::string> ReadSecretFile(const std::string& setting, const std::string& path);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_SETTINGS_H_
