// Rollouts and campaigns in words; what the controller says of them is passed on as it is.
#ifndef DROVER_WEB_NOTIFY_WORDS_H_
#define DROVER_WEB_NOTIFY_WORDS_H_

#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/rpc/proto_time.h"
#include "drover/control/v1/attention.pb.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/notify/notice.h"

namespace drover::web::notify {

// The notice that a rollout is for in its present state; "rollout.runs" where it does something by
// itself.
Notice NoticeOf(const drover::control::v1::Rollout& rollout, Time now);
Notice NoticeOf(const drover::control::v1::Campaign& campaign, Time now);

Notice NoticeOf(const drover::control::v1::AttentionItem& item, Time now);

// Says that `problem` is over, to the targets that know of it.
Notice ResolutionOf(const Notice& problem, Time now);

// Of the node that failed, if any.
std::vector<std::string> LogLinesOf(const drover::control::v1::Rollout& rollout);

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_WORDS_H_
