#include <map>
#include <set>

#include "agent/compose/operations/image_operations.h"
#include "agent/compose/project/cli_credentials.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

constexpr Millis kProgressInterval{200};
constexpr std::string_view kDigestLine = "Digest: ";
constexpr Millis kRehearsalPull{30 * 60 * 1000};

// No registry has the image, or none answers.
bool CannotBePulled(const Status& pulled) {
  const v1::OperationErrorCode code = ToOperationError(pulled).code();
  return code == v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND ||
         code == v1::OPERATION_ERROR_CODE_REGISTRY_UNREACHABLE;
}

// Sums the layers of one pull and reports them, a few times a second at most.
class PullMeter {
 public:
  explicit PullMeter(const HostVerbs::Progress& progress) : progress_(progress) {}

  void Take(const PullStatus& status) {
    if (status.status.starts_with(kDigestLine)) digest_ = status.status.substr(kDigestLine.size());
    if (status.layer.empty()) return;
    Layer& layer = layers_[status.layer];
    if (status.status == "Downloading") {
      layer = {status.current, status.total, false};
    } else if (status.status == "Pull complete" || status.status == "Already exists") {
      layer.current = layer.total;
      layer.done = true;
    } else if (status.status == "Download complete") {
      layer.current = layer.total;
    }
    const auto now = steady_clock::now();
    if (now - last_ < kProgressInterval) return;
    last_ = now;
    Report();
  }

  // What the registry has under the tag; empty if the pull did not say.
  [[nodiscard]] const std::string& digest() const { return digest_; }

 private:
  struct Layer {
    int64_t current = 0;
    int64_t total = 0;
    bool done = false;
  };

  void Report() {
    v1::OperationProgress progress;
    size_t done = 0;
    int64_t current = 0;
    int64_t total = 0;
    for (const auto& [id, layer] : layers_) {
      done += layer.done ? 1 : 0;
      current += layer.current;
      total += layer.total;
    }
    progress.set_current_bytes(current);
    progress.set_total_bytes(total);
    progress.set_text(std::to_string(done) + " of " + std::to_string(layers_.size()) +
                      " layers pulled");
    if (progress_) progress_(progress);
  }

  const HostVerbs::Progress& progress_;
  std::map<std::string, Layer> layers_;
  steady_clock::time_point last_{};
  std::string digest_;
};

}  // namespace

v1::PullImageResult ImageOperations::PullResult(const std::string& image,
                                                const ImageDetail& detail) const {
  v1::PullImageResult result;
  result.set_image_id(detail.id);
  const auto wanted = ParseImageReference(image);
  std::set<std::string> digests;
  for (const std::string& entry : detail.repo_digests) {
    const auto reference = ParseImageReference(entry);
    if (!reference.ok() || !wanted.ok()) continue;
    if (reference->Repository() == wanted->Repository()) digests.insert(reference->digest);
  }
  // An image that was pulled under several manifests does not say which one the tag refers to.
  if (digests.size() == 1) result.set_digest(*digests.begin());
  if (wanted.ok() && !wanted->digest.empty()) result.set_digest(wanted->digest);
  return result;
}

StatusOr<std::string> ImageOperations::PullFresh(const Job& job, const ImageReference& reference,
                                                 const std::string& platform) {
  const std::string& image = job.order.verb().pull_image().image();
  // Without credentials the Engine pulls by itself and tells bytes; with them the CLI, which alone
  // knows how to get them.
  return CliHasCredentials(reference.registry) ? PullByCli(job, image, platform)
                                               : PullByEngine(job, image, platform);
}

// An image that was built or loaded on the host has no registry that could give it.
StatusOr<v1::OperationEnd> ImageOperations::Pull(const Job& job, const std::string& platform) {
  const std::string& image = job.order.verb().pull_image().image();
  DROVER_ASSIGN_OR_RETURN(const ImageReference reference, ParseImageReference(image));
  const StatusOr<ImageDetail> before = parts_.engine->InspectImage(image);
  if (!before.ok() && before.status().code() != StatusCode::kNotFound) return before.status();
  const bool is_ours = !before.ok() || parts_.pulled->Has(image);
  const bool pinned_and_present = before.ok() && !reference.digest.empty();
  std::string not_pulled;
  std::string announced;
  if (!pinned_and_present) {
    const StatusOr<std::string> fresh = PullFresh(job, reference, platform);
    const Status& pulled = fresh.status();
    announced = fresh.value_or("");
    if (!pulled.ok() && !(before.ok() && CannotBePulled(pulled))) return pulled;
    if (!pulled.ok()) {
      const v1::OperationError error = ToOperationError(pulled);
      const bool absent = error.code() == v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND;
      not_pulled = absent ? "its registry does not offer " + image : error.message();
    }
  }
  const StatusOr<ImageDetail> after = parts_.engine->InspectImage(image);
  if (!after.ok()) {
    return Annotate(after.status(), "The image " + image + " was pulled but cannot be inspected");
  }
  if (is_ours) parts_.pulled->Add(image, after->id);
  v1::OperationEnd end = Succeeded();
  *end.mutable_pull_image() = PullResult(image, *after);
  if (end.pull_image().digest().empty()) end.mutable_pull_image()->set_digest(announced);
  end.mutable_pull_image()->set_was_present(before.ok() && before->id == after->id);
  end.mutable_pull_image()->set_not_pulled(not_pulled);
  return end;
}

StatusOr<v1::OperationEnd> ImageOperations::PullForService(const Job& job, const Prepared& prepared,
                                                           const std::string& platform) {
  const v1::PullImage& pull = job.order.verb().pull_image();
  const std::string& project = prepared.place.name;
  StatusOr<v1::OperationEnd> end = Pull(job, platform);
  parts_.pulled->Claim(project, pull.service(), pull.image());
  if (const ContainerSummary* present = prepared.scan.ContainerOf(project, pull.service()))
    parts_.pulled->Claim(project, pull.service(), present->image);
  return end;
}

Status ImageOperations::PullFor(const std::string& image, const HostVerbs::Progress& progress,
                                const StopRequest& stop) {
  v1::StartOperation order;
  order.mutable_verb()->mutable_pull_image()->set_image(image);
  return Pull({order, progress, stop, steady_clock::now() + kRehearsalPull}, "").status();
}

StatusOr<std::string> ImageOperations::PullByEngine(const Job& job, const std::string& image,
                                                    const std::string& platform) {
  PullMeter meter(job.progress);
  const Status pulled =
      parts_.engine->PullImage(image, platform, {job.deadline, &job.stop.canceled},
                               [&meter](const PullStatus& status) { meter.Take(status); });
  if (pulled.ok()) return meter.digest();
  switch (pulled.code()) {
    case StatusCode::kAborted:
      return VerbError(v1::OPERATION_ERROR_CODE_CANCELED, "Pulling " + image + " was canceled");
    case StatusCode::kDeadlineExceeded:
      return VerbError(v1::OPERATION_ERROR_CODE_DEADLINE_PASSED, "Pulling " + image + " timed out");
    case StatusCode::kUnavailable:
    case StatusCode::kInvalidArgument:
      return pulled;
    default:
      return PullFailure(image, Message(pulled));
  }
}

StatusOr<std::string> ImageOperations::PullByCli(const Job& job, const std::string& image,
                                                 const std::string& platform) {
  RunOptions options = OptionsOf(job);
  PullMeter meter(job.progress);
  options.on_line = [&meter](OutputStream, const std::string& line) {
    if (line.starts_with(kDigestLine)) return meter.Take({"", line});
    const size_t colon = line.find(": ");
    if (colon != std::string::npos) meter.Take({line.substr(0, colon), line.substr(colon + 2)});
  };
  const StatusOr<CommandResult> result = parts_.compose->Pull(image, platform, options);
  const Status failure = CommandFailure("docker pull " + image, result);
  if (failure.ok()) return meter.digest();
  if (!result.ok() || result->canceled || result->timed_out) return failure;
  const std::vector<std::string> lines = LastLines(*result);
  return PullFailure(image, lines.empty() ? "no output" : lines.back(), lines);
}

StatusOr<v1::OperationEnd> ImageOperations::ExaminePull(const v1::PullImage& verb,
                                                        Time started_at) {
  DROVER_ASSIGN_OR_RETURN(const ImageReference reference, ParseImageReference(verb.image()));
  const StatusOr<ImageDetail> image = parts_.engine->InspectImage(verb.image());
  if (!image.ok()) {
    if (image.status().code() == StatusCode::kNotFound) return Interrupted();
    return image.status();
  }
  // A tag may be what it was before the pull began; asking again costs one look at the registry.
  const bool pulled_since = image->last_tagged >= started_at;
  if (reference.digest.empty() && !pulled_since) return Interrupted();
  v1::OperationEnd end = Succeeded();
  *end.mutable_pull_image() = PullResult(verb.image(), *image);
  return end;
}

}  // namespace drover::agent
