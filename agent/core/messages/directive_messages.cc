#include "agent/core/messages/directive_messages.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/core/model/event_kinds.h"
#include "ccm/base/oldest_partner.h"

#include "ccm/base/join.h"

namespace hapair::agent::msg {
namespace {

std::string origin_of(std::string_view by, const Names& names) {
  return by.empty() ? fmt::format("set on {}", names.partner) : fmt::format("set by {}", by);
}

}  // namespace

Message PoolDirected::render(const Names& names) const {
  std::string text = directive.has(Directive::kStopped) ? "stays stopped" : "";
  if (directive.has(Directive::kMaintenance)) append_item(text, "is in maintenance", " and ");
  if (directive.has(Directive::kPins)) {
    const auto [lower, upper] = std::minmax(names.self, names.partner);
    append_item(text, fmt::format("is pinned to {}", directive.has(Directive::kPinLower) ? lower : upper), " and ");
  }
  if (text.empty()) text = "is managed normally again";
  return {Severity::notice, "pool-setting", fmt::format("{} {} ({})", names.pool, text, origin_of(by, names))};
}

Message StandbyDirected::render(const Names& names) const {
  return {Severity::notice, "standby",
          fmt::format("{} {} ({})", own ? names.self : names.partner,
                      on ? "is in standby: it hands its pools over and takes none" : "is not in standby",
                      origin_of(by, names))};
}

std::string Obstructed::render(const Names& names) const {
  const std::string_view or_override = names.if_options(", or override with --ignore-vetoes");
  switch (obstacle) {
    case Obstacle::pool_stopped:
      return fmt::format("{0} is stopped; first run: hapair pool start {0}", names.pool);
    case Obstacle::pool_in_maintenance:
      return fmt::format("{0} is in maintenance; first run: hapair pool maintenance {0} off", names.pool);
    case Obstacle::standby_here:
      return fmt::format("{0} is in standby; first run: hapair standby off {0}", names.self);
    case Obstacle::both_in_standby:
      return "the other node is in standby already, so no node could serve; end that first with hapair standby off";
    case Obstacle::pool_differs:
      return fmt::format("{} is configured differently on {}; reload the same file on both nodes{}", names.pool,
                         names.partner, or_override);
    case Obstacle::pool_not_on_partner:
      return fmt::format("{} is not configured on {}; run hapair apply on the node that has the right file", names.pool,
                         names.partner);
    case Obstacle::pool_pinned:
      return fmt::format("{0} is pinned to its current node; use hapair pool move, or first run: hapair pool clear {0}",
                         names.pool);
    case Obstacle::node_in_maintenance:
      return "a node is in maintenance; first run there: hapair maintenance off";
    case Obstacle::partner_too_old:
      return fmt::format("{} runs a hapair before {}; upgrade it first", names.partner, kOldestPartner);
    case Obstacle::reloading:
      return "a reload is in progress; try again when it has finished";
    case Obstacle::unready_here:
    case Obstacle::partner_unready:
      return fmt::format("{} is not ready to serve {}; see hapair health{}",
                         obstacle == Obstacle::unready_here ? names.self : names.partner, names.pool, or_override);
    case Obstacle::exported_here:
    case Obstacle::exported_by_partner:
      return fmt::format(
          "the node's own NFS server on {} exports a pool, which then cannot be unmounted; run hapair prepare there{}",
          obstacle == Obstacle::exported_here ? names.self : names.partner, or_override);
    case Obstacle::unchecked_here:
    case Obstacle::partner_unchecked:
      return fmt::format("{} is still checking its disks, programs and fence devices; try again in a moment{}",
                         obstacle == Obstacle::unchecked_here ? names.self : names.partner, or_override);
  }
  return {};
}

std::string UnknownToPartner::render(const Names& names) const {
  return fmt::format("{0} does not know this yet, and would start {1} if it booted while this node is off",
                     names.partner, names.pool);
}

std::string NoSuchNode::render(const Names& names) const {
  return fmt::format("unknown node {}; this pair's nodes are: {}, {}", typed, names.self, names.partner);
}

std::string NoSuchResource::render(const Names& names) const {
  return fmt::format("{0} has no resource {1}; hapair pool status {0} lists its resources", names.pool, typed);
}

Message ResourceCommandRun::render(const Names& names) const {
  return {Severity::notice, event_kind::kCommand,
          restart ? fmt::format("restart of {}/{} and its dependents on {} requested by {}", names.pool, resource,
                                names.self, by)
                  : fmt::format("failures of {}/{} on {} cleared by {}", names.pool, resource, names.self, by)};
}

std::string ReturnsAutomatically::render(const Names& names) const {
  return fmt::format(
      "{0} returns to {1} automatically once {1} has been healthy for {2:.0f} s; to keep it here, run: hapair pool "
      "move {0} {3}",
      names.pool, names.partner, ms_of(after) / 1000, names.self);
}

std::string ChangeFailed::render(const Names& names) const {
  switch (obstacle) {
    case ChangeObstacle::busy:
      return fmt::format("{} is busy ({}); reload again when it is serving or has stopped", names.pool, detail);
    case ChangeObstacle::interrupted:
      return fmt::format("{} changed its state during the reload ({})", names.pool, detail);
    case ChangeObstacle::action_failed:
      return fmt::format("{}: {}", names.pool, detail);
    case ChangeObstacle::still_served:
      return fmt::format("{} may be running here; remove its resource from the cluster first", names.pool);
    case ChangeObstacle::record_unwritable:
      return fmt::format("{} cannot be removed while the ownership record is unwritable", names.pool);
    case ChangeObstacle::shutdown:
      return "this node is offline or shutting down";
  }
  return {};
}

}  // namespace hapair::agent::msg
