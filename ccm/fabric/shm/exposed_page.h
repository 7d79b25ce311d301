// A page that this node exposes to its partner. Each ccmd incarnation creates a new file, so that an old connection
// cannot reach the new memory.
#pragma once

#include <cstddef>
#include <expected>
#include <span>
#include <string>

#include "ccm/base/fd.h"

namespace hapair::ccm {

class ExposedPage {
 public:
  // Creates a zeroed file with mode 0600, locks it if `lock` is set, and replaces any earlier one at `path`.
  static std::expected<ExposedPage, std::string> make(const std::string& path, bool lock);
  ExposedPage() = default;
  ExposedPage(ExposedPage&&) noexcept = default;
  ExposedPage& operator=(ExposedPage&&) noexcept = default;
  ExposedPage(const ExposedPage&) = delete;
  ExposedPage& operator=(const ExposedPage&) = delete;
  ~ExposedPage();  // removes the file, and then releases the lock

  [[nodiscard]] std::span<std::byte> bytes() const { return mapping_.bytes(); }

 private:
  std::string path_;
  Fd fd_;
  Mapping mapping_;
};

}  // namespace hapair::ccm
