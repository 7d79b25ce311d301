// The thread that makes every call of a verbs rail that may wait for firmware. It finds the device, follows its events,
// and drives Dialer and Acceptor. The heartbeat thread only posts operations and polls their completions.
//
// The device's asynchronous events are read here. The port fabric shares the device context, but does not read them.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "ccm/fabric/ip/local_link.h"
#include "ccm/fabric/verbs/acceptor.h"
#include "ccm/fabric/verbs/dialer.h"
#include "ccm/fabric/verbs/exchange.h"
#include "ccm/fabric/verbs/pages.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/fabric/verbs/verbs_settings.h"

namespace hapair::ccm::verbs {

class Connector {
 public:
  // Looks for the device once before it returns. `settings`, `pages` and `exchange` must outlive this object.
  Connector(const VerbsSettings& settings, const Endpoint& local, const Endpoint& partner, const Pages& pages,
            Exchange& exchange);
  ~Connector();
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

 private:
  // Counts consecutive setup failures in one direction.
  struct Failures {
    int count = 0;
    std::string call;
  };

  static void* run(void* self);
  void turn();
  void wait() const;
  void look_for_device(Instant now);
  std::expected<void, std::string> open_device();
  void lose_device(const std::string& why);
  void release_lost_device();
  void follow_wanted();
  void end_own();
  void take_cm_events(Instant now);
  void take_async_events();
  void report(const Dialer::Progress& progress);
  void note_setup(Failures& failures, const std::string& failed_call);
  void send_update();
  [[nodiscard]] bool link_up() { return device_ && !exchange_.port_down && interface_.up(); }

  const VerbsSettings& settings_;
  Endpoint local_;
  const Pages& pages_;
  Exchange& exchange_;
  LocalLink interface_;
  SystemClock clock_;
  Handle<rdma_event_channel> channel_;
  mutable SlowCalls slow_;
  std::shared_ptr<Device> device_;
  std::shared_ptr<Device> lost_device_;  // the heartbeat thread may still use it
  std::uint64_t devices_ = 0;
  Instant next_device_poll_;
  std::string no_device_;  // the reason that was reported last
  Acceptor acceptor_;
  Dialer dialer_;
  std::uint64_t attempt_ = 0;
  bool attempt_ended_ = false;
  Failures dialing_;
  Failures accepting_;
  std::string setup_trouble_;
  std::deque<News> unsent_;
  std::atomic<bool> closing_ = false;
  pthread_t thread_{};
};

}  // namespace hapair::ccm::verbs
