// Messages about the partner's state and the contact with it.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/engine_events.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

// Why contact with the partner through a mailbox disk works in only one direction.
enum class OneWay : std::uint8_t { no, proven_down, offline, deaf };
std::string_view text_of(OneWay cause);

struct EvidenceSeen {
  const heartbeat::Evidence& evidence;
  [[nodiscard]] Message render(const Names& names) const;
};

struct VerdictReached {
  heartbeat::Verdict verdict{};
  Duration delay{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct Implication {
  std::string_view text{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct WaitsForPartner {
  std::string_view pools{};
  NodeReason reason{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct PhaseStalled {
  const heartbeat::PhaseStall& stall;
  [[nodiscard]] Message render(const Names& names) const;
};

struct PhaseMovedOn {
  ccm::BootPhase phase{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ConsumerHung {
  std::string_view consumer{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ConsumerRecovered {
  std::string_view consumer{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ConfigurationDiffers {
  [[nodiscard]] Message render(const Names& names) const;
};

struct PartnerTooOld {
  [[nodiscard]] Message render(const Names& names) const;
};

struct DiskContactMade {
  std::string_view channel{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct DiskContactOneWay {
  std::string_view channel{};
  OneWay cause{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct DiskContactClosed {
  [[nodiscard]] Message render(const Names& names) const;
};

struct DiskContactLost {
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
