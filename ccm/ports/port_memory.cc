#include "ccm/ports/port_memory.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <utility>

#include "ccm/base/shared_memory.h"

namespace hapair::ccm {
namespace {

bool is_memory_file(const Fd& file, std::uint64_t bytes) {
  struct stat status{};
  struct statfs system{};
  return ::fstatfs(file.get(), &system) == 0 && system.f_type == TMPFS_MAGIC && ::fstat(file.get(), &status) == 0 &&
         S_ISREG(status.st_mode) && std::cmp_greater_equal(status.st_size, bytes);
}

// Creates `fd` unless it is valid.
std::expected<void, std::string> map_one(const char* name, std::uint64_t bytes, Fd& fd, Mapping& mapping) {
  if (!fd.valid()) {
    auto memory = sealed_memory(name, bytes);
    if (!memory) return std::unexpected(memory.error());
    fd = std::move(*memory);
  }
  auto mapped = Mapping::map_present(fd, bytes);
  if (!mapped) return std::unexpected(mapped.error());
  mapping = std::move(*mapped);
  return {};
}

}  // namespace

std::expected<PortMemory, std::string> PortMemory::make(std::uint64_t memory_bytes, std::uint64_t staging_bytes,
                                                        Fd file) {
  const bool supplied = file.valid();
  if (supplied && !is_memory_file(file, memory_bytes)) return std::unexpected("its file is not on tmpfs, or too short");
  PortMemory made;
  made.memory_fd_ = std::move(file);
  auto mapped = map_one("hapair-port", memory_bytes, made.memory_fd_, made.memory_);
  if (mapped) mapped = map_one("hapair-port-channel", kStagingOffset + staging_bytes, made.control_fd_, made.control_);
  if (!mapped) return std::unexpected(mapped.error());
  if (supplied) made.guard_ = TruncationGuard::make(made.memory());
  if (supplied && !made.guard_) return std::unexpected("ports of earlier consumers are still closing; try again");
  PortChannel& channel = made.channel();
  channel.magic = kPortChannelMagic;
  channel.memory_bytes = memory_bytes;
  channel.staging_bytes = staging_bytes;
  return made;
}

}  // namespace hapair::ccm
