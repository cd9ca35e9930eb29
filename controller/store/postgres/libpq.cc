#include "controller/store/postgres/libpq.h"

#include <dlfcn.h>

#include <string>

namespace drover::store {
namespace {

// `library` is null if it did not load.
Status LibpqUnusable(void* library) {
  const char* const error = ::dlerror();
  std::string reason = error == nullptr ? "unknown error" : error;
  const auto version =
      library == nullptr ? nullptr : reinterpret_cast<int (*)()>(::dlsym(library, "PQlibVersion"));
  if (version != nullptr)
    reason = "found version " + std::to_string(version() / 10000) + "; " + reason;
  return FailedPrecondition(
      std::string("the database setting needs PostgreSQL's client library, version 14 or later (") +
      reason +
      "): install the package libpq5; on RHEL 9, whose libpq is version 13, from the PostgreSQL "
      "project's repository");
}

StatusOr<Libpq> OpenLibpq() {
  void* const library = ::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return LibpqUnusable(library);
  Libpq pq;
#define DROVER_LIBPQ_LOAD(name)                                           \
  pq.name = reinterpret_cast<decltype(pq.name)>(::dlsym(library, #name)); \
  if (pq.name == nullptr) return LibpqUnusable(library);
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
