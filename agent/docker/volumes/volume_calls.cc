#include "agent/docker/volumes/volume_calls.h"

#include <nlohmann/json.hpp>

#include "agent/docker/engine_json.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

constexpr Millis kVolumeCallTimeout{120'000};
constexpr int kHttpOk = 200;

std::string ArchiveOf(const ContainerPath& place) {
  return "/containers/" + UrlWord(place.container) + "/archive?path=" + UrlWord(place.path);
}

StatusOr<std::string> ReadAndHash(HttpExchange& archive, const CallLimits& limits,
                                  crypto::Sha256& sum) {
  DROVER_ASSIGN_OR_RETURN(std::string piece, archive.Read(limits));
  sum.Add(piece);
  return piece;
}

}  // namespace

StatusOr<std::vector<std::string>> ListDanglingVolumes(EngineApi* api) {
  DROVER_ASSIGN_OR_RETURN(const std::string text,
                          api->Get("/volumes?filters=" + UrlWord(R"({"dangling":["true"]})")));
  try {
    const nlohmann::json answer = nlohmann::json::parse(text);
    std::vector<std::string> names;
    for (const nlohmann::json& volume : answer.at("Volumes")) names.push_back(volume.at("Name"));
    return names;
  } catch (const nlohmann::json::exception&) {
    return Internal("The Docker Engine's list of volumes cannot be read");
  }
}

Status VolumeCalls::CreateVolume(const VolumeDetail& volume,
                                 const std::map<std::string, std::string>& labels) {
  const nlohmann::json body = {{"Name", volume.name},
                               {"Driver", volume.driver},
                               {"DriverOpts", volume.options},
                               {"Labels", labels}};
  return api_.Open("POST", "/volumes/create", Within(kVolumeCallTimeout), body.dump()).status();
}

StatusOr<uint64_t> VolumeCalls::WritableLayerBytes(const std::string& container) {
  const CallLimits limits = Within(kVolumeCallTimeout);
  DROVER_ASSIGN_OR_RETURN(
      const auto exchange,
      api_.Open("GET", "/containers/" + UrlWord(container) + "/json?size=1", limits));
  DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(*exchange, limits));
  const nlohmann::json answer = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!answer.contains("SizeRw") || !answer["SizeRw"].is_number_unsigned())
    return Internal("The Docker Engine does not report the size of the container");
  return answer["SizeRw"].get<uint64_t>();
}

Status VolumeCalls::CopyDirectory(const ContainerPath& from, const ContainerPath& into,
                                  const CallLimits& limits) {
  DROVER_ASSIGN_OR_RETURN(const EngineInfo info, api_.Info());
  DROVER_ASSIGN_OR_RETURN(const auto source, api_.Open("GET", ArchiveOf(from), limits));
  crypto::Sha256 original;
  HttpRequest put{"PUT", "/v" + info.api_version + ArchiveOf(into), {}};
  put.archive = [&] { return ReadAndHash(*source, limits, original); };
  DROVER_ASSIGN_OR_RETURN(const HttpAnswer answer, Exchange(socket_, put, limits));
  if (answer.status_code != kHttpOk) return Internal(ParseErrorMessage(answer.body));

  const ContainerPath copy{into.container, into.path + from.path.substr(from.path.rfind('/'))};
  DROVER_ASSIGN_OR_RETURN(const auto written, api_.Open("GET", ArchiveOf(copy), limits));
  crypto::Sha256 copied;
  for (bool more = true; more;) {
    DROVER_ASSIGN_OR_RETURN(const std::string piece, ReadAndHash(*written, limits, copied));
    more = !piece.empty();
  }
  if (original.Hex() == copied.Hex()) return OkStatus();
  return MakeStatus(StatusCode::kDataLoss, "the copy differs from the original; check the disk");
}

}  // namespace drover::agent
