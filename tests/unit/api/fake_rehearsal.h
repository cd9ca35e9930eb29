// A host and a node for rehearsals, faked.
#ifndef DROVER_TESTS_UNIT_API_FAKE_REHEARSAL_H_
#define DROVER_TESTS_UNIT_API_FAKE_REHEARSAL_H_

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "controller/fleet/rehearsal_hosts.h"
#include "controller/jobs/rehearsal/rehearsal_node.h"

namespace drover::api {

class FakeRehearsalHosts final : public fleet::RehearsalHosts {
 public:
  void StartRehearsal(const std::string& host, const std::string& id,
                      const fleet::RehearsalOrder& order, Looked done) override {
    {
      const std::lock_guard lock(mutex_);
      started.push_back(host + " " + order.image);
      orders.push_back(order);
      id_ = id;
    }
    if (on_start) {
      on_start(order);
    }
    if (start_error.ok()) {
      done(View());
    } else {
      done(start_error);
    }
  }
  void LookAtRehearsal(const std::string&, const std::string&, Looked done) override {
    if (look_error.ok()) {
      done(View());
    } else {
      done(look_error);
    }
  }
  void EndRehearsal(const std::string&, const std::string&, bool keep, Looked done) override {
    {
      const std::lock_guard lock(mutex_);
      ended.push_back(keep);
    }
    done(fleet::RehearsalView());
  }
  void CallRehearsal(const std::string&, const std::string&, const fleet::NodeCall& call,
                     std::function<void(StatusOr<fleet::NodeAnswer>)> done) override {
    if (!version.ok()) return done(version.status());
    if (call.path.starts_with("/_nodes/_local")) return done(fleet::NodeAnswer{200, Identity()});
    if (call.path.starts_with("/_cluster/state/")) return done(fleet::NodeAnswer{200, state});
    done(answer ? answer(call) : Unimplemented("fake"));
  }

  std::vector<std::string> Started() {
    const std::lock_guard lock(mutex_);
    return started;
  }
  // Whether each that ended was kept.
  std::vector<bool> Ended() {
    const std::lock_guard lock(mutex_);
    return ended;
  }

  fleet::RehearsalView view = {.state = fleet::RehearsalView::State::kRunning,
                               .progress = "",
                               .container = "drover-rehearsal-1",
                               .exit_code = 0,
                               .oom_killed = false,
                               .log = {},
                               .error = {}};
  Status start_error, look_error;
  // What the node says of itself.
  StatusOr<std::string> version = std::string("3.8.0");
  bool takes_settings = true;
  std::string address = "127.0.0.1";
  std::string state = R"({"master_node":"own","nodes":{"own":{}}})";
  std::vector<fleet::RehearsalOrder> orders;  // to be read once the call has ended
  std::function<void(const fleet::RehearsalOrder&)> on_start;
  std::function<StatusOr<fleet::NodeAnswer>(const fleet::NodeCall&)> answer;

 private:
  fleet::RehearsalView View() const { return view; }
  std::string Identity() {
    const std::lock_guard lock(mutex_);
    const std::string bound = R"({"bound_address":[")" + address + R"(:9200"]})";
    return R"({"nodes":{"own":{"version":")" + *version +
           R"(","attributes":{"drover_rehearsal":")" + (takes_settings ? id_ : "") +
           R"("},"settings":{"discovery.type":"single-node"},"http":)" + bound +
           R"(,"transport":)" + bound + "}}}";
  }

  std::mutex mutex_;
  std::string id_;
  std::vector<std::string> started;
  std::vector<bool> ended;
};

class FakeRehearsalNode final : public opensearch::RehearsalNode {
 public:
  Status RegisterReadOnly(const rollout::RepositoryView&) override {
    was_written_to = true;
    return repository_error;
  }
  StatusOr<rollout::SnapshotView> FindSnapshot(const std::string&, const std::string&) override {
    rollout::SnapshotView view;
    if (sees_snapshot) view.state = "SUCCESS";
    return view;
  }
  StatusOr<std::vector<std::string>> RestoreGlobalState(const std::string&,
                                                        const std::string&) override {
    return archived;
  }
  Status BeginRestore(const std::string&, const std::string&, const std::string& index) override {
    const auto found = refused.find(index);
    return found == refused.end() ? OkStatus() : FailedPrecondition(found->second);
  }
  StatusOr<opensearch::RestoreProgress> LookAtRestore(const std::string&) override {
    return progress;
  }
  StatusOr<opensearch::ServedIndex> LookAtIndex(const std::string& index) override {
    return served[index];
  }
  Status AddAlias(const std::string&, const std::string&) override { return OkStatus(); }
  Status StopJobs() override {
    was_written_to = true;
    return OkStatus();
  }
  StatusOr<bool> HasRecovered() override { return true; }
  StatusOr<bool> Settle() override { return true; }

  bool was_written_to = false;
  Status repository_error;
  bool sees_snapshot = true;
  StatusOr<std::vector<std::string>> archived = std::vector<std::string>();
  std::map<std::string, std::string> refused;  // index → the node's words
  opensearch::RestoreProgress progress;        // ended: no shard is missing
  std::map<std::string, opensearch::ServedIndex> served;
};

}  // namespace drover::api

#endif  // DROVER_TESTS_UNIT_API_FAKE_REHEARSAL_H_
