#include "controller/cli/watch/watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/printed_commands.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/local/access_change.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/rollout.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/short/step_log.h"
#include "controller/cli/render/short/wait_log.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/watch/following.h"
#include "controller/cli/watch/watch_output.h"

namespace drover::cli {
namespace {

class RolloutWatch {
 public:
  RolloutWatch(Session& session, const WatchOptions& options)
      : session_(session),
        options_(options),
        is_short_(!session.options().verbose),
        output_(session, options.since, [this](const View& view) { return Render(view); }),
        stream_(session, [this](grpc::ClientContext* context) { return Open(context); }) {
    if (!is_short_) return;
    output_.DescribeEvents([this](const v1::Event& event) {
      Append(unsaid_, steps_.Describe(event, rollout_, session_.OutView()));
      // Of the time before this command, only the notes on the present step still hold.
      const bool begins_step = event.kind() == "member.step" || event.kind() == "rollout.state";
      if (begins_step && event.sequence() <= options_.attached_at) unsaid_.clear();
      if (event.sequence() < options_.attached_at) return Lines();
      Lines lines = std::exchange(unsaid_, {});
      if (event.kind() == "cluster.error") Append(lines, DescribeLostAccess());
      waits_.Remember(lines);
      return lines;
    });
  }

  Exit Run() {
    const FollowEnd end = output_.Follow(stream_, [this](v1::WatchRolloutResponse& message) {
      // The error may be older than this command.
      const bool may_have_error =
          rollout_.id().empty() ||
          std::ranges::count(message.events(), "cluster.error", &v1::Event::kind) > 0;
      const bool is_over = Take(message);
      login_is_refused_ = !is_over && may_have_error && local::RefusesLogin(session_, rollout_);
      has_stopped_ = is_over && !HasReachedTarget(rollout_) && !rollout_.has_reverted_by();
      if (has_stopped_) cluster_ = FetchClusterNow(session_, rollout_.cluster());
      return is_over || login_is_refused_;
    });
    if (end != FollowEnd::kOver)
      return output_.Leave(end, stream_.status(), "rollout", options_.id);
    if (rollout_.has_reverted_by()) return FollowRevert();
    if (login_is_refused_) return LogInAgain();
    if (options_.with_login && local::CanSupplyLogin(session_, rollout_)) return LogInFirst();
    if (HasReachedTarget(rollout_)) local::FollowSecurityChange(session_, rollout_);
    return Finish();
  }

 private:
  // The rollout waits for the cluster, and only the owner can let it in again. Is said once.
  Lines DescribeLostAccess() {
    if (has_named_lost_access_ || !session_.OutView().in_fleet) return {};
    const std::optional<v1::Cluster> cluster = FetchClusterNow(session_, rollout_.cluster());
    const Lines cure = RenderLostAccess(cluster.value_or(v1::Cluster()), 4, session_.OutView());
    if (cure.empty()) return {};
    has_named_lost_access_ = true;
    Lines lines;
    AppendWrapped(lines, cluster->problem_cause(), 4, Tone::kWarn, session_.OutView());
    Append(lines, cure);
    return lines;
  }

  // A script gets the rollback, which has failed, although its revert ends as ROLLED_BACK.
  Exit FollowRevert() {
    if (PrintsResult()) session_.Show(rollout_, {});
    WatchOptions revert = options_;
    revert.id = rollout_.reverted_by();
    revert.since = revert.attached_at = 0;
    revert.prints_result = false;
    return Watch(session_, revert);
  }

  bool PrintsResult() const {
    const Format format = session_.options().format;
    return options_.prints_result && (format == Format::kJson || format == Format::kYaml);
  }

  Exit LogInFirst() {
    session_.Say(
        "The new container has security, so Drover needs a login before it stops the node.");
    const Status supplied = local::SupplyLogin(session_);
    return supplied.ok() ? options_.with_login() : session_.Fail(supplied);
  }

  // Nothing could verify it before the node had security, or the users of its backup.
  Exit LogInAgain() {
    session_.Say(rollout_.changes_security()
                     ? "OpenSearch runs with security now, but refuses that login."
                     : "OpenSearch has the users of the backup again, so Drover needs the password "
                       "from before it.",
                 Tone::kWarn);
    if (const Status supplied = local::SupplyLogin(session_); !supplied.ok()) {
      const Exit exit = session_.Fail(supplied);
      session_.Say("To finish: drover rollout watch " + options_.id +
                   " --user USER --password-file FILE");
      return exit;
    }
    WatchOptions rest = options_;
    rest.since = output_.since();
    return Watch(session_, rest);
  }

  Lines RenderHealth(const View& view) const {
    if (!has_stopped_) return {};
    return RenderWhetherUp(rollout_.cluster(), cluster_ ? &*cluster_ : nullptr, view);
  }

  Lines RenderStep(const v1::Rollout& rollout, const View& view) const {
    if (!options_.through_pauses || rollout.state() != v1::ROLLOUT_STATE_PAUSED)
      return RenderRunningStep(rollout, view);
    Lines paused;
    AppendWrapped(paused, "Paused: " + rollout.reason(), 2, Tone::kWarn, view);
    return paused;
  }

  Lines Render(const View& view) {
    if (rollout_.id().empty()) return {};
    if (is_short_ && output_.has_screen()) return RenderStep(rollout_, view);
    if (is_short_) {
      Lines step = RenderStep(waits_.Shorten(rollout_, view), view);
      waits_.Remember(step);
      return step;
    }
    Lines out = RenderHealth(view);
    Append(out, RenderRollout(rollout_, view));
    return out;
  }

  std::unique_ptr<grpc::ClientReaderInterface<v1::WatchRolloutResponse>> Open(
      grpc::ClientContext* context) {
    v1::WatchRolloutRequest request;
    request.set_id(options_.id);
    request.set_since_sequence(output_.since());
    return session_.connection().rollouts().WatchRollout(context, request);
  }

  bool Take(v1::WatchRolloutResponse& message) {
    if (message.has_rollout()) rollout_.Swap(message.mutable_rollout());
    if (!rollout_.id().empty() && !HasEnded(rollout_.state())) session_.NameByCluster(rollout_);
    output_.Take(message.events());
    if (HasEnded(rollout_.state())) return true;
    return !options_.through_pauses &&
           (rollout_.state() == v1::ROLLOUT_STATE_PAUSED || AwaitsStoppedCluster());
  }

  // A cleanup has no time limit, and only the owner can end this wait.
  bool AwaitsStoppedCluster() {
    constexpr Millis kLongestCleanup{120'000};
    if (rollout_.state() != v1::ROLLOUT_STATE_RESTORING || !rollout_.has_wait() ||
        rollout_.wait().has_until() ||
        session_.OutView().now - ToTime(rollout_.wait().since()) < kLongestCleanup)
      return false;
    const std::optional<v1::Cluster> cluster = FetchClusterNow(session_, rollout_.cluster());
    const std::string state = cluster ? cluster->verdict().state() : "";
    if (state == "down") next_step_ = "To start its nodes: " + printed::Repair(rollout_.cluster());
    if (state == "unknown") next_step_ = "For the next step: drover status " + rollout_.cluster();
    return !next_step_.empty();
  }

  // It ends with the repair that follows the move.
  std::optional<Millis> DowntimeOfMove() {
    auto& move = session_.move_downtime();
    if (!move) return std::nullopt;
    if (const auto end = RecoveredAt(rollout_); end && rollout_.repair())
      move->length = Span(move->began, *end);
    return move->length;
  }

  Exit Finish() {
    if (PrintsResult()) session_.Show(rollout_, {});
    const v1::Cluster* cluster = cluster_ ? &*cluster_ : nullptr;
    const View view = session_.ErrView();
    const bool awaits_cluster = !next_step_.empty();
    if (awaits_cluster)
      session_.Say("The cleanup continues when the cluster answers again. " + next_step_,
                   Tone::kWarn);
    // The command ends with a repair that fails, so the owner needs its next steps.
    if (awaits_cluster || (options_.is_preliminary && !(rollout_.repair() && has_stopped_))) {
      rollout_.clear_actions();
      rollout_.clear_next_commands();
      rollout_.clear_next_steps();
    }
    if (is_short_) {
      session_.SayLines({Line()});
      session_.SayLines(RenderShortEnding(
          rollout_, cluster, view.in_fleet ? "" : session_.local()->path, view, DowntimeOfMove()));
      return ExitOf(rollout_);
    }
    if (!output_.has_screen()) {
      Line head = StateBadge(rollout_);
      head.Add(" " + (rollout_.repair() ? "repair" : KindWord(rollout_.kind())) + " " +
               rollout_.id() + " · " + rollout_.cluster());
      session_.SayLines({head});
      session_.SayLines(RenderHealth(view));
      session_.SayLines(RenderEnding(rollout_, view));
    }
    return ExitOf(rollout_);
  }

  Session& session_;
  const WatchOptions options_;
  const bool is_short_;
  v1::Rollout rollout_;
  bool has_stopped_ = false;  // before its target
  bool login_is_refused_ = false;
  bool has_named_lost_access_ = false;
  std::optional<v1::Cluster> cluster_;  // as it was then
  std::string next_step_;  // if the watch has ended because the cleanup waits for the cluster
  StepLog steps_;
  Lines unsaid_;
  WaitLog waits_;
  WatchOutput output_;
  Following<v1::WatchRolloutResponse> stream_;
};

}  // namespace

Exit Watch(Session& session, const WatchOptions& options) {
  return RolloutWatch(session, options).Run();
}

}  // namespace drover::cli
