// A connection to the local votequorum service (libvotequorum). Any call may block: see corosync_group.h.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "agent/proof/corosync/quorum_standing.h"

namespace hapair::agent {

class CorosyncVotes {
 public:
  // After any error, open a new connection.
  static std::expected<std::unique_ptr<CorosyncVotes>, std::string> open();
  CorosyncVotes(const CorosyncVotes&) = delete;
  CorosyncVotes& operator=(const CorosyncVotes&) = delete;
  ~CorosyncVotes();

  std::expected<QuorumVotes, std::string> votes();
  // Handles Corosync's pending notifications.
  std::expected<void, std::string> dispatch();
  // How many losses of quorum dispatch() has seen on this connection.
  [[nodiscard]] std::uint64_t losses() const { return losses_; }
  [[nodiscard]] int fd() const { return fd_; }

  void reported(bool quorate);  // Corosync's callback

 private:
  CorosyncVotes() = default;

  std::uint64_t handle_ = 0;
  bool open_ = false;
  int fd_ = -1;  // owned by libvotequorum
  std::uint64_t losses_ = 0;
};

}  // namespace hapair::agent
