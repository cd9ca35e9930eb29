#include "controller/fleet/host_table.h"

#include <set>
#include <utility>

#include "common/base/words.h"

namespace drover::fleet {

HostPlace HostTable::PlaceOf(const store::HostRecord& record) {
  return {record.name, record.revoked, record.enrolled_at, record.id};
}

HostTable::Target HostTable::ToTarget(const Entry& entry) {
  return {entry.record, entry.session, entry.status.view.clock_offset};
}

void HostTable::PutRecordLocked(const store::HostRecord& record) {
  const auto [found, is_new] = hosts_.try_emplace(record.id);
  Entry& entry = found->second;
  if (is_new) {
    entry.record.revoked = true;  // counted by what follows
    entry.status.view.id = record.id;
  }
  SetRecordLocked(entry, record);
  entry.status.view.name = record.name;
  entry.status.view.known = !record.revoked;
  entry.status.view.cordoned = record.cordoned;
  if (!entry.status.view.last_seen.has_value() && record.last_seen != Time{}) {
    entry.status.view.last_seen = record.last_seen;
  }
}

void HostTable::SetRecordLocked(Entry& entry, const store::HostRecord& record) {
  const HostPlace before = PlaceOf(entry.record);
  const HostPlace after = PlaceOf(record);
  if (before != after) {
    places_.erase(before);
    places_.emplace(after, &entry);
  }
  if (!entry.record.revoked) --enrolled_;
  if (!record.revoked) ++enrolled_;
  entry.record = record;
  entry.status.revoked = record.revoked;
  entry.status.enrolled_at = record.enrolled_at;
  entry.status.certificate_ends = record.certificate_ends;
}

HostTable::Entries::iterator HostTable::EraseLocked(Entries::iterator at) {
  const store::HostRecord& record = at->second.record;
  places_.erase(PlaceOf(record));
  if (!record.revoked) --enrolled_;
  return hosts_.erase(at);
}

StatusOr<std::vector<std::shared_ptr<Session>>> HostTable::Reload(Time now) {
  const std::lock_guard change(change_mutex_);
  DROVER_ASSIGN_OR_RETURN(const std::vector<store::HostRecord> records, store_.ListHosts());
  std::vector<std::shared_ptr<Session>> refused;
  std::set<HostId> kept;
  const std::lock_guard lock(mutex_);
  for (const store::HostRecord& record : records) {
    const bool is_new = !hosts_.contains(record.id);
    PutRecordLocked(record);
    if (is_new) hosts_.at(record.id).status.view.awaited_until = now + rollout::kReconnectGrace;
    kept.insert(record.id);
  }
  for (auto it = hosts_.begin(); it != hosts_.end();) {
    Entry& entry = it->second;
    const bool gone = !kept.contains(it->first);
    if (gone && !entry.record.revoked) {
      store::HostRecord record = entry.record;
      record.revoked = true;
      SetRecordLocked(entry, record);
    }
    const bool over = entry.record.revoked || entry.record.certificate_ends <= now;
    if (entry.session != nullptr && over) refused.push_back(entry.session);
    it = gone && entry.session == nullptr ? EraseLocked(it) : std::next(it);
  }
  return refused;
}

Status HostTable::Enroll(const std::string& secret_sha256, Time now,
                         const store::HostRecord& host) {
  const std::lock_guard change(change_mutex_);
  DROVER_RETURN_IF_ERROR(store_.Enroll(secret_sha256, now, host));
  const std::lock_guard lock(mutex_);
  PutRecordLocked(host);
  return OkStatus();
}

StatusOr<store::HostRecord> HostTable::Change(
    const HostId& id, const std::function<void(store::HostRecord&)>& change) {
  const std::lock_guard change_lock(change_mutex_);
  store::HostRecord record;
  {
    const std::lock_guard lock(mutex_);
    const auto found = hosts_.find(id);
    if (found == hosts_.end()) return NoSuchHostLocked(id.str());
    record = found->second.record;
  }
  const store::HostRecord before = record;
  change(record);
  if (record == before) return record;
  DROVER_RETURN_IF_ERROR(store_.UpdateHost(record));
  const std::lock_guard lock(mutex_);
  PutRecordLocked(record);
  return record;
}

Status HostTable::NoteSeen(const std::vector<HostId>& hosts, Time now, Millis grain) {
  // The store serves the rollouts too: no wait of theirs is longer than for some hundred hosts.
  constexpr size_t kAtOnce = 500;
  for (auto next = hosts.begin(); next != hosts.end();) {
    const std::lock_guard change(change_mutex_);
    std::vector<HostId> due;
    {
      const std::lock_guard lock(mutex_);
      for (; next != hosts.end() && due.size() < kAtOnce; ++next) {
        const auto found = hosts_.find(*next);
        const bool is_due = found != hosts_.end() && now - found->second.record.last_seen > grain;
        if (is_due) due.push_back(*next);
      }
    }
    if (due.empty()) continue;
    DROVER_RETURN_IF_ERROR(store_.SetLastSeen(due, now));
    const std::lock_guard lock(mutex_);
    for (const HostId& id : due) hosts_.at(id).record.last_seen = now;
  }
  return OkStatus();
}

Status HostTable::CheckAdmitted(const Entry* entry) {
  if (entry == nullptr) {
    return PermissionDenied(
        "the controller does not know this host's certificate; enroll the host with a token from "
        "`drover token create`");
  }
  if (entry->record.revoked) {
    return PermissionDenied("host " + entry->record.name +
                            " was revoked; re-enroll it with a token from `drover token create`");
  }
  return OkStatus();
}

StatusOr<store::HostRecord> HostTable::Admit(const HostId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(id);
  DROVER_RETURN_IF_ERROR(CheckAdmitted(found == hosts_.end() ? nullptr : &found->second));
  return found->second.record;
}

StatusOr<std::shared_ptr<Session>> HostTable::Attach(
    const std::shared_ptr<Session>& session, Time now,
    const std::function<void(rollout::HostView&)>& apply) {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(session->host());
  DROVER_RETURN_IF_ERROR(CheckAdmitted(found == hosts_.end() ? nullptr : &found->second));
  Entry& entry = found->second;
  apply(entry.status.view);
  entry.status.view.connected = true;
  entry.status.view.connected_since = now;
  entry.status.view.awaited_until = {};
  entry.status.view.last_seen = now;
  entry.status.address = session->address();
  return std::exchange(entry.session, session);
}

bool HostTable::Detach(const Session& session, Time now) {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(session.host());
  if (found == hosts_.end() || found->second.session.get() != &session) return false;
  found->second.session = nullptr;
  found->second.status.address.clear();
  found->second.status.view.connected = false;
  found->second.status.view.connected_since.reset();
  found->second.status.view.last_seen = now;
  return true;
}

bool HostTable::Update(const Session& session,
                       const std::function<void(rollout::HostView&)>& apply) {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(session.host());
  if (found == hosts_.end() || found->second.session.get() != &session) return false;
  apply(found->second.status.view);
  return true;
}

bool HostTable::IsCurrent(const Session& session) const {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(session.host());
  return found != hosts_.end() && found->second.session.get() == &session;
}

const HostTable::Entry* HostTable::FindLocked(const std::string& name_or_id) const {
  // Of several the one that is not revoked, else the newest; few ever had the same name.
  const Entry* best = nullptr;
  for (auto it = places_.lower_bound({name_or_id}); it != places_.end(); ++it) {
    const auto& [place, entry] = *it;
    if (place.name != name_or_id || (best != nullptr && best->record.revoked != place.revoked))
      break;
    best = entry;
  }
  if (best != nullptr) return best;
  const auto found = hosts_.find(HostId(name_or_id));
  return found == hosts_.end() ? nullptr : &found->second;
}

Status HostTable::NoSuchHostLocked(const std::string& host) const {
  if (enrolled_ == 0) {
    return NotFound("there is no host \"" + host +
                    "\"; none is enrolled yet: `drover token create` prints how");
  }
  std::vector<std::string> names;
  for (const auto& [place, entry] : places_) {
    if (!place.revoked) names.push_back(place.name);
  }
  return NotFound("there is no host \"" + host + "\"; " + WhatExists(names, host));
}

StatusOr<HostTable::Target> HostTable::Find(const std::string& name_or_id) const {
  const std::lock_guard lock(mutex_);
  const Entry* entry = FindLocked(name_or_id);
  if (entry == nullptr) return NoSuchHostLocked(name_or_id);
  return ToTarget(*entry);
}

std::optional<HostTable::Target> HostTable::FindById(const HostId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(id);
  if (found == hosts_.end()) return std::nullopt;
  return ToTarget(found->second);
}

std::optional<store::HostRecord> HostTable::FindByName(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const Entry* entry = FindLocked(name);
  if (entry == nullptr || entry->record.name != name) return std::nullopt;
  return entry->record;
}

StatusOr<HostStatus> HostTable::Get(const std::string& name_or_id) const {
  const std::lock_guard lock(mutex_);
  const Entry* entry = FindLocked(name_or_id);
  if (entry == nullptr) return NoSuchHostLocked(name_or_id);
  return entry->status;
}

std::optional<HostStatus> HostTable::GetById(const HostId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(id);
  if (found == hosts_.end()) return std::nullopt;
  return found->second.status;
}

std::vector<HostStatus> HostTable::List() const {
  const std::lock_guard lock(mutex_);
  std::vector<HostStatus> list;
  list.reserve(places_.size());
  for (const auto& [place, entry] : places_) list.push_back(entry->status);
  return list;
}

std::optional<HostPlace> HostTable::Walk(const HostPlace& after,
                                         const std::function<bool(const HostStatus&)>& show) const {
  const std::lock_guard lock(mutex_);
  const HostPlace* last = nullptr;
  for (auto it = places_.upper_bound(after); it != places_.end(); ++it) {
    last = &it->first;
    if (!show(it->second->status)) break;
  }
  return last == nullptr ? std::nullopt : std::optional(*last);
}

std::vector<rollout::HostView> HostTable::Views() const {
  const std::lock_guard lock(mutex_);
  std::vector<rollout::HostView> views;
  views.reserve(enrolled_);
  for (const auto& [place, entry] : places_) {
    if (!place.revoked) views.push_back(entry->status.view);
  }
  return views;
}

std::vector<std::shared_ptr<Session>> HostTable::Sessions() const {
  std::vector<std::shared_ptr<Session>> sessions;
  const std::lock_guard lock(mutex_);
  for (const auto& [id, entry] : hosts_) {
    if (entry.session != nullptr) sessions.push_back(entry.session);
  }
  return sessions;
}

size_t HostTable::CountEnrolled() const {
  const std::lock_guard lock(mutex_);
  return enrolled_;
}

}  // namespace drover::fleet
