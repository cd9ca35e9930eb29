#include "controller/cli/render/drain.h"

#include "common/base/words.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/text.h"
#include "controller/cli/rollout_type.h"

namespace drover::cli {

Line DrainBadge(const v1::Drain& drain) {
  switch (drain.state()) {
    case v1::DRAIN_STATE_DRAINED:
      return Line(drain.running().empty() ? "drained" : "drained, but nodes run", Tone::kWarn);
    case v1::DRAIN_STATE_ACTION:
      return Line("running " + Sanitize(drain.action()), Tone::kBusy);
    case v1::DRAIN_STATE_STARTING:
      return Line("undraining", Tone::kBusy);
    case v1::DRAIN_STATE_PAUSED:
      return Line("drain paused", Tone::kWarn);
    case v1::DRAIN_STATE_OVERDUE:
      return Line("drain overdue", Tone::kBad);
    default:
      return Line("draining", Tone::kBusy);
  }
}

std::string DescribeDrain(const v1::Drain& drain, const View& view) {
  std::string text = "holds " + Joined({drain.clusters().begin(), drain.clusters().end()}, ", ") +
                     " for " + drain.by();
  if (!drain.reason().empty()) text += " (" + drain.reason() + ")";
  if (!drain.campaign().empty()) text += ", campaign " + drain.campaign();
  if (drain.has_drained_at()) text += ", since " + Moment(drain.drained_at(), view.now);
  if (!drain.running().empty()) {
    text += "; started again without Drover: " +
            Joined({drain.running().begin(), drain.running().end()}, ", ");
  }
  if (!drain.detail().empty()) return Sanitize(text + "; " + drain.detail());
  if (drain.state() == v1::DRAIN_STATE_DRAINED) {
    text += "; expires " + Moment(drain.until(), view.now) + "; to end it: drover host undrain " +
            drain.host();
  }
  return Sanitize(text);
}

std::string KindOf(const v1::Rollout& rollout) {
  if (!rollout.has_drain()) return NounOf(TypeOf(rollout));
  const v1::Drain& drain = rollout.drain();
  return Sanitize((drain.action().empty() ? "drain" : drain.action()) + " of " + drain.host());
}

}  // namespace drover::cli
