// A connection to a Corosync process group (libcpg). Any call can block for ever if Corosync hangs, so use it only on a
// separate thread (fleet.h). After an error, open a new connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "agent/proof/corosync/fleet_table.h"
#include "agent/proof/corosync/ring_check.h"

namespace hapair::agent {

class CorosyncGroup {
 public:
  // Called from dispatch().
  struct Events {
    std::function<void(std::span<const FleetMember>)> members;
    std::function<void(FleetMember, std::span<const std::byte>)> message;
    // Reports the current ring and its nodes, after joining and after each change, in order with the messages.
    // Optional.
    std::function<void(RingId, std::span<const std::uint32_t>)> ring{};
  };
  static std::expected<std::unique_ptr<CorosyncGroup>, std::string> join(const std::string& name, Events events);
  CorosyncGroup(const CorosyncGroup&) = delete;
  CorosyncGroup& operator=(const CorosyncGroup&) = delete;
  ~CorosyncGroup();

  [[nodiscard]] FleetMember self() const { return self_; }
  // Readable when there is an event to dispatch, or Corosync has exited.
  [[nodiscard]] int fd() const { return fd_; }
  // Handles at most `most` events, so that a flood cannot starve the thread's other work.
  std::expected<void, std::string> dispatch(int most);
  // Sends to all members, including this one. Returns false if Corosync is forming a ring or is congested.
  std::expected<bool, std::string> send(std::span<const std::byte> message);

  // Corosync's callbacks.
  void tell_members(std::span<const FleetMember> members) const { events_.members(members); }
  void tell_ring(RingId ring, std::span<const std::uint32_t> nodes) const {
    if (events_.ring) events_.ring(ring, nodes);
  }
  void tell_message(FleetMember from, std::span<const std::byte> bytes) const { events_.message(from, bytes); }

 private:
  explicit CorosyncGroup(Events events) : events_(std::move(events)) {}

  Events events_;
  std::uint64_t handle_ = 0;
  bool open_ = false;
  int fd_ = -1;  // owned by libcpg
  FleetMember self_;
};

}  // namespace hapair::agent
