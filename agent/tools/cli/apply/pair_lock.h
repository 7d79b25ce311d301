// Lets one command at a time change the pair.
//
// A command locks a file on its own node, and then asks whether the partner's is locked. Of two commands that do so on
// different nodes, at least one sees the other. The node whose name sorts first keeps its lock meanwhile, and the other
// gives way: it waits without its lock until the partner's is free. No lock is held on the partner, so the kernel frees
// the pair when the command or its node dies.
#pragma once

#include <expected>
#include <string>
#include <utility>
#include "agent/tools/cli/apply/pair_node.h"
#include "ccm/base/fd.h"

namespace hapair::cli {

class PairLock {
 public:
  // Waits for other commands. `partner` is null if it is proven down.
  static std::expected<PairLock, std::string> take(const Common& common, const std::string& node,
                                                   const PairNode* partner);
  // Whether a command on this node has the lock, or is waiting for the partner's.
  static bool is_taken_here(const Common& common);

  // The partner's answer when it had no lock.
  [[nodiscard]] const NodeIdentity& partner() const { return partner_; }

 private:
  PairLock(Fd file, NodeIdentity partner) : file_(std::move(file)), partner_(std::move(partner)) {}

  Fd file_;
  NodeIdentity partner_;
};

}  // namespace hapair::cli
