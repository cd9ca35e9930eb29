// Lets a shutdown interrupt requests that only read.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_CANCEL_SCOPE_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_CANCEL_SCOPE_H_

#include <atomic>
#include <utility>

namespace drover::opensearch {

// While it exists, this thread's requests fail once `canceled` is true.
class CancelScope {
 public:
  explicit CancelScope(const std::atomic<bool>& canceled)
      : outer_(std::exchange(current_, &canceled)) {}
  ~CancelScope() { current_ = outer_; }
  CancelScope(const CancelScope&) = delete;
  CancelScope& operator=(const CancelScope&) = delete;

  static bool IsCanceled() { return current_ != nullptr && *current_; }

 private:
  static inline thread_local const std::atomic<bool>* current_ = nullptr;
  const std::atomic<bool>* const outer_;
};

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_CANCEL_SCOPE_H_
