#include "ccm/client/ports.h"

#include <sys/epoll.h>
#include <sys/stat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "ccm/client/port_state.h"

namespace hapair::ccm {
namespace {

PortDone outcome_of(const PortCompletion& completion) {
  return {completion.id, static_cast<PortResult>(completion.result), static_cast<FabricError>(completion.error)};
}

int timeout_ms_of(Duration patience) {
  const std::int64_t ms = std::chrono::ceil<std::chrono::milliseconds>(patience).count();
  return static_cast<int>(std::clamp<std::int64_t>(ms, -1, std::numeric_limits<int>::max()));
}

std::expected<std::uint64_t, std::string> size_of(const Fd& fd) {
  struct stat st{};
  if (::fstat(fd.get(), &st) != 0) return std::unexpected(errno_text("fstat"));
  return static_cast<std::uint64_t>(st.st_size);
}

}  // namespace

std::string_view text_of(PostError error) {
  switch (error) {
    case PostError::queue_full:
      return "too many operations are outstanding";
    case PostError::not_ready:
      return "the partner's port is not ready";
    case PostError::outside:
      return "the range is outside the local or remote port's memory";
    case PostError::no_right:
      return "the partner does not allow it";
    case PostError::too_long:
      return "the message is too long";
  }
  return "unknown";
}

// ---- one port ----------------------------------------------------------------------------------------------------

std::expected<std::unique_ptr<Port::State>, std::string> Port::State::map(const Fd& memory, const Fd& channel) {
  const std::unexpected<std::string> strange(
      "ccmd's port memory has an unexpected format; restart ccmd and this program after an upgrade");
  auto made = std::make_unique<State>();
  const auto memory_size = size_of(memory);
  const auto control_size = size_of(channel);
  if (!memory_size || !control_size || *control_size < kStagingOffset) return strange;
  auto control_map = Mapping::map(channel, *control_size, true);
  if (!control_map) return std::unexpected(control_map.error());
  made->control = std::move(*control_map);
  made->staging = made->control.bytes().subspan(kStagingOffset);
  const PortChannel& words = made->channel();
  if (words.magic != kPortChannelMagic || words.memory_bytes == 0 || words.memory_bytes > *memory_size ||
      words.staging_bytes != made->staging.size()) {
    return strange;
  }
  auto memory_map = Mapping::map(memory, words.memory_bytes, true);
  if (!memory_map) return std::unexpected(memory_map.error());
  made->memory = std::move(*memory_map);
  return made;
}

std::optional<std::uint64_t> Port::State::address_of(std::span<const std::byte> local) const {
  const auto within = [&](std::span<std::byte> area, std::uint64_t base) -> std::optional<std::uint64_t> {
    if (local.data() < area.data() || local.data() > area.data() + area.size()) return std::nullopt;
    const auto offset = static_cast<std::uint64_t>(local.data() - area.data());
    if (local.size() > area.size() - offset) return std::nullopt;
    return base + offset;
  };
  if (const auto address = within(memory.bytes(), 0)) return address;
  return within(staging, memory.bytes().size());
}

std::expected<void, PostError> Port::State::post(PortSubmission submission) {
  if (!partner.ready) return std::unexpected(PostError::not_ready);
  if (outstanding.full()) return std::unexpected(PostError::queue_full);
  submission.standing = standing;
  const bool message = submission.operation == static_cast<std::uint32_t>(PortOperation::send);
  outstanding.push({submission.id, message ? submission.slot : kNoSlot});
  channel().submissions.at(submitted % kSubmissionSlots) = submission;
  store_shared(channel().submitted, ++submitted);
  needs_kick |= direct == nullptr;
  return {};
}

std::expected<void, PostError> Port::State::reach(PortOperation operation, std::uint64_t id,
                                                  std::span<const std::byte> local, std::uint64_t remote,
                                                  bool allowed) {
  if (!partner.ready) return std::unexpected(PostError::not_ready);
  const auto address = address_of(local);
  const bool inside = remote <= partner.memory_bytes && local.size() <= partner.memory_bytes - remote;
  if (!address || local.empty() || !inside) return std::unexpected(PostError::outside);
  if (!allowed) return std::unexpected(PostError::no_right);
  return post({.id = id,
               .operation = static_cast<std::uint32_t>(operation),
               .slot = 0,
               .local = *address,
               .remote = remote,
               .bytes = local.size(),
               .standing = 0,
               .zero = 0});
}

void Port::State::take_message(std::size_t number, const PortCompletion& completion, PortHandler& handler) {
  if (completion.slot >= kMessageSlots || completion.bytes > kMaxMessageBytes) return;  // invalid
  const MessageSlot& slot = channel().received.at(completion.slot);
  handler.received(number, std::span(slot).subspan(sizeof(MessageHeader), completion.bytes));
  store_shared(channel().consumed, consumed);
  store_shared(channel().released, ++released);
  // ccmd also finds released slots whenever a message arrives.
  needs_kick |= released - load_shared(channel().releases_taken) >= MessageGrants::kWorthTelling;
}

// An older ccmd can complete operations out of order, so the slot is found by the ID.
void Port::State::take_operation(std::size_t number, const PortDone& done, PortHandler& handler) {
  std::size_t at = 0;
  while (at < outstanding.size() && outstanding.at(at).id != done.id) ++at;
  if (at == outstanding.size()) return;
  for (; at > 0; --at) std::swap(outstanding.at(at), outstanding.at(at - 1));
  if (outstanding.front().slot != kNoSlot) slot_used.at(outstanding.front().slot) = false;
  outstanding.pop();
  handler.completed(number, done);
}

void Port::State::take_standing(std::size_t number, const PortCompletion& completion, PortHandler& handler) {
  const bool was_ready = partner.ready;
  const auto state = static_cast<PortStandingState>(completion.result);
  standing = completion.standing;
  needs_kick = true;
  if (direct != nullptr && state == PortStandingState::ready && completion.order == direct->order)
    direct->sender.allow(standing, completion.rights);
  partner = {.ready = state == PortStandingState::ready,
             .memory_bytes = completion.bytes,
             .reads = (completion.rights & kPartnerReads) != 0,
             .writes = (completion.rights & kPartnerWrites) != 0,
             .rail = completion.rail};
  if (partner.ready) {
    const bool same_client = std::exchange(last_ready_life, completion.id) == completion.id;
    if (same_client) {
      handler.port_moved(number);
    } else {
      handler.partner_ready(number);
    }
    return;
  }
  const bool left = state == PortStandingState::waiting;
  if (!was_ready && !(left && last_ready_life != 0)) return;
  if (left) last_ready_life = 0;
  handler.partner_gone(number, left);
}

std::size_t Port::State::take_direct_results(std::size_t number, PortHandler& handler) {
  std::size_t calls = 0;
  // A callback that posts and flushes could add results without end.
  for (; calls < kSubmissionSlots && direct->sender.has_results(); ++calls)
    take_operation(number, outcome_of(*direct->sender.next_result()), handler);
  return calls;
}

// ccmd sees an event as consumed only after its callback, because that admits the partner.
std::size_t Port::State::dispatch(std::size_t number, PortHandler& handler, DirectPath* path) {
  if (ended) return 0;
  std::size_t calls = direct != nullptr ? take_direct_results(number, handler) : 0;
  PortChannel& words = channel();
  for (std::size_t entries = 0; entries < kCompletionSlots && consumed != load_shared(words.completed); ++entries) {
    const PortCompletion completion = words.completions.at(consumed % kCompletionSlots);
    const auto kind = static_cast<PortCompletionKind>(completion.kind);
    if (kind == PortCompletionKind::standing && direct != nullptr) {
      direct->sender.forbid();
      path->post(*direct);
      calls += take_direct_results(number, handler);
      if (direct->sender.awaits_fabric()) break;
    }
    ++consumed;
    ++calls;
    if (kind == PortCompletionKind::operation) take_operation(number, outcome_of(completion), handler);
    if (kind == PortCompletionKind::message) take_message(number, completion, handler);
    if (kind == PortCompletionKind::standing) take_standing(number, completion, handler);
    store_shared(words.consumed, consumed);
  }
  return calls;
}

std::size_t Port::State::end(std::size_t number, PortHandler& handler) {
  ended = true;
  const bool was_ready = std::exchange(partner.ready, false);
  const std::size_t calls = outstanding.size() + (was_ready ? 1 : 0);
  while (!outstanding.empty())
    take_operation(number, {outstanding.front().id, PortResult::failed, FabricError::disconnected}, handler);
  if (was_ready) handler.partner_gone(number, false);
  return calls;
}

Port::Port(std::unique_ptr<State> state) : state_(std::move(state)) {}
Port::Port(Port&&) noexcept = default;
Port& Port::operator=(Port&&) noexcept = default;
Port::~Port() = default;

std::span<std::byte> Port::memory() const { return state_->memory.bytes(); }
std::span<std::byte> Port::staging() const { return state_->staging; }
const PartnerPort& Port::partner() const { return state_->partner; }
std::size_t Port::outstanding() const { return state_->outstanding.size(); }
PortContents Port::contents() const { return state_->kept ? state_->kept->contents() : PortContents::fresh; }

std::expected<void, std::string> Port::save() const {
  if (!state_->kept) return {};
  return state_->kept->save(memory());
}

std::expected<void, PostError> Port::write(std::uint64_t id, std::span<const std::byte> local, std::uint64_t remote) {
  return state_->reach(PortOperation::write, id, local, remote, state_->partner.writes);
}

std::expected<void, PostError> Port::read(std::uint64_t id, std::span<std::byte> local, std::uint64_t remote) {
  return state_->reach(PortOperation::read, id, local, remote, state_->partner.reads);
}

std::expected<void, PostError> Port::send(std::uint64_t id, std::span<const std::byte> message) {
  if (message.size() > kMaxMessageBytes) return std::unexpected(PostError::too_long);
  const auto free = std::ranges::find(state_->slot_used, false);
  if (free == state_->slot_used.end()) return std::unexpected(PostError::queue_full);
  const auto slot = static_cast<std::uint32_t>(free - state_->slot_used.begin());
  MessageSlot& bytes = state_->channel().sent.at(slot);
  std::ranges::copy(message, bytes.begin() + sizeof(MessageHeader));
  auto posted = state_->post({.id = id,
                              .operation = static_cast<std::uint32_t>(PortOperation::send),
                              .slot = slot,
                              .local = 0,
                              .remote = 0,
                              .bytes = message.size(),
                              .standing = 0,
                              .zero = 0});
  if (posted) *free = true;
  return posted;
}

// ---- all ports of a client

Ports::Ports() = default;
Ports::Ports(Ports&&) noexcept = default;
Ports& Ports::operator=(Ports&&) noexcept = default;
Ports::~Ports() = default;

// Each write to the eventfd is an edge, so its counter is never read.
std::expected<void, std::string> Ports::start(int socket, OpenFabric open) {
  socket_ = socket;
  epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  if (!epoll_.valid() || !add_to_epoll(epoll_.get(), wake_.get(), EPOLLIN | EPOLLET) ||
      !add_to_epoll(epoll_.get(), socket, EPOLLRDHUP | EPOLLONESHOT)) {
    return std::unexpected(errno_text("epoll"));
  }
  if (open == nullptr || load_shared(ports_.front().state_->channel().direct.active) == 0) return {};
  auto path = DirectPath::make(open, epoll_.get());
  if (!path) return std::unexpected(path.error());
  direct_ = std::move(*path);
  for (Port& port : ports_) port.state_->direct = &direct_->add(port.memory(), port.state_->control.bytes());
  return {};
}

bool Ports::also_wake_for(int fd) const { return add_to_epoll(epoll_.get(), fd, EPOLLIN); }

std::size_t Ports::deliver(PortHandler& handler) {
  std::size_t calls = 0;
  for (std::size_t i = 0; i < ports_.size(); ++i) calls += ports_[i].state_->dispatch(i, handler, direct_.get());
  return calls;
}

std::size_t Ports::dispatch(PortHandler& handler, Duration patience) {
  if (patience != Duration::zero()) flush();
  std::array<epoll_event, 4 + kMaxRails> events{};
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout_ms_of(patience));
  std::array<int, events.size()> ready{};
  ready.fill(-1);
  for (std::size_t i = 0; std::cmp_less(i, count); ++i) ready.at(i) = events.at(i).data.fd;
  const bool ccm_ended = std::ranges::count(ready, socket_) > 0;
  if (direct_) direct_->turn(ready);
  if (direct_ && ccm_ended) direct_->close();
  std::size_t calls = deliver(handler);
  for (std::size_t i = 0; ccm_ended && i < ports_.size(); ++i) calls += ports_[i].state_->end(i, handler);
  flush();
  return calls;
}

std::size_t Ports::poll(PortHandler& handler) {
  if (direct_) direct_->poll();
  const std::size_t calls = deliver(handler);
  flush();
  return calls;
}

void Ports::close() {
  direct_.reset();
  for (Port& port : ports_) {
    port.state_->memory.reset();
    if (port.state_->kept) port.state_->kept->close();
  }
  ports_.clear();
}

void Ports::flush() {
  bool kick = direct_ && direct_->take_kick();
  for (Port& port : ports_) {
    Port::State& state = *port.state_;
    kick |= std::exchange(state.needs_kick, false);
    if (!direct_ || state.ended) continue;
    direct_->post(*state.direct);
    if (state.direct->sender.has_results()) raise_event(wake_);
  }
  if (kick) raise_event(kick_);
}

}  // namespace hapair::ccm
