#include "ccm/link/network.h"

#include <algorithm>
#include <cstring>
#include <string_view>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/base/say.h"
#include "ccm/network/beat_socket.h"

namespace hapair::ccm {
namespace {

constexpr Duration kLogAgain = std::chrono::hours(1);
constexpr Duration kOpenAgain = std::chrono::seconds(1);
// Limits the work that a flood of datagrams can cause in one heartbeat.
constexpr int kBatches = 16;

// Describes the problem and its remedy, for the log.
std::string advice_for(BeatRefusal refusal, const BeatExchange& exchange, const NodeName& partner) {
  switch (refusal) {
    case BeatRefusal::malformed:
      return "the data is not a heartbeat; find out what else sends to this port or writes to this disk";
    case BeatRefusal::truncated:
      return "the heartbeat is incomplete; find out what truncates datagrams on this path";
    case BeatRefusal::version:
      return "the heartbeat has a different format version; install the same hapair version on both nodes";
    case BeatRefusal::foreign:
      return "node \"" + exchange.foreign_node().text() + "\" of pair \"" + exchange.foreign_pair().text() +
             "\" is sending heartbeats here; correct the names or the address";
    case BeatRefusal::forged:
      return "heartbeats from " + partner.text() +
             " failed authentication; copy the same key_file to both nodes and restart ccmd";
    case BeatRefusal::misdirected:
      return "the heartbeat belongs to another network of this pair; list ccm.networks and ccm.mailbox_disks in the "
             "same order on both nodes";
    case BeatRefusal::replayed:
      return "the heartbeat is a duplicate; if this continues, something is replaying recorded traffic";
    case BeatRefusal::late:
      return "the heartbeat took more than a second to arrive; check for a congested network or a slow disk";
    case BeatRefusal::reordered:
    case BeatRefusal::unanswered:
      return {};
  }
  return {};
}

std::uint64_t count_of(Duration duration) {
  return static_cast<std::uint64_t>(std::max<Duration::rep>(duration.count(), 0));
}

}  // namespace

Network::Network(const NetworkConfig& config, const BeatIdentity& identity, const LinkKeys& keys, Duration ccm_pace)
    : config_(config),
      pair_(identity.pair),
      node_(identity.node),
      partner_(identity.partner),
      number_(identity.network),
      every_(static_cast<std::uint64_t>(std::max<Duration::rep>(config.pace / ccm_pace, 1))),
      exchange_(identity, keys),
      notice_keys_(keys.derived(notice_key)) {
  put_name(self_.name, config.name.view());
  put_name(self_.address, config.device.empty() ? config.address : config.device);
  title_ = config.title();
  self_.is_disk = config.device.empty() ? 0 : 1;
  // Create the disk's thread and memory now, before the real-time loop starts.
  if (self_.is_disk != 0) open(Instant());
  self_.pace_us = static_cast<std::uint32_t>(config.pace / std::chrono::microseconds(1));
}

void Network::set_keys(const LinkKeys& keys) {
  exchange_.set_keys(keys);
  notice_keys_ = keys.derived(notice_key);
}

void Network::take(Instant now, Duration late, ObservationWriter& observations) {
  if (!carrier_ && now >= next_open_) open(now);
  if (carrier_) receive(now, late, observations);
}

void Network::beat(Instant now, const BeatNews& news, const StatusPageLayout& page, bool at_once) {
  if (!carrier_) return;
  // A disk is never written more often than its configured interval.
  if (beats_++ % every_ == 0 || (at_once && disk_ == nullptr)) send(now, news, page);
  show();
}

void Network::open(Instant now) {
  next_open_ = now + kOpenAgain;
  polled_ = now;
  const auto opened = config_.device.empty() ? open_socket() : open_disk();
  if (opened) {
    if (!refused_open_.empty()) say(5, title_ + " is available now");
  } else if (refused_open_ != opened.error()) {
    refused_open_ = opened.error();
    say(4, title_ + ": " + refused_open_ + "; retrying automatically");
  }
}

std::expected<void, std::string> Network::open_socket() {
  const auto local = Endpoint::make(config_.address, config_.port);
  const auto partner = Endpoint::make(config_.partner_address, config_.port);
  HAPAIR_CHECK(local && partner, "the configuration's addresses were checked");
  auto socket = BeatSocket::open(*local, *partner);
  if (!socket) {
    return std::unexpected("UDP port " + std::to_string(config_.port) + " of " + config_.address +
                           " cannot be used: " + socket.error());
  }
  carrier_ = std::make_unique<BeatSocket>(std::move(*socket));
  return {};
}

std::expected<void, std::string> Network::open_disk() {
  auto disk = DiskCarrier::open(config_.device, {pair_, node_, partner_});
  if (!disk) return std::unexpected(disk.error());
  disk_ = disk->get();
  carrier_ = std::move(*disk);
  return {};
}

void Network::receive(Instant now, Duration late, ObservationWriter& observations) {
  const Duration since = now - std::exchange(polled_, now);
  for (int batch = 0; batch < kBatches; ++batch) {
    const auto datagrams = carrier_->receive();
    for (const Datagram& datagram : datagrams) {
      const Instant came = now - std::clamp(datagram.age, Duration{}, since);
      const bool block = disk_ != nullptr && datagram.bytes.size() == kDiskBlockBytes;
      const auto bytes = block ? datagram.bytes.first(kBeatBytes) : datagram.bytes;
      const auto beat = exchange_.take(came, bytes);
      if (!beat) {
        other_version_ |= beat.error() == BeatRefusal::version && exchange_.authentic(bytes);
        log_refusal(now, beat.error());
        continue;
      }
      report_beat(came, late, bytes, observations);
      if (block) report_notice(now, datagram.bytes, *beat, observations);
    }
    if (datagrams.size() < kBeatBatch) break;
  }
}

void Network::report_beat(Instant came, Duration late, std::span<const std::byte> beat,
                          ObservationWriter& observations) {
  observation_.when_ns = ns_of(came);
  observation_.posted_ns = ns_of(exchange_.made_after());
  observation_.round_trip_ns = count_of(exchange_.round_trips().last);
  observation_.channel = number_;
  observation_.kind = static_cast<std::uint32_t>(ObservationKind::beat);
  observation_.late_us =
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(late.count() / 1000, 0, std::int64_t{0xffff'ffff}));
  std::memcpy(observation_.page.data(), beat.data(), beat.size());
  observations.write(observation_);
}

// The notice's MAC also covers the heartbeat, so the heartbeat's incarnation and freshness apply to the notice.
void Network::report_notice(Instant now, std::span<const std::byte> block, const BeatView& beat,
                            ObservationWriter& observations) {
  auto notice = open_notice(block, beat, notice_keys_.current());
  if (!notice && notice_keys_.other()) notice = open_notice(block, beat, *notice_keys_.other());
  if (!notice) {
    ++self_.notices_refused[static_cast<std::size_t>(notice.error())];
    return log_refusal(now, notice.error());
  }
  if (!notice->there) return;
  ++self_.notices;
  observation_.kind = static_cast<std::uint32_t>(ObservationKind::notice);
  std::memcpy(observation_.page.data(), block.data(), block.size());
  observations.write(observation_);
}

bool Network::send_block(Instant now, const BeatNews& news, const StatusPageLayout& page) {
  const auto beat = exchange_.make(now, news);
  encode_notice(block_, beat, page.agent, notice_keys_.current(), page.extension);
  return carrier_->send(block_);
}

void Network::send(Instant now, const BeatNews& news, const StatusPageLayout& page) {
  const bool sent = disk_ != nullptr ? send_block(now, news, page) : carrier_->send(exchange_.make(now, news));
  if (!sent) ++self_.send_failed;
  self_.send_errno = carrier_->error();
  const auto refused = disk_ != nullptr ? disk_->refused() : std::nullopt;
  self_.disk_error = refused ? static_cast<std::uint8_t>(*refused) + 1 : 0;
  log_sending(now);
}

// A briefly full socket queue, or a disk that is still opening, is not logged. A slow disk fails and recovers with
// each write, so that is logged once a minute.
void Network::log_sending(Instant now) {
  const int seen = carrier_->error();
  const bool moment = seen == EAGAIN || seen == ENOBUFS || (disk_ != nullptr && seen == ENODEV && logged_errno_ == 0);
  const int error = moment ? logged_errno_ : seen;
  if (error == logged_errno_) return;
  if (disk_ != nullptr && logged_errno_ == 0) {
    if (failure_logged_at_ && now - *failure_logged_at_ < std::chrono::minutes(1)) return;
    failure_logged_at_ = now;
  }
  logged_errno_ = error;
  if (error == 0) {
    say(5, title_ + ": sending heartbeats to " + partner_.text());
  } else {
    say(4, title_ + ": cannot send heartbeats to " + partner_.text() + ": " + advice_for_sending());
  }
}

std::string Network::advice_for_sending() const {
  if (disk_ == nullptr) {
    return std::string(std::strerror(logged_errno_)) +
           "; retrying with each heartbeat. Check the address and route of " + config_.address;
  }
  if (const auto refused = disk_->refused()) {
    return config_.device + ": " + std::string(text_of(*refused)) +
           "; it is not written to. To prepare it for this pair, run: hapair mailbox init " + config_.device +
           std::string(init_option(*refused));
  }
  if (logged_errno_ == ETIMEDOUT) return config_.device + " does not respond; check the disk and its path";
  return config_.device + ": " + std::strerror(logged_errno_) + "; retrying automatically";
}

void Network::log_refusal(Instant now, BeatRefusal refusal) {
  if (nobodys_fault(refusal)) return;
  // Limit the log rate, because a sender without the key can cause any number of refusals.
  auto& logged = logged_[static_cast<std::size_t>(refusal)];
  if (logged && now - *logged < kLogAgain) return;
  logged = now;
  say(4, "rejected input on " + title_ + " (" + std::string(text_of(refusal)) +
             "): " + advice_for(refusal, exchange_, partner_));
}

void Network::log_refusal(Instant now, NoticeRefusal refusal) {
  if (nobodys_fault(refusal)) return;
  auto& logged = logged_notice_[static_cast<std::size_t>(refusal)];
  if (logged && now - *logged < kLogAgain) return;
  logged = now;
  const bool version = refusal == NoticeRefusal::version;
  say(4, "rejected a notice on " + title_ + " (" + std::string(text_of(refusal)) + "): " +
             (version ? "install the same hapair version on both nodes" : "find out what else writes to this disk"));
}

void Network::show() {
  const BeatCounters& counters = exchange_.counters();
  self_.sent = counters.sent;
  self_.heard = counters.heard;
  self_.lost = counters.lost;
  self_.refused = counters.refused;
  const RoundTrips& trips = exchange_.round_trips();
  self_.round_trip_ns = count_of(trips.last);
  self_.round_trip_min_ns = count_of(trips.min);
  self_.round_trip_mean_ns = count_of(trips.mean);
  self_.round_trip_max_ns = count_of(trips.max);
  self_.mean_arrival_ns = count_of(exchange_.mean_arrival());
  if (const auto heard = exchange_.heard_at()) self_.heard_at_ns = ns_of(*heard);
  if (const auto reached = exchange_.reached_partner_at()) self_.reached_at_ns = ns_of(*reached);
  put_name(self_.foreign_pair, exchange_.foreign_pair().view());
  put_name(self_.foreign_node, exchange_.foreign_node().view());
}

}  // namespace hapair::ccm
