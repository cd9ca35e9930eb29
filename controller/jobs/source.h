// What a job tells, one message at a time, whenever somebody wants the next one.
#ifndef DROVER_CONTROLLER_JOBS_SOURCE_H_
#define DROVER_CONTROLLER_JOBS_SOURCE_H_

#include <google/protobuf/message.h>
#include <grpcpp/grpcpp.h>

namespace drover::jobs {

// What a look for the next message found.
struct Found {
  enum class What { kMessage, kNothing, kEnd };
  What what = What::kNothing;
  grpc::Status status;  // where kEnd

  static Found Message() { return {What::kMessage, {}}; }
  static Found Nothing() { return {What::kNothing, {}}; }
  static Found End(const grpc::Status& status) { return {What::kEnd, status}; }
};

// A Source, whatever its type of message.
class AnySource {
 public:
  virtual ~AnySource() = default;
  // `message` must have the source's type.
  virtual Found FindAny(google::protobuf::Message* message) = 0;
  // Called once, on a worker, after the call ended: unsubscribe here.
  virtual void Close() {}
};

// Where a stream's messages come from. Find runs on a worker, one at a time, and may block; it is
// asked again after each written message, and after each Poke once it found nothing. A slow reader
// costs no memory: state that changed meanwhile is looked at once, when it can be written.
template <typename Response>
class Source : public AnySource {
 public:
  virtual Found Find(Response* message) = 0;
  Found FindAny(google::protobuf::Message* message) final {
    return Find(static_cast<Response*>(message));
  }
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_SOURCE_H_
