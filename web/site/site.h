// What is served under which path (docs/reference/http-api.md), and to whom.
#ifndef DROVER_WEB_SITE_SITE_H_
#define DROVER_WEB_SITE_SITE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/time.h"
#include "web/bridge/controller.h"
#include "web/server/http.h"
#include "web/server/pages.h"
#include "web/signin/door.h"
#include "web/signin/sessions.h"
#include "web/site/answers.h"
#include "web/site/event_texts.h"
#include "web/site/seats.h"
#include "web/site/shared_reading.h"

namespace drover::web {

struct SiteOptions {
  std::string version;
  // What links begin with; FLEET stands for the fleet's name.
  std::string url;
  // For a call with one answer.
  Millis patience{5 * 60'000};
  // What other parts of this program count, in Prometheus' text format; may be null.
  std::function<std::string()> more_metrics = nullptr;
};

// Whose fleet is served, and where; both empty until the controller has said it.
struct Place {
  std::string fleet, url;
};

// The parts outlive it; stop server and controller before it goes.
class Site {
 public:
  Site(SiteOptions options, Controller& controller, Door& door, Sessions& sessions,
       const Pages& pages);

  // On the server's thread.
  void Handle(const Request& request, std::shared_ptr<Answer> answer);

  // Tells the controller where the page is, and learns whose fleet it is. To be called again and
  // again: a controller that was restarted has forgotten it. Until it has worked once the API says
  // 503, since a controller without this call would not look at whom a call is for.
  void Announce();
  bool ready() const { return ready_; }
  Place place() const;

 private:
  void HandleApi(const Request& request, const Way& answer);
  void HandleCall(const Call& call, const Request& request, const Way& answer);
  void SignIn(const Request& request, const Way& answer);
  void SignOut(const Request& request, const Way& answer);
  // With a new session's cookie where somebody just signed in.
  void Me(const Person& person, const std::vector<Header>& cookie, const Way& answer);
  void Metrics(const Request& request, const Way& answer);
  void Health(const Way& answer) const;
  void OnOwnRole(const grpc::Status& own_status, const std::string& answer);
  void OnProof(const grpc::Status& status, const std::string& answer);
  void NotReady(const std::string& problem, const std::string& log_detail = "");

  // Who asks, and that they may ask this; counts who is refused.
  StatusOr<Person> Identify(const Request& request);
  std::string OwnMetrics(bool controller_up) const;

  const SiteOptions options_;
  Controller& controller_;
  Door& door_;
  Sessions& sessions_;
  const Pages& pages_;
  Seats seats_;
  std::string openapi_;  // generated on first use, on the server's thread
  // The role of drover-web's own certificate, which limits every user's role.
  std::atomic<Role> own_role_ = Role::kViewer;
  SharedReadings readings_{controller_};
  // Shared with the streams, which may outlive this.
  const std::shared_ptr<EventTexts> texts_ = std::make_shared<EventTexts>();
  std::atomic<bool> ready_ = false;
  std::atomic<bool> refused_ = false;  // the controller does not accept drover-web's certificate
  mutable std::mutex told_mutex_;
  std::string problem_;  // why it is not ready; guarded by told_mutex_
  std::string logged_;   // guarded by told_mutex_
  Place place_;          // guarded by told_mutex_
  // Sign-ins by link, refused ones, and refused tokens and people of the proxy.
  std::atomic<uint64_t> signed_in_ = 0, refused_links_ = 0, refused_others_ = 0;
};

}  // namespace drover::web

#endif  // DROVER_WEB_SITE_SITE_H_
