#include "web/server/pages.h"

#include <zlib.h>

#include <algorithm>
#include <map>

#include "common/base/files.h"

namespace drover::web {
namespace {

constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'self'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

// Of the files that a page is made of; others are not served from a folder.
const std::map<std::string, std::string>& Types() {
  static const std::map<std::string, std::string> types = {
      {".html", "text/html; charset=utf-8"},
      {".css", "text/css; charset=utf-8"},
      {".js", "text/javascript; charset=utf-8"},
      {".svg", "image/svg+xml"},
      {".png", "image/png"},
      {".ico", "image/x-icon"},
      {".txt", "text/plain; charset=utf-8"},
      {".woff2", "font/woff2"},
      {".webmanifest", "application/manifest+json"},
      {".json", "application/json"}};
  return types;
}

// For the rare caller that does not read gzip. Empty where the bytes are broken.
std::string Unpack(std::string_view gzip) {
  z_stream stream{};
  constexpr int kGzip = 16 + MAX_WBITS;
  if (inflateInit2(&stream, kGzip) != Z_OK) return "";
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(gzip.data()));
  stream.avail_in = static_cast<uInt>(gzip.size());
  std::string out;
  char piece[16 * 1024];
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(piece);
    stream.avail_out = sizeof(piece);
    result = inflate(&stream, Z_NO_FLUSH);
    out.append(piece, sizeof(piece) - stream.avail_out);
  }
  inflateEnd(&stream);
  return result == Z_STREAM_END ? out : "";
}

Response Missing() {
  Response response;
  response.status = 404;
  response.type = "text/plain; charset=utf-8";
  response.body = "Page not found.\n";
  return response;
}

// "/rollout.js": small letters of a file's name, no way out of the folder.
bool IsPlainPath(const std::string& path) {
  const auto plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.' || c == '/';
  };
  return path.starts_with('/') && std::all_of(path.begin(), path.end(), plain) &&
         path.find("/.") == std::string::npos;
}

}  // namespace

void AddSafetyHeaders(Response* response) {
  response->headers.push_back({"Content-Security-Policy", kPolicy});
  response->headers.push_back({"X-Content-Type-Options", "nosniff"});
  response->headers.push_back({"Referrer-Policy", "no-referrer"});
  response->headers.push_back({"Cross-Origin-Opener-Policy", "same-origin"});
  response->headers.push_back({"Cross-Origin-Resource-Policy", "same-origin"});
}

Pages::Pages(const std::vector<EmbeddedFile>& files, std::string folder)
    : files_(files), folder_(std::move(folder)) {}

Response Pages::FromFolder(const std::string& path) const {
  const auto type = Types().find(path.substr(std::min(path.rfind('.'), path.size())));
  if (!IsPlainPath(path) || type == Types().end()) return Missing();
  const StatusOr<std::string> bytes = ReadFile(folder_ + path);
  if (!bytes.ok()) return Missing();
  Response response;
  response.type = type->second;
  response.body = *bytes;
  response.headers.push_back({"Cache-Control", "no-store"});
  return response;
}

Response Pages::Get(const Request& request) const {
  const std::string path = request.path == "/" ? "/index.html" : request.path;
  if (!folder_.empty()) return FromFolder(path);
  const auto file = std::find_if(files_.begin(), files_.end(),
                                 [&](const EmbeddedFile& f) { return f.path == path; });
  if (file == files_.end()) return Missing();
  Response response;
  const std::string tag = "\"" + std::string(file->hash) + "\"";
  // A browser asks each time whether it still has the newest: a restart may bring another page.
  response.headers = {{"ETag", tag}, {"Cache-Control", "no-cache"}, {"Vary", "Accept-Encoding"}};
  if (request.Get("if-none-match").find(tag) != std::string::npos) {
    response.status = 304;
    response.type.clear();
    return response;
  }
  response.type = std::string(file->type);
  if (request.Get("accept-encoding").find("gzip") != std::string::npos) {
    response.headers.push_back({"Content-Encoding", "gzip"});
    response.body = std::string(file->gzip);
  } else {
    response.body = Unpack(file->gzip);
  }
  return response;
}

}  // namespace drover::web
