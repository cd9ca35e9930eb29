#include "agent/registry/registry_http.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/quoting.h"
#include "common/base/time.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

namespace http = boost::beast::http;
using Deadline = std::chrono::steady_clock::time_point;
using Bio = std::unique_ptr<BIO, decltype(&BIO_free_all)>;

constexpr Millis kConnectTimeout{8'000};
constexpr uint64_t kMaxBodyBytes = 4ULL * 1024 * 1024;
constexpr uint32_t kMaxHeaderBytes = 64 * 1024;

// A static program cannot rely on OpenSSL's default path, which is that of the build machine.
void LoadTrust(SSL_CTX* context, const std::filesystem::path& directory) {
  SSL_CTX_set_default_verify_paths(context);
  for (const char* bundle :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}) {
    if (SSL_CTX_load_verify_file(context, bundle) == 1) break;
  }
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    std::filesystem::path file = it->path();
    if (file.extension() == ".crt") SSL_CTX_load_verify_file(context, file.c_str());
    if (file.extension() != ".cert") continue;
    SSL_CTX_use_certificate_chain_file(context, file.c_str());
    SSL_CTX_use_PrivateKey_file(context, file.replace_extension(".key").c_str(), SSL_FILETYPE_PEM);
  }
}

// After a call that made no progress: whether to repeat it.
bool AwaitSocket(BIO* bio, Deadline deadline) {
  if (!BIO_should_retry(bio)) return false;
  pollfd socket{.fd = static_cast<int>(BIO_get_fd(bio, nullptr)),
                .events = static_cast<short>(BIO_should_read(bio) ? POLLIN : POLLOUT),
                .revents = 0};
  const auto left = std::chrono::duration_cast<Millis>(deadline - std::chrono::steady_clock::now());
  return left > Millis(0) && ::poll(&socket, 1, static_cast<int>(left.count())) != 0;
}

Status NoResponse(const RegistryUrl& url, BIO* bio) {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return Unavailable(url.host + " does not answer (" +
                     (BIO_should_retry(bio) ? "timeout"
                      : reason == nullptr   ? "connection failed"
                                            : reason) +
                     ")");
}

Status WriteRequest(const RegistryUrl& url, BIO* bio, const std::string& text, Deadline deadline) {
  for (size_t sent = 0; sent < text.size();) {
    size_t count = 0;
    if (BIO_write_ex(bio, &text[sent], text.size() - sent, &count) == 1) {
      sent += count;
    } else if (!AwaitSocket(bio, deadline)) {
      return NoResponse(url, bio);
    }
  }
  return OkStatus();
}

// With TLS, it also opens a tunnel to `address`.
Status ConnectToProxy(const RegistryRequest& request, const std::string& address, BIO* bio,
                      Deadline deadline) {
  const RegistryUrl proxy{.host = "the proxy " + request.proxy, .target = ""};
  ERR_clear_error();
  while (BIO_do_connect(bio) <= 0) {
    if (!AwaitSocket(bio, deadline)) return NoResponse(proxy, bio);
  }
  if (!request.url.tls) return OkStatus();
  DROVER_RETURN_IF_ERROR(WriteRequest(
      proxy, bio, "CONNECT " + address + " HTTP/1.1\r\nHost: " + address + "\r\n\r\n", deadline));
  std::string header;
  while (!header.ends_with("\r\n\r\n") && header.size() < kMaxHeaderBytes) {
    char next = 0;
    if (BIO_read(bio, &next, 1) == 1) {
      header += next;
    } else if (!AwaitSocket(bio, deadline)) {
      return NoResponse(proxy, bio);
    }
  }
  std::string status = "no HTTP";
  RE2::PartialMatch(header, R"(^HTTP/1\.\d (\d{3}))", &status);
  return status.starts_with('2')
             ? OkStatus()
             : Unavailable(proxy.host + " answered " + status + " for " + address);
}

StatusOr<Bio> ConnectToRegistry(const RegistryRequest& request, Deadline deadline,
                                const std::string& certificates) {
  const RegistryUrl& url = request.url;
  std::string name, port;
  RE2::FullMatch(url.host, R"(\[?(.+?)\]?(?::(\d+))?)", &name, &port);
  const std::string address = url.host + (!port.empty() ? "" : url.tls ? ":443" : ":80");
  Bio bio(BIO_new_connect((request.proxy.empty() ? address : request.proxy).c_str()),
          &BIO_free_all);
  if (bio == nullptr) return Internal("cannot create a connection to " + url.host);
  BIO_set_nbio(bio.get(), 1);
  if (!request.proxy.empty())
    DROVER_RETURN_IF_ERROR(ConnectToProxy(request, address, bio.get(), deadline));
  SSL* ssl = nullptr;
  if (url.tls) {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(
        SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
    if (context == nullptr) return Internal("cannot set up TLS for " + url.host);
    LoadTrust(context.get(), std::filesystem::path(certificates) / url.host);
    SSL_CTX_set_verify(context.get(), request.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
    BIO* const tls = BIO_new_ssl(context.get(), 1);
    if (tls == nullptr) return Internal("cannot set up TLS for " + url.host);
    bio.reset(BIO_push(tls, bio.release()));
    BIO_get_ssl(tls, &ssl);
    if (SSL_set1_host(ssl, name.c_str()) != 1) return Internal("cannot verify the name " + name);
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  }
  ERR_clear_error();
  while (BIO_do_connect(bio.get()) <= 0) {
    if (AwaitSocket(bio.get(), deadline)) continue;
    const long verified = ssl == nullptr ? X509_V_OK : SSL_get_verify_result(ssl);
    if (!request.verify || verified == X509_V_OK) return NoResponse(url, bio.get());
    return FailedPrecondition("the certificate of " + url.host + " is not trusted (" +
                              X509_verify_cert_error_string(verified) + "); put its CA into " +
                              certificates + "/" + url.host + "/ca.crt");
  }
  return bio;
}

std::string RequestText(const RegistryRequest& request) {
  const std::string origin =
      request.proxy.empty() || request.url.tls ? "" : "http://" + request.url.host;
  std::string text = (request.form.empty() ? "GET " : "POST ") + origin + request.url.target +
                     " HTTP/1.1\r\nHost: " + request.url.host +
                     "\r\nUser-Agent: drover-agent\r\nConnection: close\r\n";
  if (!request.authorization.empty()) text += "Authorization: " + request.authorization + "\r\n";
  if (!request.accept.empty()) text += "Accept: " + request.accept + "\r\n";
  if (!request.form.empty()) {
    text += "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: " +
            std::to_string(request.form.size()) + "\r\n";
  }
  return text + "\r\n" + request.form;
}

StatusOr<RegistryResponse> ReadResponse(const RegistryUrl& url, BIO* bio, Deadline deadline) {
  http::response_parser<http::string_body> parser;
  parser.eager(true);
  parser.body_limit(kMaxBodyBytes);
  parser.header_limit(kMaxHeaderBytes);
  std::string unparsed;
  std::array<char, 16384> piece{};
  boost::beast::error_code error;
  while (!parser.is_done() && (!error || error == http::error::need_more)) {
    const int count = BIO_read(bio, piece.data(), static_cast<int>(piece.size()));
    if (count > 0) {
      unparsed.append(piece.data(), static_cast<size_t>(count));
      if (unparsed.size() > kMaxBodyBytes) break;
      unparsed.erase(0, parser.put(boost::asio::buffer(std::as_const(unparsed)), error));
    } else if (!BIO_should_retry(bio) && parser.is_header_done()) {
      parser.put_eof(error);
    } else if (!AwaitSocket(bio, deadline)) {
      return NoResponse(url, bio);
    }
  }
  if (!parser.is_done()) return Unavailable(url.host + " sent no valid HTTP response");
  RegistryResponse response{.status = static_cast<int>(parser.get().result_int())};
  for (const auto& field : parser.get())
    response.headers.emplace(Lower(std::string(field.name_string())), std::string(field.value()));
  response.body = std::move(parser.get().body());
  return response;
}

}  // namespace

std::optional<RegistryUrl> RegistryUrl::Resolve(const std::string& link) const {
  RegistryUrl url = *this;
  std::string scheme;
  if (RE2::FullMatch(link, R"(/(?:[!-.0-~][!-~]*)?)")) {
    url.target = link;
  } else if (RE2::FullMatch(link, R"(\?[!-~]*)")) {
    url.target = target.substr(0, target.find('?')) + link;
  } else if (RE2::FullMatch(link, R"((https?)://(\w[\w.:-]*|\[[\w:]+\](?::\d+)?)([/?][!-~]*)?)",
                            &scheme, &url.host, &url.target)) {
    url.tls = scheme == "https";
    if (!url.target.starts_with('/')) url.target.insert(0, "/");
  } else {
    return std::nullopt;
  }
  return url;
}

StatusOr<RegistryResponse> SendToRegistry(const RegistryRequest& request, Deadline deadline,
                                          const std::string& certificates) {
  if (request.authorization.find_first_of("\r\n") != std::string::npos) {
    return InvalidArgument("the credentials for " + request.url.host + " contain a line break");
  }
  const Deadline connected = std::min(deadline, std::chrono::steady_clock::now() + kConnectTimeout);
  DROVER_ASSIGN_OR_RETURN(const Bio bio, ConnectToRegistry(request, connected, certificates));
  DROVER_RETURN_IF_ERROR(WriteRequest(request.url, bio.get(), RequestText(request), deadline));
  return ReadResponse(request.url, bio.get(), deadline);
}

std::string BasicAuthorization(const std::string& user, const std::string& password) {
  return "Basic " + ToBase64(user + ":" + password);
}

}  // namespace drover::agent
