#include "web/site/shared_reading.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace drover::web {
namespace {

constexpr Millis kAdmission{10'000};

// Whether each of its messages says all there is.
bool TellsStates(const Call& call) { return call.name == "RolloutService/WatchRollout"; }

}  // namespace

// One of those who share a source; all but `source` is guarded by its mutex.
struct SharedReadings::Seat final : Reading, std::enable_shared_from_this<Seat> {
  Seat(std::shared_ptr<Source> from, Reader to)
      : source(std::move(from)), reader(std::make_shared<const Reader>(std::move(to))) {}
  void Next() override;
  void Cancel() override;

  const std::shared_ptr<Source> source;
  std::shared_ptr<const Reader> reader;  // null: it has ended
  uint64_t seen = 0;
  bool admitted = false;  // the controller knows the person still
  bool waiting = false;
};

class SharedReadings::Source final : public std::enable_shared_from_this<Source> {
 public:
  void Begin(Controller& controller, const Call& call, const std::string& request,
             const std::string& as) {
    auto reading = controller.Read(
        call, request, as,
        {[self = shared_from_this()](std::string message) { self->OnMessage(std::move(message)); },
         [self = shared_from_this()](const grpc::Status& end) { self->OnEnd(end); }});
    const std::lock_guard lock(mutex_);
    reading_ = std::move(reading);
  }

  // False where this has ended: whoever comes late needs a new one.
  bool Add(const std::shared_ptr<Seat>& seat) {
    const std::lock_guard lock(mutex_);
    if (end_) return false;
    seats_.push_back(seat);
    return true;
  }

  void Admit(const std::shared_ptr<Seat>& seat, const grpc::Status& status) {
    if (!status.ok()) return Leave(seat, status);
    std::unique_lock lock(mutex_);
    seat->admitted = true;
    Serve(std::move(lock));
  }

  void Next(Seat& seat) {
    std::unique_lock lock(mutex_);
    seat.waiting = seat.reader != nullptr;
    Serve(std::move(lock));
  }

  void Leave(const std::shared_ptr<Seat>& seat, const grpc::Status& status) {
    std::unique_lock lock(mutex_);
    const auto reader = std::exchange(seat->reader, nullptr);
    seats_.erase(std::remove(seats_.begin(), seats_.end(), seat), seats_.end());
    const auto reading = seats_.empty() ? reading_ : nullptr;
    if (reading && !end_) end_ = grpc::Status::CANCELLED;
    lock.unlock();
    if (reader) reader->ended(status);
    if (reading) reading->Cancel();
  }

 private:
  void OnMessage(std::string message) {
    std::unique_lock lock(mutex_);
    newest_ = std::make_shared<const std::string>(std::move(message));
    ++number_;
    asked_ = false;
    Serve(std::move(lock));
  }

  void OnEnd(const grpc::Status& end) {
    std::unique_lock lock(mutex_);
    if (!end_) end_ = end;
    Serve(std::move(lock));
  }

  // Gives the newest message to those who wait and have not seen it, and an end to those who have.
  void Serve(std::unique_lock<std::mutex> lock) {
    std::vector<std::shared_ptr<const Reader>> told, ended;
    bool wanted = false;
    for (const auto& seat : seats_) {
      if (!seat->waiting || !seat->admitted) continue;
      if (seat->seen < number_) {
        seat->seen = number_;
        seat->waiting = false;
        told.push_back(seat->reader);
      } else if (end_) {
        ended.push_back(std::exchange(seat->reader, nullptr));
      } else {
        wanted = true;
      }
    }
    const auto gone = [](const auto& seat) { return seat->reader == nullptr; };
    seats_.erase(std::remove_if(seats_.begin(), seats_.end(), gone), seats_.end());
    const bool asks = wanted && !asked_;
    asked_ = asked_ || wanted;
    const auto newest = newest_;
    const auto end = end_;
    const auto reading = reading_;
    lock.unlock();
    for (const auto& reader : told) reader->message(*newest);
    for (const auto& reader : ended) reader->ended(*end);
    if (asks) reading->Next();
  }

  std::mutex mutex_;
  std::shared_ptr<Reading> reading_;
  std::vector<std::shared_ptr<Seat>> seats_;
  std::shared_ptr<const std::string> newest_;
  uint64_t number_ = 0;  // of the newest message
  bool asked_ = false;   // for the next one
  std::optional<grpc::Status> end_;
};

void SharedReadings::Seat::Next() { source->Next(*this); }

void SharedReadings::Seat::Cancel() { source->Leave(shared_from_this(), grpc::Status::CANCELLED); }

std::shared_ptr<Reading> SharedReadings::Read(const Call& call, const std::string& request,
                                              const std::string& as, Reader reader) {
  if (!TellsStates(call)) return controller_.Read(call, request, as, std::move(reader));
  const std::lock_guard lock(mutex_);
  std::erase_if(sources_, [](const auto& one) { return one.second.expired(); });
  std::weak_ptr<Source>& known = sources_[{call.name, request, as}];
  if (const auto source = known.lock()) {
    const auto seat = std::make_shared<Seat>(source, reader);
    if (source->Add(seat)) {
      // Who was revoked meanwhile would be refused a stream of his own.
      controller_.Ask(*FindCall("AccessService/GetCaller"), "", as, kAdmission,
                      [source, seat](const grpc::Status& status, const std::string&) {
                        source->Admit(seat, status);
                      });
      return seat;
    }
  }
  const auto source = std::make_shared<Source>();
  const auto seat = std::make_shared<Seat>(source, std::move(reader));
  seat->admitted = true;
  source->Add(seat);
  source->Begin(controller_, call, request, as);
  known = source;
  return seat;
}

}  // namespace drover::web
