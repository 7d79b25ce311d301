// Records what would keep a pool from starting on this node. It lives in a child process, which a disk may block
// forever, so it prints each result at once.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include "agent/types/pool_config.h"

namespace hapair::agent {

inline constexpr const char* kPrepareCommand = "hapair prepare";

struct ReadinessGap {
  bool blocks = false;  // the pool cannot start; otherwise it may
  std::string text;
  std::string remedy;     // may be empty if there is a command
  std::string command{};  // to run on this node

  bool operator==(const ReadinessGap&) const = default;
};

// What the node that serves a pool really uses, such as a file system's UUID. The keys and values go to the partner, so
// their meaning must not change.
using OwnerFacts = std::map<std::string, std::string>;

class Rehearsal {
 public:
  Rehearsal(PoolConfig given, OwnerFacts owners) : pool(std::move(given)), owners_(std::move(owners)) {}
  const PoolConfig pool;
  // Why an address cannot be placed on this node; empty if it can.
  std::function<std::string(const ResourceConfig&)> address_problem;

  void add(const ReadinessGap& gap);
  // `reason` is "PROBLEM; REMEDY", or only the problem.
  void refuse(const std::string& reason);
  // If the process hangs from now on, the disk `what` is to blame. Empty for any other work.
  static void begin_reading(const std::string& what);
  // The owner's value. Empty unless the partner serves the pool, and has reported it.
  [[nodiscard]] std::string owners(const std::string& key) const;
  // Reports this node's value. Returns whether both values are known, and differ.
  [[nodiscard]] bool differs(const std::string& key, const std::string& own) const;
  // Runs the action `rehearse` of one of hapair's agents, with `more` parameters. Returns its output.
  std::string run_agent(const ResourceConfig& resource, ParameterList more = {});
  [[nodiscard]] bool blocked() const { return blocked_; }

 private:
  OwnerFacts owners_;
  bool blocked_ = false;
};

}  // namespace hapair::agent
