// What must never happen in the world, each in a file of its own. A checker is told of what happens as it happens and
// looks at the whole world after every event; what it finds goes to World::violation().
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core/engine.h"
#include "ccm/wire/mac.h"
#include "tests/sim/sim_ports.h"

namespace hapair::world {

class World;
class Configuration;
using NodeIndex = std::size_t;

class Checker {
 public:
  virtual ~Checker() = default;
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  virtual void on_action(World& /*world*/, NodeIndex /*node*/, const agent::RunResource& /*action*/) {}
  virtual void on_record(World& /*world*/, NodeIndex /*node*/, const agent::Record& /*record*/) {}
  virtual void on_round(World& /*world*/, NodeIndex /*asker*/) {}
  virtual void on_switched_off(World& /*world*/, NodeIndex /*victim*/) {}  // by a fence device
  virtual void on_switched_on(World& /*world*/, NodeIndex /*node*/) {}
  virtual void on_fence(World& /*world*/, NodeIndex /*asker*/) {}  // a destructive step starts
  virtual void on_power_query(World& /*world*/, NodeIndex /*asker*/) {}
  // What is on the node's disk changed, from what anyone relied on before.
  virtual void on_disk(World& /*world*/, NodeIndex /*node*/, const std::optional<agent::DurableState>& /*before*/) {}
  virtual void on_published(World& /*world*/, NodeIndex /*node*/, const ccm::AgentBlockLayout& /*block*/) {}
  // Another block of the node's agent is shown by its CCM; and a block is handed to the node's engine, of a notice
  // or of a page.
  virtual void on_shown(World& /*world*/, NodeIndex /*node*/, const ccm::AgentBlockLayout& /*block*/) {}
  virtual void on_told(World& /*world*/, NodeIndex /*node*/, const ccm::AgentBlockLayout& /*block*/, bool /*notice*/) {}
  // Of ports, where the world has rails; and of a rail whose handshake has come to a session.
  virtual void on_port(World& /*world*/, const sim::SimPortDeed& /*deed*/) {}
  virtual void on_session(World& /*world*/, NodeIndex /*node*/, const ccm::Key& /*key*/) {}
  // A reload has made another configuration active.
  virtual void on_swap(World& /*world*/, NodeIndex /*node*/, const Configuration& /*before*/) {}
  virtual void after_event(World& /*world*/) {}

 protected:
  Checker() = default;
};

// The partner of `asker` cannot stop a pool, and `asker` has read its request to be fenced.
bool fence_was_requested(const World& world, NodeIndex asker);

struct LoopBounds {
  int restarts = 0;  // of each node
  int moves = 0;     // of each pool
};
std::unique_ptr<Checker> loop_checker(std::weak_ptr<LoopBounds> bounds);  // until the bounds are destroyed
std::unique_ptr<Checker> survivor_checker();  // a split leaves a node on, and one that clients can reach
std::unique_ptr<Checker> returning_partner_checker();
std::unique_ptr<Checker> old_mount_checker();
std::unique_ptr<Checker> only_copy_checker();
std::unique_ptr<Checker> consent_checker();
std::unique_ptr<Checker> stays_off_checker();
std::unique_ptr<Checker> one_owner_checker();       // no pool has resources started on both nodes
std::unique_ptr<Checker> one_writer_checker();      // no disk is in use on both nodes
std::unique_ptr<Checker> right_disk_checker();      // a pool starts only on the disk with its data
std::unique_ptr<Checker> block_order_checker();     // what an engine is told of its partner never goes back in time
std::unique_ptr<Checker> epoch_checker();           // durable before use, durable before visible, and only rises
std::unique_ptr<Checker> fault_checker();           // no fault, no fence
std::unique_ptr<Checker> resource_order_checker();  // after what it needs, before what needs it, one action at a time
std::unique_ptr<Checker> operations_checker();      // a stopped pool stays stopped, and a reload orphans nothing
std::unique_ptr<Checker> ports_checker();           // no write into what was closed, ready only what is, and in time
std::unique_ptr<Checker> session_checker();         // no two sessions of a node share a key
std::unique_ptr<Checker> tolerance_checker();       // no fence of a partner that is back, or before the silence timeout
std::unique_ptr<Checker>
fence_checker();  // a claim on disk first, of nobody that is well, its answer only for that claim

}  // namespace hapair::world
