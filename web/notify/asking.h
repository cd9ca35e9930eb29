// Asks other systems whether a paused rollout may go on. Pure: time comes from outside, and what an
// answer leads to is done outside.
#ifndef DROVER_WEB_NOTIFY_ASKING_H_
#define DROVER_WEB_NOTIFY_ASKING_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/notify/notice.h"
#include "web/notify/sender.h"
#include "web/notify/settings.h"

namespace drover::web::notify {

// The hold that an answer from outside applies to: that of a rule or a point of no return. Null if
// there is none, or if the rollout is not paused.
const drover::control::v1::Hold* PendingApproval(const drover::control::v1::Rollout& rollout);

// A "stop" that the controller has yet to record.
struct Denial {
  std::string rollout, reason, by;
};

struct Answer {
  enum class Word { kNone, kGo, kStop };
  Word word = Word::kNone;
  std::string by;
  std::string problem;  // of an answer that is none
};
// {"answer":"go","by":"CHG0042"}: whoever says go or stop has a name that the controller can
// record.
Answer ReadAnswer(const Outcome& outcome);

class Asking {
 public:
  struct Ask {
    size_t question = 0;  // which of the settings'
    std::string reason;   // of the pause: another one is another question
    Time since;           // when the pause began
    Notice notice;
    Time next;
    bool over = false;    // answered or expired
    bool went = false;    // over, as the rollout went on
    std::string problem;  // of the last answer that was none
    int problems = 0;
    std::string denied_by;
    bool denial_recorded = false;
  };

  explicit Asking(std::vector<Question> questions) : questions_(std::move(questions)) {}

  // Begins and ends questions. Returns what of their answers is not so any more.
  std::vector<Notice> Look(const drover::control::v1::Rollout& rollout, Time now);

  struct Due {
    std::string rollout;
    Message message;  // the same id for the whole pause
    Time until;
  };
  // What `question` is to be asked now.
  std::optional<Due> Take(size_t question, const std::string& fleet, Time now);
  // When Take has something; nothing where nobody waits.
  std::optional<Time> NextOf(size_t question) const;

  // Ends those whose time is up; the rollouts stay paused.
  std::vector<Notice> Expire(Time now);
  // The answer's news for people. A "go" is over only once it was carried out (Done).
  std::vector<Notice> Answered(const std::string& rollout, const Answer& answer, Time now);
  // What the controller said to a "go"; empty: it goes on.
  std::vector<Notice> Done(const std::string& rollout, const Answer& answer,
                           const std::string& problem, Time now);

  std::vector<Denial> UnrecordedDenials() const;
  // Ends the question about a rollout that no longer waits for it.
  std::vector<Notice> Forget(const std::string& rollout, Time now);
  // A restored controller may have lost the approvals, so their questions can be asked again.
  void ReopenApproved();

  // The reason of the pause that is asked about; nothing where it is over.
  std::optional<std::string> ReasonOf(const std::string& rollout) const;

  const std::vector<Question>& questions() const { return questions_; }
  const std::map<std::string, Ask>& state() const { return asks_; }
  void Restore(std::map<std::string, Ask> asks);

 private:
  const std::vector<Question> questions_;
  std::map<std::string, Ask> asks_;  // by rollout
};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_ASKING_H_
