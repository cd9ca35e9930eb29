// One person who watches a rollout several times costs the controller one stream.
#ifndef DROVER_WEB_SITE_SHARED_READING_H_
#define DROVER_WEB_SITE_SHARED_READING_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>

#include "web/bridge/controller.h"

namespace drover::web {

// Thread safe. The controller outlives it; what it gave may outlive it.
class SharedReadings {
 public:
  explicit SharedReadings(Controller& controller) : controller_(controller) {}

  // Like Controller::Read. Of a call each of whose messages says all there is, one that a person
  // reads already is read once: who is late gets the newest message alone, and after a Cancel
  // `ended` comes at once, maybe beside a message.
  std::shared_ptr<Reading> Read(const Call& call, const std::string& request, const std::string& as,
                                Reader reader);

 private:
  class Source;
  struct Seat;
  using Key = std::tuple<std::string, std::string, std::string>;

  Controller& controller_;
  std::mutex mutex_;
  std::map<Key, std::weak_ptr<Source>> sources_;  // guarded by mutex_
};

}  // namespace drover::web

#endif  // DROVER_WEB_SITE_SHARED_READING_H_
