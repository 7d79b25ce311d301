// Messages about fencing, and about takeovers that lack a proof.
#pragma once

#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/model.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

struct FenceStarted {
  int attempt = 0;
  int attempts = 0;
  bool beyond_limit = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct FenceDeviceStep {
  std::string_view text{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct FenceDoubted {
  std::string_view device{};
  heartbeat::Verdict last_seen{};
  Duration wait{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct StillRunning {
  heartbeat::Verdict verdict{};
  heartbeat::Verdict last_seen{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct StoppedOtherPools {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct TakenAlone {
  [[nodiscard]] Message render(const Names& names) const;
};

struct LifeOnDisks {
  bool shown = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct SignsDisturbed {
  bool slow = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct Preempted {
  [[nodiscard]] Message render(const Names& names) const;
};

struct FenceCancelled {
  [[nodiscard]] Message render(const Names& names) const;
};

struct FenceEnded {
  const FenceReport& report;
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeaseAwaited {
  [[nodiscard]] Message render(const Names& names) const;
};

struct FencingSuspended {
  int limit = 0;
  Duration window{};
  bool needs_force = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct FenceLimitReached {
  FencingSuspended cause{};
  heartbeat::Verdict verdict{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct DeviceWasWrong {
  std::string_view device{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct FenceWasWrong {
  const FenceReport& report;
  std::string pools{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct NoProof {
  bool arbiter_unknown = false;
  bool partner_renews = false;
  std::string_view quorum_problem{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct TakeoverUnprovable {
  NoProof cause{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct HowToTakeOver {
  bool needs_confirmation = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
