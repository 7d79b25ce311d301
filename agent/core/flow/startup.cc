#include "agent/core/flow/startup.h"

#include <utility>

#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/pool_messages.h"

namespace hapair::agent {

namespace {

void explain_wait(EngineState& state, PoolDriver& driver, msg::Waiting waiting) {
  for (PoolIndex i = 0; i < state.pools.size(); ++i) driver.explain(i, state.out.render(msg::PoolWaits{waiting}));
}

void go_offline(EngineState& state, PoolDriver& driver, Lifecycle::Offline cause, std::string reason,
                msg::Waiting waiting) {
  state.lifecycle.set_offline(cause, std::move(reason));
  explain_wait(state, driver, waiting);
}

void probe_all(EngineState& state, PoolDriver& driver, Instant now, std::uint64_t decision) {
  for (PoolIndex i = 0; i < state.pools.size(); ++i) {
    driver.open_decision(now, i, decision);
    driver.probe(now, i);
  }
}

// A release before 0.5.0 keeps the partner's boot ID in the ownership record.
BootMemory memory_of(const Started& event) {
  BootMemory memory = event.memory;
  if (!event.durable || event.durable->boot_id != event.boot_id) return memory;
  for (const PoolDurable& record : event.durable->pools) {
    if (!record.partner_boot.known() || record.earlier_boot) continue;
    if (!memory.contact) memory.contact.emplace();
    if (!memory.contact->partner_boot.known()) memory.contact->partner_boot = record.partner_boot;
  }
  return memory;
}

}  // namespace

void start_engine(EngineState& state, PoolDriver& driver, Instant now, const Started& event) {
  state.lifecycle.start(now);
  state.partner.restore(now, memory_of(event));
  state.storage_records.load(now, event);
  for (PoolIndex i = 0; i < state.pools.size(); ++i) driver.begin(now, i);
  const std::uint64_t decision = state.out.new_decision();
  const auto loaded =
      state.store.load(event.record_problem ? std::nullopt : event.durable, event.boot_id, event.memory.kept);
  if (event.record_problem) {
    go_offline(state, driver, Lifecycle::Offline::record_unusable, *event.record_problem, msg::Waiting::record_repair);
    return state.out.log(now, decision, msg::RecordUnusable{*event.record_problem});
  }
  // A leased pool is missing from the configuration, so this node could not stop it when the lease expires.
  if (!loaded) {
    go_offline(state, driver, Lifecycle::Offline::pool_dropped,
               state.out.render(msg::LeasedPoolMissing{loaded.error().view()}), msg::Waiting::configuration_repair);
    return state.out.log(now, decision, msg::PoolDropped{loaded.error().view()});
  }
  for (PoolIndex i = 0; i < state.pools.size(); ++i) {
    if (!event.durable || state.store.wanted(i).leased) state.node_lease.assume_unknown_promise(i);
  }
  if (!state.placement().supports(OperatorCommand::Kind::inhibit)) {
    state.inhibitions.clear(now);
    state.directives.clear();
  }
  if (event.durable && event.durable->boot_id != event.boot_id) {
    state.inhibitions.rebase(now);
    state.limit.rebase(now);
  }
  driver.apply_maintenance(now);
  state.out.log(now, decision, msg::AgentStarted{event.durable.has_value()});
  explain_wait(state, driver, msg::Waiting::probe);
  probe_all(state, driver, now, decision);
}

std::uint64_t discard_record(EngineState& state, PoolDriver& driver, Instant now, const std::string& by) {
  const std::uint64_t decision = state.out.new_decision();
  state.out.log(now, decision, msg::RecordDiscarded{by, state.lifecycle.offline_reason()});
  state.lifecycle.set_offline(Lifecycle::Offline::no, {});
  state.out.send(DiscardRecord{});
  for (PoolIndex i = 0; i < state.pools.size(); ++i) state.node_lease.assume_unknown_promise(i);
  probe_all(state, driver, now, decision);
  return decision;
}

}  // namespace hapair::agent
