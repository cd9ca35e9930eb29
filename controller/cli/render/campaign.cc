#include "controller/cli/render/campaign.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr int kBar = 10;
constexpr int kMostName = 32;
constexpr int kLeastSelector = 8;
constexpr int kLeastText = 16;
// Below so many columns what a cluster waits for is worth more than the version it comes from.
constexpr int kNarrow = 100;
// Beside the rows: what is above the table, its header, and what is said of the rest.
constexpr int kOtherLines = 7;

bool IsNarrow(const View& view) { return view.width > 0 && view.width < kNarrow; }

uint32_t CountOf(const v1::Campaign& campaign, const std::string& standing) {
  const auto found = campaign.counts().find(standing);
  return found == campaign.counts().end() ? 0 : found->second;
}

uint32_t CountAtTarget(const v1::Campaign& campaign) {
  return CountOf(campaign, "done") - campaign.held_back();
}

uint32_t Total(const v1::Campaign& campaign) {
  uint32_t total = 0;
  for (const auto& [standing, count] : campaign.counts()) total += count;
  return total;
}

std::string SelectionOf(const v1::Campaign& campaign) {
  if (!campaign.cluster().empty()) return Sanitize(campaign.cluster());
  return campaign.selector().empty() ? "all" : Sanitize(campaign.selector());
}

Line Head(const v1::Campaign& campaign, const View& view) {
  std::string rest;
  if (!campaign.to_version().empty()) rest += " → " + Sanitize(campaign.to_version());
  rest +=
      " · wave " + std::to_string(campaign.wave()) + " of " + std::to_string(campaign.waves_size());
  if (campaign.has_started_at()) {
    const Time end = campaign.has_ended_at() ? ToTime(campaign.ended_at()) : view.now;
    rest += " · " + FormatClock(Span(ToTime(campaign.started_at()), end));
  }
  const Line badge = CampaignBadge(campaign);
  const std::string kind =
      campaign.host_action().empty() ? KindWord(campaign.kind()) : Sanitize(campaign.host_action());
  Line line(kind + " " + Sanitize(campaign.id()), Tone::kBold);
  std::string chosen = SelectionOf(campaign);
  if (view.width > 0) {
    const int room = view.width - line.width() - 3 - DisplayWidth(rest) - 2 - badge.width();
    chosen = Truncate(chosen, std::max(room, kLeastSelector));
  }
  line.Add(" · " + chosen + rest);
  if (!line.Right(badge, view.width)) line.Add("  ").Add(badge);
  return line;
}

std::string Counts(const v1::Campaign& campaign) {
  std::string text =
      Count(Total(campaign), campaign.host_action().empty() ? "cluster" : "host") + ":";
  const char* separator = " ";
  const auto add = [&](uint32_t count, const std::string& what) {
    if (count == 0) return;
    text += separator + std::to_string(count) + " " + what;
    separator = " · ";
  };
  const bool some_patched = campaign.held_back() > 0 && campaign.to_version() == "patch";
  add(CountAtTarget(campaign), some_patched ? "patched" : "done");
  add(campaign.held_back(), "held back");
  add(CountOf(campaign, "rolling") + CountOf(campaign, "starting"), "rolling");
  add(CountOf(campaign, "failed"),
      "failed (" + std::to_string(campaign.most_failed()) + " allowed)");
  add(CountOf(campaign, "unreachable"),
      "unreachable (" + std::to_string(campaign.most_unreachable()) + " allowed)");
  add(CountOf(campaign, "blocked"), "blocked");
  add(CountOf(campaign, "asking"), "asking");
  add(CountOf(campaign, "left"), "skipped");
  add(CountOf(campaign, "busy"), "busy");
  add(CountOf(campaign, "waiting") + CountOf(campaign, "planning"), "waiting");
  return text;
}

// How long it still takes stands beside them, or below where there is no room.
void AppendCounts(Lines& lines, const v1::Campaign& campaign, const View& view) {
  const std::string counts = Counts(campaign);
  const std::string left = LeftWords(campaign.expected_left(), view);
  const std::string both = left.empty() ? counts : counts + " · " + left;
  const bool fits = view.width == 0 || DisplayWidth(both) <= view.width;
  AppendWrapped(lines, fits ? both : counts, 0, Tone::kPlain, view);
  if (!fits && !left.empty()) lines.emplace_back(left);
}

// "24 h": without minutes that are zero.
std::string SoakOf(const v1::CampaignWave& wave) {
  if (wave.soak().seconds() == 0) return "";
  const std::string text = Brief(ToMillis(wave.soak()));
  return text.ends_with(" 0 min") ? text.substr(0, text.size() - 6) : text;
}

// "11 min": the larger unit alone, as a row is read at a glance.
std::string Roughly(Millis span) {
  const std::string text = Brief(span);
  const size_t second = text.find(' ', text.find(' ') + 1);
  return text.substr(0, second);
}

std::string NoteOf(const v1::Campaign& campaign, int i, const View& view) {
  const v1::CampaignWave& wave = campaign.waves(i);
  const std::string soak = SoakOf(wave);
  const int present = static_cast<int>(campaign.wave()) - 1;
  if (wave.soak_state() == v1::SOAK_STATE_PASSED) return "soaked " + soak;
  if (wave.soak_state() == v1::SOAK_STATE_SKIPPED) return "soak skipped";
  if (wave.soak_state() == v1::SOAK_STATE_INCOMPLETE) return "soak not passed";
  if (i < present || HasEnded(campaign.state())) return "";
  if (i == present && campaign.state() == v1::CAMPAIGN_STATE_SOAKING) {
    const Millis left = Span(view.now, ToTime(campaign.soak_until()));
    return "soaking for " + soak + (left > Millis(0) ? ", " + Brief(left) + " left" : "");
  }
  std::string note = i > present ? "waits for wave " + std::to_string(i) : "";
  if (i > present && wave.ask()) note += " and an approval";
  if (!soak.empty()) note += (note.empty() ? "then " : ", then ") + soak + " of soak";
  return note;
}

Lines Waves(const v1::Campaign& campaign, const View& view) {
  Table table({"", "", "", "", ""});
  for (int i = 0; i < campaign.waves_size(); ++i) {
    const v1::CampaignWave& wave = campaign.waves(i);
    const uint32_t all = std::max(wave.clusters(), 1U);
    const uint32_t done = wave.at_target();
    const int full = static_cast<int>(done * static_cast<uint32_t>(kBar) / all);
    std::string bar;
    for (int cell = 0; cell < kBar; ++cell) bar += cell < full ? "█" : "░";
    table.Add({Line(std::to_string(i + 1)), Line(Truncate(Sanitize(wave.name()), 20)),
               Line(bar, Tone::kGood),
               Line(std::to_string(done) + "/" + std::to_string(wave.clusters())),
               Line(NoteOf(campaign, i, view), Tone::kDim)});
  }
  Lines lines = table.Render(1);
  lines.erase(lines.begin());  // no header
  return lines;
}

// What an approval would start. A live display has one line for it.
Lines WaveToApprove(const v1::Campaign& campaign, const View& view) {
  std::vector<std::string> names;
  for (const v1::CampaignCluster& cluster : campaign.clusters()) {
    if (cluster.wave() == campaign.wave() && cluster.standing() == v1::CLUSTER_STANDING_WAITING) {
      names.push_back(Sanitize(cluster.name()));
    }
  }
  if (!campaign.wave_awaits_approval() || names.empty()) return {};
  const std::string text =
      "wave " + std::to_string(campaign.wave()) + " waits for approval: " + Joined(names, ", ");
  if (view.height > 0 && view.width > 0) return {Line(Truncate(text, view.width))};
  Lines lines;
  AppendWrapped(lines, text, 0, Tone::kPlain, view);
  return lines;
}

// What needs a person comes first; 0: it is only counted.
int Rank(const v1::CampaignCluster& cluster) {
  switch (cluster.standing()) {
    case v1::CLUSTER_STANDING_FAILED:
      return 1;
    case v1::CLUSTER_STANDING_ASKING:
      return 2;
    case v1::CLUSTER_STANDING_ROLLING:
    case v1::CLUSTER_STANDING_STARTING:
      return 3;
    case v1::CLUSTER_STANDING_BUSY:
      return 4;
    case v1::CLUSTER_STANDING_UNREACHABLE:
      return 5;
    case v1::CLUSTER_STANDING_BLOCKED:
      return 6;
    case v1::CLUSTER_STANDING_LEFT:
      return cluster.reason().empty() ? 0 : 7;
    default:
      return cluster.held_back() ? 7 : 0;
  }
}

Line SignOf(const v1::CampaignCluster& cluster) {
  const int rank = Rank(cluster);
  if (rank == 1) return Line("✖ ", Tone::kBad);
  if (rank == 3 && cluster.paused()) return Line("‖ ", Tone::kWarn);
  if (rank == 3) return Line("◷ ", Tone::kBusy);
  return Line(rank == 4 ? "· " : "! ", Tone::kWarn);
}

std::vector<const v1::CampaignCluster*> Shown(const v1::Campaign& campaign) {
  std::vector<const v1::CampaignCluster*> rows;
  for (const v1::CampaignCluster& cluster : campaign.clusters()) {
    if (Rank(cluster) > 0) rows.push_back(&cluster);
  }
  std::stable_sort(rows.begin(), rows.end(), [](const auto* a, const auto* b) {
    return std::pair(Rank(*a), ToTime(a->since())) < std::pair(Rank(*b), ToTime(b->since()));
  });
  return rows;
}

std::string NowOf(const v1::CampaignCluster& cluster) {
  std::string text = cluster.reason().empty() ? cluster.now() : cluster.reason();
  if (cluster.held_back())
    text = cluster.lookup().held_back() + " is held back: " + cluster.lookup().reason();
  constexpr const char* kByRank[] = {
      "", "", "asking: ", "", "busy: ", "unreachable: ", "blocked: ", ""};
  text = kByRank[Rank(cluster)] + text;
  text = Sanitize(text);
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

// On one line with its cluster, whose name members' names often begin with.
std::string BesideName(const std::string& now, const std::string& cluster, int room) {
  if (room == 0) return now;
  const bool repeats = now.starts_with(cluster + "-");
  return Truncate(repeats ? "…" + now.substr(cluster.size()) : now, room);
}

// Columns for what a cluster waits for beside a name of so many; 0: no limit.
int RoomForText(int name, const View& view) {
  if (view.width == 0) return 0;
  // Sign, version, batch, since and the rollout's id, with the gaps between them.
  const int rest = 1 + 2 + name + 2 + (IsNarrow(view) ? 0 : 8 + 2) + 8 + 2 + 2 + 8 + 2 + 8;
  return std::max(view.width - rest, kLeastText);
}

// Where the screen has no end, what keeps a cluster is told in full.
bool IsToldBelow(const v1::CampaignCluster& cluster, const std::string& now, int room,
                 const View& view) {
  const int rank = Rank(cluster);
  return view.height == 0 && room > 0 && rank != 3 && DisplayWidth(now) > room;
}

std::string BatchOf(const v1::CampaignCluster& cluster) {
  if (cluster.batches() == 0) return "";
  return std::to_string(cluster.batch()) + " of " + std::to_string(cluster.batches());
}

Lines Rows(const std::vector<const v1::CampaignCluster*>& rows, bool of_hosts, const View& view) {
  int name = 7;
  for (const auto* row : rows) name = std::max(name, DisplayWidth(row->name()));
  name = std::min(name, kMostName);
  const int room = RoomForText(name, view);
  std::vector<std::string> headers = {"  CLUSTER", "FROM", "BATCH", "NOW", "SINCE", "ROLLOUT"};
  if (of_hosts) headers.front() = "  HOST";
  if (IsNarrow(view)) headers.erase(headers.begin() + 1);
  Table table(headers);
  std::vector<std::string> below = {""};  // the header's
  for (const auto* row : rows) {
    const std::string now = NowOf(*row);
    const bool told_below = IsToldBelow(*row, now, room, view);
    below.push_back(told_below ? now : "");
    std::vector<Line> cells = {
        SignOf(*row).Add(Truncate(Sanitize(row->name()), name)),
        Line(Sanitize(row->from_version())),
        Line(BatchOf(*row)),
        Line(told_below ? "" : BesideName(now, Sanitize(row->name()), room)),
        Line(row->has_since() ? Roughly(Span(ToTime(row->since()), view.now)) : ""),
        Line(Sanitize(row->rollout_id()), Tone::kDim)};
    if (IsNarrow(view)) cells.erase(cells.begin() + 1);
    table.Add(std::move(cells));
  }
  Lines lines;
  const Lines rendered = table.Render(1);
  for (size_t i = 0; i < rendered.size(); ++i) {
    lines.push_back(rendered[i]);
    if (!below[i].empty()) AppendWrapped(lines, below[i], 5, Tone::kPlain, view);
  }
  return lines;
}

}  // namespace

bool HasEnded(v1::CampaignState state) {
  return state == v1::CAMPAIGN_STATE_DONE || state == v1::CAMPAIGN_STATE_ABORTED;
}

bool GoesOn(v1::CampaignState state) {
  return !HasEnded(state) && state != v1::CAMPAIGN_STATE_STOPPED &&
         state != v1::CAMPAIGN_STATE_PAUSED && state != v1::CAMPAIGN_STATE_ASKING;
}

Line CampaignBadge(v1::CampaignState state) {
  const std::string word =
      v1::CampaignState_Name(state).substr(std::string("CAMPAIGN_STATE_").size());
  if (state == v1::CAMPAIGN_STATE_DONE) return Line("✔ " + word, Tone::kGood);
  if (state == v1::CAMPAIGN_STATE_ABORTED) return Line("■ " + word, Tone::kBad);
  return GoesOn(state) ? Line("◷ " + word, Tone::kBusy) : Line("‖ " + word, Tone::kWarn);
}

Line CampaignBadge(const v1::Campaign& campaign) {
  const bool incomplete =
      campaign.state() == v1::CAMPAIGN_STATE_DONE && CountAtTarget(campaign) < Total(campaign);
  return incomplete ? Line("! DONE", Tone::kWarn) : CampaignBadge(campaign.state());
}

Lines RenderCampaign(const v1::Campaign& campaign, const View& view) {
  Lines lines = {Head(campaign, view)};
  AppendCounts(lines, campaign, view);
  if (!campaign.reason().empty()) {
    AppendWrapped(lines, Sanitize(campaign.reason()), 0, Tone::kWarn, view);
  }
  lines.emplace_back();
  Append(lines, Waves(campaign, view));
  const Lines to_approve = WaveToApprove(campaign, view);
  Append(lines, to_approve);
  std::vector<const v1::CampaignCluster*> rows = Shown(campaign);
  const size_t all = rows.size();
  if (view.height > 0) {
    const int extra = (campaign.has_expected_left() ? 1 : 0) + (to_approve.empty() ? 0 : 1);
    const int left = view.height - kOtherLines - extra - campaign.waves_size();
    rows.resize(std::min(all, static_cast<size_t>(std::max(left, 1))));
  }
  if (!rows.empty()) {
    lines.emplace_back();
    Append(lines, Rows(rows, !campaign.host_action().empty(), view));
  }
  if (rows.size() < all) {
    lines.emplace_back("   and " + std::to_string(all - rows.size()) + " more", Tone::kDim);
  }
  if (!view.notice.empty()) lines.emplace_back(view.notice, Tone::kWarn);
  return lines;
}

std::string WaveWords(const v1::Campaign& campaign) {
  std::string text = Count(static_cast<size_t>(campaign.waves_size()), "wave") + ":";
  for (int i = 0; i < campaign.waves_size(); ++i) {
    text += (i == 0 ? " " : ", then ") + std::to_string(campaign.waves(i).clusters());
    const std::string soak = SoakOf(campaign.waves(i));
    if (!soak.empty()) text += " and " + soak + " of soak";
  }
  if (campaign.canaries().empty()) return text;
  return text + (campaign.canaries_size() == 1 ? "\ncanary: " : "\ncanaries: ") +
         Sanitize(Joined({campaign.canaries().begin(), campaign.canaries().end()}, ", "));
}

Lines RenderCampaigns(const v1::ListCampaignsResponse& response, const View& view) {
  Table table({"CAMPAIGN", "CLUSTERS", "TO", "DONE", "STATE", "STARTED", "LEFT"});
  for (const v1::Campaign& campaign : response.campaigns()) {
    const std::string chosen = SelectionOf(campaign);
    table.Add(
        {Line(Sanitize(campaign.id())), Line(chosen),
         Line(!campaign.host_action().empty() ? Sanitize(campaign.host_action())
              : campaign.from_files()         ? "files"
              : campaign.to_version().empty() ? "restart"
                                              : Sanitize(campaign.to_version())),
         Line(std::to_string(CountAtTarget(campaign)) + " of " + std::to_string(Total(campaign))),
         CampaignBadge(campaign), Line(Ago(campaign.started_at(), view.now)),
         Line(LeftWords(campaign.expected_left(), view))});
  }
  return table.Render();
}

Exit ExitOf(const v1::Campaign& campaign) {
  if (campaign.state() == v1::CAMPAIGN_STATE_ABORTED) return Exit::kAborted;
  if (!HasEnded(campaign.state())) {
    return GoesOn(campaign.state()) ? Exit::kWatchEnded : Exit::kPaused;
  }
  if (CountOf(campaign, "failed") > 0) return Exit::kFailed;
  for (const v1::CampaignCluster& cluster : campaign.clusters()) {
    const bool refused = cluster.standing() == v1::CLUSTER_STANDING_BLOCKED ||
                         cluster.standing() == v1::CLUSTER_STANDING_UNREACHABLE;
    if (refused && cluster.hops() > 0) return Exit::kPartlyUpgraded;
  }
  if (CountOf(campaign, "unreachable") > 0) return Exit::kHostsUnreachable;
  return CountOf(campaign, "blocked") > 0 ? Exit::kRefused : Exit::kOk;
}

}  // namespace drover::cli
