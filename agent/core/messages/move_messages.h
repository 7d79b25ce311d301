// Messages about planned moves: givebacks, vetoes, and why a pool cannot be given back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/core/messages/message.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

struct GivebackLimitReached {
  int given = 0;
  Duration window{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct VetoesAsked {
  [[nodiscard]] Message render(const Names& names) const;
};

struct MoveVetoed {
  const std::vector<std::string>& vetoes;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct Vetoed {
  MoveVetoed cause;
  PoolEvent move{};
  Duration retry{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct VetoOverridden {
  const std::vector<std::string>& vetoes;
  [[nodiscard]] Message render(const Names& names) const;
};

struct GivebackOvertaken {
  PoolState state{};
  std::string_view reason{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct GivebackCancelled {
  std::string_view refusal{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct NotServedHere {
  PoolState state{};
  std::string_view reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct VetoesRunning {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct FenceInFlight {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PartnerCannotTake {
  heartbeat::Verdict verdict{};
  OneWay one_way{};
  const std::optional<PartnerView>& view;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PartnerNetworkDown {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct FailedOnPartner {
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
