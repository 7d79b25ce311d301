// One replicated pool as DRBD 8.4 handles it with protocol C and `fencing resource-and-stonith`. It also checks each
// start and each write against the data that clients were promised.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include "agent/core/model/engine_events.h"
#include "tests/scenario/checker.h"

namespace hapair::world {

class ReplicatedDisk {
 public:
  ReplicatedDisk(World& world, agent::PoolIndex pool) : world_(world), pool_(pool) {}

  // Lets the link, a resynchronization and a client's writes proceed.
  void turn();

  void bring_up(NodeIndex node);
  void shut_down(NodeIndex node);
  void on_power_off(NodeIndex node);
  // Empty while the promotion waits.
  std::optional<bool> promote(NodeIndex node);
  void demote(NodeIndex node);
  bool outdate(NodeIndex node);
  void drop_link(NodeIndex node);
  void answer(NodeIndex node, const agent::AnswerHold& answer);

  void set_link(bool up) { link_up_ = up; }
  void set_resync_time(Duration time) { resync_time_ = time; }
  // The disk fails even if it has the only copy.
  void lose_disk(NodeIndex node);
  // A failed disk works again, with the metadata from before its failure.
  void return_disk(NodeIndex node);
  // Ignored unless the other copy has every write, or this node writes alone.
  void fail_disk(NodeIndex node);
  // A disk with the only copy is repaired instead.
  void replace_disk(NodeIndex node);
  // The operator gives up the writes that only the other copy has.
  void accept(NodeIndex node);
  void discard(NodeIndex node);
  void repair();

  [[nodiscard]] agent::CopySeen seen(NodeIndex node) const;
  [[nodiscard]] bool blocks_io(NodeIndex node) const;
  [[nodiscard]] bool current(NodeIndex node) const { return copies_.at(node).disk == Disk::up_to_date; }
  // The copy is usable, and has every acknowledged write.
  [[nodiscard]] bool complete(NodeIndex node) const {
    return copies_.at(node).disk >= Disk::consistent && copies_.at(node).data == acknowledged_;
  }
  [[nodiscard]] bool sole(NodeIndex node) const;
  [[nodiscard]] bool in_sync() const;
  [[nodiscard]] bool link_up() const { return link_up_; }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  enum class Disk : std::uint8_t { diskless, inconsistent, outdated, consistent, up_to_date };
  struct Copy {
    // These survive a loss of power.
    Disk disk = Disk::consistent;
    bool peer_outdated = false;
    bool diverged = false;
    bool crashed = false;    // as primary, and has not connected since
    std::uint64_t data = 0;  // the number of the last write
    Disk failed_as = Disk::inconsistent;

    bool up = false;
    bool primary = false;
    bool peer_primary = false;      // as last heard
    bool peer_was_current = false;  // as last shown to this hapaird
    bool frozen = false;
    bool promotion_refused = false;
    std::uint64_t session = 0;  // 0: not connected
    std::uint64_t connections = 0;
    std::uint64_t hold = 0;
    Instant heard_at;
  };

  [[nodiscard]] bool runs(NodeIndex node) const;
  [[nodiscard]] bool reachable() const { return link_up_ && runs(0) && runs(1); }
  [[nodiscard]] bool connected() const {
    return reachable() && copies_[0].session != 0 && copies_[0].session == copies_[1].session;
  }
  [[nodiscard]] bool stays_away(NodeIndex node) const;
  [[nodiscard]] bool trusts_partner(NodeIndex node) const;
  void connect();
  void disconnect(NodeIndex node);
  void resync();
  void write(NodeIndex node);
  void follow_peer_disk(NodeIndex node);
  void check_accept(NodeIndex node);
  void check_only_copy(NodeIndex node);
  void check_data(NodeIndex node, const Copy& source, const char* action);

  World& world_;
  agent::PoolIndex pool_;
  std::array<Copy, 2> copies_;
  std::array<int, 2> turns_to_record_{};  // in which that node could record that it has the only copy
  // Since the copies were last equal, that node has kept its disk, and its partner has kept its hapaird and not served.
  std::array<bool, 2> provable_{};
  std::array<int, 2> turns_to_prove_{};
  bool link_up_ = true;
  Duration resync_time_ = std::chrono::seconds(2);
  Instant changed_at_;  // of the connection or the resynchronization
  std::uint64_t acknowledged_ = 0;
  std::uint64_t serial_ = 0;
};

}  // namespace hapair::world
