#include "ccm/fabric/verbs/pages.h"

#include <sys/mman.h>

#include "ccm/base/fd.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm::verbs {
namespace {

std::expected<void, std::string> map_page(std::uint64_t address, std::span<std::byte>& page) {
  void* const wanted = reinterpret_cast<void*>(address);  // NOLINT(performance-no-int-to-ptr): it is predetermined
  void* const got = ::mmap(wanted, kPageBytes, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE | MAP_POPULATE, -1, 0);
  if (got == MAP_FAILED) return std::unexpected(errno_text("mmap of a page at its predetermined address"));
  page = {static_cast<std::byte*>(got), kPageBytes};
  return {};
}

}  // namespace

Pages::~Pages() {
  for (const auto& page : {status_, mailbox_}) {
    if (!page.empty()) (void)::munmap(page.data(), page.size());
  }
}

std::expected<void, std::string> Pages::map(std::uint8_t rail) {
  if (auto mapped = map_page(kStatusAddress + kRailStride * rail, status_); !mapped) return mapped;
  return map_page(kMailboxAddress + kRailStride * rail, mailbox_);
}

bool lies_where_expected(const ConnectAnswer& answer) {
  const std::uint64_t stride = answer.regions[0].address - kStatusAddress;
  return stride % kRailStride == 0 && stride / kRailStride < kMaxRails &&
         answer.regions[1].address == kMailboxAddress + stride && answer.regions[0].length == kPageBytes &&
         answer.regions[1].length == kPageBytes;
}

}  // namespace hapair::ccm::verbs
