// One IP network or mailbox disk that carries heartbeats. ccmd's loop drives it. Nothing here blocks or allocates.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"
#include "ccm/network/beat_carrier.h"
#include "ccm/network/beat_exchange.h"
#include "ccm/network/disk_carrier.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/observation_ring.h"

namespace hapair::ccm {

class Network {
 public:
  // The addresses in `config` are numeric. If the port or disk cannot be opened, that is logged and retried every
  // second.
  Network(const NetworkConfig& config, const BeatIdentity& identity, const LinkKeys& keys, Duration ccm_pace);

  // Call take() and beat() at each of ccmd's heartbeats. take() handles what has arrived; `late` is the loop's delay.
  void take(Instant now, Duration late, ObservationWriter& observations);
  // Sends a heartbeat if one is due on this network, or if `at_once` is set. A disk also gets hapaird's part of
  // this node's current `page`.
  void beat(Instant now, const BeatNews& news, const StatusPageLayout& page, bool at_once);
  void set_keys(const LinkKeys& keys);
  // Whether an authentic heartbeat of another format version has arrived since the last call.
  bool take_other_version() { return std::exchange(other_version_, false); }
  [[nodiscard]] const NetworkSelfLayout& self() const { return self_; }

 private:
  void open(Instant now);
  std::expected<void, std::string> open_socket();
  std::expected<void, std::string> open_disk();
  void receive(Instant now, Duration late, ObservationWriter& observations);
  void report_beat(Instant came, Duration late, std::span<const std::byte> beat, ObservationWriter& observations);
  void report_notice(Instant now, std::span<const std::byte> block, const BeatView& beat,
                     ObservationWriter& observations);
  bool send_block(Instant now, const BeatNews& news, const StatusPageLayout& page);
  void send(Instant now, const BeatNews& news, const StatusPageLayout& page);
  void log_refusal(Instant now, BeatRefusal refusal);
  void log_refusal(Instant now, NoticeRefusal refusal);
  void log_sending(Instant now);
  [[nodiscard]] std::string advice_for_sending() const;
  void show();

  NetworkConfig config_;
  PairName pair_;
  NodeName node_;
  NodeName partner_;
  std::uint8_t number_;
  std::uint64_t every_;  // this network sends on every Nth heartbeat of ccmd
  std::uint64_t beats_ = 0;
  std::unique_ptr<BeatCarrier> carrier_;
  DiskCarrier* disk_ = nullptr;  // `carrier_`, if that is a disk
  std::string title_;
  Instant next_open_;
  std::string refused_open_;
  BeatExchange exchange_;
  LinkKeys notice_keys_;
  bool other_version_ = false;
  DiskBlock block_{};  // the next block to write to the disk
  Instant polled_;     // the time of the last take()
  int logged_errno_ = 0;
  std::optional<Instant> failure_logged_at_;
  std::array<std::optional<Instant>, kBeatRefusals> logged_;  // when each kind of refusal was last logged
  std::array<std::optional<Instant>, kNoticeRefusals> logged_notice_;
  NetworkSelfLayout self_{};
  ObservationLayout observation_{};
};

}  // namespace hapair::ccm
