// A small file that is replaced as a whole, durably, also on a full disk.
//
// The next version is written into NAME.new, which is then swapped with NAME. Both keep their blocks, so a write
// allocates nothing. A copy-on-write file system still needs space, which is freed by deleting NAME.reserve.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>

#include "ccm/base/fd.h"

namespace hapair::agent {

enum class DiskHealth : std::uint8_t { fine, full, unwritable };

// The interface to the disk. Each call may block for as long as the disk does.
class StateFile {
 public:
  virtual ~StateFile() = default;
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  virtual std::expected<void, std::string> replace(std::span<const std::byte> bytes) = 0;
  // The last replace() failed before it changed the file.
  [[nodiscard]] virtual bool untouched() const { return false; }
  // Checks the disk, and preallocates the space for later writes if that is missing.
  virtual DiskHealth inspect() { return DiskHealth::fine; }

 protected:
  StateFile() = default;
};
std::unique_ptr<StateFile> state_file_in(const std::string& state_dir, const std::string& name = "state");

std::expected<void, std::string> write_all(const Fd& fd, std::span<const std::byte> bytes, const std::string& path);
// Makes names in the folder durable: a file that was renamed or removed stays so after a power failure.
std::expected<void, std::string> sync_folder(const std::string& folder);

}  // namespace hapair::agent
