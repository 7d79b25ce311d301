// Decides whether to feed the watchdog now. It does no I/O.
//
// ccmd's loop feeds it every quarter of its timeout, so a stalled loop stops feeding. Feeding also stops once any
// client's deadline has passed. Only that client can resume it, by extending or clearing the deadline. The deadline of
// a dead client stays, because what it served may still run. A new client of the same name can replace it. For the
// resulting bounds, see ccm/wire/watchdog_layout.h.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "ccm/base/time.h"
#include "ccm/wire/status_page.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::ccm {

using FedUntilTable = std::span<FedUntilEntry, kMaxClients>;

enum class Feeding : std::uint8_t {
  due,
  not_yet,  // less than a quarter of the time-out has gone by
  overdue,  // a client's deadline has passed
  no_device,
};

class WatchdogFeed {
 public:
  // `table` must outlive this, and may hold deadlines from an earlier ccmd. A crash never leaves a partial entry.
  explicit WatchdogFeed(FedUntilTable table) : table_(table) {}

  // Sets the client's deadline. Repeated calls are harmless. Returns false if the table is full.
  bool take(const ClientName& name, std::int64_t until_ns);
  // The deadline for that name, or kSaysNothing.
  [[nodiscard]] std::int64_t standing(const ClientName& name) const;

  // The device runs with this time-out, and was fed at `now` or later.
  void device_is_held(Duration timeout, Instant now);
  void device_is_lost() { timeout_.reset(); }
  void fed(Instant now) { fed_at_ = now; }

  [[nodiscard]] Feeding at(Instant now) const;
  [[nodiscard]] bool overdue(Instant now) const;
  // The client with the earliest deadline.
  [[nodiscard]] std::optional<FedUntilEntry> first() const;

 private:
  FedUntilTable table_;
  std::optional<Duration> timeout_;
  Instant fed_at_;
};

}  // namespace hapair::ccm
