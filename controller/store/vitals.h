// How the database itself does, for those who watch over the controller.
#ifndef DROVER_CONTROLLER_STORE_VITALS_H_
#define DROVER_CONTROLLER_STORE_VITALS_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "common/base/time.h"

namespace drover::store {

// What is known of the data folder's backups.
struct BackupHistory {
  // Since when they are noted; nothing where that could not be read.
  std::optional<Time> since;
  std::optional<Time> last;  // nothing: there was none since then
  bool operator==(const BackupHistory&) const = default;
};

// Thread safe.
class Vitals {
 public:
  virtual ~Vitals() = default;

  // Of the database's files, its log among them. 0 if it cannot be read.
  virtual uint64_t SizeInBytes() = 0;

  // As `drover-controller backup` recorded them.
  virtual BackupHistory Backups() = 0;

  // From now on `observer` is told how many seconds each commit took; none: nobody is. It is called
  // while the store is locked, so it must not call the store.
  virtual void ObserveCommits(std::function<void(double seconds)> observer) = 0;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_VITALS_H_
