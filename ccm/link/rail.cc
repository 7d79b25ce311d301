#include "ccm/link/rail.h"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <string_view>
#include <utility>

namespace hapair::ccm {
namespace {

std::uint64_t ns_between(Instant from, Instant to) {
  return to > from ? static_cast<std::uint64_t>((to - from).count()) : 0;
}

constexpr std::uint64_t kMeanOver = 16;
// During a session, one heartbeat in this many is also written to the partner's memory, to test that direction. Without
// a session, every heartbeat is written.
constexpr std::uint64_t kWrittenEvery = 100;
// After a change, stay responsive for this many heartbeats, because the partner is waiting for answers.
constexpr int kBeatsToRest = 20;
// An answer that takes more than half an interval has waited for the partner's heartbeat.
constexpr int kAtOnceShare = 2;

// A moving average in which the new value weighs 1/kMeanOver.
void take_mean(std::uint64_t& mean, std::uint64_t measured) {
  mean = mean == 0 ? measured : mean - mean / kMeanOver + measured / kMeanOver;
}
// Each kind of refusal is logged at most once in this period, unless a new session begins.
constexpr Duration kLogAgain = std::chrono::hours(1);
// How long note_other_version() applies. It exceeds the time between a live partner's attempts or heartbeats.
constexpr Duration kOtherVersionFor = std::chrono::seconds(3);

}  // namespace

Rail::Rail(RailId id, const RailName& name, const HandshakeIdentity& identity, const HandshakeSettings& settings,
           const LinkKeys& keys, Fabric& fabric, Random& random, Journal& journal)
    : id_(id),
      name_(name),
      node_(identity.node),
      partner_(identity.partner),
      pair_(identity.pair),
      fabric_(&fabric),
      journal_(&journal),
      pace_(settings.pace),
      handshake_(identity, settings, keys, random),
      page_(fabric.status_memory()) {
  put_name(self_.name, name.view());
  put_name(self_.fabric, fabric.kind());
}

void Rail::publish(Instant now) {
  StatusPageLayout& page = page_.draft();
  page.handshake = static_cast<std::uint8_t>(handshake_.state());
  page.nonce = handshake_.nonce();
  page.proof = handshake_.proof();
  page.proof_for_incarnation = handshake_.proof_for().value();
  page_.publish(handshake_.session());
  fabric_->set_session(connected());
  if (self_.handshake != page.handshake || self_.since_ns == 0) {
    self_.handshake = page.handshake;
    self_.since_ns = ns_of(now);
  }
}

void Rail::withdraw(Instant now) {
  fabric_->drop(now);
  page_.withdraw();
}

void Rail::turn(Instant now, bool beats, Duration late) {
  late_ = late;
  if (beats) {
    (void)own_news_.take(fabric_->status_memory().first<kPageBytes>());
    const bool news = own_news_.shows_other();
    beats_as_before_ = news ? 0 : std::min(beats_as_before_ + 1, kBeatsToRest);
    // A write wakes a sleeping partner, which then reads the change.
    const std::uint64_t beat = page_.draft().ccm_beat;
    if (beat != 0 && (beat % kWrittenEvery == 0 || news || !connected())) handshake_.give_beat(beat);
  }
  poll_fabric(now);
  // Poll before scheduling the next read, because the last read's answer may have arrived without a wakeup.
  if (beats) handshake_.beat(now);
  carry_out(now, handshake_.tick(now, fabric_->mailbox_memory()));
  poll_fabric(now);
  if (!beats) return;
  self_.turned_away = fabric_->turned_away();
  if (std::exchange(other_versions_, fabric_->other_versions()) != fabric_->other_versions()) note_other_version(now);
  put_name(self_.device, fabric_->device());
  log_trouble();
  // Report that nothing was seen, because silence is measured from such observations.
  if (!observed_since_beat_) observe(now, ObservationKind::pending, FabricError::none, nullptr);
  receive_beat(now);
  observed_since_beat_ = false;
}

void Rail::note_other_version(Instant now) {
  if (now >= other_version_until_ && !connected()) {
    journal_->say(4, partner_.text() + " runs an incompatible version of hapair; rail " + name_.text() +
                         " cannot connect. Install compatible versions");
  }
  other_version_until_ = now + kOtherVersionFor;
}

void Rail::rest(bool in_step) {
  const bool rests = in_step && beats_as_before_ == kBeatsToRest && connected();
  fabric_->wake_for(rests ? Wakes::unusual : Wakes::everything);
}

bool Rail::hears_partner_at(int fd, Instant now) const {
  if (fabric_->poll_fd() != fd) return false;
  if (!read_posted_) return true;
  const Duration at_once = pace_ / kAtOnceShare;
  return now - *read_posted_ > at_once && Duration(self_.round_trip_mean_ns) < at_once;
}

std::optional<std::span<const std::byte>> Rail::take_sealed_page() {
  if (!std::exchange(sealed_, false)) return std::nullopt;
  return read_buffer_;
}

std::optional<PoisonObservation> Rail::take_poison_observation() {
  return std::exchange(poison_observation_, std::nullopt);
}

std::optional<PoisonOrder> Rail::take_poison(Instant now, const PoisonOrder& newest) {
  RefusalList refusals;
  const auto order = handshake_.take_poison(fabric_->mailbox_memory(), newest, refusals);
  log_refusals(now, refusals);
  return order;
}

// Copies the poison fields now, because the next read reuses the buffer.
void Rail::note_poison_observation() {
  poison_observation_.reset();
  if (!sealed_) return;
  StatusPageLayout page;
  std::memcpy(&page, read_buffer_.data(), sizeof page);
  poison_observation_ = {Incarnation(page.incarnation), BootId{page.boot_id}, page.session.capabilities, page.poison};
}

void Rail::count_error(FabricError error) {
  ++self_.errors;
  self_.last_error = static_cast<std::uint8_t>(error);
}

// A heartbeat that the partner wrote here is reported only if its page, which also shows the heartbeat, is unreadable.
void Rail::receive_beat(Instant now) {
  RefusalList refusals;
  if (handshake_.take_beat(fabric_->mailbox_memory(), refusals)) {
    ++self_.written_here;
    self_.written_here_at_ns = ns_of(now);
    if (!shows_partner_) observe(now, ObservationKind::written, FabricError::none, nullptr);
  }
  log_refusals(now, refusals);
}

void Rail::measure_read(Instant now) {
  if (last_page_) take_mean(self_.mean_arrival_ns, ns_between(*last_page_, now));
  last_page_ = now;
  const auto last = static_cast<std::uint64_t>(std::max<Duration::rep>(fabric_->last_round_trip().count(), 0));
  if (last == self_.round_trip_ns) return;  // no new measurement
  observation_.round_trip_ns = last;
  self_.round_trip_min_ns = self_.round_trip_ns == 0 ? last : std::min(self_.round_trip_min_ns, last);
  self_.round_trip_max_ns = std::max(self_.round_trip_max_ns, last);
  take_mean(self_.round_trip_mean_ns, last);
  self_.round_trip_ns = last;
}

void Rail::poll_fabric(Instant now) {
  std::array<FabricEvent, 8> events;
  // A fabric may complete new requests inside poll(). The limit prevents an endless loop.
  for (int round = 0; round < 32; ++round) {
    const std::size_t count = fabric_->poll(now, events);
    for (std::size_t i = 0; i < count; ++i) take(now, events[i]);
    if (count == 0) return;
  }
}

void Rail::take(Instant now, const FabricEvent& event) {
  switch (event.kind) {
    case FabricEvent::Kind::connected:
      carry_out(now, handshake_.connected(now));
      return;
    case FabricEvent::Kind::not_connected:
      self_.last_error = static_cast<std::uint8_t>(event.error);
      observe(now, ObservationKind::failed, event.error, nullptr);
      carry_out(now, handshake_.not_connected(now, event.error));
      return;
    case FabricEvent::Kind::lost:
      self_.last_error = static_cast<std::uint8_t>(event.error);
      observe(now, ObservationKind::failed, event.error, nullptr);
      carry_out(now, handshake_.lost(now, event.error));
      return;
    case FabricEvent::Kind::read_done: {
      ++self_.reads;
      if (event.error != FabricError::none) {
        count_error(event.error);
        if (!std::exchange(read_given_up_, false)) observe(now, ObservationKind::failed, event.error, nullptr);
        read_posted_.reset();
        carry_out(now, handshake_.page_failed(now, event.error));
        return;
      }
      measure_read(now);
      self_.last_error = static_cast<std::uint8_t>(FabricError::none);
      // A partial read fails the CRC if the skipped part changed or the page was being written. Read the whole page.
      if (read_bytes_ < kPageBytes && !page_is_whole(read_buffer_) && post_read(now, kPageBytes)) {
        handshake_.read_goes_on(now);
        return;
      }
      const HandshakeOutput output = handshake_.page(now, read_buffer_, still_);
      if (output.page) sealed_ = output.page->readable && output.page->proof == PageProof::session;
      still_known_ = output.page && sealed_;
      if (output.page) note_poison_observation();
      // A torn page is not reported; it is read again.
      if (output.page && (output.page->readable || output.page->error != PageError::torn)) {
        observe(now, output.page->readable ? ObservationKind::page : ObservationKind::unreadable, FabricError::none,
                &*output.page);
      }
      read_posted_.reset();
      carry_out(now, output);
      return;
    }
    case FabricEvent::Kind::write_done:
      ++self_.writes;
      if (event.error != FabricError::none) count_error(event.error);
      carry_out(now, handshake_.write_done(now, event.error));
      return;
  }
}

void Rail::carry_out(Instant now, const HandshakeOutput& output) {
  log_refusals(now, output.refusals);
  if (output.ended || output.drop) still_known_ = false;
  if (output.ended) {
    journal_->say(4, "the connection to " + partner_.text() + " over rail " + name_.text() + " is down: " +
                         std::string(text_of(*output.ended)) + "; reconnecting when the partner answers");
  }
  if (output.established) {
    ++self_.sessions;
    logged_refusals_ = {};
    const auto us = std::chrono::duration_cast<std::chrono::microseconds>(*output.established).count();
    self_.connected_in_us = static_cast<std::uint64_t>(std::max<std::int64_t>(us, 1));
    std::array<char, 64> took{};
    std::snprintf(took.data(), took.size(), "%.2f ms", ms_of(*output.established));
    journal_->say(5, "the connection to " + partner_.text() + " is up after a handshake of " + took.data() +
                         " over rail " + name_.text() + " (" + std::string(fabric_->kind()) + ")");
  }
  if (output.publish) publish(now);
  if (output.drop) {
    // Outstanding operations will complete as disconnected, but the cause to report is the deadline.
    if (*output.drop == FabricError::deadline) {
      observe(now, ObservationKind::failed, FabricError::deadline, nullptr);
      read_given_up_ = read_posted_.has_value();
      if (read_given_up_) ++self_.unanswered;
    }
    fabric_->drop(now);
    read_posted_.reset();
  }
  if (output.connect) fabric_->connect(now);
  // During a session, post the read first. The write wakes a sleeping partner, which then answers both.
  const bool polls_first = connected();
  if (output.read && polls_first) look(now);
  if (output.write) {
    write_buffer_ = output.write->bytes;
    const OperationId id(next_operation_++);
    if (!fabric_->post_write(now, id, RemotePage::mailbox, output.write->offset, write_buffer_)) {
      carry_out(now, handshake_.write_done(now, FabricError::disconnected));
    }
  }
  if (output.read && !polls_first) look(now);
}

void Rail::look(Instant now) {
  read_posted_ = now;
  if (post_read(now, still_known_ ? kStillFrom : kPageBytes)) return;
  read_posted_.reset();
  carry_out(now, handshake_.page_failed(now, FabricError::disconnected));
}

bool Rail::post_read(Instant now, std::size_t bytes) {
  read_bytes_ = bytes;
  return fabric_->post_read(now, OperationId(next_operation_++), RemotePage::status, 0,
                            std::span(read_buffer_).first(bytes));
}

void Rail::observe(Instant now, ObservationKind kind, FabricError error, const PageCheck* judgement) {
  observed_since_beat_ = true;
  const bool unreached = kind == ObservationKind::failed || kind == ObservationKind::pending;
  if (unreached && !connected() && now < other_version_until_) {
    constexpr PageCheck kOtherVersion{.error = PageError::no_layout};
    return observe(now, ObservationKind::unreadable, FabricError::none, &kOtherVersion);
  }
  // An authenticated page counts as a change only if its content differs, or the previous observation was not such a
  // page.
  const bool sealed_page = kind == ObservationKind::page && judgement->proof == PageProof::session;
  if (!sealed_page) page_changes_.forget();
  const bool as_before = sealed_page && !page_changes_.take(read_buffer_);
  news_ = std::max(news_, as_before ? RailUpdate::as_before : RailUpdate::some);
  if (sealed_page && page_changes_.shows_other()) beats_as_before_ = 0;
  shows_partner_ = sealed_page;
  observation_.when_ns = ns_of(now);
  observation_.posted_ns = read_posted_ ? ns_of(*read_posted_) : 0;
  observation_.age_ns = read_posted_ ? ns_between(*read_posted_, now) : 0;
  observation_.channel = static_cast<std::uint32_t>(id_.value());
  observation_.kind = static_cast<std::uint32_t>(kind);
  observation_.error = static_cast<std::uint8_t>(error);
  observation_.page_error = judgement == nullptr ? std::uint8_t{0} : static_cast<std::uint8_t>(judgement->error);
  observation_.handshake = static_cast<std::uint8_t>(handshake_.state());
  observation_.proof = judgement != nullptr ? static_cast<std::uint8_t>(judgement->proof) : std::uint8_t{0};
  observation_.late_us =
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(late_.count() / 1000, 0, std::int64_t{0xffff'ffff}));
  if (judgement != nullptr) std::memcpy(observation_.page.data(), read_buffer_.data(), read_buffer_.size());
  observations_->write(observation_);
  observation_.round_trip_ns = 0;
}

void Rail::log_trouble() {
  if (!limitation_logged_ && !fabric_->limitation().empty()) {
    limitation_logged_ = true;
    journal_->say(5, "rail " + name_.text() + ": " + std::string(fabric_->limitation()));
  }
  const std::string_view trouble = fabric_->trouble();
  if (trouble == logged_trouble_) return;
  if (trouble.empty()) {
    journal_->say(5, "rail " + name_.text() + " (" + std::string(fabric_->kind()) + ") is available now");
  } else {
    journal_->say(4, "rail " + name_.text() + " (" + std::string(fabric_->kind()) +
                         ") is unavailable: " + std::string(trouble) + "; retrying automatically");
  }
  logged_trouble_ = trouble;
}

void Rail::log_refusals(Instant now, const RefusalList& refusals) {
  for (const Refusal& refusal : refusals.items()) {
    // Limit the log rate, because a peer without the key can cause any number of refusals.
    auto& logged = logged_refusals_[static_cast<std::size_t>(refusal.kind)];
    if (logged && now - *logged < kLogAgain) continue;
    logged = now;
    std::string line = "rejected input on " + node_.text() + ", rail " + name_.text() + " (" +
                       std::string(text_of(refusal.kind)) + "): ";
    switch (refusal.kind) {
      case RefusalKind::key:
        line +=
            "authentication of " + partner_.text() + " failed; copy the same key_file to both nodes and restart ccmd";
        break;
      case RefusalKind::identity:
        line += "node \"" + refusal.node.text() + "\" of pair \"" + refusal.pair.text() +
                "\" answered instead of node \"" + partner_.text() + "\" of pair \"" + pair_.text() +
                "\"; correct the names or the address";
        break;
      case RefusalKind::layout:
        line += "the partner supports formats " + std::to_string(refusal.layouts.min) + " to " +
                std::to_string(refusal.layouts.max) + ", this node " + std::to_string(kLayoutMin) + " to " +
                std::to_string(kLayoutMax) + "; install compatible versions";
        break;
      case RefusalKind::stale:
        line += "a record from an earlier handshake arrived late; no action needed";
        break;
      case RefusalKind::malformed:
        line += "the data is not a valid record and was ignored";
        break;
    }
    journal_->say(refusal.kind == RefusalKind::stale ? 6 : 4, line);
  }
}

}  // namespace hapair::ccm
