#include "controller/cli/host_add/facts.h"

#include <elf.h>
#include <re2/re2.h>

#include <cstring>
#include <nlohmann/json.hpp>

namespace drover::cli::host_add {

HostFacts HostFacts::From(std::map<std::string, std::string> values) {
  HostFacts facts;
  facts.platform = values["platform"];
  facts.hostname = values["hostname"];
  facts.boot_id = values["boot"];
  facts.has_systemd = values.contains("systemd");
  facts.has_docker = values.contains("docker");
  facts.docker_is_snap = values["docker_root"].starts_with("/var/snap/docker/");
  facts.used_single_host_mode = values.contains("single_host");
  facts.enrollment.pending = values.contains("joining");
  facts.program = {values["program"], values["digest"], values["version"],
                   values.contains("packaged")};
  facts.unit.path = values["FragmentPath"];
  facts.unit.masked = values["LoadState"] == "masked";
  facts.unit.enabled = values["UnitFileState"] != "disabled" && !facts.unit.path.empty();
  facts.unit.active = values["ActiveState"] == "active";
  facts.unit.runs_program = values.contains("runs_program");
  facts.unit.customized = !facts.program.path.ends_with("/drover-agent") ||
                          RE2::PartialMatch(values["ExecStart"], "--policy|--state-dir") ||
                          RE2::PartialMatch(values["Environment"], "DROVER_AGENT_(POLICY|STATE)");
  return facts;
}

Status HostFacts::AddInspection(const std::string& json) {
  try {
    const nlohmann::json document = nlohmann::json::parse(json);
    const nlohmann::json& agent = document.at("agent");
    agent.at("version").get_to(offered_version);
    agent.at("host_id").get_to(enrollment.host_id);
    agent.at("host_name").get_to(enrollment.host_name);
    agent.at("controller").get_to(enrollment.controller);
    agent.at("ca_digest").get_to(enrollment.ca_digest);
    document.at("projects").get_to(projects);
    document.at("project_roots").get_to(needs.project_roots);
    document.at("images").get_to(needs.images);
    document.at("reach").get_to(needs.reach);
    if (document.contains("policy")) {
      document.at("policy").get_to(policy.emplace());
      document.at("denied").get_to(denied);
    }
    return OkStatus();
  } catch (const nlohmann::json::exception&) {
    return FailedPrecondition(
        "cannot read the agent's report: use drover and drover-agent of the same release");
  }
}

std::string PlatformOf(const std::string& program) {
  Elf64_Ehdr header{};
  if (program.size() < sizeof(header) || !program.starts_with(ELFMAG)) return "";
  std::memcpy(&header, program.data(), sizeof(header));
  if (header.e_machine == EM_X86_64) return "Linux x86_64";
  return header.e_machine == EM_AARCH64 ? "Linux aarch64" : "";
}

}  // namespace drover::cli::host_add
