// Follows the events of one decision until all its pools have settled, for `--wait`.
#pragma once

#include <map>
#include <optional>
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

  explicit DecisionWatch(Goal goal) : goal_(goal) {}
  void add(const control::v1::RecordEntry& record);
  [[nodiscard]] std::vector<std::string> pools() const;
  // Set once all pools have settled.
  [[nodiscard]] std::optional<Outcome> outcome() const;

 private:
  Goal goal_;
  std::map<std::string, std::string> pools_;  // the last state of each pool
  std::string trouble_;
};

}  // namespace hapair::cli
