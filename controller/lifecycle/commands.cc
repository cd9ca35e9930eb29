#include "controller/lifecycle/commands.h"

#include <memory>
#include <thread>
#include <utility>

#include "common/base/files.h"
#include "common/base/log.h"
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/fleet/authority.h"
#include "controller/lifecycle/standby.h"
#include "controller/store/backup.h"
#include "controller/store/backup_note.h"
#include "controller/store/postgres.h"

namespace drover::lifecycle {
namespace {

std::string FleetKeyAdvice(const config::Database& database) {
  return "\nThe key of the fleet's certificate authority is sealed with " +
         database.fleet_key_file +
         ". Give that file to the user that runs drover-controller (chown drover: " +
         database.fleet_key_file + "), and copy it to every other controller.\n";
}

// Keeps every controller out for as long as the result lives.
StatusOr<std::unique_ptr<store::Store>> HoldStore(const config::Config& config) {
  if (!config.database) {
    if (IsFile(config.data_folder + "/drover.db")) return store::OpenStore(config.data_folder);
    return NotFound("there is no database " + config.data_folder + "/drover.db: nothing to move");
  }
  const store::PostgresOptions options = PostgresOptionsOf(*config.database);
  Millis patience = options.lease + options.renew_interval;
  const auto wait = [&patience](const std::string&, Millis pause) {
    std::this_thread::sleep_for(pause);
    patience -= pause;
    return patience > Millis(0);
  };
  auto term = store::BeginTerm(options,
                               {"", "drover-controller backup --move", wait, [](const Status&) {}});
  if (term.ok()) return std::move(term->store);
  if (term.status().code() != StatusCode::kCancelled) return term.status();
  return FailedPrecondition("cannot get the lease of the database " + options.url +
                            ": stop all controllers before you move the fleet");
}

Status WriteBackupFile(const config::CommandLine& command) {
  const config::Config& config = command.config;
  if (config.database) {
    return store::BackUp(PostgresOptionsOf(*config.database), command.file, command.force,
                         command.move);
  }
  DROVER_RETURN_IF_ERROR(store::BackUp(config.data_folder, fleet::AuthorityFiles(), command.file,
                                       command.force, command.move));
  // For the metrics of the controller that runs; the backup is good without it.
  if (const Status noted = store::NoteBackup(config.data_folder, SystemClock().Now());
      !noted.ok()) {
    LogWarning("backup", "the backup could not be recorded for the metrics: " + Message(noted));
  }
  return OkStatus();
}

std::string StartAdvice(const store::RestoreReport& report) {
  std::string text =
      "make sure that the old controller is permanently stopped, and start this one.\n";
  for (const std::string& id : report.paused_campaigns) {
    text += "Campaign " + id +
            " is paused, because it may have been paused or aborted since the "
            "backup. To continue it: " +
            printed::Resume(id) + "\n";
  }
  if (!report.operators.empty()) {
    text += "These operators have access, even if they were revoked since the backup: " +
            Joined(report.operators, ", ") + ". To revoke one: drover operator revoke NAME\n";
  }
  return text + "Hosts that were revoked since the backup are enrolled again: drover host ls\n";
}

}  // namespace

StatusOr<std::string> InitCommand(const config::CommandLine& command) {
  const config::Config& config = command.config;
  if (!config.database) {
    return FailedPrecondition(
        "init prepares a PostgreSQL database, and the configuration has no database setting. A "
        "controller on SQLite needs no preparation: just start it");
  }
  if (IsFile(config.data_folder + "/drover.db")) {
    return FailedPrecondition(
        "the data directory " + config.data_folder +
        " holds a fleet, and init would create an empty one. To move the fleet, use "
        "drover-controller backup --move and restore; otherwise move the directory aside");
  }
  store::CertificateAuthority ca;
  DROVER_ASSIGN_OR_RETURN(ca.key, crypto::GenerateKey());
  DROVER_ASSIGN_OR_RETURN(ca.certificate,
                          fleet::MakeCaCertificate(ca.key, config.fleet, SystemClock().Now()));
  DROVER_RETURN_IF_ERROR(store::CreatePostgresFleet(PostgresOptionsOf(*config.database), ca));
  return "created an empty fleet in " + config.database->url + FleetKeyAdvice(*config.database);
}

StatusOr<std::string> BackupCommand(const config::CommandLine& command) {
  const config::Config& config = command.config;
  std::unique_ptr<store::Store> held;
  if (command.move) {
    DROVER_ASSIGN_OR_RETURN(held, HoldStore(config));
  }
  DROVER_RETURN_IF_ERROR(WriteBackupFile(command));
  const std::string source = config.database ? config.database->url : config.data_folder;
  std::string report = "backed up " + source + " to " + command.file +
                       "\nThe backup contains the private key of the fleet's certificate "
                       "authority. Store it securely.\n";
  if (held == nullptr) return report;
  if (const Status marked = held->RecordMoved(); !marked.ok()) {
    return Annotate(marked,
                    "do not restore " + command.file + ": the fleet was not marked as moved");
  }
  return report + "Controllers now refuse to start on " + source +
         ". To cancel the move, start one with --take-over.\n";
}

StatusOr<std::string> RestoreCommand(const config::CommandLine& command) {
  const config::Config& config = command.config;
  store::RestoreReport report;
  if (config.database) {
    DROVER_RETURN_IF_ERROR(
        store::Restore(command.file, PostgresOptionsOf(*config.database), &report));
    return "restored " + config.database->url + " from " + command.file +
           FleetKeyAdvice(*config.database) + "Then " + StartAdvice(report);
  }
  const std::string& directory = config.data_folder;
  DROVER_RETURN_IF_ERROR(store::Restore(command.file, directory, &report));
  return "restored " + directory + " from " + command.file +
         "\nGive it to the user that runs drover-controller (chown -R drover: " + directory +
         "), " + StartAdvice(report);
}

}  // namespace drover::lifecycle
