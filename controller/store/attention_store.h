// What the list of attention items cannot derive from other state.
#ifndef DROVER_CONTROLLER_STORE_ATTENTION_STORE_H_
#define DROVER_CONTROLLER_STORE_ATTENTION_STORE_H_

#include <set>
#include <string>

#include "common/base/status.h"

namespace drover::store {

// The values are stored.
enum class AttentionSet {
  kClosed = 1,     // problems in finished work that were dismissed or have been resolved
  kNotifiers = 2,  // names of the notifiers that are expected to report
};

// Thread safe. Every change is durable when the call returns.
class AttentionStore {
 public:
  virtual ~AttentionStore() = default;

  virtual StatusOr<std::set<std::string>> ListKeys(AttentionSet set) = 0;
  // One transaction. Adding a key that exists, or removing one that does not, is not an error.
  virtual Status ChangeKeys(AttentionSet set, const std::set<std::string>& add,
                            const std::set<std::string>& remove) = 0;
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_ATTENTION_STORE_H_
