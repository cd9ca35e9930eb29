#include "controller/cli/host_add/report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/base/words.h"
#include "controller/cli/render/text.h"

namespace drover::cli::host_add {
namespace {

using PlanRows = std::vector<std::pair<std::string, std::string>>;  // label, text

constexpr int kPlanTextColumn = 14;

void AddPolicyRows(const Host& host, PlanRows& rows) {
  const local::Grants& grants = host.plan.grants;
  const bool extends = local::IsGenerated(host.facts.policy.value_or(""));
  rows.emplace_back(
      "Policy",
      (extends ? "extend " : "write ") + std::string(kPolicyPath) +
          (grants.project_roots.empty() ? ", to allow nothing" : ", to allow all operations with"));
  for (const std::string& root : grants.project_roots) rows.emplace_back("", "files in " + root);
  for (const std::string& image : grants.images) rows.emplace_back("", "images of " + image);
  for (const int port : grants.reach)
    rows.emplace_back("", "the controller's requests to container port " + std::to_string(port));
}

PlanRows RowsOfHost(const Host& host) {
  const HostFacts& facts = host.facts;
  const HostPlan& plan = host.plan;
  PlanRows rows;
  for (const auto& [name, directory] : facts.projects)
    rows.emplace_back(rows.empty() ? "Projects" : "", name + " in " + directory);
  if (rows.empty()) rows.emplace_back("Projects", "no Compose project has an OpenSearch container");
  if (!plan.policy.empty()) AddPolicyRows(host, rows);
  if (plan.writes_agent) {
    const std::string& old = facts.program.version;
    rows.emplace_back("Agent", (old.empty() ? "install " : "update " + old + " → ") +
                                   facts.offered_version + " as " + facts.program.path);
  }
  std::vector<std::string> service;
  if (!plan.unit.empty()) service.emplace_back(facts.unit.path.empty() ? "install" : "replace");
  if (plan.enables) service.emplace_back("enable");
  if (plan.starts) service.emplace_back(facts.unit.active ? "restart" : "start");
  if (!service.empty())
    rows.emplace_back("Service", ListInWords(service) + " drover-agent.service");
  if (plan.joins) {
    rows.emplace_back("Controller", host.controller_address.empty()
                                        ? "join; the connection is not checked until it runs"
                                        : "join at " + host.controller_address);
  }
  if (plan.Steps().empty()) rows.emplace_back("Changes", "none");
  for (const std::string& note : plan.notes) rows.emplace_back("Note", note);
  return rows;
}

void AppendParagraph(Lines& lines, const std::string& title, const PlanRows& rows,
                     const View& view) {
  AppendWrapped(lines, title, 0, Tone::kBold, view);
  for (auto [label, text] : rows) {
    const Tone tone = label == "Note" ? Tone::kWarn : Tone::kPlain;
    for (const std::string& part : Wrap(Sanitize(text), view.width - kPlanTextColumn))
      lines.push_back(
          Line("  " + std::exchange(label, ""), Tone::kDim).To(kPlanTextColumn).Add(part, tone));
  }
  lines.emplace_back();
}

const char* ChangeName(const ClusterResult& cluster) {
  if (cluster.change == ClusterChange::kNone) return "unchanged";
  return cluster.change == ClusterChange::kRegister ? "registered" : "updated";
}

}  // namespace

Lines RenderHostPlans(const std::deque<Host>& hosts, const std::optional<ControllerStart>& start,
                      const View& view) {
  struct Group {
    PlanRows rows;
    std::vector<std::string> names;
  };
  std::vector<Group> groups;
  for (const Host& host : hosts) {
    if (!host.status.ok()) continue;
    const PlanRows rows = RowsOfHost(host);
    auto group = std::ranges::find(groups, rows, &Group::rows);
    if (group == groups.end()) group = groups.insert(group, {rows, {}});
    const bool is_as_typed = NameInDestination(host.destination) == host.plan.name;
    group->names.push_back(host.plan.name + (is_as_typed ? "" : " (" + host.destination + ")"));
  }
  Lines lines;
  if (start && !groups.empty()) {
    PlanRows rows = {
        {"Controller", "create the user drover; enable and start drover-controller.service"}};
    if (!start->drop_in.empty()) {
      rows.emplace_back("Note",
                        "libcurl or OpenSSL 3 is missing, so it uses the archive's libraries, "
                        "which get no system updates");
    }
    AppendParagraph(lines, "This machine", rows, view);
  }
  for (const auto& [rows, names] : groups)
    AppendParagraph(lines, (names.size() > 1 ? "Hosts " : "Host ") + ListInWords(names), rows,
                    view);
  for (const Host& host : hosts) {
    if (!host.status.ok()) lines.push_back(RenderHostResult(host));
  }
  return lines;
}

Line RenderHostResult(const Host& host) {
  if (host.status.ok())
    return Line("  ✔ ", Tone::kGood).Add(Sanitize(host.plan.name) + " is connected");
  return Line("  ✘ ", Tone::kBad).Add(host.destination + ": " + Sanitize(Message(host.status)));
}

Lines RenderClusterResult(const ClusterResult& cluster, const local::Hints& hints,
                          const View& view) {
  Lines lines(1);
  if (!cluster.status.ok()) {
    AppendWrapped(lines, "error: " + Message(cluster.status), 0, Tone::kBad, view);
    if (cluster.change == ClusterChange::kNone) return lines;
  }
  AppendWrapped(lines,
                "Cluster " + cluster.name + " is " + ChangeName(cluster) + ", with " +
                    Count(cluster.nodes, "node") + "." +
                    (cluster.path.empty() ? "" : " Its file is " + cluster.path + "."),
                0, Tone::kBold, view);
  if (!cluster.password_file.empty())
    AppendWrapped(lines, "The controller keeps the password in " + cluster.password_file, 2,
                  Tone::kPlain, view);
  if (cluster.stored_certificate)
    AppendWrapped(lines, "The controller keeps the admin certificate and its key.", 2, Tone::kPlain,
                  view);
  for (const std::string& note : cluster.notes)
    AppendWrapped(lines, "Note: " + note, 2, Tone::kPlain, view);
  std::vector<std::string> missing;
  missing.reserve(cluster.missing.size());
  for (const auto& [node, address] : cluster.missing) missing.push_back(node + " at " + address);
  if (missing.empty()) {
    lines.emplace_back("  To see its newer versions:  " + hints.Rewrite("drover outdated ") +
                       ShellWord(Sanitize(cluster.name)));
  } else {
    AppendWrapped(
        lines,
        "Still missing: " + ListInWords(missing) +
            ". Before an upgrade, add the host of each; its policy must allow the project.",
        2, Tone::kWarn, view);
  }
  return lines;
}

std::string ReportJson(const std::deque<Host>& hosts, const std::vector<ClusterResult>& clusters) {
  nlohmann::json report = {{"hosts", nlohmann::json::array()},
                           {"clusters", nlohmann::json::array()}};
  for (const Host& host : hosts) {
    report["hosts"].push_back({{"destination", host.destination},
                               {"name", host.plan.name},
                               {"projects", host.facts.projects},
                               {"steps", host.plan.Steps()},
                               {"policy", host.plan.policy},
                               {"notes", host.plan.notes},
                               {"error", Message(host.status)}});
  }
  for (const ClusterResult& cluster : clusters) {
    report["clusters"].push_back({{"name", cluster.name},
                                  {"change", ChangeName(cluster)},
                                  {"file", cluster.path},
                                  {"missing_nodes", cluster.missing},
                                  {"notes", cluster.notes},
                                  {"error", Message(cluster.status)}});
  }
  return report.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace drover::cli::host_add
