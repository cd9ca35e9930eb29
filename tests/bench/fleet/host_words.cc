#include "tests/bench/fleet/host_words.h"

#include <map>

#include "common/base/protocol.h"
#include "common/crypto/crypto.h"
#include "common/rpc/proto_time.h"

namespace drover::bench {
namespace {

namespace pb = agent::v1;

constexpr char kProject[] = "search";
constexpr char kNode[] = "opensearch";
constexpr char kNodeImage[] = "opensearchproject/opensearch:2.17.1";
constexpr char kExporter[] = "exporter";
constexpr char kExporterImage[] = "prometheuscommunity/elasticsearch-exporter:v1.7.0";
constexpr uint64_t kGigabyte = 1'000'000'000;
constexpr uint32_t kNodePort = 9200;
constexpr uint32_t kExporterPort = 9114;
constexpr Time kStarted{Millis(1'780'000'000'000)};

pb::Project ProjectOf(const std::string& host) {
  pb::Project project;
  project.set_name(kProject);
  project.set_working_dir("/srv/search");
  pb::ProjectFile* const file = project.add_files();
  file->set_path("/srv/search/compose.yaml");
  file->set_sha256(crypto::Sha256Hex(host));
  *project.add_services() =
      RunningService(host, kProject, kExporter, kExporterImage, kExporterPort);
  *project.add_services() = RunningService(host, kProject, kNode, kNodeImage, kNodePort);
  return project;
}

// With the values of these variables.
pb::Project Inspected(const HostWords& host,
                      const google::protobuf::RepeatedPtrField<std::string>& keys) {
  const std::map<std::string, std::string> environment = {{"cluster.name", host.cluster},
                                                          {"node.name", host.name},
                                                          {"discovery.seed_hosts", host.seeds},
                                                          {"DISABLE_SECURITY_PLUGIN", "true"}};
  pb::Project project = ProjectOf(host.name);
  auto& told = *project.mutable_services(1)->mutable_environment();
  for (const std::string& key : keys) {
    const auto found = environment.find(key);
    if (found != environment.end()) told[key] = found->second;
  }
  return project;
}

}  // namespace

pb::Service RunningService(const std::string& host, const std::string& project,
                           const std::string& name, const std::string& image, uint32_t port) {
  pb::Service service;
  service.set_name(name);
  service.set_image(image);
  service.set_containers(1);
  service.mutable_comparison()->set_return_obstacle("the mock keeps no backups");
  service.mutable_stop_grace_period()->set_seconds(120);
  pb::Container* const container = service.mutable_container();
  container->set_id(crypto::Sha256Hex(host + name));
  container->set_name(project + "-" + name + "-1");
  container->set_image(image);
  container->set_image_id("sha256:" + crypto::Sha256Hex(image));
  container->set_state("running");
  container->set_health("healthy");
  container->set_hostname(name);
  container->set_restart_policy("unless-stopped");
  *container->mutable_started_at() = ToTimestamp(kStarted);
  pb::Mount* const data = container->add_mounts();
  data->set_type("volume");
  data->set_name(project + "_" + name);
  data->set_source("/var/lib/docker/volumes/" + data->name() + "/_data");
  data->set_destination("/usr/share/" + name + "/data");
  // On the host itself alone: whoever looks for clusters has nowhere to connect to.
  pb::PublishedPort* const published = container->add_ports();
  published->set_host_ip("127.0.0.1");
  published->set_host_port(port);
  published->set_container_port(port);
  return service;
}

pb::HostReport Machine(Time now) {
  pb::HostReport report;
  *report.mutable_host_time() = ToTimestamp(now);
  for (const char* path : {"/var/lib/docker", "/var/lib/drover-agent"}) {
    pb::Disk* const disk = report.add_disks();
    disk->set_path(path);
    disk->set_total_bytes(500 * kGigabyte);
    disk->set_free_bytes(200 * kGigabyte);
    disk->set_holds_copies(disk->path() == "/var/lib/drover-agent");
  }
  (*report.mutable_kernel_settings())["vm.max_map_count"] = "262144";
  report.set_memory_available_bytes(16 * kGigabyte);
  return report;
}

void SayEngineAndPolicy(pb::Hello* hello) {
  hello->set_protocol(kProtocol);
  hello->set_engine_version("27.5.1");
  pb::ComposeVersion* const compose = hello->add_compose_versions();
  compose->set_spelling("docker compose");
  compose->set_version("2.26.1");
  hello->add_policy_summary("project_roots: /srv");
  hello->add_policy_summary("images: opensearchproject/*");
  hello->add_policy_summary("verbs: all");
}

pb::HostReport HostWords::Report(Time now) const {
  pb::HostReport report = Machine(now);
  *report.add_projects() = ProjectOf(name);
  return report;
}

pb::Hello HostWords::Hello(uint64_t epoch, Time now) const {
  pb::Hello hello;
  hello.set_host_name(name);
  hello.set_agent_version("0.1.0");
  hello.set_boot_id(crypto::Sha256Hex(name).substr(0, 36));
  hello.set_highest_epoch(epoch);
  SayEngineAndPolicy(&hello);
  *hello.mutable_report() = Report(now);
  return hello;
}

pb::QueryResult HostWords::Answer(const pb::Query& query) const {
  pb::QueryResult result;
  result.set_query_id(query.query_id());
  if (query.has_inspect_project()) {
    *result.mutable_project() = Inspected(*this, query.inspect_project().environment_keys());
  } else if (query.has_find_processes()) {
    pb::FoundProcess* const process = result.mutable_found_processes()->add_processes();
    process->set_container_name(std::string(kProject) + "-" + kNode + "-1");
    process->set_project(kProject);
    process->set_service(kNode);
    *result.mutable_found_processes()->add_projects() =
        Inspected(*this, query.find_processes().environment_keys());
  } else if (query.has_tail_log()) {
    result.mutable_log_tail()->add_lines("[INFO ][o.o.n.Node] [" + name + "] started");
  } else {
    result.mutable_error()->set_code(pb::OPERATION_ERROR_CODE_UNSUPPORTED_VERB);
    result.mutable_error()->set_message("a played host does not do this");
  }
  return result;
}

}  // namespace drover::bench
