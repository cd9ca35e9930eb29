#include <algorithm>

#include "controller/store/convert/convert_campaign.h"
#include "controller/store/sql_store.h"

namespace drover::store {
namespace {

std::optional<int64_t> EndedAs(const campaign::Campaign& campaign) {
  if (!campaign::HasEnded(campaign.phase)) return std::nullopt;
  return store::ToProto(campaign.phase);
}

StatusOr<campaign::Campaign> ReadCampaign(const Use& row) {
  v1::CampaignState message;
  DROVER_RETURN_IF_ERROR(row.Parse(0, &message));
  DecodeErrors errors;
  campaign::Campaign campaign = store::FromProto(message, &errors);
  DROVER_RETURN_IF_ERROR(errors.status());
  return campaign;
}

StatusOr<std::vector<campaign::Campaign>> ReadCampaigns(Use* rows) {
  std::vector<campaign::Campaign> campaigns;
  while (rows->Next()) {
    DROVER_ASSIGN_OR_RETURN(campaign::Campaign campaign, ReadCampaign(*rows));
    campaigns.push_back(std::move(campaign));
  }
  return campaigns;
}

}  // namespace

SqlStore::CampaignStatements::CampaignStatements(Database& db)
    : find(db, "SELECT number FROM campaigns WHERE id = ?1"),
      add(db,
          "INSERT INTO campaigns (number, id, ended_as, state) "
          "VALUES ((SELECT coalesce(max(number), 0) + 1 FROM campaigns), ?1, ?2, ?3) RETURNING "
          "number"),
      set_state(db, "UPDATE campaigns SET ended_as = ?2, state = ?3 WHERE number = ?1"),
      load(db, "SELECT state FROM campaigns WHERE id = ?1"),
      unfinished(db, "SELECT state FROM campaigns WHERE ended_as IS NULL ORDER BY number"),
      list(db, "SELECT state FROM campaigns ORDER BY number DESC LIMIT ?1"),
      add_record(db,
                 "INSERT INTO records (sequence, at_ms, campaign, data) VALUES (?1, ?2, ?3, ?4)") {}

int64_t SqlStore::CampaignNumber(const std::string& id) {
  Use row(campaigns_.find, id);
  return row.Next() ? row.Int(0) : 0;
}

StatusOr<int64_t> SqlStore::WriteCampaign(const campaign::Campaign& campaign) {
  v1::CampaignState message;
  ToProto(campaign, &message);
  const std::string bytes = message.SerializeAsString();
  if (const int64_t number = CampaignNumber(campaign.id); number != 0) {
    Use(campaigns_.set_state, number, EndedAs(campaign), Blob{bytes}).Later();
    return number;
  }
  if (Use(rollouts_.find_plan, campaign.id).Next()) {
    return AlreadyExists("a plan has the id " + campaign.id + ": begin the campaign again");
  }
  return Use(campaigns_.add, campaign.id, EndedAs(campaign), Blob{bytes}).Single();
}

Status SqlStore::CommitCampaign(campaign::Campaign* next, Time at,
                                const std::vector<rollout::Record>& records,
                                std::vector<StoredRecord>* new_records) {
  if (next->id.empty()) return InvalidArgument("a campaign without an id cannot be stored");
  const std::lock_guard<std::mutex> lock(mutex_);
  const uint64_t sequence_before = next->sequence;
  if (!records.empty()) next->sequence = last_sequence_ + records.size();
  const Status status = database_->InTransaction([&]() -> Status {
    DROVER_ASSIGN_OR_RETURN(const int64_t number, WriteCampaign(*next));
    uint64_t sequence = last_sequence_;
    for (const rollout::Record& record : records) {
      WriteRecord(&campaigns_.add_record, ++sequence, at, number, record);
    }
    return OkStatus();
  });
  if (!status.ok()) {
    next->sequence = sequence_before;
    return status;
  }
  if (new_records != nullptr) new_records->clear();
  for (const rollout::Record& record : records) {
    ++last_sequence_;
    if (new_records == nullptr) continue;
    new_records->push_back({last_sequence_, at, RolloutId(next->id), ClusterOf(record), record});
  }
  return OkStatus();
}

StatusOr<campaign::Campaign> SqlStore::LoadCampaign(const std::string& id) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<campaign::Campaign> {
    Use row(campaigns_.load, id);
    if (row.Next()) return ReadCampaign(row);
    return NotFound("there is no campaign " + id + ": drover rollout ls names them");
  });
}

StatusOr<std::vector<campaign::Campaign>> SqlStore::LoadUnfinishedCampaigns() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&] {
    Use rows(campaigns_.unfinished);
    return ReadCampaigns(&rows);
  });
}

StatusOr<std::vector<campaign::Campaign>> SqlStore::ListCampaigns(size_t limit) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&] {
    Use rows(campaigns_.list, static_cast<int64_t>(std::min<size_t>(limit, INT32_MAX)));
    return ReadCampaigns(&rows);
  });
}

}  // namespace drover::store
