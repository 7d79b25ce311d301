#include "ccm/server/pair_board.h"

#include <fcntl.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <utility>

#include "ccm/base/shared_memory.h"

namespace hapair::ccm {
namespace {

// The conclusions of a hapaird that has missed its heartbeats for this long are withdrawn.
constexpr Duration kAgentSilence = std::chrono::seconds(1);
constexpr int kAgentBeatsMissed = 5;

}  // namespace

std::expected<void, std::string> PairBoard::open() {
  const auto memory = sealed_memory("hapair-view", sizeof(PairViewMemory));
  if (!memory) return std::unexpected(memory.error());
  read_only_ = Fd(::open(("/proc/self/fd/" + std::to_string(memory->get())).c_str(), O_RDONLY | O_CLOEXEC));
  if (!read_only_.valid()) return std::unexpected(errno_text("/proc/self/fd (is /proc mounted?)"));
  auto mapping = Mapping::map(*memory, sizeof(PairViewMemory), true);
  if (!mapping) return std::unexpected(mapping.error());
  memory_ = std::move(*mapping);
  reinterpret_cast<PairViewMemory*>(memory_.bytes().data())->magic = kPairViewMagic;
  return {};
}

std::expected<std::array<int, 2>, std::string> PairBoard::add_watcher(std::size_t connection) {
  Fd& event = watchers_.at(connection);
  if (!event.valid()) event = Fd(::eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return std::unexpected(errno_text("eventfd"));
  publish();
  return std::array{read_only_.get(), event.get()};
}

// Another rail may have brought a newer page already.
void PairBoard::take_partner_page(Instant now, std::span<const std::byte> authenticated) {
  const auto copy = [&](auto& field, std::size_t offset) { std::memcpy(&field, &authenticated[offset], sizeof field); };
  std::uint64_t incarnation = 0;
  std::uint64_t beat = 0;
  copy(incarnation, offsetof(StatusPageLayout, incarnation));
  copy(beat, offsetof(StatusPageLayout, ccm_beat));
  if (std::exchange(partner_incarnation_, incarnation) == incarnation && beat <= view_.heartbeat) return;
  view_.heartbeat = beat;
  view_.heard_at_ns = ns_of(now);
  copy(view_.partner.boot_id, offsetof(StatusPageLayout, boot_id));
  copy(view_.partner.phase, offsetof(StatusPageLayout, phase));
}

void PairBoard::turn(Instant now, bool connected, ClientBlock* agent, Duration agent_pace) {
  view_.published_at_ns = ns_of(now);
  view_.partner.connected = connected;
  const std::uint64_t beat = agent == nullptr ? 0 : std::atomic_ref(agent->beat).load(std::memory_order_acquire);
  if (std::exchange(agent_beat_, beat) != beat) agent_beat_at_ = now;
  if (agent == nullptr || now - agent_beat_at_ > std::max(kAgentSilence, kAgentBeatsMissed * agent_pace)) {
    view_.agent = {};
  } else if (const auto view = sequence_read(agent->view_sequence, agent->view)) {
    view_.agent = *view;
  }
  if (std::ranges::any_of(watchers_, &Fd::valid)) publish();
}

void PairBoard::publish() {
  const bool changed = view_.partner != published_.partner || view_.agent != published_.agent ||
                       view_.published_at_ns - published_.published_at_ns > kPairViewValidNs / 2;
  published_ = view_;
  auto& shared = *reinterpret_cast<PairViewMemory*>(memory_.bytes().data());
  sequence_write(shared.sequence, shared.view, view_);
  for (const Fd& watcher : watchers_) {
    if (changed && watcher.valid()) raise_event(watcher);
  }
}

}  // namespace hapair::ccm
