#include "controller/jobs/discovery/discovery.h"

#include <algorithm>
#include <utility>

#include "controller/driver/find_rollout.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/discovery/cluster_survey.h"
#include "controller/jobs/discovery/fleet_search.h"
#include "controller/jobs/messages.h"
#include "controller/rollout/repair/restored_backup.h"

namespace drover::jobs {
namespace {

constexpr int kSurveyThreads = 4;

void Fill(const Parts& parts, const Proposal& proposal, pb::DiscoveredCluster* cluster) {
  cluster->set_name(proposal.spec.name);
  cluster->set_file(parts.write_cluster_file(proposal.spec, proposal.notes));
  for (const std::string& note : proposal.notes) cluster->add_notes(note);
  cluster->set_access_error(proposal.access_error);
  if (!proposal.access_error.empty())
    cluster->set_access_fault(FaultToProto(proposal.access_fault));
  for (const std::string& node : proposal.absent_nodes) cluster->add_absent_nodes(node);
  for (const std::string& at : proposal.absent_addresses) cluster->add_absent_addresses(at);
}

class ProposalList final : public Source<pb::StreamClustersResponse> {
 public:
  ProposalList(const Parts& parts, Proposals proposals)
      : parts_(parts), proposals_(std::move(proposals)) {}

  Found Find(pb::StreamClustersResponse* message) override {
    size_t bytes = 0;
    for (; cluster_ < proposals_.clusters.size() && bytes < kMessageIsFull; ++cluster_) {
      pb::DiscoveredCluster* const cluster = message->add_clusters();
      Fill(parts_, proposals_.clusters[cluster_], cluster);
      bytes += cluster->ByteSizeLong();
    }
    for (; sentence_ < proposals_.left_out.size() && bytes < kMessageIsFull; ++sentence_) {
      message->add_left_out(proposals_.left_out[sentence_]);
      bytes += proposals_.left_out[sentence_].size();
    }
    return bytes > 0 ? Found::Message() : Found::End(grpc::Status::OK);
  }

 private:
  const Parts& parts_;
  const Proposals proposals_;
  size_t cluster_ = 0, sentence_ = 0;  // the next ones
};

}  // namespace

Discovery::Discovery(const Parts& parts, size_t most_surveys)
    : parts_(parts), surveys_(kSurveyThreads, most_surveys) {}

Proposals Discovery::Search(const std::string& focus, const SurveyLogin& login) {
  FleetSearch search = SearchFleet(parts_);
  search.asks_closed_nodes = std::ranges::any_of(
      driver::OpenRollouts(*parts_.rollouts, "").value_or(std::vector<rollout::Rollout>()),
      rollout::SharesRepositories);
  const FoundNodes found = FindNodes(search);
  return Propose(search, found, SurveyClusters(parts_, surveys_, found.nodes, search, login),
                 focus);
}

std::unique_ptr<Source<pb::StreamClustersResponse>> Discovery::Run(
    const std::string& focus, const pb::DiscoveryLogin& login) {
  const SurveyLogin survey_login{{login.username(), login.password_file()},
                                 {login.containers().begin(), login.containers().end()}};
  return std::make_unique<ProposalList>(parts_, Search(focus, survey_login));
}

void Discovery::Run(pb::DiscoverClustersResponse* all) {
  const Proposals proposals = Search();
  for (const std::string& sentence : proposals.left_out) all->add_left_out(sentence);
  for (const Proposal& proposal : proposals.clusters) Fill(parts_, proposal, all->add_clusters());
}

}  // namespace drover::jobs
