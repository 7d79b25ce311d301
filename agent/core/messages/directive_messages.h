// Messages about stopped and pinned pools, standby, single resources and reloads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/directive.h"

namespace hapair::agent::msg {

// `by` is empty if the directive came from the partner.
struct PoolDirected {
  Directive directive{};
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct StandbyDirected {
  bool own = false;
  bool on = false;
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

enum class Obstacle : std::uint8_t {
  pool_stopped,
  pool_in_maintenance,
  standby_here,
  both_in_standby,
  pool_differs,
  pool_not_on_partner,
  pool_pinned,
  node_in_maintenance,
  partner_too_old,
  reloading,
  unready_here,
  partner_unready,
  unchecked_here,
  partner_unchecked,
  exported_here,
  exported_by_partner,
};

// The first readiness checks of a node end within a minute.
constexpr bool passes(Obstacle obstacle) {
  return obstacle == Obstacle::unchecked_here || obstacle == Obstacle::partner_unchecked;
}

struct Obstructed {
  Obstacle obstacle{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct UnknownToPartner {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct NoSuchNode {
  std::string_view typed{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct NoSuchResource {
  std::string_view typed{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct ResourceCommandRun {
  bool restart = false;  // otherwise a cleanup
  std::string_view resource{};
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ReturnsAutomatically {
  Duration after{};
  [[nodiscard]] std::string render(const Names& names) const;
};

enum class ChangeObstacle : std::uint8_t {
  busy,
  interrupted,
  action_failed,
  still_served,
  record_unwritable,
  shutdown
};

struct ChangeFailed {
  ChangeObstacle obstacle{};
  std::string_view detail{};
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
