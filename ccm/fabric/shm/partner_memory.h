// One connection of fabric shm: mappings of the partner's two pages. It stays bound to those files, and so to one
// incarnation of the partner's ccmd.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <expected>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

class PartnerMemory {
 public:
  // Fails with not_listening if no ccmd holds the page, and with refused if this process lacks permission.
  static std::expected<PartnerMemory, FabricError> attach(const std::string& status_path,
                                                          const std::string& mailbox_path);

  // True while that incarnation holds its page, and the file has not been replaced.
  [[nodiscard]] bool alive() const;
  [[nodiscard]] std::span<const std::byte> status() const { return status_.bytes(); }
  [[nodiscard]] std::span<std::byte> mailbox() const { return mailbox_.bytes(); }

 private:
  std::string status_path_;
  Fd status_fd_;
  dev_t device_ = 0;
  ino_t inode_ = 0;
  Mapping status_;
  Mapping mailbox_;
};

}  // namespace hapair::ccm
