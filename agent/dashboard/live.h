// The one thread that follows hapaird, and tells every open page. It has one connection to the control socket whatever
// number of pages is open, asks for the status at a short pace only while somebody looks (else once a second, for the
// plots of who comes later), and at once when a record says that something happened; what it learns is put into words
// once for all pages.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "agent/client/control_client.h"
#include "agent/dashboard/wire.h"
#include "agent/render/json.h"
#include "proto/control.pb.h"

namespace hapair::dashboard {

struct LiveOptions {
  std::string socket{};    // hapaird's
  std::string greeting{};  // the JSON that a page gets first
  std::size_t most_pages = 256;
  // A page that does not read misses what is new meanwhile, and is let go after so many times.
  unsigned most_missed = 120;
  Duration pace = std::chrono::milliseconds(250);
};

class Live {
 public:
  // hapaird's status as `hapair status --json` prints it, or the failure that it would print.
  struct Seen {
    bool there = false;
    std::string line;
  };

  explicit Live(LiveOptions options);
  Live(const Live&) = delete;
  Live& operator=(const Live&) = delete;
  ~Live();

  // Asked for after this call began; waits for it, two seconds at most.
  Seen fresh();
  // Nothing where there is no such decision. What `hapair why N --json` prints.
  std::optional<std::string> why(std::uint64_t decision);
  // False where as many pages are open as may be. Each that is taken is followed by take().
  bool reserve_page();
  void take(Wire wire);
  [[nodiscard]] std::size_t pages() const { return pages_open_; }
  [[nodiscard]] std::uint64_t let_go() const { return let_go_; }  // of pages that did not read

 private:
  // What a page is told when it has changed, not with each status.
  enum Seldom : std::uint8_t { kDecisions, kFleet };
  static constexpr std::size_t kSeldom = 2;
  struct Told {
    std::string event{};
    std::uint64_t number = 0;  // counts its changes
  };
  struct Page {
    Wire wire;
    std::string rest{};                         // of an event that went in part
    std::array<std::uint64_t, kSeldom> told{};  // the numbers of what is told seldom, as it has them
    unsigned missed = 0;
  };

  void run();
  void follow(Instant now);
  void lose(Instant now, const cli::Failure& failure);
  void ask(Instant now);
  void take_replies(Instant now);
  void take_records(control::v1::RecordsReply& records);
  void take_status(const control::v1::StatusReply& status);
  void take_fleet(const control::v1::FleetReply& fleet, Instant now);
  void sample(const control::v1::StatusReply& status);
  void publish(bool there, const cli::Json& json);
  void note(Seldom what, std::string event);
  void tell_pages();
  bool tell(Page& page);
  void take_new_pages();
  [[nodiscard]] Instant next_due() const;
  void wait(Instant until);

  LiveOptions options_;
  SystemClock clock_;
  Fd wake_;
  std::atomic<bool> ending_{false};
  std::atomic<std::size_t> pages_open_{0};  // with those that are reserved
  std::atomic<std::uint64_t> let_go_{0};

  mutable std::mutex mutex_;  // of what follows, to the next empty line
  std::condition_variable answered_;
  Seen seen_;
  std::uint64_t wanted_ = 0;  // counts the calls of fresh()
  std::uint64_t served_ = 0;  // up to which they are answered
  control::v1::RecordsReply records_;
  std::string arbiter_;
  std::list<Wire> arrived_;

  // The thread's own.
  std::optional<cli::ControlClient> agent_;
  Instant retry_at_{};
  std::optional<Instant> asked_at_;
  std::uint64_t asked_for_ = 0;  // wanted_ when it was asked
  Instant last_ask_{};
  bool news_ = true;  // a record came since the last question
  std::list<Page> pages_;
  std::deque<cli::Json> samples_;  // of the last two minutes, one a second: what a new page begins its plots with
  std::int64_t sampled_ns_ = 0;
  std::string status_event_;
  std::array<Told, kSeldom> seldom_;
  Instant fleet_due_{};
  bool decisions_old_ = true;
  std::thread thread_;
};

}  // namespace hapair::dashboard
