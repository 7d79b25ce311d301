// Answers to an operator's commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

// As on the command line, such as "pool move".
std::string_view name_of(const OperatorCommand& command);

// Refusals that need no further fields.
enum class Cause : std::uint8_t {
  shutting_down,
  no_such_pool,
  poisoned,
  serves_everything,
  nothing_to_give_back,
  nothing_to_take_over,
  record_valid,
  reason_missing,
  partner_in_maintenance,
  ccmd_down,
  // About one pool:
  poison_first,
  partner_renews_lease,
  already_served,
  owner_being_agreed,
  partner_offline,
  failed_on_partner,
  resource_restarting,
};

struct Refusal {
  Cause cause{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct CommandRefused {
  const OperatorCommand& command;
  std::string_view why{};
  std::vector<std::pair<PoolName, PoolState>> pools{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct Unsupported {
  OperatorCommand::Kind kind{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct NodeOffline {
  NodeReason reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ConfigurationInvalid {
  NodeReason reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ResetAccepted {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct CannotProve {
  HowToTakeOver advice{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct OwnerUnknown {
  bool partner_boots = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PoolBusy {
  PoolState state{};
  std::string_view reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct CannotAsk {
  heartbeat::Verdict verdict{};
  OneWay one_way{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ForcedFence {
  heartbeat::Verdict verdict{};
  std::vector<InhibitionReport> inhibitions{};
  bool limit_reached = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct TakeoverRequested {
  std::string_view pools{};
  std::string_view by{};
  std::optional<ForcedFence> forced{};
  bool move = false;  // the command is hapair pool move
  [[nodiscard]] Message render(const Names& names) const;
};

struct TakeoverAccepted {
  std::string_view pools{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct GivebackRequested {
  std::string_view pools{};
  std::string_view by{};
  bool move = false;  // the command is hapair pool move
  [[nodiscard]] Message render(const Names& names) const;
};

struct GivebackAccepted {
  std::string_view pools{};
  bool vetoes_first = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct NotThePartner {
  std::string_view typed{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct MayHavePower {
  heartbeat::Verdict verdict{};
  bool can_be_forced = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ShowsLife {
  std::string_view evidence{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct SignsPending {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct StrainHidesPartner {
  std::string_view strain{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct SilenceTooShort {
  Duration silent{};
  Duration needed{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ConfirmedDown {
  std::string_view by{};
  bool takes_pools = true;
  [[nodiscard]] Message render(const Names& names) const;
};

struct ConfirmationAccepted {
  bool takes_pools = true;
  bool waives_lease = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ReasonTooLong {
  std::size_t bytes = 0;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PoolMoving {
  PoolState state{};
  std::string_view reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct NotInhibited {
  Inhibited what{};
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
