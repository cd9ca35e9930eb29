#include "controller/opensearch/http/ask_urls.h"

#include "controller/opensearch/http/curl_lane.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/opensearch/http/transfer_failure.h"

namespace drover::opensearch {
namespace {

constexpr long kOk = 200;
constexpr Millis kUrlTimeout{3'000};
constexpr Millis kConnectTimeout{2'000};
// The status is what counts: of a longer answer the rest is not waited for.
constexpr size_t kUrlAnswerLimit = 64 * 1024;

std::string WhyNot(const Transfer& transfer, const rollout::ClusterSpec& spec) {
  const bool answered = transfer.curl_code == 0 || transfer.too_long;
  if (answered && transfer.status == kOk) return "";
  return transfer.url + ": " +
         (answered ? "answers " + std::to_string(transfer.status) + ", not 200"
                   : DescribeTransferFailure(transfer, spec));
}

}  // namespace

std::vector<std::string> AskUrls(const rollout::ClusterSpec& spec,
                                 const std::vector<std::string>& urls) {
  const StatusOr<ConnectionSettings> settings = LoadConnectionSettings(spec);
  if (!settings.ok()) return std::vector<std::string>(urls.size(), Message(settings.status()));
  std::vector<Transfer> transfers(urls.size());
  for (size_t i = 0; i < urls.size(); ++i) {
    transfers[i].url = urls[i];
    transfers[i].endpoint = i;
    transfers[i].timeout = kUrlTimeout;
    transfers[i].connect_timeout = kConnectTimeout;
  }
  const auto run = [&](std::vector<Transfer>& some) {
    CurlLane().Run(*settings, kUrlAnswerLimit, some);
  };
  // Dashboards passes a password on to OpenSearch.
  settings->username.empty() ? run(transfers)
                             : RunUnlessRefused(*settings, urls, "", transfers, run);
  std::vector<std::string> answers;
  answers.reserve(transfers.size());
  for (const Transfer& transfer : transfers) answers.push_back(WhyNot(transfer, spec));
  return answers;
}

}  // namespace drover::opensearch
