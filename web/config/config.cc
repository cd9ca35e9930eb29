#include "web/config/config.h"

#include <arpa/inet.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>

#include "common/yaml/yaml_file.h"
#include "web/config/notify.h"
#include "web/config/reader.h"

namespace drover::web {
namespace {

const std::map<std::string, LogLevel> kLogLevels = {{"debug", LogLevel::kDebug},
                                                    {"info", LogLevel::kInfo},
                                                    {"warning", LogLevel::kWarning},
                                                    {"error", LogLevel::kError}};

bool IsIp(const std::string& text) {
  in6_addr unused{};
  return ::inet_pton(AF_INET, text.c_str(), &unused) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &unused) == 1;
}

bool IsLoopback(const std::string& address) {
  return address == "::1" || address.starts_with("127.");
}

// Reads one file; every problem is the first one.
class Parser : public ValueReader {
 public:
  Parser(const std::string& file_name, const IsCall& is_call)
      : ValueReader(file_name), is_call_(is_call) {}

  StatusOr<Config> Parse(const YAML::Node& document) {
    if (!document || document.IsNull()) return config_;
    DROVER_RETURN_IF_ERROR(
        Map(document, "",
            {{"listen", [this](const auto& node) { return Listen(node); }},
             {"url", [this](const auto& node) { return Url(node); }},
             {"controller", [this](const auto& node) { return ControllerOf(node); }},
             {"tls", [this](const auto& node) { return Tls(node); }},
             {"proxy", [this](const auto& node) { return ProxyOf(node); }},
             {"tokens", [this](const auto& node) { return Tokens(node); }},
             {"notify",
              [this](const auto& node) {
                return ReadTargets(*this, node, &config_.notifications.targets);
              }},
             {"ask",
              [this](const auto& node) {
                return ReadQuestions(*this, node, &config_.notifications.questions);
              }},
             {"data_folder", Path(&config_.data_folder, "data_folder")},
             {"log_level", [this](const auto& node) { return Level(node); }}}));
    if (!IsLoopback(config_.listen_address) && config_.tls_certificate.empty()) {
      return Wrong(listen_, "listen",
                   "a loopback address such as 127.0.0.1:7442, unless tls is set");
    }
    return config_;
  }

 private:
  Status CheckRole(const YAML::Node& node, const std::string& name) const {
    const std::string word = node.IsScalar() ? node.Scalar() : "";
    if (word == "viewer" || word == "operator" || word == "admin") return OkStatus();
    return Wrong(node, name, "viewer, operator or admin");
  }

  Status Listen(const YAML::Node& node) {
    listen_ = node;
    const std::string text = node.IsScalar() ? node.Scalar() : "";
    const size_t colon = text.rfind(':');
    std::string address = text.substr(0, std::min(colon, text.size()));
    const std::string port = colon == std::string::npos ? "" : text.substr(colon + 1);
    if (address.starts_with('[') && address.ends_with(']')) {
      address = address.substr(1, address.size() - 2);
    }
    const bool is_port = !port.empty() && port.size() <= 5 &&
                         port.find_first_not_of("0123456789") == std::string::npos &&
                         std::stoi(port) <= 65535;
    if (!IsIp(address) || !is_port) return Wrong(node, "listen", "IP:PORT, like 127.0.0.1:7442");
    config_.listen_address = address;
    config_.port = std::stoi(port);
    return OkStatus();
  }

  Status Url(const YAML::Node& node) {
    const std::string text = node.IsScalar() ? node.Scalar() : "";
    if (!text.starts_with("http://") && !text.starts_with("https://")) {
      return Wrong(node, "url", "the public URL of the web UI, such as https://drover.example");
    }
    config_.url = text.substr(0, text.find_last_not_of('/') + 1);
    return OkStatus();
  }

  Status Address(const YAML::Node& node) {
    const std::string text = node.IsScalar() ? node.Scalar() : "";
    if (!text.starts_with("unix:///") &&
        (text.find(':') == std::string::npos || text.back() == ':')) {
      return Wrong(node, "controller.address", "HOST:PORT, like controller.example:7441");
    }
    config_.controller = text;
    return OkStatus();
  }

  Status ControllerOf(const YAML::Node& node) {
    return Map(node, "controller",
               {{"address", [this](const auto& address) { return Address(address); }},
                {"certificate", Path(&config_.certificate, "controller.certificate")}});
  }

  Status Tls(const YAML::Node& node) {
    DROVER_RETURN_IF_ERROR(Map(node, "tls",
                               {{"certificate", Path(&config_.tls_certificate, "tls.certificate")},
                                {"key", Path(&config_.tls_key, "tls.key")}}));
    if (config_.tls_certificate.empty() || config_.tls_key.empty()) {
      return Wrong(node, "tls", "both certificate and key");
    }
    const Status status = CheckPrivate(config_.tls_key);
    return status.ok() ? status : Annotate(status, Where(node["key"].Mark()) + ": tls.key");
  }

  Status Roles(const YAML::Node& node, std::map<std::string, std::string>* roles) const {
    if (!node.IsMap()) return Wrong(node, "proxy.roles", "groups and their roles");
    for (const auto& entry : node) {
      DROVER_RETURN_IF_ERROR(CheckRole(entry.second, "proxy.roles"));
      (*roles)[entry.first.Scalar()] = entry.second.Scalar();
    }
    return OkStatus();
  }

  Status ProxyOf(const YAML::Node& node) {
    Config::Proxy proxy;
    DROVER_RETURN_IF_ERROR(
        Map(node, "proxy",
            {{"peers", List(&proxy.peers, "proxy.peers", "IP addresses", IsIp)},
             {"secret_file", Secret(&proxy.secret, "proxy.secret_file")},
             {"user", Text(&proxy.user, "proxy.user")},
             {"groups", Text(&proxy.groups, "proxy.groups")},
             {"roles", [&](const auto& roles) { return Roles(roles, &proxy.roles); }}}));
    if (proxy.peers.empty() || proxy.secret.empty()) {
      return Wrong(node, "proxy", "at least peers and secret_file");
    }
    config_.proxy = std::move(proxy);
    return OkStatus();
  }

  Status Tokens(const YAML::Node& node) {
    if (!node.IsSequence()) return Wrong(node, "tokens", "a list");
    for (const YAML::Node& item : node) {
      Config::Token token;
      DROVER_RETURN_IF_ERROR(
          Map(item, "tokens",
              {{"name", Name(&token.name, "tokens.name")},
               {"role", [&](const auto& role) { return SetRole(role, &token.role); }},
               {"file", Secret(&token.secret, "tokens.file")},
               {"may", List(&token.may, "tokens.may",
                            "metrics or calls like RolloutService/GetRollout", is_call_)}}));
      if (token.name.empty() || token.role.empty() || token.secret.empty()) {
        return Wrong(item, "tokens", "name, role and file for each token");
      }
      config_.tokens.push_back(std::move(token));
    }
    return OkStatus();
  }

  Status SetRole(const YAML::Node& node, std::string* role) const {
    DROVER_RETURN_IF_ERROR(CheckRole(node, "tokens.role"));
    *role = node.Scalar();
    return OkStatus();
  }

  Status Level(const YAML::Node& node) {
    const auto level = node.IsScalar() ? kLogLevels.find(node.Scalar()) : kLogLevels.end();
    if (level == kLogLevels.end()) {
      return Wrong(node, "log_level", "debug, info, warning or error");
    }
    config_.log_level = level->second;
    return OkStatus();
  }

  const IsCall& is_call_;
  YAML::Node listen_;
  Config config_;
};

}  // namespace

StatusOr<Config> ParseConfig(const std::string& text, const std::string& file_name,
                             const IsCall& is_call) {
  return yaml::ReadAs<Config>(text, file_name, [&](const YAML::Node& root) {
    return Parser(file_name, is_call).Parse(root);
  });
}

}  // namespace drover::web
