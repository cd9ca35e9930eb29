#include "controller/lifecycle/standby.h"

#include <arpa/inet.h>

#include <chrono>

#include "common/base/log.h"
#include "common/base/notify.h"
#include "controller/api/server/control_socket.h"

namespace drover::lifecycle {
namespace {

constexpr Millis kRenewalInterval = std::chrono::hours(1);

}  // namespace

store::PostgresOptions PostgresOptionsOf(const config::Database& database) {
  return {database.url, database.password_file, database.fleet_key_file};
}

StatusOr<std::unique_ptr<fleet::Authority>> OpenAuthority(const config::Config& config,
                                                          const store::CertificateAuthority& ca,
                                                          Clock& clock) {
  fleet::AuthorityOptions options;
  options.ca_key = ca.key;
  options.ca_certificate = ca.certificate;
  options.folder = config.data_folder;
  options.fleet_name = config.fleet;
  if (const auto address = config::SplitAddress(config.agent_address); address.ok()) {
    in6_addr unused{};
    const bool is_ip = ::inet_pton(AF_INET, address->host.c_str(), &unused) == 1 ||
                       ::inet_pton(AF_INET6, address->host.c_str(), &unused) == 1;
    (is_ip ? options.ip_addresses : options.dns_names).push_back(address->host);
  }
  return fleet::Authority::Open(options, clock);
}

Status Standby::OnConnected(const store::CertificateAuthority& ca) {
  DROVER_ASSIGN_OR_RETURN(authority_, OpenAuthority(config_, ca, clock_));
  peers_ = std::make_unique<Peers>(PostgresOptionsOf(*config_.database), config_.agent_address,
                                   authority_->server_files(), restarter_);
  return OpenPorts();
}

Status Standby::OpenPorts() {
  ports_.reset();
  DROVER_RETURN_IF_ERROR(api::ClaimSocket(config_.control_socket));
  front_ = std::make_unique<Front>(config_.agent_address,
                                   authority_ ? authority_->fleet_name() : "", peers_.get());
  const rpc::IdentityFiles tls = authority_ ? authority_->server_files() : rpc::IdentityFiles();
  DROVER_ASSIGN_OR_RETURN(
      ports_, Ports::Open(config_, authority_ ? &tls : nullptr, false,
                          [this](grpc::ServerBuilder& builder) { front_->AddTo(builder); }));
  return OkStatus();
}

Status Standby::Announce(const std::string& reason) {
  if (ports_ == nullptr) DROVER_RETURN_IF_ERROR(OpenPorts());
  front_->SetReason(reason);
  if (authority_ != nullptr && store::BootTime() >= next_renewal_) {
    next_renewal_ = store::BootTime() + kRenewalInterval;
    const Status renewed = authority_->RenewServerCertificate();
    if (!renewed.ok()) LogError("fleet", "the controller's certificate: " + Message(renewed));
  }
  if (std::exchange(reason_, reason) == reason) return OkStatus();
  if (peers_ != nullptr) peers_->RefreshSoon();
  LogInfo("controller", reason);
  NotifyServiceManager("READY=1\nSTATUS=" + reason).IgnoreError();
  return OkStatus();
}

StatusOr<store::Term> Standby::AwaitTerm(const sigset_t& stop_signals) {
  Status announced;
  const auto wait = [&](const std::string& reason, Millis pause) {
    announced = Announce(reason);
    if (!announced.ok()) return false;
    const timespec limit{pause.count() / 1'000, pause.count() % 1'000 * 1'000'000};
    const int signal = ::sigtimedwait(&stop_signals, nullptr, &limit);
    return signal != SIGTERM && signal != SIGINT;
  };
  const store::Candidate candidate{
      .data_directory = config_.data_folder,
      .name = config_.agent_address,
      .wait = wait,
      .on_end = [this](const Status& cause) { restarter_.Restart(Message(cause)); },
      .on_connected = [this](const store::CertificateAuthority& ca) { return OnConnected(ca); },
      .is_fit = [this] { return peers_->IsFit(); },
      .successor = config_.successor};
  StatusOr<store::Term> term = store::BeginTerm(PostgresOptionsOf(*config_.database), candidate);
  DROVER_RETURN_IF_ERROR(announced);
  if (!term.ok()) return term;
  front_->SetReason("this controller is taking over");
  NotifyServiceManager("STATUS=leads").IgnoreError();
  return term;
}

}  // namespace drover::lifecycle
