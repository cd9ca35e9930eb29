#include "controller/rollout/rollback/backup_retention.h"

#include <algorithm>
#include <ranges>

#include "controller/model/watermark.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

constexpr Millis kRetentionDay = std::chrono::hours(24);

// Agents and nodes measure a disk at different times.
bool IsSameDisk(const BackupDisk& a, const BackupDisk& b) {
  const auto is_near = [&a](uint64_t x, uint64_t y) {
    return std::max(x, y) - std::min(x, y) <= a.total_bytes / 100;
  };
  return a.host == b.host && is_near(a.total_bytes, b.total_bytes) &&
         is_near(a.free_bytes, b.free_bytes);
}

double UnsharedBytes(const StoredBackup& backup) {
  return static_cast<double>(backup.bytes - std::min(backup.bytes, backup.shared_bytes));
}

// Until the next daily run: twice its average so far, and at least that of indexes that are kept
// for a week.
double ExpectedGrowth(const StoredBackup& backup, Time now) {
  const auto days =
      static_cast<double>(std::max<int64_t>(1, (now - backup.created_at) / kRetentionDay));
  return std::min(
      static_cast<double>(backup.shared_bytes),
      std::max(2 * UnsharedBytes(backup) / days, static_cast<double>(backup.bytes) / 7));
}

std::string AgeInWords(Millis age) {
  if (age % kRetentionDay != Millis(0)) return FormatDuration(age);
  return age == kRetentionDay ? "a day" : std::to_string(age / kRetentionDay) + " days";
}

bool HasPlannedImage(const Plan& plan, std::string PlannedMember::*which,
                     const std::string& image) {
  return std::ranges::count(plan.members, image, which) +
             std::ranges::count(plan.companions, image, which) >
         0;
}

class RetentionPolicy {
 public:
  RetentionPolicy(const UpgradeHistory& history, const StoredBackups& stored,
                  const RetentionRules& rules)
      : history_(history), stored_(stored), rules_(rules), uuid_(stored.uuid) {
    for (const Rollout& one : history.rollouts()) {
      if (uuid_.empty()) uuid_ = one.plan->ClusterUuid();
      if (last_change_ == nullptr && one.plan->ChangesImages() && NewImageRan(one))
        last_change_ = &one;
    }
  }

  std::vector<BackupVerdict> Judge() {
    std::set<std::string> owners;
    for (const StoredBackup& backup : stored_.items) owners.insert(backup.rollout);
    if (rules_.backup_only) return JudgeRequested(owners);
    const auto by_count =
        history_.JudgeBackups(owners, rules_.keep == 0 ? UINT32_MAX : rules_.keep);
    for (const StoredBackup& backup : stored_.items)
      items_.push_back(ByCountAndAge(backup, by_count.at(backup.rollout)));
    std::vector<const Rollout*> order;
    for (const Rollout& one : std::views::reverse(history_.rollouts())) order.push_back(&one);
    // No rollback needs the backups that were taken on request.
    std::ranges::stable_partition(
        order, [](const Rollout* one) { return one->plan->request.backup_only; });
    for (const Rollout* oldest : order) {
      for (const Item& item : items_) {
        if (rules_.below_watermark && item.may_expire && item.backup->rollout == oldest->id.str())
          ExpireForSpace(item);
      }
    }
    std::vector<BackupVerdict> verdicts;
    for (const Item& item : items_) {
      const bool is_image = item.backup->type == StoredBackup::Type::kPulledImage;
      verdicts.push_back(is_image ? JudgeImage(item.backup->image) : item.verdict);
    }
    return verdicts;
  }

 private:
  struct Item {
    const StoredBackup* backup = nullptr;
    BackupVerdict verdict;
    bool may_expire = false;      // to free its disk
    bool is_last_resort = false;  // the cluster may need it now
  };

  // Only a backup after which the nodes have started again replaces an earlier one.
  [[nodiscard]] std::vector<BackupVerdict> JudgeRequested(
      const std::set<std::string>& owners) const {
    std::map<std::string, BackupVerdict> by_owner;
    std::map<std::string, uint32_t> newer;  // by cluster UUID
    for (const Rollout& one : history_.rollouts()) {
      if (!one.plan->request.backup_only || !HasEnded(one.phase) || !owners.contains(one.id.str()))
        continue;
      uint32_t& count = newer[one.plan->ClusterUuid()];
      if (rules_.keep > 0 && count >= rules_.keep) {
        by_owner[one.id.str()] = {true, "newer backups exist"};
      } else if (one.phase == Phase::kSucceeded) {
        ++count;
      } else if (stored_.serving && !IsOfLostCluster(one)) {
        by_owner[one.id.str()] = {true, "it was not completed"};
      }
    }
    std::vector<BackupVerdict> verdicts;
    verdicts.reserve(stored_.items.size());
    for (const StoredBackup& backup : stored_.items) verdicts.push_back(by_owner[backup.rollout]);
    return verdicts;
  }

  [[nodiscard]] bool IsSettled() const {
    return stored_.serving &&
           (last_change_ == nullptr || last_change_->phase == Phase::kSucceeded ||
            last_change_->phase == Phase::kRolledBack);
  }

  [[nodiscard]] Item ByCountAndAge(const StoredBackup& backup,
                                   const BackupVerdict& by_count) const {
    for (const Rollout& open : history_.rollouts()) {
      if (!HasEnded(open.phase) && MayNeedBackupOf(open, backup.rollout))
        return {&backup, {false, "rollout " + open.id.str() + " has not finished"}};
    }
    const Rollout* owner = history_.Find(backup.rollout);
    if (owner == nullptr || by_count.expired) return {&backup, by_count};
    if (IsOfLostCluster(*owner))
      return {&backup,
              {false, "it belongs to an earlier cluster, UUID " + owner->plan->ClusterUuid()}};
    const bool is_last_resort = !IsSettled() && !HasNewerBackup(*owner);
    if (!rules_.max_age || stored_.now - backup.created_at <= *rules_.max_age)
      return {&backup, by_count, true, is_last_resort};
    if (!is_last_resort)
      return {&backup, {true, "it is older than " + AgeInWords(*rules_.max_age)}};
    return {&backup,
            {false, stored_.serving ? "the last upgrade or rollback is incomplete"
                                    : "the cluster is not healthy"},
            true,
            true};
  }

  // A tier 3 rollback changes the UUID too, but takes the data along.
  [[nodiscard]] bool IsOfLostCluster(const Rollout& owner) const {
    std::set<std::string> ours = {"", uuid_};
    for (const Rollout& one : history_.rollouts()) {
      if (one.phase == Phase::kRolledBack && !one.new_uuid.empty() && ours.contains(one.new_uuid))
        ours.insert(one.plan->ClusterUuid());
    }
    return !ours.contains(owner.plan->ClusterUuid());
  }

  // Of an upgrade that began from another version, so not of one that only continued `owner`.
  [[nodiscard]] bool HasNewerBackup(const Rollout& owner) const {
    return std::ranges::any_of(history_.ChangesAfter(owner.id.str()), [&](const Rollout* later) {
      return HasRollback(*later) && later->plan->from_version != owner.plan->from_version &&
             std::ranges::count(stored_.items, later->id.str(), &StoredBackup::rollout) > 0;
    });
  }

  [[nodiscard]] bool NeedsSpace(const BackupDisk& disk, bool is_last_resort) const {
    const auto total = static_cast<double>(disk.total_bytes);
    auto free = static_cast<double>(disk.free_bytes);
    double growth = 0, removable = 0;
    for (const Item& item : items_) {
      if (std::ranges::none_of(item.backup->disks,
                               [&disk](const auto& one) { return IsSameDisk(disk, one); }))
        continue;
      if (item.verdict.expired) {
        free += UnsharedBytes(*item.backup);
      } else {
        growth += ExpectedGrowth(*item.backup, stored_.now);
        if (item.may_expire) removable += UnsharedBytes(*item.backup);
      }
    }
    if (is_last_resort) {
      const Watermark flood = ParseWatermark(stored_.flood_stage);
      return flood.IsReached(total, free) && !flood.IsReached(total, free + removable);
    }
    const Watermark high = ParseWatermark(stored_.high_watermark);
    const bool helps =
        removable + growth >= total / 100 || !high.IsReached(total, free + removable);
    return helps && high.IsReached(total, free - growth);
  }

  // The volume backups of a rollout can only be restored together.
  void ExpireForSpace(const Item& item) {
    const StoredBackup& backup = *item.backup;
    const auto disk = std::ranges::find_if(
        backup.disks, [&](const BackupDisk& one) { return NeedsSpace(one, item.is_last_resort); });
    if (disk == backup.disks.end()) return;
    const std::string reason = "a disk of " + disk->host + " is " +
                               std::to_string(100 - (100 * disk->free_bytes / disk->total_bytes)) +
                               "% full, and must stay below the high watermark (" +
                               stored_.high_watermark + ")";
    for (Item& other : items_) {
      if (other.backup->rollout == backup.rollout && other.backup->type == backup.type)
        other = {other.backup, {true, reason}};
    }
  }

  [[nodiscard]] BackupVerdict JudgeImage(const std::string& image) const {
    for (const Rollout& one : history_.rollouts()) {
      const std::string id = one.id.str();
      const bool is_old = HasPlannedImage(*one.plan, &PlannedMember::from_image, image);
      const bool is_new = HasPlannedImage(*one.plan, &PlannedMember::to_image, image);
      if (!HasEnded(one.phase) && (is_old || is_new || MayNeedBackupOf(one, "")))
        return {false, "rollout " + id + " has not finished"};
      if (is_new && &one == last_change_) return {false, "it is the cluster's current image"};
      if (is_new && &one == &history_.rollouts().front() && one.refused != Refused::kNone)
        return {false, "the next attempt needs it"};
      if (is_old && &one == last_change_ &&
          (one.plan->undo || one.plan->request.own_backup || !IsSettled()))
        return {false, "undoing rollout " + id + " needs it"};
      const auto is_kept = [&id](const Item& item) {
        return item.backup->rollout == id && !item.verdict.expired;
      };
      if (is_old && std::ranges::any_of(items_, is_kept))
        return {false, "the backup of rollout " + id + " needs it"};
    }
    if (!stored_.complete) return {false, "not all backups could be listed"};
    return {true, "no container or backup needs it"};
  }

  const UpgradeHistory& history_;
  const StoredBackups& stored_;
  const RetentionRules& rules_;
  std::string uuid_;
  const Rollout* last_change_ = nullptr;
  std::vector<Item> items_;
};

}  // namespace

// One that has returned can stay paused for months, and relies on no earlier rollout.
bool MayNeedBackupOf(const Rollout& open, const std::string& owner) {
  return !IsPausedAfterReturn(open) || open.plan->adopted || open.plan->mixed_versions ||
         open.id.str() == owner;
}

std::vector<BackupVerdict> UpgradeHistory::JudgeBackups(const StoredBackups& stored,
                                                        const RetentionRules& rules) const {
  return RetentionPolicy(*this, stored, rules).Judge();
}

}  // namespace drover::rollout
