#include "controller/cli/render/listings.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/attention.h"
#include "controller/cli/render/drain.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"

namespace drover::cli {
namespace {

// "key       value": one attribute of a thing shown alone.
void AppendField(Lines& out, const std::string& key, const std::string& value) {
  if (value.empty()) return;
  out.push_back(Line(PadRight(key, 12), Tone::kDim).Add(Sanitize(value)));
}

Line HostState(const v1::Host& host, Time now) {
  if (host.revoked()) return Line("revoked", Tone::kBad);
  Line line = host.connected() ? Line("connected", Tone::kGood) : Line("lost", Tone::kBad);
  if (now < ToTime(host.awaited_until())) line = Line("awaited", Tone::kDim);
  if (host.has_protocol_mismatch()) line.Add(", needs update", Tone::kWarn);
  if (host.cordoned()) line.Add(", cordoned", Tone::kWarn);
  if (host.has_drain()) line.Add(", ").Add(DrainBadge(host.drain()));
  return line;
}

std::string Disk(const v1::Host& host) {
  if (host.disk_total_bytes() == 0) return "";
  return FormatBytes(host.disk_free_bytes()) + " free of " + FormatBytes(host.disk_total_bytes());
}

std::string Compose(const v1::Host& host) {
  return Joined({host.compose_versions().begin(), host.compose_versions().end()}, ", ");
}

Lines Projects(const v1::Host& host, const View& view) {
  Table table({"PROJECT", "SERVICE", "IMAGE", "CONTAINER", "HEALTH", "RESTARTS"});
  Lines errors;
  for (const v1::HostProject& project : host.projects()) {
    if (!project.error().empty()) {
      errors.push_back(Line(
          "project " + Sanitize(project.name()) + ": " + Sanitize(project.error()), Tone::kBad));
    }
    for (const v1::HostService& service : project.services()) {
      const std::string& state = service.container_state();
      table.Add({Line(Sanitize(project.name())), Line(Sanitize(service.name())),
                 Line(Sanitize(service.image())),
                 Line(state.empty() ? "-" : Sanitize(state),
                      state == "running" ? Tone::kGood : Tone::kWarn),
                 Line(service.health().empty() ? "-" : Sanitize(service.health())),
                 Line(std::to_string(service.restart_count()))});
    }
  }
  Lines out = table.Fit(view, {"HEALTH", "RESTARTS"});
  Append(out, errors);
  return out;
}

// The cluster's own count: "3", or "2/3" if nodes are missing.
std::string NodeCount(const v1::Cluster& cluster) {
  const std::string listed = std::to_string(cluster.members_size());
  if (cluster.nodes().empty()) return cluster.problem().empty() ? listed : "?/" + listed;
  return std::to_string(cluster.nodes_size()) +
         (cluster.nodes_size() < cluster.members_size() ? "/" + listed : "");
}

Line MemberStateLine(const v1::ClusterMember& member) {
  if (const v1::NodeHealth& health = member.health();
      member.has_health() && health.verdict() != "serving" &&
      (health.verdict() != "unknown" || member.problem().empty()))
    return Line(Sanitize(health.text()), ToneOfVerdict(health.verdict()));
  if (!member.problem().empty()) return Line(Sanitize(member.problem()), Tone::kBad);
  return member.elected_manager() ? Line("elected manager") : Line();
}

}  // namespace

Lines RenderHowToBegin(const std::string& what, const View& view) {
  return {
      Line(what + "; start with: drover " + (view.in_fleet ? "host add USER@HOST" : "status ."))};
}

Lines RenderProtocolMismatches(const google::protobuf::RepeatedPtrField<v1::Host>& hosts,
                               const View& view) {
  constexpr size_t kMostHosts = 5;
  Lines out;
  size_t count = 0;
  for (const v1::Host& host : hosts) {
    if (host.has_protocol_mismatch() && ++count <= kMostHosts)
      AppendWrapped(out, Sanitize(host.protocol_mismatch()), 0, Tone::kWarn, view);
  }
  if (count > kMostHosts)
    out.emplace_back("and " + Count(count - kMostHosts, "more host"), Tone::kWarn);
  return out;
}

Lines RenderHosts(const google::protobuf::RepeatedPtrField<v1::Host>& hosts, const View& view,
                  bool with_revoked) {
  if (hosts.empty()) return RenderHowToBegin("no host has joined yet", view);
  Table table({"HOST", "STATE", "LAST SEEN", "AGENT", "ENGINE", "COMPOSE", "DISK", "PROJECTS"});
  Lines notes;
  size_t hidden = 0;
  for (const v1::Host& host : hosts) {
    if (host.revoked() && !with_revoked) {
      ++hidden;
      continue;
    }
    if (host.has_drain()) {
      AppendWrapped(notes, Sanitize(host.name()) + " " + DescribeDrain(host.drain(), view), 0,
                    Tone::kWarn, view);
    }
    if (!host.engine_error().empty()) {
      AppendWrapped(notes, Sanitize(host.name() + ": " + host.engine_error()), 0, Tone::kBad, view);
    }
    table.Add({Line(Sanitize(host.name()), Tone::kBold), HostState(host, view.now),
               Line(host.connected() ? "now" : Ago(host.last_seen(), view.now)),
               Line(Sanitize(host.agent_version())),
               host.engine_error().empty() ? Line(Sanitize(host.engine_version()))
                                           : Line("unreachable", Tone::kBad),
               Line(Sanitize(Compose(host))), Line(Disk(host)),
               Line(std::to_string(host.projects_size()))});
  }
  Lines out = table.Fit(view, {"COMPOSE", "DISK", "LAST SEEN", "AGENT"});
  Append(out, notes);
  Append(out, RenderProtocolMismatches(hosts, view));
  if (hidden > 0) {
    out.emplace_back(Count(hidden, "revoked host") + " not shown: drover host ls --all",
                     Tone::kDim);
  }
  return out;
}

Lines RenderHost(const v1::Host& host, const View& view) {
  Line head("host " + Sanitize(host.name()), Tone::kBold);
  head.Add("  ").Add(HostState(host, view.now));
  Lines out{head};
  AppendField(out, "id", host.id());
  if (host.has_drain()) AppendField(out, "drain", DescribeDrain(host.drain(), view));
  AppendField(out, "last seen", host.connected() ? "now" : Ago(host.last_seen(), view.now));
  if (host.connected()) AppendField(out, "connected", Ago(host.connected_since(), view.now));
  AppendField(out, "agent", host.agent_version());
  AppendField(out, "update", host.protocol_mismatch());
  AppendField(out, "engine", host.engine_version());
  if (!host.engine_error().empty()) {
    out.push_back(Line("engine      ", Tone::kDim).Add(Sanitize(host.engine_error()), Tone::kBad));
  }
  AppendField(out, "compose", Compose(host));
  AppendField(out, "disk", Disk(host));
  if (host.has_clock_offset()) {
    const Millis offset = ToMillis(host.clock_offset());
    AppendField(out, "clock",
                FormatDuration(offset < Millis(0) ? -offset : offset) +
                    (offset < Millis(0) ? " behind" : " ahead"));
  }
  if (host.has_certificate_ends()) {
    AppendField(out, "certificate",
                "until " + FormatTime(ToTime(host.certificate_ends())).substr(0, 10));
  }
  for (const std::string& line : host.policy_summary()) AppendField(out, "policy", line);
  const Lines projects = Projects(host, view);
  if (!projects.empty()) out.emplace_back();
  Append(out, projects);
  return out;
}

Lines RenderClusters(const google::protobuf::RepeatedPtrField<v1::Cluster>& clusters,
                     const View& view) {
  if (clusters.empty()) return RenderHowToBegin("no cluster is registered yet", view);
  const bool labelled = std::any_of(clusters.begin(), clusters.end(),
                                    [](const auto& cluster) { return !cluster.labels().empty(); });
  std::vector<std::string> headers = {"CLUSTER",    "VERSION", "HEALTH", "NODES",
                                      "REPOSITORY", "ROLLOUT", "PROBLEM"};
  if (labelled) headers.insert(headers.end() - 1, "LABELS");
  const bool patches = std::ranges::any_of(clusters, &v1::Cluster::has_newest_patch);
  if (patches) headers.insert(headers.begin() + 2, "PATCH");
  Table table(headers);
  for (const v1::Cluster& cluster : clusters) {
    std::vector<Line> row = {
        Line(Sanitize(cluster.name()), Tone::kBold),
        Line(cluster.version().empty() ? "-" : Sanitize(cluster.version())),
        HealthWord(cluster.health()),
        Line(NodeCount(cluster)),
        Line(Sanitize(cluster.repository())),
        Line(cluster.active_rollout().empty() ? "-" : Sanitize(cluster.active_rollout())),
        ClusterProblems(cluster).empty() && cluster.health() == "yellow"
            ? Line("replicas are unassigned", Tone::kDim)
            : Line(Sanitize(ClusterProblems(cluster)), Tone::kBad)};
    if (labelled) row.insert(row.end() - 1, Line(LabelWords(cluster.labels())));
    if (patches) {
      const std::string none = cluster.has_held_back_patch() ? "held back"
                               : cluster.has_newest_patch()  ? "-"
                                                             : "?";
      row.insert(row.begin() + 2,
                 Line(cluster.newest_patch().empty() ? none : Sanitize(cluster.newest_patch())));
    }
    table.Add(std::move(row));
  }
  return table.Fit(view, {"REPOSITORY", "NODES", "LABELS"});
}

Lines RenderCluster(const v1::Cluster& cluster, const View& view) {
  Line head("cluster " + Sanitize(cluster.name()), Tone::kBold);
  head.Add("  ").Add(HealthWord(cluster.health()));
  Lines out{head};
  if (cluster.has_verdict())
    AppendField(out, "health", cluster.name() + " " + cluster.verdict().text());
  AppendField(out, "version", cluster.version());
  if (!cluster.nodes().empty()) AppendField(out, "nodes", NodeCount(cluster));
  AppendField(out, "endpoints",
              Joined({cluster.endpoints().begin(), cluster.endpoints().end()}, ", "));
  AppendField(out, "labels", LabelWords(cluster.labels()));
  AppendField(out, "pinned to", cluster.stay());
  AppendField(out, "windows", Joined({cluster.windows().begin(), cluster.windows().end()}, "; "));
  AppendField(out, "repository", cluster.repository());
  AppendField(out, "applied", Ago(cluster.applied_at(), view.now));
  AppendField(out, "rollout", cluster.active_rollout());
  for (const std::string& drift : cluster.drift()) AppendField(out, "drift", drift);
  if (!cluster.problem().empty()) {
    out.push_back(Line("problem     ", Tone::kDim).Add(Sanitize(cluster.problem()), Tone::kBad));
  }
  Table table({"NODE", "ROLES", "HOST", "PROJECT/SERVICE", "VERSION", "IMAGE", ""});
  for (const v1::ClusterMember& member : cluster.members()) {
    const v1::MemberRef& ref = member.member();
    table.Add({Line(ref.name().empty() ? MemberName(ref) : Sanitize(ref.name()), Tone::kBold),
               Line(RoleWords(member.roles())), Line(Sanitize(ref.host())),
               Line(Sanitize(ref.project() + "/" + ref.service())),
               Line(Sanitize(member.version())), Line(Sanitize(member.image())),
               MemberStateLine(member)});
  }
  for (const std::string& name : cluster.unlisted_nodes()) {
    table.Add({Line(Sanitize(name), Tone::kBold), Line(), Line(), Line(), Line(), Line(),
               Line("is not listed in the cluster file", Tone::kWarn)});
  }
  if (!table.empty()) out.emplace_back();
  Append(out, table.Fit(view, {"IMAGE", "ROLES"}));
  return out;
}

Lines RenderIndexes(const google::protobuf::RepeatedPtrField<v1::Index>& indexes, const View&) {
  if (indexes.empty()) return {Line("no such index")};
  Table table({"INDEX", "CREATED BY", "STATE", "SHARDS", "DOCUMENTS", "SIZE"});
  for (const v1::Index& index : indexes) {
    std::string state = index.open() ? "open" : "closed";
    if (index.hidden()) state += ", hidden";
    const std::string documents = index.open() ? std::to_string(index.documents()) : "-";
    table.Add({Line(Sanitize(index.name()), Tone::kBold), Line(Sanitize(index.created_version())),
               Line(state),
               Line(std::to_string(index.shards()) + " × " + std::to_string(1 + index.replicas())),
               Line(index.statistics_unknown() ? "?" : documents),
               Line(index.statistics_unknown() ? "?" : FormatBytes(index.store_bytes()))});
  }
  return table.Render();
}

Lines RenderRollouts(const google::protobuf::RepeatedPtrField<v1::Rollout>& rollouts,
                     const View& view) {
  if (rollouts.empty()) {
    return {Line("no rollout yet; start with: drover plan NAME --to VERSION")};
  }
  Table table({"ROLLOUT", "KIND", "CLUSTER", "VERSIONS", "STATE", "BEGAN", "TOOK", "BY", "REASON"});
  for (const v1::Rollout& rollout : rollouts) {
    std::string took;
    if (rollout.has_started_at()) {
      const Time end = rollout.has_ended_at() ? ToTime(rollout.ended_at()) : view.now;
      took = FormatClock(Span(ToTime(rollout.started_at()), end));
    }
    const std::string reason = WithServiceNames({}, rollout.members()).rewrite(rollout.reason());
    table.Add({Line(Sanitize(rollout.id()), Tone::kBold), Line(KindOf(rollout)),
               Line(Sanitize(rollout.cluster())),
               Line(Versions(rollout.from_version(), rollout.to_version())), StateBadge(rollout),
               Line(Moment(rollout.started_at(), view.now)), Line(took),
               Line(Sanitize(rollout.started_by())), Line(Truncate(Sanitize(reason), 60))});
  }
  return table.Fit(view, {"BY", "KIND", "TOOK"});
}

Lines RenderSnapshots(const google::protobuf::RepeatedPtrField<v1::Snapshot>& snapshots,
                      const View& view) {
  if (snapshots.empty()) return {Line("no snapshot in this repository")};
  Table table({"SNAPSHOT", "STATE", "VERSION", "INDICES", "SHARDS", "BEGAN", "TOOK", "REPOSITORY"});
  for (const v1::Snapshot& snapshot : snapshots) {
    const Tone tone = snapshot.state() == "SUCCESS"       ? Tone::kGood
                      : snapshot.state() == "IN_PROGRESS" ? Tone::kBusy
                                                          : Tone::kBad;
    const Time end = snapshot.has_ended_at() ? ToTime(snapshot.ended_at()) : view.now;
    table.Add(
        {Line(Sanitize(snapshot.name()), Tone::kBold), Line(Sanitize(snapshot.state()), tone),
         Line(Sanitize(snapshot.version())), Line(std::to_string(snapshot.indices())),
         Line(std::to_string(snapshot.shards_done()) + "/" +
              std::to_string(snapshot.shards_total())),
         Line(Moment(snapshot.started_at(), view.now)),
         Line(snapshot.has_started_at() ? FormatDuration(Span(ToTime(snapshot.started_at()), end))
                                        : ""),
         Line(Sanitize(snapshot.repository()))});
  }
  return table.Fit(view);
}

std::string LeftoverWord(v1::LeftoverKind kind) {
  switch (kind) {
    case v1::LEFTOVER_KIND_COLD_COPY:
      return "volume backup";
    case v1::LEFTOVER_KIND_KEPT_VOLUME:
      return "retained data";
    case v1::LEFTOVER_KIND_SNAPSHOT:
      return "snapshot";
    case v1::LEFTOVER_KIND_IMAGE:
      return "image";
    case v1::LEFTOVER_KIND_REHEARSAL:
      return "rehearsal";
    default:
      return "?";
  }
}

Lines RenderLeftovers(const google::protobuf::RepeatedPtrField<v1::Leftover>& leftovers,
                      const View& view) {
  if (leftovers.empty()) return {Line("no retained backups or data")};
  Table table({"KIND", "CLUSTER", "WHERE", "NAME", "SIZE", "CREATED", "MADE BY"});
  for (const v1::Leftover& leftover : leftovers) {
    const std::string where =
        leftover.kind() == v1::LEFTOVER_KIND_SNAPSHOT
            ? "repository " + leftover.path()
            : leftover.host() + "/" + leftover.project() + "/" + leftover.service();
    table.Add(
        {Line(std::string(LeftoverWord(leftover.kind())) +
              (leftover.temporary() ? " (temporary)" : "") +
              (leftover.pulled()
                   ? " " + Sanitize(leftover.path().substr(leftover.path().rfind('/') + 1, 40))
                   : "")),
         Line(leftover.cluster().empty() ? "-" : Sanitize(leftover.cluster())),
         Line(Sanitize(where)), Line(Sanitize(leftover.name()), Tone::kBold),
         leftover.missing() ? Line("missing", Tone::kBad)
                            : Line(leftover.has_bytes() ? FormatBytes(leftover.bytes()) : "-"),
         Line(Ago(leftover.created_at(), view.now)),
         Line(leftover.rollout().empty() ? "-" : Sanitize(leftover.rollout()))});
  }
  return table.Render();
}

Lines RenderCounted(const google::protobuf::RepeatedPtrField<v1::CountedIndex>& indexes,
                    const View& /*view*/) {
  Table table({"INDEX", "RESTORED AS", "DOCUMENTS", "LIVE"});
  for (const v1::CountedIndex& index : indexes) {
    table.Add({Line(Sanitize(index.name()), Tone::kBold), Line(Sanitize(index.target())),
               Line(index.closed() ? "closed" : std::to_string(index.documents())),
               Line(index.has_live_documents() ? std::to_string(index.live_documents()) : "")});
  }
  return table.Render();
}

Lines RenderSnapshot(const v1::Snapshot& snapshot, const View& view) {
  google::protobuf::RepeatedPtrField<v1::Snapshot> one;
  *one.Add() = snapshot;
  Lines out = RenderSnapshots(one, view);
  for (const std::string& failure : snapshot.failures()) {
    AppendWrapped(out, "✖ " + failure, 0, Tone::kBad, view);
  }
  return out;
}

}  // namespace drover::cli
