#include "agent/core/messages/command_messages.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "ccm/base/join.h"

namespace hapair::agent::msg {
namespace {

using heartbeat::Verdict;

constexpr std::string_view kOrForce = ", or fence it with takeover --force";

// The equivalent in crmsh and pcs; empty if there is no single one.
std::string_view cluster_command_for(OperatorCommand::Kind kind) {
  using Kind = OperatorCommand::Kind;
  static constexpr std::array<std::pair<Kind, std::string_view>, 10> kCommands{{
      {Kind::stop_pool, "crm resource stop CLONE, or pcs resource disable CLONE"},
      {Kind::start_pool, "crm resource start CLONE, or pcs resource enable CLONE"},
      {Kind::move_pool, "crm resource move CLONE NODE, or pcs resource move CLONE NODE --promoted"},
      {Kind::clear_pool, "crm resource clear CLONE, or pcs resource clear CLONE"},
      {Kind::maintain_pool, "crm resource maintenance CLONE on, or pcs resource unmanage CLONE"},
      {Kind::resume_pool, "crm resource maintenance CLONE off, or pcs resource manage CLONE"},
      {Kind::standby_on, "crm node standby NODE, or pcs node standby NODE"},
      {Kind::standby_off, "crm node online NODE, or pcs node unstandby NODE"},
      {Kind::restart_resource, "crm resource restart CLONE, or pcs resource restart CLONE"},
      {Kind::cleanup_resource, "crm resource cleanup CLONE, or pcs resource cleanup CLONE"},
  }};
  const auto* const found = std::ranges::find(kCommands, kind, &std::pair<Kind, std::string_view>::first);
  return found == kCommands.end() ? std::string_view() : found->second;
}

// What a forced takeover overrides, such as "it is alive, it is in maintenance". Empty if nothing speaks against a
// fence.
std::string overridden(Verdict verdict, const std::vector<InhibitionReport>& inhibitions, bool fence_limit_reached) {
  std::string text;
  const auto add = [&text](const std::string& what) { append_item(text, what); };
  const bool silent = verdict == Verdict::unreachable || verdict == Verdict::hung || verdict == Verdict::panicked;
  if (verdict == Verdict::unknown) {
    add("its state is unknown because the local ccmd is not running");
  } else if (!silent) {
    add(fmt::format("it is {}", heartbeat::text_of(verdict)));
  }
  for (const InhibitionReport& report : inhibitions) {
    const std::string who = fmt::format("({}: {})", report.inhibition.by, report.inhibition.reason);
    switch (report.what) {
      case Inhibited::takeover:
        add(fmt::format("automatic takeover is disabled here {}", who));
        break;
      case Inhibited::maintenance:
        add(fmt::format("this node is in maintenance {}", who));
        break;
      case Inhibited::partner_maintenance:
        add("it is in maintenance");
        break;
      case Inhibited::giveback:
        break;
    }
  }
  if (fence_limit_reached) add("the fencing limit is reached");
  return text;
}

}  // namespace

std::string_view name_of(const OperatorCommand& command) {
  switch (command.kind) {
    case OperatorCommand::Kind::takeover:
      return "takeover";
    case OperatorCommand::Kind::giveback:
      return "giveback";
    case OperatorCommand::Kind::reset_record:
      return "reset-state";
    case OperatorCommand::Kind::inhibit:
      return command.what == Inhibited::maintenance ? "maintenance on"
             : command.what == Inhibited::takeover  ? "disable takeover"
                                                    : "disable giveback";
    case OperatorCommand::Kind::allow:
      return command.what == Inhibited::maintenance ? "maintenance off"
             : command.what == Inhibited::takeover  ? "enable takeover"
                                                    : "enable giveback";
    case OperatorCommand::Kind::confirm_down:
      return "confirm-down";
    case OperatorCommand::Kind::promote:
      return "promote";
    case OperatorCommand::Kind::demote:
      return "demote";
    case OperatorCommand::Kind::stop_pool:
      return "pool stop";
    case OperatorCommand::Kind::start_pool:
      return "pool start";
    case OperatorCommand::Kind::move_pool:
      return "pool move";
    case OperatorCommand::Kind::clear_pool:
      return "pool clear";
    case OperatorCommand::Kind::maintain_pool:
      return "pool maintenance on";
    case OperatorCommand::Kind::resume_pool:
      return "pool maintenance off";
    case OperatorCommand::Kind::standby_on:
      return "standby on";
    case OperatorCommand::Kind::standby_off:
      return "standby off";
    case OperatorCommand::Kind::restart_resource:
      return "resource restart";
    case OperatorCommand::Kind::cleanup_resource:
      return "resource cleanup";
    case OperatorCommand::Kind::accept_storage:
      return "pool accept-storage";
  }
  return "command";
}

std::string Refusal::render(const Names& names) const {
  switch (cause) {
    case Cause::shutting_down:
      return "this node is shutting down";
    case Cause::no_such_pool:
      return "no such pool";
    case Cause::poisoned:
      return fmt::format("{} has ordered this node to stop all pools (poison)", names.partner);
    case Cause::serves_everything:
      return "this node already serves every pool";
    case Cause::nothing_to_give_back:
      return "this node serves none of its partner's pools";
    case Cause::nothing_to_take_over:
      return "no pool is waiting for a takeover";
    case Cause::record_valid:
      return "this node's ownership record is valid; there is nothing to reset";
    case Cause::reason_missing:
      return "a reason is required; it is shown in hapair status";
    case Cause::partner_in_maintenance:
      return fmt::format("{} is in maintenance, not this node; end it there, or run hapair takeover to take its pools",
                         names.partner);
    case Cause::ccmd_down:
      return fmt::format("the state of {} is unknown because the local ccmd is not running; start ccmd on this node",
                         names.partner);
    case Cause::poison_first:
      return fmt::format(
          "{}: {} has ordered this node to stop all pools (poison), and that must finish first; see hapair why",
          names.pool, names.partner);
    case Cause::partner_renews_lease:
      return fmt::format(
          "{0}: there is no fence device, and {1} is alive and renews its lease through Corosync. Run hapair takeover "
          "without --force, or power {1} off and then run here: hapair confirm-down {1}",
          names.pool, names.partner);
    case Cause::already_served:
      return fmt::format("{} is already served here", names.pool);
    case Cause::owner_being_agreed:
      return fmt::format("{}: the partner is alive and the nodes are still agreeing on the owner; try again shortly",
                         names.pool);
    case Cause::partner_offline:
      return fmt::format(
          "{}: {} is offline because its ownership record is unreadable, so it cannot release the pool. Follow the "
          "advice of hapair status on that node{}",
          names.pool, names.partner, names.if_options(", or use --force to fence it"));
    case Cause::failed_on_partner:
      return fmt::format("{}: the pool failed on the partner and cannot be released there{}", names.pool,
                         names.if_options("; use --force to fence the partner"));
    case Cause::resource_restarting:
      return fmt::format("a resource of {} is restarting; try again when it has finished", names.pool);
  }
  return {};
}

Message CommandRefused::render(const Names& /*names*/) const {
  Message message{Severity::notice,
                  event_kind::kCommandRefused,
                  fmt::format("{} by {} refused: {}", name_of(command), command.by, why),
                  {{"command", std::string(name_of(command))}}};
  for (const auto& [pool, state] : pools) message.fields.emplace_back("state." + pool.text(), text_of(state));
  return message;
}

std::string Unsupported::render(const Names& /*names*/) const {
  using Kind = OperatorCommand::Kind;
  if (kind == Kind::promote || kind == Kind::demote) {
    return fmt::format("this pair is not managed by Pacemaker (arbiter is not \"pacemaker\"); use hapair {}",
                       kind == Kind::promote ? "takeover" : "giveback");
  }
  if (const std::string_view equivalent = cluster_command_for(kind); !equivalent.empty())
    return fmt::format("Pacemaker manages this pair (arbiter is \"pacemaker\"): use {}", equivalent);
  return fmt::format(
      "Pacemaker manages this pair (arbiter is \"pacemaker\"): {}",
      kind == Kind::confirm_down ? "confirm it to the cluster instead (stonith_admin --confirm NODE)"
      : kind == Kind::inhibit
          ? "set it in the cluster instead (crm maintenance, crm node standby, pcs property set maintenance-mode, pcs "
            "node standby)"
          : "move the promoted clone instead (crm resource move, pcs resource move)");
}

std::string NodeOffline::render(const Names& /*names*/) const { return "this node is offline: " + reason.text(); }

std::string ConfigurationInvalid::render(const Names& /*names*/) const {
  return "the ownership record is valid, but the configuration is not: " + reason.text();
}

std::string ResetAccepted::render(const Names& /*names*/) const {
  return "ownership record discarded; probing the pools and asking the partner";
}

std::string CannotProve::render(const Names& names) const {
  return fmt::format(
      "{0}: without a fence device there is no proof that {1} has stopped the pool. "
      "If {1} is only slow, try again without --force when it answers. Otherwise, {2}",
      names.pool, names.partner, advice.render(names));
}

std::string OwnerUnknown::render(const Names& names) const {
  return fmt::format("{}: the partner {}, and the owner is not known yet; wait{}", names.pool,
                     partner_boots ? "is booting" : "is shutting down", names.if_options(kOrForce));
}

std::string PoolBusy::render(const Names& names) const {
  const bool requested = state == PoolState::asking || state == PoolState::requesting;
  return fmt::format("{} is {}in state {}: {}", names.pool, requested ? "already " : "", text_of(state), reason);
}

std::string CannotAsk::render(const Names& names) const {
  return fmt::format("{}: the partner is {}{} and cannot be asked to release the pool; wait{}", names.pool,
                     heartbeat::text_of(verdict), one_way == OneWay::no ? "" : fmt::format(" ({})", text_of(one_way)),
                     names.if_options(kOrForce));
}

std::string ForcedFence::render(const Names& names) const {
  const std::string against = overridden(verdict, inhibitions, limit_reached);
  return fmt::format(", forced: {} will be fenced{}{}", names.partner, against.empty() ? "" : " although ", against);
}

Message TakeoverRequested::render(const Names& names) const {
  return {Severity::notice, event_kind::kCommand,
          fmt::format("{} of {} requested by {}{}", move ? "move" : "takeover", pools, by,
                      forced ? forced->render(names) : "")};
}

std::string TakeoverAccepted::render(const Names& /*names*/) const {
  return fmt::format("takeover of {} started", pools);
}

Message GivebackRequested::render(const Names& names) const {
  return {Severity::notice, event_kind::kCommand,
          fmt::format("{} of {} to {} requested by {}", move ? "move" : "giveback", pools, names.partner, by)};
}

std::string GivebackAccepted::render(const Names& names) const {
  return fmt::format("giveback of {} to {} started{}", pools, names.partner,
                     vetoes_first ? "; veto checks run first" : "");
}

std::string NotThePartner::render(const Names& names) const {
  return fmt::format("\"{}\" is not the partner of {}; the partner is {}. Check which machine is down", typed,
                     names.self, names.partner);
}

std::string MayHavePower::render(const Names& names) const {
  return fmt::format("{} is {}, not unreachable, so it may still have power; power it off first{}", names.partner,
                     heartbeat::text_of(verdict),
                     can_be_forced ? ". If it is off and something else answers at its address, add --force" : "");
}

std::string ShowsLife::render(const Names& names) const {
  return fmt::format("{} {}, so it is running; repair the links, or power it off and try again when that has ended",
                     names.partner, evidence);
}

std::string SignsPending::render(const Names& names) const {
  return fmt::format("{} is still checking the disks for signs of life from {}; try again shortly", names.self,
                     names.partner);
}

std::string StrainHidesPartner::render(const Names& names) const {
  return fmt::format(
      "{} on this node may be hiding heartbeats from {}; wait until hapair status -v no longer reports it", strain,
      names.partner);
}

std::string SilenceTooShort::render(const Names& names) const {
  return fmt::format(
      "{} has been silent for only {:.0f} ms, and heartbeats can be up to {:.0f} ms late; try again shortly",
      names.partner, ms_of(silent), ms_of(needed));
}

Message ConfirmedDown::render(const Names& names) const {
  return {Severity::warning, "confirmed-down",
          fmt::format("{} confirmed manually that {} is down{}", by, names.partner,
                      takes_pools ? "; taking over its pools without fencing" : "")};
}

std::string ConfirmationAccepted::render(const Names& names) const {
  std::string text = fmt::format("{} is confirmed down{}", names.partner, takes_pools ? "; taking over its pools" : "");
  if (waives_lease)
    text += fmt::format(". This node now serves without a lease, so keep {} off until the arbiter or a link works",
                        names.partner);
  return text;
}

std::string ReasonTooLong::render(const Names& /*names*/) const {
  return fmt::format("the reason is {} bytes long; the limit is {}", bytes, kReasonBytes);
}

std::string PoolMoving::render(const Names& names) const {
  return fmt::format("{} is in state {} ({}); try again when that has finished", names.pool, text_of(state), reason);
}

std::string NotInhibited::render(const Names& /*names*/) const {
  return fmt::format("{} is not {} here", text_of(what), what == Inhibited::maintenance ? "on" : "disabled");
}

}  // namespace hapair::agent::msg
