#include "ccm/ports/port_sender.h"

#include <cstring>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/wire/session_block.h"

namespace hapair::ccm {
namespace {

std::span<std::byte> within(std::span<std::byte> memory, std::uint64_t offset, std::uint64_t bytes) {
  if (offset > memory.size() || bytes > memory.size() - offset) return {};
  return memory.subspan(offset, bytes);
}

}  // namespace

// ---- connection

void PortSender::connect(PortFabric& fabric, PortId id, std::uint32_t exposure, const PortToken& token) {
  HAPAIR_CHECK(!reach_ && !next_, "one connection of a port at a time");
  next_ = Reach{.fabric = &fabric, .id = id, .exposure = exposure, .token = token};
}

void PortSender::begin_connection(Instant now) {
  if (!next_ || !outstanding_.empty()) return;
  reach_ = std::exchange(next_, std::nullopt);
  dropped_.reset();
  messages_.reaches(reach_->exposure);
  reach_->fabric->connect(now, reach_->id, reach_->token);
}

void PortSender::drop(Instant now) {
  forbid();
  if (next_) next_->fabric->remove(now, next_->id);
  next_.reset();
  if (!reach_) return;
  dropped_ = reach_->id;
  reach_->fabric->drop(now, reach_->id);
  reach_->fabric->remove(now, reach_->id);
  reach_.reset();
}

ConnectionNews PortSender::take(Instant now, const PortEvent& event) {
  if (event.kind == PortEvent::Kind::done) {
    complete_oldest(event.error);
    begin_connection(now);
    return ConnectionNews::none;
  }
  if (!reach_ || reach_->id != event.port) return ConnectionNews::none;
  if (event.kind == PortEvent::Kind::connected) {
    reach_->up = true;
    reach_->partner_bytes = event.bytes;
    return ConnectionNews::connected;
  }
  if (event.kind != PortEvent::Kind::not_connected && event.kind != PortEvent::Kind::lost) return ConnectionNews::none;
  drop(now);
  return ConnectionNews::not_connected;
}

// ---- results

void PortSender::complete_oldest(FabricError error) {
  HAPAIR_CHECK(!outstanding_.empty(), "what completes was posted");
  const Outstanding operation = outstanding_.front();
  outstanding_.pop();
  if (operation.reads) --reads_outstanding_;
  if (!operation.of_client) {
    grant_outstanding_ = false;
    return;
  }
  const bool done = error == FabricError::none;
  ++(done ? traffic_.operations : traffic_.failed);
  if (done) traffic_.bytes += operation.bytes;
  add_result(operation.id, done ? PortResult::done : PortResult::failed, error);
}

void PortSender::add_result(std::uint64_t id, PortResult result, FabricError error) {
  PortCompletion completion{};
  completion.id = id;
  completion.kind = std::to_underlying(PortCompletionKind::operation);
  completion.result = std::to_underlying(result);
  completion.error = std::to_underlying(error);
  results_.push(completion);
}

std::optional<PortCompletion> PortSender::next_result() {
  if (results_.empty()) return std::nullopt;
  const PortCompletion result = results_.front();
  results_.pop();
  return result;
}

// ---- submissions

std::span<std::byte> PortSender::local(std::uint64_t address, std::uint64_t bytes) const {
  if (address < memory_.size()) return within(memory_, address, bytes);
  return within(control_.subspan(kStagingOffset), address - memory_.size(), bytes);
}

bool PortSender::refuse(const PortSubmission& submission, PortResult result) {
  if (awaits_fabric()) return false;
  ++traffic_.refused;
  add_result(submission.id, result, FabricError::none);
  return true;
}

bool PortSender::reach_memory(Instant now, const PortSubmission& submission, const MessageCredits& credits) {
  const bool writes = submission.operation == std::to_underlying(PortOperation::write);
  const std::span<std::byte> bytes = local(submission.local, submission.bytes);
  const std::uint64_t end = reach_->partner_bytes;
  if (bytes.empty() || submission.remote > end || submission.bytes > end - submission.remote)
    return refuse(submission, PortResult::outside);
  if ((allowed_->rights & (writes ? kPartnerWrites : kPartnerReads)) == 0)
    return refuse(submission, PortResult::no_right);
  if (!messages_.admitted(credits) || (writes && reads_outstanding_ > 0)) return false;
  const OperationId id(submission.id);
  const bool posted = writes ? reach_->fabric->post_write(now, reach_->id, id, submission.remote, bytes)
                             : reach_->fabric->post_read(now, reach_->id, id, submission.remote, bytes);
  if (posted) outstanding_.push({submission.id, submission.bytes, true, !writes});
  if (posted && !writes) ++reads_outstanding_;
  return posted;
}

bool PortSender::send(Instant now, const PortSubmission& submission, const MessageCredits& credits) {
  if (submission.slot >= kMessageSlots || submission.bytes > kMaxMessageBytes)
    return refuse(submission, PortResult::outside);
  if (!messages_.may_send(credits) || reads_outstanding_ > 0) return false;
  const MessageHeader header{std::to_underlying(MessageKind::data), credits.offered.exposure, credits.offered.total,
                             messages_.total() + 1};
  MessageSlot& slot = channel().sent.at(submission.slot);
  std::memcpy(slot.data(), &header, sizeof header);
  const std::span<const std::byte> message = std::span(slot).first(sizeof header + submission.bytes);
  if (!reach_->fabric->post_send(now, reach_->id, OperationId(submission.id), message)) return false;
  messages_.sent();
  messages_.told(credits.offered);
  outstanding_.push({submission.id, submission.bytes, true});
  return true;
}

bool PortSender::carry_out(Instant now, const PortSubmission& submission, const MessageCredits& credits) {
  if (!reach_ || !reach_->up || !allowed_ || allowed_->standing != submission.standing)
    return refuse(submission, PortResult::not_ready);
  switch (static_cast<PortOperation>(submission.operation)) {
    case PortOperation::write:
    case PortOperation::read:
      return reach_memory(now, submission, credits);
    case PortOperation::send:
      return send(now, submission, credits);
  }
  broken_ = true;
  return false;
}

void PortSender::take_submissions(Instant now, const MessageCredits& credits, std::size_t room) {
  const std::uint32_t submitted = load_shared(channel().submitted);
  broken_ |= submitted - taken_ > kSubmissionSlots;
  for (; !broken_ && taken_ != submitted && room > 0; --room) {
    if (outstanding_.full() || unfinished() >= kSubmissionSlots) return;
    const PortSubmission submission = channel().submissions.at(taken_ % kSubmissionSlots);  // the client can change it
    if (!carry_out(now, submission, credits)) return;
    store_shared(channel().taken, ++taken_);
  }
}

void PortSender::grant(Instant now, const MessageGrant& offered) {
  if (grant_outstanding_ || outstanding_.full() || !messages_.worth_telling(offered)) return;
  const MessageHeader header{std::to_underlying(MessageKind::grant), offered.exposure, offered.total,
                             messages_.total()};
  std::memcpy(grant_message_.data(), &header, sizeof header);
  if (!reach_->fabric->post_send(now, reach_->id, OperationId(0), grant_message_)) return;
  outstanding_.push({0, 0, false});
  grant_outstanding_ = true;
  messages_.told(offered);
}

void PortSender::work(Instant now, const MessageCredits& credits, std::size_t room) {
  begin_connection(now);
  if (!reach_ || !reach_->up) return take_submissions(now, credits, room);
  if (!has_submissions() && !messages_.worth_telling(credits.offered)) return;
  reach_->fabric->begin_batch();
  grant(now, credits.offered);
  take_submissions(now, credits, room);
  reach_->fabric->end_batch(reach_->id);
}

}  // namespace hapair::ccm
