// Part of every program that is built with TSan. Debian's gRPC and Abseil are not instrumented, so
// TSan cannot see how they order threads. These wrappers make every thread that enters or leaves
// gRPC synchronize with all that did so before. That can hide a race, but does not invent one.
#include <absl/synchronization/mutex.h>
#include <dlfcn.h>
#include <grpc/grpc.h>

#include <cstring>

// TSan's interface. Its header comes only with the runtime, which clang-tidy does without.
// NOLINTBEGIN(bugprone-reserved-identifier)
extern "C" void __tsan_acquire(void* address);
extern "C" void __tsan_release(void* address);
extern "C" const char* __tsan_default_suppressions();
// NOLINTEND(bugprone-reserved-identifier)

namespace {

void SynchronizeWithGrpc() {
  static char library = 0;
  __tsan_acquire(&library);
  __tsan_release(&library);
}

// The library's function that `wrapper`, a function or a non-virtual method, replaces.
template <typename Function>
Function* Wrapped(auto wrapper) {
  void* address = nullptr;
  std::memcpy(static_cast<void*>(&address), static_cast<const void*>(&wrapper), sizeof(address));
  Dl_info symbol{};
  dladdr(address, &symbol);
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, symbol.dli_sname));
}

}  // namespace

// The libraries' own calls of memcpy, free and so on.
const char* __tsan_default_suppressions() {
  return "called_from_lib:libgrpc.so\n"
         "called_from_lib:libgrpc++.so\n"
         "called_from_lib:libgpr.so\n"
         "called_from_lib:libupb.so\n"
         "called_from_lib:libssl.so\n"
         "called_from_lib:libcrypto.so\n"
         "called_from_lib:libabsl_cord.so\n"
         "called_from_lib:libabsl_graphcycles_internal.so\n"
         "called_from_lib:libabsl_status.so\n"
         "called_from_lib:libabsl_strings.so\n"
         "called_from_lib:libabsl_synchronization.so\n"
         "called_from_lib:libabsl_time_zone.so\n"
         // gRPC builds the error text of a call with it, on whichever thread ends the call.
         "race:CopyCordToString\n"
         // gRPC destroys its own tags after their last callback, on a thread of its executor.
         "race:grpc::internal::CallbackWithSuccessTag::Clear\n"
         // Its reference count is decremented inside the library.
         "race:absl::*Status::Unref\n";
}

grpc_call_error grpc_call_start_batch(grpc_call* call, const grpc_op* ops, size_t nops, void* tag,
                                      void* reserved) {
  static auto* const wrapped = Wrapped<decltype(grpc_call_start_batch)>(&grpc_call_start_batch);
  SynchronizeWithGrpc();
  return wrapped(call, ops, nops, tag, reserved);
}

void grpc_call_unref(grpc_call* call) {
  static auto* const wrapped = Wrapped<decltype(grpc_call_unref)>(&grpc_call_unref);
  SynchronizeWithGrpc();
  wrapped(call);
}

grpc_event grpc_completion_queue_next(grpc_completion_queue* cq, gpr_timespec deadline,
                                      void* reserved) {
  static auto* const wrapped =
      Wrapped<decltype(grpc_completion_queue_next)>(&grpc_completion_queue_next);
  SynchronizeWithGrpc();
  const grpc_event event = wrapped(cq, deadline, reserved);
  SynchronizeWithGrpc();
  return event;
}

grpc_event grpc_completion_queue_pluck(grpc_completion_queue* cq, void* tag, gpr_timespec deadline,
                                       void* reserved) {
  static auto* const wrapped =
      Wrapped<decltype(grpc_completion_queue_pluck)>(&grpc_completion_queue_pluck);
  SynchronizeWithGrpc();
  const grpc_event event = wrapped(cq, tag, deadline, reserved);
  SynchronizeWithGrpc();
  return event;
}

void absl::Mutex::Lock() {
  static auto* const wrapped = Wrapped<void(Mutex*)>(&Mutex::Lock);
  wrapped(this);
  SynchronizeWithGrpc();
}

void absl::Mutex::Unlock() {
  static auto* const wrapped = Wrapped<void(Mutex*)>(&Mutex::Unlock);
  SynchronizeWithGrpc();
  wrapped(this);
}

void absl::CondVar::Wait(Mutex* mu) {
  static auto* const wrapped = Wrapped<void(CondVar*, Mutex*)>(&CondVar::Wait);
  SynchronizeWithGrpc();
  wrapped(this, mu);
  SynchronizeWithGrpc();
}
