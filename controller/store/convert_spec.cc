// Cluster files as stored messages and back.
#include "controller/store/convert_plan.h"

namespace drover::store {
namespace {

void ToProto(const rollout::MemberSpec& member, v1::MemberSpec* out) {
  out->set_host(member.host);
  out->set_project(member.project);
  out->set_service(member.service);
  out->set_node(member.node);
}

rollout::MemberSpec FromProto(const v1::MemberSpec& stored) {
  return {stored.host(), stored.project(), stored.service(), stored.node()};
}

void ToProto(const rollout::CompanionSpec& companion, v1::CompanionSpec* out) {
  out->set_host(companion.host);
  out->set_project(companion.project);
  out->set_service(companion.service);
  out->set_image(companion.image);
}

rollout::CompanionSpec FromProto(const v1::CompanionSpec& stored) {
  return {stored.host(), stored.project(), stored.service(), stored.image()};
}

void ToProto(const rollout::Rules& rules, v1::Rules* out) {
  out->set_max_unavailable(rules.max_unavailable);
  out->set_join_timeout_ms(rules.join_timeout.count());
  out->set_recover_stall_ms(rules.recover_stall.count());
  out->set_snapshot_stall_ms(rules.snapshot_stall.count());
  out->set_stop_timeout_ms(rules.stop_timeout.count());
  out->set_pull_timeout_ms(rules.pull_timeout.count());
  SetStrings(rules.pause_after, out->mutable_pause_after());
  out->set_recovery_concurrency(rules.recovery_concurrency);
  out->set_max_unavailable_percent(rules.max_unavailable_percent);
  out->set_whole_zones(rules.whole_zones);
  out->set_min_copies(rules.min_copies);
}

rollout::Rules FromProto(const v1::Rules& stored) {
  rollout::Rules rules;
  rules.max_unavailable = stored.max_unavailable();
  rules.join_timeout = Millis(stored.join_timeout_ms());
  rules.recover_stall = Millis(stored.recover_stall_ms());
  rules.snapshot_stall = Millis(stored.snapshot_stall_ms());
  rules.stop_timeout = Millis(stored.stop_timeout_ms());
  rules.pull_timeout = Millis(stored.pull_timeout_ms());
  rules.pause_after = Strings(stored.pause_after());
  rules.recovery_concurrency = stored.recovery_concurrency();
  rules.max_unavailable_percent = stored.max_unavailable_percent();
  rules.whole_zones = stored.whole_zones();
  if (stored.min_copies() > 0) rules.min_copies = stored.min_copies();
  return rules;
}

void ToProto(const rollout::ServiceSpec& service, v1::ServiceSpec* out) {
  out->set_image(service.image);
  out->set_url(service.url);
  out->set_steady_ms(service.steady.count());
  out->set_no_data(service.no_data);
}

rollout::ServiceSpec FromProto(const v1::ServiceSpec& stored) {
  return {stored.image(), stored.url(), Millis(stored.steady_ms()), stored.no_data()};
}

void ToProto(const rollout::Window& window, v1::Window* out) {
  for (const int day : window.days) out->add_days(day);
  out->set_from(window.from);
  out->set_to(window.to);
  out->set_zone(window.zone);
}

rollout::Window FromProto(const v1::Window& stored) {
  return {{stored.days().begin(), stored.days().end()}, stored.from(), stored.to(), stored.zone()};
}

}  // namespace

void ToProto(const rollout::RepositorySpec& repository, v1::RepositorySpec* out) {
  out->set_repository(repository.repository);
  out->set_type(repository.type);
  SetMap(repository.settings, out->mutable_settings());
  out->set_shared_folder(repository.shared_folder);
}

rollout::RepositorySpec FromProto(const v1::RepositorySpec& stored) {
  return {stored.repository(), stored.type(), StdMap(stored.settings()), stored.shared_folder()};
}

void ToProto(const rollout::ClusterSpec& spec, v1::ClusterSpec* out) {
  out->set_name(spec.name);
  SetStrings(spec.endpoints, out->mutable_endpoints());
  out->mutable_tls()->set_ca(spec.tls.ca);
  out->mutable_tls()->set_client_certificate(spec.tls.client_certificate);
  out->mutable_tls()->set_client_key(spec.tls.client_key);
  out->mutable_tls()->set_server_name(spec.tls.server_name);
  out->mutable_auth()->set_username(spec.auth.username);
  out->mutable_auth()->set_password_file(spec.auth.password_file);
  ToProto(spec.snapshot, out->mutable_snapshot());
  for (const auto& member : spec.members) ToProto(member, out->add_members());
  for (const auto& companion : spec.companions) ToProto(companion, out->add_companions());
  if (spec.service) ToProto(*spec.service, out->mutable_service());
  ToProto(spec.rules, out->mutable_rules());
  SetMap(spec.labels, out->mutable_labels());
  out->set_stay(spec.stay);
  for (const auto& window : spec.windows) ToProto(window, out->add_windows());
}

rollout::ClusterSpec FromProto(const v1::ClusterSpec& stored) {
  rollout::ClusterSpec spec;
  spec.name = stored.name();
  spec.endpoints = Strings(stored.endpoints());
  spec.tls = {stored.tls().ca(), stored.tls().client_certificate(), stored.tls().client_key(),
              stored.tls().server_name()};
  spec.auth = {stored.auth().username(), stored.auth().password_file()};
  spec.snapshot = FromProto(stored.snapshot());
  for (const auto& member : stored.members()) spec.members.push_back(FromProto(member));
  for (const auto& companion : stored.companions()) spec.companions.push_back(FromProto(companion));
  if (stored.has_service()) spec.service = FromProto(stored.service());
  spec.rules = FromProto(stored.rules());
  spec.labels = StdMap(stored.labels());
  spec.stay = stored.stay();
  for (const auto& window : stored.windows()) spec.windows.push_back(FromProto(window));
  return spec;
}

}  // namespace drover::store
