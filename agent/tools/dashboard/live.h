// The thread that follows hapaird and updates all open browser pages over one control connection. It formats each
// update once. It polls quickly while a page is open, at once after an event, and otherwise once a second for plots.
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

#include "agent/tools/client/control_client.h"
#include "agent/tools/dashboard/wire.h"
#include "agent/tools/render/json.h"
#include "proto/control.pb.h"

namespace hapair::dashboard {

struct LiveOptions {
  std::string socket{};    // hapaird's control socket
  std::string greeting{};  // the JSON that a page gets first
  std::size_t most_pages = 256;
  // A page that does not read misses updates, and is disconnected after this many.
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

  // Waits up to two seconds for a status that was requested after this call began.
  Seen fresh();
  // What `hapair why N --json` prints; empty if there is no such decision.
  std::optional<std::string> why(std::uint64_t decision);
  // Returns false if the page limit is reached. After true, take() must follow.
  bool reserve_page();
  void take(Wire wire);
  [[nodiscard]] std::size_t pages() const { return pages_open_; }
  [[nodiscard]] std::uint64_t let_go() const {
    return let_go_;
  }  // counts the pages that were disconnected for not reading

 private:
  // Data that is sent only when it changes.
  enum Seldom : std::uint8_t { kDecisions, kFleet };
  static constexpr std::size_t kSeldom = 2;
  struct Told {
    std::string event{};
    std::uint64_t number = 0;  // counts its changes
  };
  struct Page {
    Wire wire;
    std::string rest{};                             // the unsent part of an event
    std::array<std::uint64_t, kSeldom> reported{};  // the last version sent of each Seldom item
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
  void update_pages();
  bool tell(Page& page);
  void take_new_pages();
  [[nodiscard]] Instant next_due() const;
  void wait(Instant until);

  LiveOptions options_;
  SystemClock clock_;
  Fd wake_;
  std::atomic<bool> ending_{false};
  std::atomic<std::size_t> pages_open_{0};  // including reserved ones
  std::atomic<std::uint64_t> let_go_{0};

  mutable std::mutex mutex_;  // guards the members up to the next blank line
  std::condition_variable answered_;
  Seen seen_;
  std::uint64_t wanted_ = 0;  // counts the calls of fresh()
  std::uint64_t served_ = 0;  // the last call that was answered
  control::v1::RecordsReply records_;
  std::string arbiter_;
  std::list<Wire> arrived_;

  // Used only by the thread.
  std::optional<cli::ControlClient> agent_;
  Instant retry_at_{};
  std::optional<Instant> asked_at_;
  std::uint64_t asked_for_ = 0;  // wanted_ at the time of the request
  Instant last_ask_{};
  bool news_ = true;  // an event arrived since the last request
  std::list<Page> pages_;
  std::deque<cli::Json> samples_;  // one a second for the last two minutes, for the plots of a new page
  std::int64_t sampled_ns_ = 0;
  std::string status_event_;
  std::array<Told, kSeldom> seldom_;
  Instant fleet_due_{};
  bool decisions_old_ = true;
  std::thread thread_;
};

}  // namespace hapair::dashboard
