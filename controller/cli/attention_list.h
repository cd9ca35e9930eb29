// Reads the controller's list of what needs attention.
#ifndef DROVER_CONTROLLER_CLI_ATTENTION_LIST_H_
#define DROVER_CONTROLLER_CLI_ATTENTION_LIST_H_

#include <memory>
#include <optional>

#include "controller/cli/session.h"
#include "drover/control/v1/attention.grpc.pb.h"

namespace drover::cli {

inline std::unique_ptr<v1::AttentionService::Stub> AttentionStub(Session& session) {
  return v1::AttentionService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &session.connection().channel()));
}

// All pages.
inline grpc::Status FetchAttention(Session& session,
                                   std::optional<v1::GetAttentionResponse>& list) {
  const auto stub = AttentionStub(session);
  v1::GetAttentionRequest request;
  do {
    v1::GetAttentionResponse page;
    grpc::Status status =
        session.Call(*stub, &v1::AttentionService::Stub::GetAttention, request, page);
    if (!status.ok()) return status;
    request.set_page_token(page.next_page_token());
    page.clear_next_page_token();
    if (list) {
      list->mutable_items()->MergeFrom(page.items());
    } else {
      list = std::move(page);
    }
  } while (!request.page_token().empty());
  return {};
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_ATTENTION_LIST_H_
