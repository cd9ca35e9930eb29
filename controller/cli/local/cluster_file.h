// The few things that single-host mode reads from a cluster file or changes in it. The controller
// validates the file.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_CLUSTER_FILE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_CLUSTER_FILE_H_

#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::cli::local {

// Gives YAML a first line with `advice` and a checksum, by which IsGenerated notices any edit.
std::string MarkGenerated(const std::string& text, const std::string& advice);
bool IsGenerated(const std::string& text);

struct ServiceRef {
  std::string host, project, service;
  bool operator==(const ServiceRef&) const = default;
};

struct ClusterFile {
  std::string text;
  std::string name;
  std::vector<ServiceRef> members;
  std::vector<ServiceRef> companions;
  std::vector<std::string> images;  // that the file names
  int port = 0;                     // of `endpoints: {via: agents}`; 0 if it names none
  std::string username;
  std::string password_file;
  std::string client_certificate, client_key;
  bool uses_agents = false;  // as its endpoints
  bool has_repository = false;
  bool is_service = false;
  // Written by Drover and not edited since, so it may be replaced.
  bool is_generated = false;

  static StatusOr<ClusterFile> Parse(const std::string& text, const std::string& file_name);

  bool HasMemberIn(const std::set<std::string>& projects) const;
  bool SharesMemberWith(const ClusterFile& other) const;

  // A copy with the `members` and `endpoints` of `found`. Other lines stay as they are, unless the
  // file is not written with one key per line.
  StatusOr<ClusterFile> WithNodesOf(const ClusterFile& found) const;

  // A copy whose text is written again, without its comments.
  StatusOr<ClusterFile> AsGenerated(const std::string& new_name) const;
  // These keep the other lines as WithNodesOf does, and a generated file stays one.
  StatusOr<ClusterFile> WithLogin(const std::string& user, const std::string& password_path) const;
  // An empty `certificate` removes it.
  StatusOr<ClusterFile> WithAdminCertificate(const std::string& certificate,
                                             const std::string& key) const;
  StatusOr<ClusterFile> WithMembers(const std::vector<ServiceRef>& more) const;
  // Removes them from `members` and from `companions`.
  StatusOr<ClusterFile> WithoutServices(const std::vector<ServiceRef>& gone) const;
  // Names the local agent as the host of every service. Fails if the file names several hosts.
  StatusOr<ClusterFile> OnLocalHost() const;
};

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_CLUSTER_FILE_H_
