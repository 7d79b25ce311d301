#include "agent/core/flow/record_driver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/core/messages/node_messages.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

void RecordDriver::flush(Instant now) {
  if (auto write = store_.next_write(now, std::ranges::any_of(view_.pools, &PoolMachine::awaits_write)))
    out_.persist(std::move(*write));
}

void RecordDriver::on_written(Instant now, std::uint64_t generation) {
  const OwnershipStore::Write write = store_.on_written(generation);
  if (write == OwnershipStore::Write::stale) return;
  const bool recovered = write == OwnershipStore::Write::health_changed;
  if (recovered) out_.log(now, 0, msg::RecordWritable{});
  driver_.on_written(now, generation, recovered);
}

void RecordDriver::on_failed(Instant now, const NotDurable& event) {
  const OwnershipStore::Write write = store_.on_failed(now, event.generation, event.untouched);
  if (write == OwnershipStore::Write::stale) return;
  if (write == OwnershipStore::Write::health_changed)
    out_.log(now, 0, msg::RecordNotWritten{event.why, OwnershipStore::kRetry});
  driver_.on_write_failed(now, event.generation);
}

}  // namespace hapair::agent
