#include "controller/fleet/gateway/queries.h"

#include <utility>
#include <vector>

#include "controller/fleet/convert.h"
#include "controller/model/access_fault.h"

namespace drover::fleet {

std::string Queries::Add(Pending pending) {
  const std::lock_guard lock(mutex_);
  std::string id = life_ + "-" + std::to_string(++last_);
  of_hosts_.emplace(pending.host, id);
  if (pending.reader) {
    deadlines_.emplace(pending.deadline, id);
    LookAtLocked(pending.deadline);
  }
  pending_.emplace(id, std::move(pending));
  return id;
}

Queries::Pending Queries::TakeLocked(Entries::iterator at) {
  Pending pending = std::move(at->second);
  of_hosts_.erase({pending.host, at->first});
  deadlines_.erase({pending.deadline, at->first});
  pending_.erase(at);
  return pending;
}

void Queries::Deliver(const Pending& pending, const Status& status) {
  if (pending.reader) {
    worker_.Post(pending.reader(status));
    return;
  }
  worker_.Post([follower = pending.follower, status] { follower(status); });
}

std::string Queries::Begin(const HostId& host, const std::string& host_name, Millis timeout,
                           Reader reader) {
  return Add(
      {host, host_name, std::move(reader), timeout, std::chrono::steady_clock::now() + timeout});
}

void Queries::LookAtLocked(SteadyTime deadline) {
  if (deadline >= next_look_) return;
  next_look_ = deadline;
  const auto left = deadline - std::chrono::steady_clock::now();
  worker_.Post([this] { Expire(); }, std::chrono::ceil<Millis>(left));
}

void Queries::Expire() {
  std::vector<Pending> late;
  {
    const std::lock_guard lock(mutex_);
    next_look_ = SteadyTime::max();
    const auto now = std::chrono::steady_clock::now();
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
      late.push_back(TakeLocked(pending_.find(deadlines_.begin()->second)));
    }
    if (!deadlines_.empty()) LookAtLocked(deadlines_.begin()->first);
  }
  for (const Pending& pending : late) {
    Deliver(pending, DeadlineExceeded(
                         "host " + pending.host_name + ": its agent did not answer within " +
                         FormatDuration(pending.timeout) + "; check the agent's log on that host"));
  }
}

std::string Queries::BeginFollow(const HostId& host, const std::string& host_name, Sink sink,
                                 FollowDone done) {
  Pending pending{host, host_name};
  pending.sink = std::move(sink);
  pending.follower = std::move(done);
  std::string id = Add(std::move(pending));
  Probe(host, id);
  return id;
}

void Queries::Probe(const HostId& host, const std::string& id) {
  worker_.Post(
      [this, host, id] {
        if (Feed(host, id, {})) Probe(host, id);
      },
      kFollowProbe);
}

void Queries::Complete(const HostId& from, agent::v1::QueryResult result) {
  std::unique_lock lock(mutex_);
  const auto found = pending_.find(result.query_id());
  if (found == pending_.end() || found->second.host != from) return;
  // A follower's output comes by UploadOutput; here it can only fail.
  if (found->second.follower && !result.has_error()) return;
  const Pending pending = TakeLocked(found);
  lock.unlock();
  if (result.has_error()) return Deliver(pending, ErrorOf(result.error(), pending.host_name));
  worker_.Post(pending.reader(std::move(result)));
}

void Queries::Fail(const std::string& id, const Status& status) {
  std::unique_lock lock(mutex_);
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  const Pending pending = TakeLocked(found);
  lock.unlock();
  Deliver(pending, status);
}

void Queries::FailHost(const HostId& host, const Status& status) {
  std::vector<Pending> failed;
  {
    const std::lock_guard lock(mutex_);
    for (auto it = of_hosts_.lower_bound({host, ""}); it != of_hosts_.end() && it->first == host;
         it = of_hosts_.lower_bound({host, ""})) {
      failed.push_back(TakeLocked(pending_.find(it->second)));
    }
  }
  for (const Pending& pending : failed) {
    Deliver(pending, rollout::WithFault(status, rollout::AccessFault::kAgentUnreachable));
  }
}

void Queries::FailAll(const Status& status) {
  std::vector<Pending> failed;
  {
    const std::lock_guard lock(mutex_);
    while (!pending_.empty()) failed.push_back(TakeLocked(pending_.begin()));
  }
  for (const Pending& pending : failed) Deliver(pending, status);
}

bool Queries::Feed(const HostId& from, const std::string& id, const LogChunk& chunk) {
  Sink sink;
  {
    const std::lock_guard lock(mutex_);
    const auto found = pending_.find(id);
    if (found == pending_.end() || found->second.host != from || !found->second.sink) return false;
    sink = found->second.sink;
  }
  if (sink(chunk)) return true;
  Fail(id, OkStatus());
  return false;
}

void Queries::EndFollow(const HostId& from, const std::string& id, const Status& status) {
  std::unique_lock lock(mutex_);
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second.host != from || !found->second.sink) return;
  const Pending pending = TakeLocked(found);
  lock.unlock();
  Deliver(pending, status);
}

}  // namespace drover::fleet
