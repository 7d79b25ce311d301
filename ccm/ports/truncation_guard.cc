#include "ccm/ports/truncation_guard.h"

#include <sys/mman.h>

#include <array>
#include <atomic>
#include <csignal>

namespace hapair::ccm {
namespace {

struct Guarded {
  std::atomic<std::byte*> first;
  std::atomic<std::size_t> bytes;
  std::atomic<bool> tripped;
};
std::array<Guarded, 128> guarded;

// The access is repeated when this returns.
void on_bus_error(int number, siginfo_t* info, void* /*context*/) {
  const auto* at = static_cast<std::byte*>(info->si_addr);
  for (Guarded& each : guarded) {
    std::byte* first = each.first;
    if (info->si_code <= 0 || first == nullptr || at < first || at >= first + each.bytes) continue;
    each.tripped = true;
    if (::mmap(first, each.bytes, PROT_READ | PROT_WRITE, MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED)
      return;
  }
  (void)std::signal(number, SIG_DFL);
  (void)std::raise(number);
}

}  // namespace

std::unique_ptr<TruncationGuard> TruncationGuard::make(std::span<std::byte> mapped) {
  struct sigaction action{};
  action.sa_sigaction = on_bus_error;
  action.sa_flags = SA_SIGINFO;
  (void)::sigaction(SIGBUS, &action, nullptr);
  for (std::size_t place = 0; place < guarded.size(); ++place) {
    std::byte* none = nullptr;
    if (!guarded.at(place).first.compare_exchange_strong(none, mapped.data())) continue;
    guarded.at(place).tripped = false;
    guarded.at(place).bytes = mapped.size();
    return std::unique_ptr<TruncationGuard>(new TruncationGuard(place));
  }
  return nullptr;
}

TruncationGuard::~TruncationGuard() {
  guarded.at(place_).bytes = 0;
  guarded.at(place_).first = nullptr;
}

bool TruncationGuard::tripped() const { return guarded.at(place_).tripped; }

}  // namespace hapair::ccm
