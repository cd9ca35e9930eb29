#include "controller/opensearch/http/transfer_failure.h"

#include <curl/curl.h>
#include <openssl/x509_vfy.h>

#include <cstring>

#include "controller/model/agent_endpoint.h"

namespace drover::opensearch {
namespace {

bool IsTls(const Transfer& transfer) { return transfer.url.rfind("https://", 0) == 0; }

// Newer versions of libcurl call an unusable client key a bad argument.
int CurlCodeOf(const Transfer& transfer) {
  const bool is_bad_key = transfer.curl_code == CURLE_BAD_FUNCTION_ARGUMENT &&
                          transfer.curl_detail.contains("private key");
  return is_bad_key ? CURLE_SSL_CERTPROBLEM : transfer.curl_code;
}

std::string Authority(const rollout::ClusterSpec& spec) {
  if (spec.tls.ca.empty()) {
    return std::string("set tls.ca to the CA certificate") +
           (rollout::UsesAgents(spec) ? ", or set tls: {trust: agent}" : "");
  }
  return "add that CA certificate to tls.ca (" + spec.tls.ca + ")";
}

std::string DescribeCertificate(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  // libcurl compares names itself; newer versions do so before they report OpenSSL's result.
  if (transfer.curl_detail.contains("subject name")) {
    return "its certificate is for another name or address (" + transfer.curl_detail +
           "); it has " + transfer.certificate_names +
           ": set tls.server_name to one of these names" +
           (rollout::UsesAgents(spec) ? "" : ", or use one under endpoints");
  }
  switch (transfer.verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "its certificate has expired: renew it on that node, and compare the clocks";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "its certificate is not valid yet: compare the clocks of that node and of this "
             "machine";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return "its certificate is self-signed and not trusted: " + Authority(spec);
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "its certificate was signed by an untrusted certificate authority (CA): " +
             Authority(spec);
    default:
      return "its certificate was not accepted (" +
             std::string(X509_verify_cert_error_string(transfer.verify_result)) +
             "): check the node's certificate and tls.ca";
  }
}

// The server ended the TLS session with an alert about our certificate, or nothing where it did
// not.
std::string DescribeAlert(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  if (!transfer.curl_detail.contains("alert")) return "";
  if (!transfer.curl_detail.contains("certificate") &&
      !transfer.curl_detail.contains("unknown ca") &&
      !transfer.curl_detail.contains("handshake failure")) {
    return "";
  }
  if (spec.tls.client_certificate.empty()) {
    return "it requires a client certificate: set tls.client_certificate and tls.client_key";
  }
  return "it refused the client certificate in tls.client_certificate (" +
         spec.tls.client_certificate + "): " + transfer.curl_detail;
}

std::string SchemeSetting(const rollout::ClusterSpec& spec, const std::string& scheme) {
  return (rollout::UsesAgents(spec) ? "scheme: " + scheme : scheme + "://") + " under endpoints";
}

std::string DescribeHandshake(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  if (transfer.curl_detail.contains("wrong version number") ||
      transfer.curl_detail.contains("packet length too long") ||
      transfer.curl_detail.contains("http request")) {
    return std::string("it does not use TLS: change ") +
           (rollout::UsesAgents(spec) ? "" : "https:// ") + "to " + SchemeSetting(spec, "http");
  }
  const std::string alert = DescribeAlert(transfer, spec);
  if (!alert.empty()) return alert;
  return "the TLS handshake failed: " + transfer.curl_detail + " (if it does not use TLS, write " +
         SchemeSetting(spec, "http") + ")";
}

std::string DescribeBroken(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  const std::string alert = IsTls(transfer) ? DescribeAlert(transfer, spec) : "";
  if (!alert.empty()) return alert;
  std::string text = "it closed the connection without a complete response";
  if (!IsTls(transfer) && transfer.curl_code == CURLE_GOT_NOTHING) {
    text += " (if it uses TLS, write " + SchemeSetting(spec, "https") + ")";
  }
  return text;
}

std::string DescribeConnect(const Transfer& transfer) {
  if (transfer.os_errno == 0) return "no connection: " + transfer.curl_detail;
  return std::string("no connection: ") + std::strerror(transfer.os_errno);
}

}  // namespace

bool TimedOut(const Transfer& transfer) { return transfer.curl_code == CURLE_OPERATION_TIMEDOUT; }

bool WasCutOff(const Transfer& transfer) {
  const int code = transfer.curl_code;
  return code == CURLE_GOT_NOTHING || code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR ||
         code == CURLE_PARTIAL_FILE;
}

bool MayBeOtherScheme(const Transfer& transfer) {
  return IsTls(transfer) ? transfer.curl_code == CURLE_SSL_CONNECT_ERROR : WasCutOff(transfer);
}

rollout::AccessFault FaultOfTransfer(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  using enum rollout::AccessFault;
  switch (CurlCodeOf(transfer)) {
    case kNotByCurl:
      return transfer.tunnel_fault;
    case CURLE_COULDNT_CONNECT:
      return kNoConnection;
    case CURLE_OPERATION_TIMEDOUT:
      return transfer.sent ? kOther : kNoConnection;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM:
      return kCertificate;
    default:
      if (DescribeAlert(transfer, spec).empty()) return kOther;
      return spec.tls.client_certificate.empty() ? kCertificate : kClientCertificate;
  }
}

std::string DescribeTransferFailure(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  switch (CurlCodeOf(transfer)) {
    case kNotByCurl:
      return transfer.curl_detail;
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
      return "this is not an http:// or https:// URL: correct it under endpoints";
    case CURLE_COULDNT_RESOLVE_HOST:
      return "its name does not resolve: correct it under endpoints or in DNS";
    case CURLE_COULDNT_CONNECT:
      return DescribeConnect(transfer);
    case CURLE_OPERATION_TIMEDOUT:
      return transfer.sent ? "no answer within " + FormatDuration(transfer.timeout)
                           : "no connection within " + FormatDuration(transfer.connect_timeout);
    case CURLE_PEER_FAILED_VERIFICATION:
      return DescribeCertificate(transfer, spec);
    case CURLE_SSL_CACERT_BADFILE:
      return "tls.ca (" + spec.tls.ca + ") contains no readable certificate: use PEM format";
    case CURLE_SSL_CERTPROBLEM:
      return "tls.client_certificate (" + spec.tls.client_certificate + ") and tls.client_key (" +
             spec.tls.client_key + ") cannot be used: " + transfer.curl_detail;
    case CURLE_SSL_CONNECT_ERROR:
      return DescribeHandshake(transfer, spec);
    case CURLE_WRITE_ERROR:
      return transfer.too_long ? "its response exceeded the size limit"
                               : "its response was truncated";
    default:
      if (WasCutOff(transfer)) return DescribeBroken(transfer, spec);
      return std::string(curl_easy_strerror(static_cast<CURLcode>(transfer.curl_code))) +
             (transfer.curl_detail.empty() ? "" : " (" + transfer.curl_detail + ")");
  }
}

}  // namespace drover::opensearch
