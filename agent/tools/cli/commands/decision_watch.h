// Follows the pools of one command until all have settled, for `--wait`. The status shows that a pool has arrived,
// under whichever decision. The events of the command's own decision show why it has not.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proto/control.pb.h"

namespace hapair::cli {

class DecisionWatch {
 public:
  enum class Goal : std::uint8_t { served_here, served_by_partner };
  struct Outcome {
    bool succeeded = false;
    std::string text;  // each pool's state, and the last error
  };

  // The pools in the events count too.
  explicit DecisionWatch(Goal goal, const std::vector<std::string>& pools = {});

  // Returns false for an event that was added before.
  bool add(const control::v1::RecordEntry& record);
  // Call it after adding the events up to the time of `status`.
  void add(const control::v1::StatusReply& status);
  [[nodiscard]] std::vector<std::string> pools() const;
  // Set once all pools have settled.
  [[nodiscard]] std::optional<Outcome> outcome() const;

 private:
  Goal goal_;
  std::map<std::string, std::string> pools_;  // the last state of each pool
  std::string trouble_;
  std::set<std::string> seen_;  // the events
};

}  // namespace hapair::cli
