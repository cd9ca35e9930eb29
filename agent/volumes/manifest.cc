#include "agent/volumes/manifest.h"

#include <sstream>

namespace drover::agent {

ManifestEntry ManifestEntryOf(const struct stat& info, bool shared) {
  const auto nanos = [](const struct timespec& time) {
    return (int64_t{time.tv_sec} * 1'000'000'000) + time.tv_nsec;
  };
  return {info.st_mode,        info.st_uid,         info.st_gid, info.st_size,
          nanos(info.st_mtim), nanos(info.st_ctim), shared};
}

std::string FormatManifest(const Manifest& manifest) {
  std::ostringstream text;
  for (const auto& [path, entry] : manifest) {
    text << entry.mode << ' ' << entry.uid << ' ' << entry.gid << ' ' << entry.size << ' '
         << entry.mtime_ns << ' ' << entry.ctime_ns << ' ' << entry.shared << ' ' << path << '\0';
  }
  return text.str();
}

StatusOr<Manifest> ParseManifest(const std::string& text) {
  Manifest manifest;
  std::istringstream in(text);
  while (in.peek() != std::istringstream::traits_type::eof()) {
    ManifestEntry entry;
    std::string path;
    in >> entry.mode >> entry.uid >> entry.gid >> entry.size >> entry.mtime_ns >> entry.ctime_ns >>
        entry.shared;
    if (in.get() != ' ' || !std::getline(in, path, '\0')) return DataLoss("invalid manifest");
    manifest[path] = entry;
  }
  if (!manifest.contains("")) return DataLoss("incomplete manifest");
  return manifest;
}

}  // namespace drover::agent
