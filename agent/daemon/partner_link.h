// hapaird's connection to its own ccmd. It sends heartbeats from the event loop, so a hung loop shows as a stopped
// heartbeat. It feeds ccmd's observations to PartnerWatch, and publishes the engine's block. It reconnects after ccmd
// restarts; meanwhile the partner's state is unknown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "agent/base/os/event_source.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/partner/partner_blocks.h"
#include "agent/daemon/beat_times.h"
#include "agent/proof/fencing/poisoner.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/client/client.h"
#include "heartbeat/partner_watch.h"

namespace hapair::agent {

class PartnerLinkListener {
 public:
  // ccmd has accepted the partner's order to stop every pool, and it has not been obeyed yet. No partner status that
  // was read before the order is delivered after this call.
  virtual void poisoned(const ccm::PoisonOrder& order) = 0;
  // The order was withdrawn before it was obeyed.
  virtual void poison_over(const ccm::PoisonOrder& order) = 0;
  virtual void partner_assessed(const heartbeat::Assessment& assessment) = 0;
  // The authenticated status of the partner's hapaird has changed. partner_heard() is not called separately.
  virtual void partner_published(const PartnerBlock& status) = 0;
  // Called when `heard` changes: whether the partner's hapaird is heard on a mailbox disk while the rails are silent.
  virtual void partner_heard(bool heard, const std::string& channel) = 0;
  // Reports an authenticated page, before the verdict and status that follow from it. Called when the partner's boot ID
  // or phase changes, and for every page while partner_sighting_wanted().
  virtual void partner_seen(const heartbeat::Sighting& sighting) = 0;
  [[nodiscard]] virtual bool partner_sighting_wanted() const = 0;
  // hapaird or ccmd ran too late. Called before the observations from that time are assessed.
  virtual void came_late() = 0;
  // The watchdog's state, or the deadline that ccmd has applied to it, has changed.
  virtual void watchdog_changed(const ccm::WatchdogStanding& standing, const std::optional<Instant>& fed_until) = 0;
  // The local ccmd has connected or disconnected. `why` is empty for a connection.
  virtual void own_ccm_changed(bool there, const std::string& why) = 0;

 protected:
  ~PartnerLinkListener() = default;
};

class PartnerLink final : public Poisoner {
 public:
  // All arguments must outlive this.
  PartnerLink(sd_event* loop, const Clock& clock, std::string ccm_socket, const heartbeat::WatchLimits& limits,
              PartnerLinkListener& listener);
  PartnerLink(const PartnerLink&) = delete;
  PartnerLink& operator=(const PartnerLink&) = delete;

  void start();
  void publish(const ccm::AgentBlockLayout& block, const ccm::AgentExtensionLayout& extension = {});
  // Tells the partner whether hapaird refused its configuration file. It is sent again after ccmd restarts.
  void set_refused_config(bool refused);
  void set_proven_down(bool proven);  // for the consumers of ccmd
  // Empty while ccmd is not connected.
  [[nodiscard]] std::string ccm_version() const;
  // The phase is sent again after ccmd restarts. A refused one is returned as an error and not repeated.
  std::expected<void, ccm::ClientError> set_phase(ccm::BootPhase phase);
  // Sets the watchdog's deadline; empty clears it. It is sent again after ccmd restarts.
  void feed(const std::optional<Instant>& until);
  // Reads queued observations. Call it before a decision.
  void look();
  // Does nothing unless `order` is the last one that the listener received.
  void answer_poison(const ccm::PoisonOrder& order, bool obeyed);
  // Poisoner
  bool poison(OnUpdate on_update) override;
  void withdraw_poison() override;
  // Orders the partner to reset. It replaces an order from poison().
  bool reset_partner(OnUpdate on_update) { return order_poison(std::move(on_update), true); }
  // Tells the partner that hapaird left on purpose.
  void leave();

  [[nodiscard]] const heartbeat::PartnerWatch& watch() const { return watch_; }
  [[nodiscard]] std::optional<ccm::CcmSelfLayout> own_ccm() const;
  // When heartbeats last passed in both directions, also before this hapaird started. Empty if the running ccmd has had
  // none.
  [[nodiscard]] std::optional<Instant> acknowledged_at() const;
  [[nodiscard]] const BeatTimes& beat_times() const { return beat_times_; }
  std::optional<BeatTimes::Readings> take_readings() { return beat_times_.take_readings(); }
  // The longest delay of ccmd's reads or hapaird's heartbeats since the last call.
  Duration take_latest() { return std::exchange(latest_, Duration{}); }
  // See PartnerWatch::widen().
  void widen(int factor) { watch_.widen(factor); }

 private:
  void note_late(Duration late);
  void try_connect();
  void lose(const std::string& why);
  void drain();
  void take(const ccm::ObservationLayout& raw);
  void take_page(const ccm::ObservationLayout& raw, const ccm::StatusView& page);
  void take_notice(const ccm::ObservationLayout& raw);
  void deliver(const PartnerBlock& status);
  void update_heard(Instant now);
  [[nodiscard]] bool rails_silent() const;
  void report(const heartbeat::Assessment& assessment);
  void show_consumers();
  void on_tick();
  void arm_tick();
  void beat_with_ccm();
  void poll_watchdog();
  void give_feed();
  bool order_poison(OnUpdate on_update, bool resets);
  void poll_poison();
  void end_poison();
  void poll_own_poison(const ccm::PoisonSelfLayout& reported);

  sd_event* loop_;
  const Clock* clock_;
  std::string ccm_socket_;
  heartbeat::WatchLimits limits_;
  Duration beat_pace_;
  int silent_ticks_;
  PartnerLinkListener* listener_;
  heartbeat::PartnerWatch watch_;
  BeatTimes beat_times_;
  std::uint64_t missed_ = 0;  // the observations that were overwritten before they were read
  std::optional<ccm::Client> client_;
  std::optional<ccm::AgentStatusLayout> published_;
  bool proven_down_ = false;
  bool refused_config_ = false;
  std::optional<ccm::BootPhase> phase_;
  bool feed_given_ = false;                    // feed() was called
  std::optional<Instant> feed_;                // the last argument of feed()
  ccm::WatchdogStanding reported_watchdog_{};  // as last sent to the listener
  std::optional<Instant> reported_fed_until_;
  std::optional<heartbeat::Sighting> reported_sighting_;
  std::uint64_t poison_known_ = 0;  // ccmd's number for the last order sent to the listener
  ccm::PoisonOrder poison_order_;   // the order with that number
  std::uint64_t poison_asked_ = 0;  // the number of this hapaird's order to the partner; 0: none
  OnUpdate on_poison_update_;
  ccm::PoisonProgress reported_poison_ = ccm::PoisonProgress::none;
  PartnerBlocks blocks_;
  std::string notice_channel_;  // the disk that carried the last accepted notice
  bool reported_heard_ = false;
  int ticks_without_data_ = 0;
  Duration latest_{};
  Duration reported_late_{};
  Instant reported_late_at_;
  bool reported_lost_ = false;
  Instant next_tick_;
  Instant next_try_;
  ccm::ObservationLayout scratch_{};
  EventSource events_;
  EventSource socket_;
  EventSource tick_;
};

}  // namespace hapair::agent
