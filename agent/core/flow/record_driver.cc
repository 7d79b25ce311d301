#include "agent/core/flow/record_driver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/core/messages/node_messages.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

RecordDriver::RecordDriver(Outbox& out, Lifecycle& lifecycle, OwnershipStore& store, InhibitionSet& inhibitions,
                           DirectiveSet& directives, Pools& pools, LeaseManager& leases, FenceLimit& limit,
                           const Placement& placement, PoolDriver& driver)
    : out_(out),
      lifecycle_(lifecycle),
      store_(store),
      inhibitions_(inhibitions),
      directives_(directives),
      pools_(pools),
      leases_(leases),
      limit_(limit),
      placement_(placement),
      driver_(driver) {}

void RecordDriver::start(Instant now, const Started& event) {
  lifecycle_.start(now);
  for (PoolMachine& pool : pools_) pool.begin(now);
  const std::uint64_t decision = out_.new_decision();
  const auto loaded = store_.load(event.record_problem ? std::nullopt : event.durable, event.boot_id);
  if (event.record_problem) {
    go_offline(Lifecycle::Offline::record_unusable, *event.record_problem, msg::Waiting::record_repair);
    return out_.log(now, decision, msg::RecordUnusable{*event.record_problem});
  }
  // This node could not stop an unknown pool when its lease expires.
  if (!loaded) {
    go_offline(Lifecycle::Offline::pool_dropped, out_.render(msg::LeasedPoolMissing{loaded.error().view()}),
               msg::Waiting::configuration_repair);
    return out_.log(now, decision, msg::PoolDropped{loaded.error().view()});
  }
  if (!event.durable) leases_.assume_unknown_past();
  if (!placement_.supports(OperatorCommand::Kind::inhibit)) {
    inhibitions_.clear(now);
    directives_.clear();
  }
  if (event.durable && event.durable->boot_id != event.boot_id) {
    inhibitions_.rebase(now);
    limit_.rebase(now);
  }
  driver_.apply_maintenance(now);
  out_.log(now, decision, msg::AgentStarted{event.durable.has_value()});
  for (PoolMachine& pool : pools_) pool.explain(out_.render(msg::PoolWaits{msg::Waiting::probe}));
  probe_all(now, decision);
}

std::uint64_t RecordDriver::discard(Instant now, const std::string& by) {
  const std::uint64_t decision = out_.new_decision();
  out_.log(now, decision, msg::RecordDiscarded{by, lifecycle_.offline_reason()});
  lifecycle_.set_offline(Lifecycle::Offline::no, {});
  out_.send(DiscardRecord{});
  leases_.assume_unknown_past();
  probe_all(now, decision);
  return decision;
}

void RecordDriver::go_offline(Lifecycle::Offline cause, std::string reason, msg::Waiting waiting) {
  lifecycle_.set_offline(cause, std::move(reason));
  for (PoolMachine& pool : pools_) pool.explain(out_.render(msg::PoolWaits{waiting}));
}

void RecordDriver::probe_all(Instant now, std::uint64_t decision) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].open_decision(now, decision);
    driver_.probe(now, i);
  }
}

void RecordDriver::flush(Instant now) {
  if (auto write = store_.next_write(now, std::ranges::any_of(pools_, &PoolMachine::awaits_write)))
    out_.persist(std::move(*write));
}

void RecordDriver::on_written(Instant now, std::uint64_t generation) {
  const OwnershipStore::Write write = store_.on_written(generation);
  if (write == OwnershipStore::Write::stale) return;
  if (write == OwnershipStore::Write::health_changed) {
    out_.log(now, 0, msg::RecordWritable{});
    for (PoolMachine& pool : pools_) pool.on_disk_recovered();
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) driver_.fire(now, i, pools_[i].on_written(now, generation));
}

void RecordDriver::on_failed(Instant now, const NotDurable& event) {
  const OwnershipStore::Write write = store_.on_failed(now, event.generation, event.untouched);
  if (write == OwnershipStore::Write::stale) return;
  if (write == OwnershipStore::Write::health_changed)
    out_.log(now, 0, msg::RecordNotWritten{event.why, OwnershipStore::kRetry});
  for (PoolIndex i = 0; i < pools_.size(); ++i) driver_.fire(now, i, pools_[i].on_write_failed(event.generation));
}

}  // namespace hapair::agent
