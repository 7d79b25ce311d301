#include "ccm/watchdog/fed_until_record.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <utility>

namespace hapair::ccm {
namespace {

// Every version starts with the magic, whose last byte is the version, and the boot ID.
bool of_another_version(const Fd& file, const BootId& boot_id) {
  FedUntilLayout found{};
  if (::pread(file.get(), &found, sizeof found, 0) <= 0) return false;
  return found.magic != kFedUntilMagic && found.magic << 8U == kFedUntilMagic << 8U && found.boot_id == boot_id.bytes;
}

}  // namespace

std::expected<FedUntilRecord, std::string> FedUntilRecord::open(const std::string& file, const BootId& boot_id) {
  const Fd fd(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!fd.valid()) return std::unexpected(errno_text(file));
  if (of_another_version(fd, boot_id)) {
    return std::unexpected(file +
                           " was written by another version of hapair and is left unchanged; the watchdog is not fed "
                           "until that version runs again or the node reboots");
  }
  // Allocate now: a write to a hole on a full file system would raise SIGBUS.
  if (const int error = ::posix_fallocate(fd.get(), 0, sizeof(FedUntilLayout)); error != 0) {
    errno = error;
    return std::unexpected(errno_text(file));
  }
  auto memory = Mapping::map(fd, sizeof(FedUntilLayout), true);
  if (!memory) return std::unexpected(memory.error());
  FedUntilRecord record(std::move(*memory));
  FedUntilLayout& layout = record.layout();
  std::atomic_ref<std::uint64_t> magic(layout.magic);
  if (magic.load(std::memory_order_acquire) == kFedUntilMagic && layout.boot_id == boot_id.bytes) return record;
  magic.store(0, std::memory_order_release);
  std::atomic_thread_fence(std::memory_order_seq_cst);
  layout.entries = {};
  layout.running = {};
  layout.boot_id = boot_id.bytes;
  magic.store(kFedUntilMagic, std::memory_order_release);
  return record;
}

FedUntilLayout& FedUntilRecord::layout() const { return *reinterpret_cast<FedUntilLayout*>(memory_.bytes().data()); }

FedUntilTable FedUntilRecord::table() const { return FedUntilTable(layout().entries); }

}  // namespace hapair::ccm
