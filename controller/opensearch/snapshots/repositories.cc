#include "controller/opensearch/snapshots/repositories.h"

#include <set>
#include <string_view>
#include <utility>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::opensearch {
namespace {

// A missing snapshot is no error, so asking for any name tests whether the repository can be read.
constexpr char kAnySnapshot[] = "drover-probe";

Status FindSnapshotIn(ClusterApi& api, const std::string& repository, const std::string& snapshot) {
  DROVER_ASSIGN_OR_RETURN(const rollout::SnapshotView found,
                          api.GetSnapshot(repository, snapshot.empty() ? kAnySnapshot : snapshot));
  if (snapshot.empty() || !found.state.empty()) return OkStatus();
  return FailedPrecondition("it does not contain snapshot " + snapshot);
}

bool HasStoredSettings(const rollout::RepositoryView& now, const rollout::RepositorySpec& stored) {
  return now.exists && now.type == stored.type && now.settings == stored.settings;
}

Status WithRegistrationAdvice(const Status& status, const rollout::RepositorySpec& stored) {
  if (status.code() != StatusCode::kFailedPrecondition || stored.type == "fs") return status;
  return FailedPrecondition(
      Message(status) +
      "; if its keys were in its settings, add them to this request and send it: " +
      rollout::PutRepository(stored.repository, stored.type,
                             {stored.settings.begin(), stored.settings.end()}));
}

constexpr char kWhyDisabled[] =
    "OpenSearch has disabled the repository, because it differs from what the cluster last wrote. "
    "If the nodes' data was restored from a backup, that is expected. Otherwise another cluster "
    "may be writing to it: give each its own location or base_path. Then unregister the "
    "repository, which deletes no snapshot, and register it again";

}  // namespace

Status RegisterNewRepository(ClusterApi& api, const rollout::RepositorySpec& spec) {
  Status status = api.RegisterRepository(spec);
  if (status.ok()) return status;
  const Status removed = api.DeleteRepository(spec.repository);
  const bool is_gone = removed.ok() || removed.code() == StatusCode::kNotFound;
  return {status.code(), ExplainVerification(Message(status)) +
                             (is_gone ? "" : "; the repository may still be registered")};
}

std::string ExplainVerification(const std::string& error) {
  constexpr std::string_view kBeforeName = "cannot be accessed on the node [{";
  std::set<std::string> nodes;
  for (size_t at = error.find(kBeforeName); at != std::string::npos;
       at = error.find(kBeforeName, at)) {
    at += kBeforeName.size();
    nodes.insert(error.substr(at, error.find('}', at) - at));
  }
  if (nodes.empty()) return error;
  return "the repository's location is not shared: " + ListInWords({nodes.begin(), nodes.end()}) +
         " cannot see a file that the cluster manager wrote there, so mount the same storage on "
         "every host";
}

Status ProbeRepository(ClusterApi& api, const rollout::RepositorySpec& stored,
                       const std::string& snapshot) {
  if (rollout::LacksSecret(stored)) {
    return FailedPrecondition("its settings contain a secret, which Drover does not store");
  }
  rollout::RepositorySpec copy = stored;
  copy.repository = kProbeRepository;
  copy.settings["readonly"] = "true";
  Status status = api.RegisterRepository(copy);
  if (status.ok()) status = FindSnapshotIn(api, kProbeRepository, snapshot);
  // A registration stays even if its verification fails.
  const Status removed = api.DeleteRepository(kProbeRepository);
  if (!status.ok() || removed.ok() || removed.code() == StatusCode::kNotFound) return status;
  return Unavailable("repository " + copy.repository +
                     " was not removed; the next check removes it: " + Message(removed));
}

Status EnsureReadableRepository(ClusterApi& api, const rollout::RepositorySpec& stored,
                                const std::string& snapshot) {
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView now, api.GetRepository(stored.repository));
  if (now.exists) {
    const Status found = FindSnapshotIn(api, stored.repository, snapshot);
    // The same request again would change nothing, except to remove keys that the owner has added.
    if (found.code() != StatusCode::kFailedPrecondition || HasStoredSettings(now, stored)) {
      return WithRegistrationAdvice(Annotate(found, "repository " + stored.repository), stored);
    }
  }
  return WithRegistrationAdvice(api.RegisterRepository(stored), stored);
}

Status RestoreRegistration(ClusterApi& api, const rollout::RepositorySpec& stored) {
  DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView now, api.GetRepository(stored.repository));
  const Status read = now.exists ? FindSnapshotIn(api, stored.repository, "") : OkStatus();
  // Restored volumes know nothing of later snapshots. The same request again would change nothing.
  const bool is_disabled = IsRepositoryDisabled(read);
  if (HasStoredSettings(now, stored) && !is_disabled) {
    // Not retried: a repository that is unreachable must not hold up a rollback.
    return read.ok() ? read : FailedPrecondition("it exists, but cannot be read: " + Message(read));
  }
  Status status = now.exists && stored.type != "fs" ? api.ProbeRepository(stored, "") : OkStatus();
  if (status.ok() && is_disabled) status = api.DeleteRepository(stored.repository);
  if (status.ok()) status = api.RegisterRepository(stored);
  return WithRegistrationAdvice(status, stored);
}

// BlobStoreRepository words it in one way when it notices the change, and in another afterwards.
bool IsRepositoryDisabled(const Status& status) {
  const std::string message = Message(status);
  return message.find("do not match its expected state") != std::string::npos ||
         message.find("concurrent modification of the index-N file") != std::string::npos;
}

std::optional<rollout::SnapshotView> AsFailedSnapshot(const Status& status) {
  if (!IsRepositoryDisabled(status)) return std::nullopt;
  rollout::SnapshotView view;
  view.state = "FAILED";
  view.failures = {kWhyDisabled + (" (" + Message(status) + ")")};
  return view;
}

StatusOr<std::string> WhyUnreadable(ClusterApi& api, const std::string& repository) {
  Status read = FindSnapshotIn(api, repository, "");
  if (read.ok()) return std::string();
  if (IsRepositoryDisabled(read)) return std::string(kWhyDisabled);
  if (read.code() != StatusCode::kFailedPrecondition) return read;
  return "its snapshots cannot be read: " + Message(read);
}

StatusOr<std::vector<std::string>> AdaptRestoredRepositories(ClusterApi& api, bool is_copy) {
  const rollout::ClusterContents contents = api.ReadContents(/*count=*/false);
  if (is_copy && !contents.repositories_error.empty())
    return FailedPrecondition("the repositories cannot be listed: " + contents.repositories_error);
  if (!contents.repositories_error.empty())
    return std::vector{"not checked: the snapshot repositories: " + contents.repositories_error};
  std::vector<std::string> sentences;
  for (const rollout::RepositoryView& one : contents.repositories) {
    rollout::RepositorySpec wanted{one.name, one.type, one.settings};
    const std::string name = "repository " + one.name;
    if (is_copy && std::exchange(wanted.settings["readonly"], "true") != "true") {
      // A registration stays even if its verification fails.
      api.RegisterRepository(wanted).IgnoreError();
      DROVER_ASSIGN_OR_RETURN(const rollout::RepositoryView now, api.GetRepository(one.name));
      if (rollout::IsReadOnly(now)) {
        sentences.push_back(name +
                            " is read-only here; once the original cluster is gone, register it "
                            "again without \"readonly\"");
      } else {
        DROVER_RETURN_IF_ERROR(Annotate(api.DeleteRepository(one.name),
                                        name + " can be neither made read-only nor unregistered"));
        sentences.push_back(name +
                            " could not be made read-only, so it is not registered here; "
                            "no snapshot was deleted");
      }
    }
    const Status read = is_copy ? OkStatus() : FindSnapshotIn(api, one.name, "");
    if (IsRepositoryDisabled(read)) {
      sentences.push_back("OpenSearch has disabled " + name +
                          ", whose contents have changed since the backup, so snapshots fail. Send "
                          "DELETE /_snapshot/" +
                          UrlWord(one.name) + ", which deletes no snapshot, and register it again");
    } else if (!read.ok()) {
      sentences.push_back(name + " cannot be read, so snapshots fail: " + Message(read));
    }
  }
  return sentences;
}

}  // namespace drover::opensearch
