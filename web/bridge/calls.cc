#include "web/bridge/calls.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "drover/control/v1/access.pb.h"
#include "drover/control/v1/attention.pb.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/cluster.pb.h"
#include "drover/control/v1/event.pb.h"
#include "drover/control/v1/fleet.pb.h"
#include "drover/control/v1/index.pb.h"
#include "drover/control/v1/metrics.pb.h"
#include "drover/control/v1/rehearsal.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "drover/control/v1/snapshot.pb.h"

namespace drover::web {
namespace {

namespace pb = drover::control::v1;

// Of each .proto file with a service one message: a linker leaves out what nobody names. A test
// looks for files that are missing here.
std::array<const google::protobuf::FileDescriptor*, 11> Files() {
  return {
      pb::GetCallerRequest::descriptor()->file(),     pb::GetAttentionRequest::descriptor()->file(),
      pb::ListCampaignsRequest::descriptor()->file(), pb::ListClustersRequest::descriptor()->file(),
      pb::ListEventsRequest::descriptor()->file(),    pb::ListHostsRequest::descriptor()->file(),
      pb::ListIndexesRequest::descriptor()->file(),   pb::GetMetricsRequest::descriptor()->file(),
      pb::RehearseRequest::descriptor()->file(),      pb::ListRolloutsRequest::descriptor()->file(),
      pb::ListSnapshotsRequest::descriptor()->file()};
}

bool Reads(std::string_view name) {
  constexpr std::array<std::string_view, 5> kWords = {"Get", "List", "Watch", "Stream", "Tail"};
  return std::any_of(kWords.begin(), kWords.end(),
                     [&](std::string_view word) { return name.starts_with(word); });
}

std::vector<Call> MakeCalls() {
  const std::set<std::string> of_page = {"AccessService/RedeemSignIn", "AccessService/AnnouncePage",
                                         "AccessService/RenewOperator",
                                         "AttentionService/ReportNotifier"};
  std::vector<Call> calls;
  for (const auto* file : Files()) {
    for (int s = 0; s < file->service_count(); ++s) {
      for (int m = 0; m < file->service(s)->method_count(); ++m) {
        const auto* method = file->service(s)->method(m);
        const std::string name =
            std::string(method->service()->name()) + "/" + std::string(method->name());
        calls.push_back({method, name, Reads(std::string(method->name())), of_page.contains(name)});
      }
    }
  }
  return calls;
}

}  // namespace

const std::vector<Call>& AllCalls() {
  static const auto& calls = *new std::vector<Call>(MakeCalls());
  return calls;
}

const Call* FindCall(const std::string& name) {
  const auto found = std::find_if(AllCalls().begin(), AllCalls().end(),
                                  [&](const Call& call) { return call.name == name; });
  return found == AllCalls().end() ? nullptr : &*found;
}

}  // namespace drover::web
