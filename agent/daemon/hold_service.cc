#include "agent/daemon/hold_service.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <utility>
#include "agent/base/os/printable.h"
#include "agent/core/model/hold_cause.h"
#include "agent/health/hold_list.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

struct HoldCommands {
  HoldKind kind;
  OperatorCommand::Kind sets;
  OperatorCommand::Kind ends;
};
constexpr std::array<HoldCommands, kHoldKinds> kHoldCommands{{
    {HoldKind::stopped, OperatorCommand::Kind::stop_pool, OperatorCommand::Kind::start_pool},
    {HoldKind::pinned, OperatorCommand::Kind::move_pool, OperatorCommand::Kind::clear_pool},
    {HoldKind::pool_maintenance, OperatorCommand::Kind::maintain_pool, OperatorCommand::Kind::resume_pool},
    {HoldKind::standby, OperatorCommand::Kind::standby_on, OperatorCommand::Kind::standby_off},
}};

// The partner may have extended a hold while this node was away, so wait for its notes before ending one.
constexpr Duration kWaitAfterStart = std::chrono::seconds(60);
constexpr Duration kWaitAfterContact = std::chrono::seconds(10);
constexpr Duration kRetryExpiry = std::chrono::seconds(60);

// Leaves room for the "..." of a truncated text.
HoldNote note_of(const std::string& by, const std::string& reason, HoldCause cause, std::int64_t since_wall_us) {
  return {printable_line(by, kByBytes - 3), printable_line(reason, kReasonBytes - 3), since_wall_us, {}, cause};
}

}  // namespace

HoldService::HoldService(sd_event* loop, const Clock& clock, const AgentConfig& config, BootId boot_id, Outputs outputs)
    : loop_(loop), clock_(clock), config_(config), boot_id_(boot_id), outputs_(std::move(outputs)) {}

void HoldService::start() {
  const std::string path = config_.state_dir + "/" + kHoldFile;
  if (::access(path.c_str(), F_OK) != 0) return;
  const auto content = read_file(path, kMaxHoldFileBytes);
  auto notes = content ? decode_holds(std::as_bytes(std::span(*content)), clocks()) : std::unexpected(content.error());
  if (!notes) {
    return outputs_.log_event(
        Severity::warning, "holds-not-stored",
        fmt::format("{} is ignored: {}. The holds remain, and the partner may know their time limits", path,
                    notes.error()));
  }
  if (!notes->empty()) expiry_from_ = clock_.now() + kWaitAfterStart;
  notes_ = HoldNotes(std::move(*notes));
}

// Setting the standby again would replace the cause that marks the file as outdated.
std::string HoldService::refusal(const OperatorCommand& command) const {
  using Kind = OperatorCommand::Kind;
  if ((command.kind != Kind::standby_on && command.kind != Kind::standby_off) || command.ignore_vetoes) return {};
  const std::string own = config_.pair.node.text();
  const std::string node = command.node.empty() ? own : command.node;
  const auto note = notes().find({HoldKind::standby, node});
  if (note == notes().end() || !marks_outdated_file(note->second.cause)) return {};
  return fmt::format(
      "{0} is in standby because its configuration is outdated; run on {1}: hapair apply. If {1} is lost, use the old "
      "file with: hapair standby off {0} --ignore-vetoes",
      node, node == own ? config_.pair.partner.text() : own);
}

void HoldService::on_command(const OperatorCommand& command) {
  for (const HoldCommands& each : kHoldCommands) {
    if (command.kind != each.sets && command.kind != each.ends) continue;
    const HoldKey key{each.kind, each.kind != HoldKind::standby ? config_.pools.at(command.pools.front()).name.text()
                                 : command.node.empty()         ? config_.pair.node.text()
                                                                : command.node};
    if (command.kind == each.sets) {
      HoldNote note = note_of(command.by, command.reason, command.cause, clock_.wall_us());
      if (command.length) note.ends = clock_.now() + *command.length;
      notes_.set(key, std::move(note));
      active_.insert(key);
      store();
    } else if (notes_.all().contains(key)) {
      notes_.erase(key);
      active_.erase(key);
      store();
    }
  }
}

void HoldService::take_from_partner(const control::v1::NodeReport& report) {
  constexpr Duration kLongestLimit = std::chrono::seconds(UINT32_MAX);
  bool changed = false;
  for (const control::v1::Hold& hold : report.holds()) {
    const auto key = std::ranges::find_if(
        active_, [&hold](const HoldKey& each) { return hold.kind() == each.kind && hold.subject() == each.subject; });
    if (key == active_.end() || hold.since_wall_us() <= 0) continue;
    HoldNote note = note_of(hold.by(), hold.reason(), cause_of(hold), hold.since_wall_us());
    if (hold.has_left_ns()) note.ends = clock_.now() + std::clamp(Duration(hold.left_ns()), Duration{}, kLongestLimit);
    changed |= notes_.take_from_partner(*key, std::move(note));
  }
  if (changed) store();
}

void HoldService::poll(const control::v1::StatusReply& status) {
  if (status.state() == NodeState::offline) return;
  const Instant now = clock_.now();
  active_ = shared_holds(status);
  if (notes_.keep_only(active_) || write_failed_) store();
  const bool alive = status.partner_status().verdict() == heartbeat::Verdict::alive;
  if (!std::exchange(partner_alive_, alive) && alive && !active_.empty()) expiry_from_ = now + kWaitAfterContact;
  if (now < expiry_from_) return;
  for (const HoldKey& key : notes_.expired(now)) end_hold(key);
}

void HoldService::end_hold(const HoldKey& key) {
  OperatorCommand command{.kind = kHoldCommands.at(std::to_underlying(key.kind)).ends,
                          .by = "hapaird, at the end of the time limit"};
  if (key.kind == HoldKind::standby) command.node = key.subject;
  for (PoolIndex i = 0; key.kind != HoldKind::standby && i < config_.pools.size(); ++i) {
    if (config_.pools[i].name.view() == key.subject) command.pools = {i};
  }
  if (!outputs_.command(command).accepted) expiry_from_ = clock_.now() + kRetryExpiry;
}

void HoldService::store() {
  if (!writer_) {
    writer_.emplace(
        loop_, state_file_in(config_.state_dir, kHoldFile), StateIdentity{}, [this](const StateWriter::Answer& answer) {
          if (!std::exchange(write_failed_, !answer.error.empty()) && write_failed_)
            outputs_.log_event(Severity::warning, "holds-not-stored", answer.error + "; the write is retried");
        });
  }
  writer_->write_bytes(++generation_, encode_holds(notes_.all(), clocks()));
}

}  // namespace hapair::agent
