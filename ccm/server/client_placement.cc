// The part of ClientRegistry that gives each client its slot (client_slots.h).
#include <algorithm>
#include <functional>
#include <span>
#include <tuple>
#include <utility>

#include "ccm/server/client_registry.h"

namespace hapair::ccm {

int ClientRegistry::free_listed_slot(std::string_view name) const {
  const auto listed = std::span(slots_).first<kMaxClients>();
  const auto is_daemons = [](const Slot& slot) { return is_daemon_client(name_in(slot.name)); };
  const auto taken = std::ranges::count_if(listed, [&](const Slot& slot) { return slot.used() && !is_daemons(slot); });
  if (!is_daemon_client(name) && std::cmp_greater_equal(taken, kMaxListedConsumers)) return -1;
  // Reuse the slot of a client that left cleanly first: the partner may not yet have seen that another one died.
  const auto rank = [&](const Slot& slot) {
    return std::tuple(slot.used(), name_in(slot.name) != name, is_daemons(slot), slot.state != ClientState::none,
                      slot.state == ClientState::gone);
  };
  return static_cast<int>(std::ranges::min_element(listed, {}, rank) - listed.begin());
}

int ClientRegistry::slot_for(const std::array<char, 24>& name, ClientRefusal& refusal) {
  const auto has_name = [&name](const Slot& slot) { return name_in(slot.name) == name_in(name); };
  const auto consumers =
      std::ranges::count_if(slots_, [](const Slot& slot) { return slot.used() && is_consumer(name_in(slot.name)); });
  if (std::ranges::any_of(slots_, [&](const Slot& slot) { return slot.used() && has_name(slot); })) {
    refusal = ClientRefusal::name_taken;
    return -1;
  }
  if (is_consumer(name_in(name)) && std::cmp_greater_equal(consumers, kMaxConsumers)) {
    refusal = ClientRefusal::no_slot;
    return -1;
  }
  if (const int listed = free_listed_slot(name_in(name)); listed >= 0) return listed;
  // The page must not go on showing that this client has ended.
  for (Slot& slot : slots_) {
    if (has_name(slot)) slot = {};
  }
  return static_cast<int>(std::find_if_not(slots_.begin() + kMaxClients, slots_.end(), std::mem_fn(&Slot::used)) -
                          slots_.begin());
}

void ClientRegistry::list(Connection& connection, int place) {
  std::swap(slots_.at(static_cast<std::size_t>(connection.slot)), slots_.at(static_cast<std::size_t>(place)));
  for (Connection& other : connections_) {
    if (other.slot == place) other.slot = connection.slot;
  }
  connection.slot = place;
}

void ClientRegistry::fill_listed_slot() {
  for (Connection& connection : connections_) {
    if (std::cmp_less(connection.slot, kMaxClients)) continue;
    const int place = free_listed_slot(name_in(slots_.at(static_cast<std::size_t>(connection.slot)).name));
    if (place >= 0) list(connection, place);
    return;
  }
}

bool ClientRegistry::pin(Connection& connection) {
  if (std::cmp_greater_equal(connection.slot, kMaxClients)) {
    const Slot& unlisted = slots_.at(static_cast<std::size_t>(connection.slot));
    int place = free_listed_slot(name_in(unlisted.name));
    for (std::size_t i = 0; place < 0 && i < kMaxClients; ++i) {
      const Slot& slot = slots_[i];
      if (slot.used() && !slot.pinned && !is_daemon_client(name_in(slot.name))) place = static_cast<int>(i);
    }
    if (place < 0) return false;
    list(connection, place);
  }
  slots_.at(static_cast<std::size_t>(connection.slot)).pinned = true;
  return true;
}

}  // namespace hapair::ccm
