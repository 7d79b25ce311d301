#include "agent/daemon/partner_link.h"

#include <fmt/core.h>
#include <sys/epoll.h>

#include <algorithm>
#include <span>
#include <utility>

#include "agent/daemon/consumer_view.h"
#include "ccm/version/version.h"
#include "heartbeat/observed.h"

namespace hapair::agent {
namespace {

constexpr Duration kRetryConnect = std::chrono::milliseconds(50);
constexpr Duration kWaitLimit = std::chrono::milliseconds(500);
// After this many of hapaird's own heartbeats without an observation, ccmd counts as hung although its socket is open.
// Counting heartbeats instead of time excludes any stall of hapaird itself.
constexpr int kSilentTicks = 20;
constexpr Duration kSilentFor = std::chrono::seconds(1);
constexpr int kLateShare = 4;  // if ccmd does not wake hapaird, the heartbeat is sent 1/4 of an interval late
constexpr Duration kLateReportPause = std::chrono::milliseconds(250);
constexpr Duration kSlowestBeat = std::chrono::milliseconds(100);

// Sends three heartbeats per timeout, assuming that the partner has the same timeout. More would only add wakeups,
// because the partner's changes are delivered without waiting for a heartbeat.
Duration beat_pace_of(const heartbeat::WatchLimits& limits) {
  const Duration wanted = std::min(limits.agent_floor / 3, kSlowestBeat);
  return std::max(wanted / limits.pace, Duration::rep{1}) * limits.pace;
}

// How long the partner's hapaird counts as heard: the longest time needed to notice that a mailbox disk's heartbeats
// have stopped.
Duration heard_for(const heartbeat::WatchLimits& limits) {
  Duration longest{};
  for (std::size_t i = 0; i < limits.network_lags.size(); ++i) {
    if (limits.network_lags.at(i) == Duration{}) continue;
    longest = std::max(longest, heartbeat::network_ceiling(limits, i) + limits.network_lags.at(i));
  }
  return longest;
}

}  // namespace

PartnerLink::PartnerLink(sd_event* loop, const Clock& clock, std::string ccm_socket,
                         const heartbeat::WatchLimits& limits, PartnerLinkListener& listener)
    : loop_(loop),
      clock_(&clock),
      ccm_socket_(std::move(ccm_socket)),
      limits_(limits),
      beat_pace_(beat_pace_of(limits)),
      silent_ticks_(std::max(static_cast<int>(kSilentFor / beat_pace_), kSilentTicks)),
      listener_(&listener),
      watch_(limits),
      blocks_(heard_for(limits)) {}

void PartnerLink::start() {
  next_tick_ = clock_->now();
  next_try_ = next_tick_;
  on_tick();
}

// Heartbeats are due at absolute times. Missed ones are skipped.
void PartnerLink::arm_tick() {
  next_tick_ = std::max(next_tick_ + beat_pace_, clock_->now());
  if (tick_) return call_again_at(tick_, next_tick_);
  tick_ = call_at(
      loop_, next_tick_,
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<PartnerLink*>(self)->on_tick();
        return 0;
      },
      this);
}

// ccmd wakes hapaird once per interval. Sending the heartbeat then saves a wakeup, and the timer fires only if ccmd is
// late.
void PartnerLink::beat_with_ccm() {
  const Instant now = clock_->now();
  client_->beat();
  poll_watchdog();
  poll_poison();
  if (!client_ || next_tick_ - now > beat_pace_) return;
  next_tick_ = now + beat_pace_ + beat_pace_ / kLateShare;
  call_again_at(tick_, next_tick_);
}

// A delay below the minimum timeout is not reported at once, because the assessment tolerates it. Neither is one
// like the last, because each report takes time, and a slow node would never catch up.
void PartnerLink::note_late(Duration late) {
  latest_ = std::max(latest_, late);
  if (late < limits_.floor || (late < 2 * reported_late_ && clock_->now() < reported_late_at_ + kLateReportPause))
    return;
  reported_late_ = late;
  listener_->came_late();
  reported_late_at_ = clock_->now();
}

void PartnerLink::on_tick() {
  if (client_) {
    note_late(clock_->now() - next_tick_);
    if (!client_) return;  // handling the delay may have ended the connection
    client_->beat();
    poll_watchdog();
    poll_poison();
    if (!client_) return;
    if (++ticks_without_data_ > silent_ticks_) {
      ticks_without_data_ = 0;
      const std::string why = fmt::format("ccmd reported nothing for {} heartbeats", silent_ticks_);
      if (const auto assessment = watch_.own_ccm_lost(clock_->now(), why)) {
        listener_->own_ccm_changed(false, why);
        reported_lost_ = true;
        report(*assessment);
      }
    }
  } else if (clock_->now() >= next_try_) {
    next_try_ = clock_->now() + kRetryConnect;
    try_connect();
  }
  arm_tick();
}

void PartnerLink::try_connect() {
  auto client = ccm::Client::connect(ccm_socket_, ccm::kAgentClientName, beat_pace_, kWaitLimit);
  if (!client) {
    if (!reported_lost_) lose(client.error().text);
    return;
  }
  client_ = std::move(*client);
  ticks_without_data_ = 0;
  reported_lost_ = false;
  beat_times_.reset_intervals();
  blocks_.forget_delivered();
  end_poison();  // a restarted ccmd knows no order, and will answer none
  listener_->own_ccm_changed(true, "");
  if (published_) client_->publish(published_->agent, published_->extension);
  show_consumers();
  client_->set_refused_config(refused_config_);
  give_feed();
  client_->beat();
  if (phase_) {
    // ccmd keeps the phase across its restarts, so a refusal only means that it has a later one.
    (void)client_->set_phase(*phase_, kWaitLimit);
  }
  events_ = watch_fd(
      loop_, client_->event_fd(), EPOLLIN,
      [](sd_event_source*, int, std::uint32_t, void* self) {
        static_cast<PartnerLink*>(self)->drain();
        return 0;
      },
      this);
  socket_ = watch_fd(
      loop_, client_->socket_fd(), EPOLLIN | EPOLLHUP,
      [](sd_event_source*, int, std::uint32_t, void* self) {
        auto* link = static_cast<PartnerLink*>(self);
        if (!link->client_->alive()) link->lose("ccmd closed its socket: it stopped or was killed");
        return 0;
      },
      this);
}

void PartnerLink::lose(const std::string& why) {
  events_.reset();
  socket_.reset();
  client_.reset();
  reported_lost_ = true;
  next_try_ = clock_->now() + kRetryConnect;
  listener_->own_ccm_changed(false, why);
  if (std::exchange(poison_asked_, 0) != 0) {
    const OnUpdate on_update = on_poison_update_;
    PoisonUpdate news;
    news.own_ccm_lost = true;
    on_update(news);
  }
  if (reported_watchdog_.armed) {
    reported_watchdog_ = {};
    reported_fed_until_.reset();
    listener_->watchdog_changed(reported_watchdog_, reported_fed_until_);
  }
  if (const auto assessment = watch_.own_ccm_lost(clock_->now(), why)) report(*assessment);
}

void PartnerLink::look() {
  if (client_) drain();
}

void PartnerLink::drain() {
  client_->acknowledge_events();
  poll_poison();  // deliver a poison order before any observation that followed it
  bool oldest = true;
  while (client_ && client_->next(scratch_)) {
    note_late(std::chrono::microseconds(scratch_.late_us));
    // ccmd queues routine observations for up to one interval, so only the excess counts as a delay.
    if (std::exchange(oldest, false)) note_late(clock_->now() - instant_of_ns(scratch_.when_ns) - beat_pace_);
    ticks_without_data_ = 0;
    if (reported_lost_) {
      reported_lost_ = false;
      listener_->own_ccm_changed(true, "");
    }
    if (client_) take(scratch_);
  }
  if (client_) beat_with_ccm();
}

void PartnerLink::take(const ccm::ObservationLayout& raw) {
  if (std::exchange(missed_, client_->missed()) != client_->missed()) beat_times_.reset_intervals();
  beat_times_.take(raw);
  if (raw.kind == static_cast<std::uint32_t>(ccm::ObservationKind::notice)) return take_notice(raw);
  const heartbeat::Observation seen = heartbeat::observed(raw);
  const auto assessment = watch_.observe(seen);
  // Only the session's MAC covers the page's phase and pools. The handshake's proof does not.
  const bool sealed = seen.page && seen.proof == ccm::PageProof::session;
  const auto& sighting = watch_.sighting();
  const bool elsewhere = sighting && (!reported_sighting_ || !reported_sighting_->same_place(*sighting));
  if (sealed && sighting && (elsewhere || listener_->partner_sighting_wanted())) {
    reported_sighting_ = sighting;
    listener_->partner_seen(*sighting);
  }
  if (assessment) report(*assessment);
  if (sealed) take_page(raw, *seen.page);
  if (client_) update_heard(seen.when);
}

void PartnerLink::report(const heartbeat::Assessment& assessment) {
  show_consumers();
  listener_->partner_assessed(assessment);
}

void PartnerLink::set_proven_down(bool proven) {
  if (std::exchange(proven_down_, proven) != proven) show_consumers();
}

void PartnerLink::show_consumers() {
  if (client_ && published_)
    client_->publish(consumer_view(watch_.assessment().verdict, proven_down_, published_->agent));
}

bool PartnerLink::rails_silent() const { return watch_.assessment().verdict == heartbeat::Verdict::interconnect_lost; }

void PartnerLink::take_page(const ccm::ObservationLayout& raw, const ccm::StatusView& page) {
  const BlockReading reading{page.incarnation, page.ccm_beat, page.boot_id, instant_of_ns(raw.posted_ns),
                             instant_of_ns(raw.when_ns)};
  if (blocks_.take_page(reading, page.agent)) deliver({page.agent, page.boot_id, {}, false, page.extension});
}

// The heartbeat that came with this notice has already been received and assessed.
void PartnerLink::take_notice(const ccm::ObservationLayout& raw) {
  const auto bytes = std::as_bytes(std::span(raw.page));
  const auto beat = ccm::parse_beat(bytes.first(ccm::kBeatBytes));
  if (!beat || raw.channel >= limits_.network_names.size()) return;
  const ccm::Notice notice = ccm::notice_in(bytes.first<ccm::kDiskBlockBytes>());
  const BlockReading reading{beat->incarnation, beat->news.ccm_beat, beat->boot_id, instant_of_ns(raw.posted_ns),
                             instant_of_ns(raw.when_ns)};
  const AgentBeat agent{beat->news.agent_state, beat->news.agent_beat, beat->news.agent_life};
  const NoticeOutcome fate = blocks_.take_notice(reading, agent, notice.agent, rails_silent());
  if (fate == NoticeOutcome::handed_on || fate == NoticeOutcome::nothing_new) {
    notice_channel_ = "mailbox " + limits_.network_names.at(raw.channel);
  }
  if (fate != NoticeOutcome::handed_on) return update_heard(reading.until);
  // Send the status and `heard` in one event, so that the engine does not act on either alone.
  reported_heard_ = blocks_.agent_heard(reading.until, rails_silent());
  deliver({notice.agent, beat->boot_id, notice_channel_, reported_heard_, notice.extension});
}

void PartnerLink::deliver(const PartnerBlock& status) {
  if (client_) listener_->partner_published(status);
}

void PartnerLink::update_heard(Instant now) {
  const bool heard = blocks_.agent_heard(now, rails_silent());
  if (std::exchange(reported_heard_, heard) != heard) listener_->partner_heard(heard, notice_channel_);
}

void PartnerLink::publish(const ccm::AgentBlockLayout& block, const ccm::AgentExtensionLayout& extension) {
  published_ = {block, extension};
  if (client_) client_->publish(block, extension);
  show_consumers();
}

void PartnerLink::set_refused_config(bool refused) {
  refused_config_ = refused;
  if (client_) client_->set_refused_config(refused);
}

std::string PartnerLink::ccm_version() const { return client_ ? client_->ccm_version() : std::string(); }

void PartnerLink::feed(const std::optional<Instant>& until) {
  feed_given_ = true;
  feed_ = until;
  give_feed();
}

void PartnerLink::give_feed() {
  if (!client_ || !feed_given_) return;
  if (feed_) {
    client_->fed_until(*feed_);
  } else {
    client_->fed_freely();
  }
}

void PartnerLink::poll_watchdog() {
  const auto standing = client_->watchdog();
  if (!standing) return;  // ccmd is updating the shared memory
  const std::optional<Instant> fed_until = client_->fed_until_taken();
  if (standing->armed == reported_watchdog_.armed && standing->bound == reported_watchdog_.bound &&
      fed_until == reported_fed_until_) {
    return;
  }
  reported_watchdog_ = *standing;
  reported_fed_until_ = fed_until;
  listener_->watchdog_changed(reported_watchdog_, reported_fed_until_);
}

void PartnerLink::poll_poison() {
  const auto self = client_ ? client_->self() : std::nullopt;
  if (!self) return;  // ccmd is updating the shared memory
  const ccm::PoisonSelfLayout& reported = self->poison;
  const auto state = static_cast<ccm::PoisonState>(reported.state);
  const bool stands =
      state == ccm::PoisonState::accepted || state == ccm::PoisonState::resetting || state == ccm::PoisonState::cannot;
  // Record the order's time even if an earlier hapaird has already answered it.
  if (reported.number != 0) blocks_.poisoned_at(instant_of_ns(reported.accepted_at_ns));
  if (state == ccm::PoisonState::none) end_poison();  // no order is in force any more
  if (stands && reported.number != poison_known_) {
    poison_known_ = reported.number;
    poison_order_ = {Incarnation(reported.from_incarnation), reported.serial};
    // The engine discards the partner's status on a poison order, so deliver the next one even if it is unchanged.
    blocks_.forget_delivered();
    listener_->poisoned(poison_order_);
  }
  if (client_) poll_own_poison(reported);
}

void PartnerLink::end_poison() {
  if (std::exchange(poison_known_, 0) != 0) listener_->poison_over(poison_order_);
}

void PartnerLink::poll_own_poison(const ccm::PoisonSelfLayout& reported) {
  const auto progress = static_cast<ccm::PoisonProgress>(reported.progress);
  if (poison_asked_ == 0 || reported.asked != poison_asked_ || progress == reported_poison_) return;
  reported_poison_ = progress;
  const OnUpdate on_update = on_poison_update_;  // copied, because the callback may give another order
  on_update({.progress = progress,
             .reason = static_cast<ccm::PoisonReason>(reported.partner_reason),
             .error = reported.partner_error,
             .own_ccm_lost = false});
}

void PartnerLink::answer_poison(const ccm::PoisonOrder& order, bool obeyed) {
  if (!client_ || order != poison_order_ || poison_known_ == 0) return;
  if (obeyed) {
    client_->poison_obeyed(poison_known_);
  } else {
    client_->poison_not_obeyed(poison_known_);
  }
}

bool PartnerLink::poison(OnUpdate on_update) { return order_poison(std::move(on_update), false); }

bool PartnerLink::order_poison(OnUpdate on_update, bool resets) {
  if (!client_) return false;
  on_poison_update_ = std::move(on_update);
  reported_poison_ = ccm::PoisonProgress::none;
  poison_asked_ = client_->ask_for_poison(resets);
  return true;
}

void PartnerLink::withdraw_poison() {
  poison_asked_ = 0;
  if (client_) client_->withdraw_poison();
}

std::expected<void, ccm::ClientError> PartnerLink::set_phase(ccm::BootPhase phase) {
  phase_ = phase;
  if (!client_) return {};
  return client_->set_phase(phase, kWaitLimit);
}

void PartnerLink::leave() {
  events_.reset();
  socket_.reset();
  tick_.reset();
  if (client_) client_->leave();
  client_.reset();
}

std::optional<ccm::CcmSelfLayout> PartnerLink::own_ccm() const {
  if (!client_) return std::nullopt;
  return client_->self();
}

// A rail needs both directions for any heartbeat.
std::optional<Instant> PartnerLink::acknowledged_at() const {
  std::int64_t heard_ns = 0;
  if (const auto self = own_ccm()) {
    for (const auto& rail : self->rails) heard_ns = std::max(heard_ns, rail.written_here_at_ns);
    for (const auto& network : self->networks)
      heard_ns = std::max(heard_ns, std::min(network.heard_at_ns, network.reached_at_ns));
  }
  return heard_ns == 0 ? std::nullopt : std::optional(instant_of_ns(heard_ns));
}

}  // namespace hapair::agent
