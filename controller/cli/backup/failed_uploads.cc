#include "controller/cli/backup/failed_uploads.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/base/files.h"
#include "controller/cli/local/mode.h"

namespace drover::cli {
namespace {

constexpr char kUploadSubject[] = "upload ";

std::string FailedUploadPath(Session& session, const std::string& cluster) {
  return session.local()->state.Path("upload-" + cluster + ".failed");
}

std::optional<v1::AttentionItem> ReadFailedUpload(Session& session, const std::string& cluster) {
  if (session.local() == nullptr) return std::nullopt;
  const std::string path = FailedUploadPath(session, cluster);
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return std::nullopt;
  v1::AttentionItem item;
  item.set_subject(kUploadSubject + cluster);
  item.set_kind(v1::ATTENTION_KIND_ROLLOUT_PROBLEM);
  item.set_severity(v1::SEVERITY_WARNING);
  item.set_summary(cluster + ": the last backup to restic has failed");
  item.set_reason(ReadFile(path).value_or(""));
  item.mutable_since()->set_seconds(info.st_mtime);
  item.add_clusters(cluster);
  item.set_dismissible(true);
  return item;
}

}  // namespace

Status RecordUpload(Session& session, Status upload) {
  const std::string path = FailedUploadPath(session, session.local()->cluster);
  if (upload.ok()) {
    ::unlink(path.c_str());
  } else if (const Status kept = WriteFileAtomically(path, Message(upload), 0600); !kept.ok()) {
    session.Say("warning: " + Message(kept), Tone::kWarn);
  }
  return upload;
}

void AddFailedUploads(Session& session, const v1::ListClustersResponse& clusters,
                      v1::GetAttentionResponse& list) {
  for (const v1::Cluster& cluster : clusters.clusters()) {
    const auto item = ReadFailedUpload(session, cluster.name());
    if (!item) continue;
    *list.add_items() = *item;
    list.set_total(list.total() + 1);
  }
}

std::optional<v1::AttentionItem> DismissFailedUpload(Session& session, const std::string& subject) {
  if (!subject.starts_with(kUploadSubject)) return std::nullopt;
  const std::string cluster = subject.substr(sizeof(kUploadSubject) - 1);
  const auto item = ReadFailedUpload(session, cluster);
  return item && ::unlink(FailedUploadPath(session, cluster).c_str()) == 0 ? item : std::nullopt;
}

}  // namespace drover::cli
