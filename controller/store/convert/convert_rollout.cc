#include "controller/store/convert/convert_rollout.h"

#include <algorithm>
#include <array>

#include "controller/store/convert/codec.h"
#include "controller/store/convert/convert_plan.h"
#include "controller/store/convert/earlier_records.h"

namespace drover::store {
namespace codec {

template <>
inline constexpr auto kCases<rollout::Action> = [] {
  using enum v1::Outstanding::ActionCase;
  return std::array{kObserveWorld,
                    kStartOperation,
                    kCancelOperation,
                    kTakeSnapshot,
                    kDeleteSnapshot,
                    kPutSettings,
                    kClearArchived,
                    kFlush,
                    kRetryFailedShards,
                    kAddVotingExclusion,
                    kClearVotingExclusions,
                    kStopPolicies,
                    kStartPolicies,
                    kAwaitHealth,
                    kReadNodes,
                    kReadContainer,
                    kReadLog,
                    kSetTimer,
                    kRegisterRepository,
                    kRestoreSnapshot,
                    kRestoreMetadata,
                    kCopyWrites};
}();
template <>
inline constexpr auto kCases<rollout::Verb> = [] {
  using enum v1::StartOperation::VerbCase;
  return std::array{kPullImage,     kSetImage,         kRestoreFile,    kStopService,  kUpService,
                    kCopyVolume,    kRestoreVolume,    kSetAsideVolume, kRunHook,      kTrialStart,
                    kCompareVolume, kRestoreContainer, kAwaitAnswer,    kReleaseBackup};
}();

template <>
inline constexpr std::optional<rollout::VolumeChange> kIfUnset<rollout::VolumeChange> =
    rollout::VolumeChange::kNone;
template <>
inline constexpr std::optional<rollout::Backup> kIfUnset<rollout::Backup> =
    rollout::Backup::kSnapshot;
template <>
inline constexpr std::optional<rollout::Aftermath> kIfUnset<rollout::Aftermath> =
    rollout::Aftermath::kLook;

template <>
struct Special<rollout::Rules> {
  using Stored = v1::Rules;
  static void Loaded(const Stored& stored, rollout::Rules* rules) {
    if (stored.min_copies() <= 0) rules->min_copies = rollout::Rules().min_copies;
    if (stored.request_timeout_ms() <= 0) rules->request_timeout = rollout::Rules().request_timeout;
    if (stored.connect_timeout_ms() <= 0) rules->connect_timeout = rollout::Rules().connect_timeout;
  }
};

template <>
struct Special<rollout::Flush> {
  using Stored = v1::Flush;
  static void Loaded(const Stored& stored, rollout::Flush* flush) {
    flush->times = std::max(1, stored.times());
  }
};

template <>
struct Special<rollout::Wait> {
  using Stored = v1::Wait;
  static void Loaded(const Stored& stored, rollout::Wait* wait) {
    if (stored.has_condition()) return;
    wait->ends_when = ConditionFromText(stored.ends_when());
    wait->before = ConditionFromText(stored.before());
  }
};

template <>
struct Special<rollout::Outstanding> {
  using Stored = v1::Outstanding;
  static void Saved(const rollout::Outstanding& action, Stored* out) {
    out->set_member_plus_one(action.member + 1);
  }
  static void Loaded(const Stored& stored, rollout::Outstanding* action) {
    action->member = stored.member_plus_one() - 1;
  }
};

template <>
struct Special<rollout::MemberState> {
  using Stored = v1::MemberState;
  static void Saved(const rollout::MemberState& member, Stored* out) {
    for (size_t i = member.cells.size(); i > 0 && member.cells[i - 1] == rollout::CellTimes{};
         --i) {
      out->mutable_cells()->RemoveLast();
    }
    out->set_new_image_ran(member.NewImageRan());
    out->set_new_image_sure(member.node.new_image() == rollout::NewImage::kYes);
  }
  static void Loaded(const Stored& stored, rollout::MemberState* member) {
    if (stored.new_image_ran()) member->node.StartOrdered(true);
    if (stored.new_image_sure()) member->node.StartConfirmed();
  }
};

template <>
struct Special<rollout::Undo> {
  using Stored = v1::Undo;
  static void Loaded(const Stored& stored, rollout::Undo* undo) {
    using enum rollout::WritesGoal;
    if (!stored.keeps_writes()) return;
    undo->goal = !undo->start_uuid.empty() ? kKeepAll
                 : stored.has_writes()     ? kKeepMost
                                           : kKeepIfAny;
  }
};

template <>
struct Special<rollout::RetainedWrites> {
  using Stored = v1::RetainedWrites;
  static void Loaded(const Stored& stored, rollout::RetainedWrites* writes) {
    if (stored.state() != 0 || stored.closing() != 0 || stored.needs_open_copy())
      MapEarlierWrites(stored, writes);
  }
};

template <>
struct Special<rollout::Rollout> {
  using Stored = v1::RolloutState;
  static void Saved(const rollout::Rollout&, Stored* out) { out->set_typed_holds(true); }
  static void Loaded(const Stored& stored, rollout::Rollout* rollout) {
    if (!stored.typed_holds()) rollout->holds = HoldsFromReason(*rollout, stored.pause_asked());
  }
};

}  // namespace codec

void ToProto(const rollout::Plan& plan, v1::Plan* out) { codec::Save(plan, out); }
rollout::Plan FromProto(const v1::Plan& stored, DecodeErrors* errors) {
  return codec::Loaded<rollout::Plan>(stored, errors);
}

void ToProto(const rollout::PlanRequest& request, v1::PlanRequest* out) {
  codec::Save(request, out);
}
rollout::PlanRequest FromProto(const v1::PlanRequest& stored, DecodeErrors* errors) {
  return codec::Loaded<rollout::PlanRequest>(stored, errors);
}

void ToProto(const rollout::CheckResult& check, v1::CheckResult* out) { codec::Save(check, out); }
rollout::CheckResult FromProto(const v1::CheckResult& stored, DecodeErrors* errors) {
  return codec::Loaded<rollout::CheckResult>(stored, errors);
}

void ToProto(const rollout::Rollout& rollout, v1::RolloutState* out) { codec::Save(rollout, out); }
rollout::Rollout FromProto(const v1::RolloutState& stored, DecodeErrors* errors) {
  return codec::Loaded<rollout::Rollout>(stored, errors);
}

void ToProto(const rollout::Inventory& inventory, v1::Inventory* out) {
  codec::Save(inventory, out);
}
rollout::Inventory FromProto(const v1::Inventory& stored) {
  DecodeErrors none;
  return codec::Loaded<rollout::Inventory>(stored, &none);
}

void ToProto(const rollout::Record& record, v1::Record* out) { codec::Save(record, out); }
rollout::Record FromProto(const v1::Record& stored) {
  DecodeErrors none;
  return codec::Loaded<rollout::Record>(stored, &none);
}

}  // namespace drover::store
