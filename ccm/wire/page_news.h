// Detects whether a page differs from the previous one in more than its heartbeats. Clients are woken at once only for
// such changes. Pure; does not allocate.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "ccm/wire/status_page.h"

namespace hapair::ccm {

class PageChanges {
 public:
  // Call with each intact page, in order. Returns true for the first page, for changed content, and when ccmd's
  // heartbeat is stalled or has just resumed. Clients' heartbeats and progress, and the age of the phase, are ignored.
  bool take(std::span<const std::byte, kPageBytes> page);
  // True if the last page's content changed, rather than only its heartbeat having stopped.
  [[nodiscard]] bool shows_other() const { return shows_other_; }
  // Makes the next take() return true.
  void forget() { known_ = false; }

 private:
  bool known_ = false;
  bool stood_ = false;
  bool shows_other_ = false;
  std::uint64_t beat_ = 0;
  std::array<std::byte, kPageBytes> last_{};  // with the ignored fields zeroed
};

}  // namespace hapair::ccm
