#include "controller/store/postgres/libpq.h"

#include <dlfcn.h>

#include <string>

namespace drover::store {
namespace {

Status LibpqUnusable() {
  const char* const reason = ::dlerror();
  return FailedPrecondition(
      std::string("the database setting needs PostgreSQL's client library, version 14 or later (") +
      (reason == nullptr ? "unknown error" : reason) +
      "): install the package libpq5 (Debian, Ubuntu) or libpq (RHEL)");
}

StatusOr<Libpq> OpenLibpq() {
  void* const library = ::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return LibpqUnusable();
  Libpq pq;
#define DROVER_LIBPQ_LOAD(name)                                           \
  pq.name = reinterpret_cast<decltype(pq.name)>(::dlsym(library, #name)); \
  if (pq.name == nullptr) return LibpqUnusable();
  DROVER_LIBPQ_FUNCTIONS(DROVER_LIBPQ_LOAD)
#undef DROVER_LIBPQ_LOAD
  return pq;
}

}  // namespace

StatusOr<const Libpq*> LoadLibpq() {
  static const auto* const loaded = new StatusOr<Libpq>(OpenLibpq());
  if (!loaded->ok()) return loaded->status();
  return &**loaded;
}

}  // namespace drover::store
