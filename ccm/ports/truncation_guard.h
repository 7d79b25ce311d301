// Keeps ccmd alive when a mapped file is truncated. An access beyond its end then finds zeros instead of SIGBUS.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

namespace hapair::ccm {

class TruncationGuard {
 public:
  // Null if too many mappings are guarded. `mapped` must outlive the guard.
  static std::unique_ptr<TruncationGuard> make(std::span<std::byte> mapped);
  ~TruncationGuard();
  TruncationGuard(const TruncationGuard&) = delete;
  TruncationGuard& operator=(const TruncationGuard&) = delete;

  // An access has failed, and the mapping no longer shows the file.
  [[nodiscard]] bool tripped() const;

 private:
  explicit TruncationGuard(std::size_t place) : place_(place) {}
  std::size_t place_;
};

}  // namespace hapair::ccm
