#include "controller/cli/watch/hops_watch.h"

#include <optional>
#include <utility>

#include "controller/cli/render/campaign.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/following.h"

namespace drover::cli {
namespace {

// Waits for the rollout that comes next.
class NextHop {
 public:
  NextHop(Session& session, CampaignStub& stub, std::string id, std::string before)
      : session_(session),
        before_(std::move(before)),
        stream_(session, [&stub, id = std::move(id)](grpc::ClientContext* context) {
          v1::WatchCampaignRequest request;
          request.set_id(id);
          return stub.WatchCampaign(context, request);
        }) {}

  // Nothing: rollout() has begun. Else there is none to wait for.
  std::optional<Exit> Await() {
    const FollowEnd end =
        stream_.Run([this](v1::WatchCampaignResponse& message) { return Take(message); });
    if (end == FollowEnd::kFailed) return session_.Fail(stream_.status());
    if (end != FollowEnd::kOver) return Exit::kWatchEnded;
    if (HasBegun()) return std::nullopt;
    return ExitOf(campaign_);
  }

  const std::string& rollout() const { return cluster_.rollout_id(); }
  uint32_t finished_hops() const { return cluster_.hops(); }

 private:
  // While it is planned or starts, the id may be that of a rollout which never comes to be.
  bool HasBegun() const {
    return !rollout().empty() && rollout() != before_ &&
           cluster_.standing() != v1::CLUSTER_STANDING_PLANNING &&
           cluster_.standing() != v1::CLUSTER_STANDING_STARTING &&
           cluster_.standing() != v1::CLUSTER_STANDING_BUSY &&
           cluster_.standing() != v1::CLUSTER_STANDING_BLOCKED;
  }

  bool Take(v1::WatchCampaignResponse& message) {
    campaign_.Swap(message.mutable_campaign());
    if (campaign_.clusters_size() > 0) cluster_ = campaign_.clusters(0);
    if (HasBegun()) return true;
    TellReason();
    return !GoesOn(campaign_.state());
  }

  // "runs 2.19.4 after hop 1", or why the next hop cannot begin yet.
  void TellReason() {
    if (cluster_.reason().empty() || cluster_.reason() == told_) return;
    told_ = cluster_.reason();
    session_.Say(cluster_.name() + ": " + Sanitize(told_));
  }

  Session& session_;
  const std::string before_;
  v1::Campaign campaign_;
  v1::CampaignCluster cluster_;
  std::string told_;
  Following<v1::WatchCampaignResponse> stream_;
};

// The exit codes of a refusal say that nothing was changed.
Exit AfterHops(Exit exit, uint32_t finished) {
  const bool refused =
      exit == Exit::kRefused || exit == Exit::kStale || exit == Exit::kHostsUnreachable;
  return refused && finished > 0 ? Exit::kPartlyUpgraded : exit;
}

}  // namespace

Exit WatchHops(Session& session, CampaignStub& stub, const WatchOptions& options) {
  const std::string look = "drover rollout watch " + options.id;
  std::string before;
  while (true) {
    NextHop next(session, stub, options.id, before);
    if (const std::optional<Exit> end = next.Await()) {
      if (*end == Exit::kWatchEnded) session.Say("the upgrade continues; follow it with: " + look);
      return AfterHops(*end, next.finished_hops());
    }
    if (!before.empty()) session.Say("\nthe next hop:");
    before = next.rollout();
    WatchOptions hop = options;
    hop.id = before;
    hop.since = 0;
    const Exit exit = Watch(session, hop);
    if (exit == Exit::kOk) continue;
    if (exit == Exit::kPaused || exit == Exit::kWatchEnded) {
      session.Say("the next hop starts automatically after this one; follow all hops with: " +
                  look);
    }
    return AfterHops(exit, next.finished_hops());
  }
}

}  // namespace drover::cli
