// A rail's status page and mailbox page, mapped at fixed addresses. The remote address is then a constant, even on
// devices that ignore a chosen address for a registration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "ccm/wire/connect_data.h"

namespace hapair::ccm {

// The address distance between the pages of consecutive rails.
inline constexpr std::uint64_t kRailStride = 0x100'0000;

namespace verbs {

class Pages {
 public:
  Pages() = default;
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;
  ~Pages();

  std::expected<void, std::string> map(std::uint8_t rail);
  [[nodiscard]] std::span<std::byte> status() const { return status_; }
  [[nodiscard]] std::span<std::byte> mailbox() const { return mailbox_; }

 private:
  std::span<std::byte> status_;
  std::span<std::byte> mailbox_;
};

bool lies_where_expected(const ConnectAnswer& answer);

}  // namespace verbs
}  // namespace hapair::ccm
