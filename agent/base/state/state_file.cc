#include "agent/base/state/state_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <random>
#include <utility>
#include <vector>

namespace hapair::agent {
namespace {

constexpr std::size_t kSpareBytes = 4096;
constexpr std::size_t kReserveBytes = std::size_t{1} << 20;
constexpr std::uint64_t kLowSpaceBytes = std::uint64_t{2} << 20;

bool is_out_of_space(int error) { return error == ENOSPC || error == EDQUOT; }

// Fills the file with random bytes, which no file system can compress. A file that is not empty is left alone.
void allocate(const std::string& path, std::size_t bytes) {
  struct stat st{};
  if (::lstat(path.c_str(), &st) == 0 && st.st_size > 0) return;
  std::vector<std::uint32_t> noise(bytes / sizeof(std::uint32_t));
  std::ranges::generate(noise, std::mt19937(std::random_device()()));
  const Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (fd.valid() && write_all(fd, std::as_bytes(std::span(noise)), path)) ::fdatasync(fd.get());
}

class DiskStateFile final : public StateFile {
 public:
  DiskStateFile(std::string state_dir, const std::string& name)
      : dir_(std::move(state_dir)), path_(dir_ + "/" + name), next_(path_ + ".new"), reserve_(path_ + ".reserve") {}

  std::expected<void, std::string> replace(std::span<const std::byte> bytes) override {
    untouched_ = true;
    // Make the last swap durable first. Otherwise a power failure could undo it, and expose the half-written file.
    if (!names_durable_) {
      if (auto synced = sync_folder(dir_); !synced) return synced;
    }
    auto written = write_next(bytes);
    if (!written && out_of_space_ && ::unlink(reserve_.c_str()) == 0) written = write_next(bytes);
    if (!written) return written;
    untouched_ = names_durable_ = false;
    if (!exchange()) return std::unexpected(errno_text(next_ + " cannot be renamed to " + path_));
    auto synced = sync_folder(dir_);
    names_durable_ = synced.has_value();
    return synced;
  }

  [[nodiscard]] bool untouched() const override { return untouched_; }

  DiskHealth inspect() override {
    const Fd fd(::open(next_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (!fd.valid()) return is_out_of_space(errno) ? DiskHealth::full : DiskHealth::unwritable;
    allocate(next_, kSpareBytes);
    struct statvfs space{};
    if (::fstatvfs(fd.get(), &space) != 0) return DiskHealth::unwritable;
    const bool no_blocks = space.f_blocks > 0 && space.f_bavail * space.f_frsize < kLowSpaceBytes;
    if (no_blocks || (space.f_files > 0 && space.f_favail == 0)) return DiskHealth::full;
    allocate(reserve_, kReserveBytes);
    return DiskHealth::fine;
  }

 private:
  std::expected<void, std::string> write_next(std::span<const std::byte> bytes) {
    const Fd fd(::open(next_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    const bool done = fd.valid() && write_all(fd, bytes, next_) &&
                      ::ftruncate(fd.get(), static_cast<off_t>(bytes.size())) == 0 && ::fsync(fd.get()) == 0;
    out_of_space_ = !done && is_out_of_space(errno);
    if (!done) return std::unexpected(errno_text(next_ + (fd.valid() ? " cannot be written" : " cannot be opened")));
    return {};
  }

  [[nodiscard]] bool exchange() const {
    struct stat st{};
    const bool regular = ::lstat(path_.c_str(), &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1;
    if (regular && ::renameat2(AT_FDCWD, next_.c_str(), AT_FDCWD, path_.c_str(), RENAME_EXCHANGE) == 0) return true;
    // Rename instead if this is the first version, or the file system cannot swap files.
    return ::rename(next_.c_str(), path_.c_str()) == 0;
  }

  std::string dir_;
  std::string path_;
  std::string next_;
  std::string reserve_;
  bool untouched_ = false;
  bool names_durable_ = false;
  bool out_of_space_ = false;
};

}  // namespace

std::unique_ptr<StateFile> state_file_in(const std::string& state_dir, const std::string& name) {
  return std::make_unique<DiskStateFile>(state_dir, name);
}

std::expected<void, std::string> write_all(const Fd& fd, std::span<const std::byte> bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd.get(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return std::unexpected(errno_text(path + " cannot be written"));
    bytes = bytes.subspan(static_cast<std::size_t>(n));
  }
  return {};
}

std::expected<void, std::string> sync_folder(const std::string& folder) {
  const Fd fd(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid() || ::fsync(fd.get()) != 0) return std::unexpected(errno_text(folder + " cannot be synced"));
  return {};
}

}  // namespace hapair::agent
