// The questions and changes that the steps of a reindex are made of.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CLIENT_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CLIENT_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/jobs/reindex/reindex.h"
#include "controller/model/version.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::opensearch {

class ReindexClient {
 public:
  explicit ReindexClient(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels = nullptr);

  const std::string& cluster() const { return client_.spec().name; }

  StatusOr<nlohmann::json> Ask(const std::string& path);
  // Sent once: after UNAVAILABLE it may have been done. The answer of a success.
  StatusOr<nlohmann::json> Send(const std::string& method, const std::string& path,
                                const std::string& body);
  Status Change(const std::string& method, const std::string& path,
                const nlohmann::json& body = {});
  // The same, and what is not there is no error.
  Status Remove(const std::string& path);

  // The lowest among the nodes.
  StatusOr<rollout::Version> Version();

  // Metadata and routing of the index, its temporary one and its kept one, and of an index that the
  // name is an alias of.
  StatusOr<nlohmann::json> State(const std::string& index);
  // Flat; with the defaults beside them where `part` is "defaults".
  StatusOr<nlohmann::json> Settings(const std::string& index, const char* part = "settings");
  StatusOr<nlohmann::json> Aliases(const std::string& index);
  // As in ism.h.
  StatusOr<std::optional<IsmAssignment>> Policy(const std::string& index) {
    return ReadIsmAssignment(client_, index);
  }
  Status AttachPolicy(const std::string& index, const IsmAssignment& assignment) {
    return AttachIsmPolicy(client_, index, assignment);
  }

  // FAILED_PRECONDITION unless the user sees every document and field of the index.
  Status CheckReadsAll(const std::string& index);
  // Of a small index: writes each document to `to`, under its new ID unless that is empty, and
  // returns how many. Within one index, it deletes the document under the old ID.
  StatusOr<uint64_t> CopyUnderNewIds(const std::string& from, const std::string& to,
                                     const std::function<std::string(const std::string&)>& new_id);

  // Returns once no write is under way any more and none begins.
  Status BlockWrites(const std::string& index);
  // To what it was before BlockWrites.
  Status RestoreBlock(const std::string& index, const std::optional<std::string>& value);

  // As long as the temporary index is there, nobody can make an index of the name but by cloning.
  // To be called before the temporary index is made.
  Status KeepName(const std::string& index);
  Status GiveName(const std::string& index);
  // KeepName's index template is there.
  StatusOr<bool> NameIsKept(const std::string& index);
  // The names that are kept.
  StatusOr<std::vector<std::string>> KeptNames();

 private:
  // True: it was not blocked before, and is now.
  StatusOr<bool> PutBlock(const std::string& index, const std::string& kind);
  StatusOr<bool> HasBlock(const std::string& index, const char* id);

  RestClient client_;
};

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CLIENT_H_
