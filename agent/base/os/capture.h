// Keeps the beginning and the end of a child's output on one pipe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace hapair::agent {

class Capture {
 public:
  explicit Capture(std::size_t max_bytes) : half_(max_bytes / 2) {}
  void add(std::string_view bytes);
  // The whole output, or its first and last part with a line that says how much is missing.
  [[nodiscard]] std::string text() const;

 private:
  std::size_t half_;
  std::string head_;
  std::string tail_;  // grows to twice `half_`, so that it is seldom trimmed
  std::size_t left_out_ = 0;
};

}  // namespace hapair::agent
