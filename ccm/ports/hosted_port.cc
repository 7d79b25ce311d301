#include "ccm/ports/hosted_port.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "ccm/base/check.h"

namespace hapair::ccm {
namespace {

constexpr Duration kFirstDispatchWithin = std::chrono::seconds(5);

}  // namespace

HostedPort::HostedPort(PortRef ref, std::uint64_t life, std::uint8_t rights, PortMemory memory, PortMode mode)
    : ref_(ref),
      life_(life),
      rights_(rights),
      mode_(mode),
      memory_(std::move(memory)),
      sender_(memory_.memory(), memory_.control()) {
  if (mode.direct) direct_.emplace(memory_.channel().direct);
}

// ---- exposure

std::expected<void, std::string> HostedPort::expose(const Exposure& exposure, std::uint32_t number,
                                                    const PortToken& token) {
  HAPAIR_CHECK(!open_, "a port is open over one rail at a time");
  const auto added = exposure.fabric->add(exposure.id, token,
                                          {.memory = memory_.memory(),
                                           .partner_reads = (rights_ & kPartnerReads) != 0,
                                           .partner_writes = (rights_ & kPartnerWrites) != 0,
                                           .memory_fd = memory_.memory_fd().get(),
                                           .protection = exposure.protection});
  if (!added) return added;
  open_ = exposure;
  grants_.opened(number);
  post_free_slots();
  return {};
}

void HostedPort::concealed() {
  open_.reset();
  grants_.closed();
  std::ranges::replace(slots_, Slot::posted, Slot::free);
  posted_slots_ = 0;
}

void HostedPort::post_free_slots() {
  if (!open_) return;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (slots_.at(i) != Slot::free) continue;
    if (!open_->fabric->post_receive(open_->id, OperationId(i), memory_.channel().received.at(i))) return;
    slots_.at(i) = Slot::posted;
    ++posted_slots_;
    grants_.buffer_posted();
  }
}

// The header is untrusted, but wrong counts in it can only disrupt this port's messages to and from the partner.
void HostedPort::received(const PortEvent& event) {
  const auto slot = static_cast<std::uint32_t>(event.operation.value());
  HAPAIR_CHECK(slot < slots_.size() && slots_.at(slot) == Slot::posted, "a message fills a posted buffer");
  slots_.at(slot) = Slot::free;
  --posted_slots_;
  grants_.buffer_filled();
  MessageHeader header{};
  if (event.bytes >= sizeof header) {
    std::memcpy(&header, memory_.channel().received.at(slot).data(), sizeof header);
    grants_.heard(header.sent);
    grants_.granted({.exposure = header.exposure, .total = header.granted});
  }
  if (header.kind != std::to_underlying(MessageKind::data) || ended_ || !admits_partner()) return post_free_slots();
  slots_.at(slot) = Slot::client;
  delivered_.push(slot);
  ++messages_;
  PortCompletion message{};
  message.kind = std::to_underlying(PortCompletionKind::message);
  message.bytes = event.bytes - sizeof header;
  message.slot = slot;
  push(message);
}

bool HostedPort::admits_partner() const {
  return open_ && announced_ && announced_->seen && announced_->life == open_->partner_life;
}

MessageCredits HostedPort::credits() const {
  MessageCredits credits = grants_.credits();
  if (!admits_partner()) credits.offered = {};
  return credits;
}

// ---- connection

std::expected<void, std::string> HostedPort::connect(Instant now, PortFabric& fabric, PortId id,
                                                     const PortToken& own_token, const ConnectionOrder& order) {
  reached_ = order.exposure;
  if (direct_) {
    direct_->order(order);
    return {};
  }
  sender_.drop(now);
  const auto added = fabric.add(
      id, own_token, {.memory = {}, .local = {memory_.memory(), memory_.control()}, .protection = order.protection});
  if (added) sender_.connect(fabric, id, order.exposure, order.token);
  return added;
}

void HostedPort::drop(Instant now) {
  if (direct_) direct_->order({});
  sender_.drop(now);
}

ConnectionNews HostedPort::take(Instant now, const PortEvent& event) {
  if (open_ && open_->id == event.port) {
    if (event.kind == PortEvent::Kind::received) received(event);
    return ConnectionNews::none;
  }
  const ConnectionNews news = sender_.take(now, event);
  push_results();
  return news;
}

// ---- the client

void HostedPort::tell(const PortStanding& standing) {
  standing_ = standing;
  ++standing_serial_;
  standing_order_ = direct_ ? direct_->serial() : 0;
  standing_waits_ = true;
  sender_.forbid();
  if (direct_ || !sender_.has_submissions()) push_standing();
}

void HostedPort::push_standing() {
  if (!standing_waits_ || sender_.unfinished() > 0 || room() == 0) return;
  standing_waits_ = false;
  push({.id = standing_.partner_life,
        .bytes = standing_.partner_memory,
        .kind = std::to_underlying(PortCompletionKind::standing),
        .result = std::to_underlying(standing_.state),
        .error = 0,
        .slot = 0,
        .standing = standing_serial_,
        .rail = static_cast<std::uint32_t>(standing_.rail.value()),
        .rights = standing_.partner_rights,
        .order = standing_order_});
  if (standing_.state == PortStandingState::waiting) announced_.reset();
  if (standing_.state != PortStandingState::ready) return;
  sender_.allow(standing_serial_, standing_.partner_rights);
  if (!announced_ || announced_->life != standing_.partner_life)
    announced_ = Announcement{.life = standing_.partner_life, .completed = completed_};
}

void HostedPort::note_dispatch(Instant now) {
  if (!announced_ || announced_->seen) return;
  if (!announced_->since) announced_->since = now;
  const std::uint32_t consumed = load_shared(memory_.channel().consumed);
  const bool passive = !mode_.awaits_dispatch && consumed == 0 && now - *announced_->since >= kFirstDispatchWithin;
  announced_->seen = passive || completed_ - consumed <= completed_ - announced_->completed;
}

bool HostedPort::take_wake() {
  if (direct_) wake_ |= direct_->take_wake();
  return std::exchange(wake_, false);
}

std::uint32_t HostedPort::completions_waiting() const { return completed_ - load_shared(memory_.channel().consumed); }

// The completion ring keeps room for the outstanding operations, and for a message in every posted buffer.
std::size_t HostedPort::room() const {
  const std::size_t used = std::size_t{completions_waiting()} + sender_.unfinished() + posted_slots_;
  return kCompletionSlots - std::min(used, kCompletionSlots);
}

void HostedPort::push(const PortCompletion& completion) {
  if (ended_ || broken_) return;
  if (completions_waiting() >= kCompletionSlots) {
    broken_ = true;  // the client's read index is ahead of what was written
    return;
  }
  PortChannel& channel = memory_.channel();
  channel.completions.at(completed_ % kCompletionSlots) = completion;
  store_shared(channel.completed, ++completed_);
  wake_ = true;
}

void HostedPort::push_results() {
  while (const auto result = sender_.next_result()) push(*result);
}

void HostedPort::take_releases() {
  const std::uint32_t released = load_shared(memory_.channel().released);
  if (released == released_) return;
  if (released - released_ > delivered_.size()) {
    broken_ = true;
    return;
  }
  for (; released_ != released; ++released_) {
    slots_.at(delivered_.front()) = Slot::free;
    delivered_.pop();
  }
  store_shared(memory_.channel().releases_taken, released_);
  post_free_slots();
}

bool HostedPort::waiting() const {
  return sender_.busy() || standing_waits_ || !delivered_.empty() || (!direct_ && sender_.has_submissions());
}

ConnectionNews HostedPort::work(Instant now) {
  broken_ |= completions_waiting() > kCompletionSlots;
  if (ended_ || broken()) return ConnectionNews::none;
  take_releases();
  note_dispatch(now);
  if (direct_) {
    direct_->publish(credits());
  } else {
    sender_.work(now, credits(), room());
    push_results();
  }
  push_standing();
  return direct_ ? direct_->take_news() : ConnectionNews::none;
}

}  // namespace hapair::ccm
