// Debian's libstdc++.a calls arc4random, which is new in glibc 2.36. The linker redirects those
// calls here (--wrap), so that the controller and the web UI start on glibc 2.34.
#include <unistd.h>

#include <cstdint>
#include <cstdlib>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker defines this name.
extern "C" std::uint32_t __wrap_arc4random() {
  std::uint32_t value = 0;
  if (::getentropy(&value, sizeof(value)) != 0) std::abort();
  return value;
}
