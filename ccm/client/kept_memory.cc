#include "ccm/client/kept_memory.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "ccm/base/crc32c.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/replace_file.h"
#include "ccm/client/not_inherited.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kChunkBytes = std::size_t{1} << 20U;
constexpr Duration kCloseWithin = std::chrono::seconds(5);

bool on_tmpfs(const std::string& folder) {
  struct statfs system{};
  return ::statfs(folder.c_str(), &system) == 0 && system.f_type == TMPFS_MAGIC;
}

bool write_at(const Fd& file, std::span<const std::byte> bytes, std::uint64_t offset) {
  errno = ENOSPC;  // a short write does not set errno
  return ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)) == std::ssize(bytes);
}

bool read_at(const Fd& file, std::span<std::byte> bytes, std::uint64_t offset) {
  errno = EIO;
  return ::pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)) == std::ssize(bytes);
}

bool write_label(const Fd& file, const MemoryLabel& label, std::uint64_t offset) {
  const MemoryLabel sealed = with_checksum(label);
  return write_at(file, std::as_bytes(std::span(&sealed, 1)), offset);
}

// Empty for an empty file. The error continues a sentence about the file.
std::expected<std::optional<MemoryLabel>, std::string> read_label(const Fd& file, const MemoryLabel& wanted) {
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return std::unexpected(errno_text("cannot be read"));
  if (!S_ISREG(status.st_mode) || status.st_uid != ::geteuid())
    return std::unexpected("is not a regular file of this user");
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (size == 0) return std::nullopt;
  MemoryLabel label{.magic = 0};
  if (size >= sizeof label && !read_at(file, std::as_writable_bytes(std::span(&label, 1)), size - sizeof label))
    return std::unexpected(errno_text("cannot be read"));
  if (auto checked = check_label(label); !checked) return std::unexpected(checked.error());
  if (label.consumer != wanted.consumer || label.port != wanted.port)
    return std::unexpected("belongs to another consumer or port");
  if (label.memory_bytes != wanted.memory_bytes)
    return std::unexpected("has " + std::to_string(label.memory_bytes) + " bytes of memory; request that size");
  if (size != sizeof label + label.memory_bytes && (size != sizeof label || label.saved != 0))
    return std::unexpected("has the wrong length");
  return label;
}

std::unexpected<std::string> refusal(const std::string& path, const std::string& what) {
  return std::unexpected(path + " " + what + ". To start with empty memory, use another file");
}

std::expected<Fd, std::string> lock(const std::string& path, Duration patience) {
  return lock_file(path, patience, path + " is in use by another port");
}

}  // namespace

std::expected<KeptMemory, std::string> KeptMemory::open(const Request& request) {
  std::error_code error;
  const std::filesystem::path path =
      std::filesystem::weakly_canonical(std::filesystem::absolute(request.path, error), error);
  if (error) return std::unexpected(request.path + ": " + error.message());
  // Opening a device can have effects.
  if (const auto status = std::filesystem::status(path, error); exists(status) && !is_regular_file(status))
    return refusal(path, "is not a regular file");
  KeptMemory kept;
  kept.label_.port = request.port;
  kept.label_.memory_bytes = request.memory_bytes;
  put_name(kept.label_.consumer, request.consumer);
  if (!on_tmpfs(path.parent_path())) kept.disk_path_ = path;
  const auto opened =
      kept.disk_path_.empty() ? kept.open_in_memory(path, request.patience) : kept.open_on_disk(request);
  if (!opened) return std::unexpected(opened.error());
  kept.not_inherited_ = keep_from_children(kept.memory_.get());
  return kept;
}

std::expected<void, std::string> KeptMemory::provide_pages(const std::string& path) const {
  if (::fallocate(memory_.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(label_.memory_bytes)) == 0) return {};
  return std::unexpected(errno_text(path));
}

std::expected<void, std::string> KeptMemory::open_in_memory(const std::string& path, Duration patience) {
  auto file = lock(path, patience);
  if (!file) return std::unexpected(file.error());
  memory_ = std::move(*file);
  const auto found = read_label(memory_, label_);
  if (!found) return refusal(path, found.error());
  if (auto provided = provide_pages(path); !provided) return provided;
  if (*found) contents_ = PortContents::kept;
  if (!*found && !write_label(memory_, label_, label_.memory_bytes)) return std::unexpected(errno_text(path));
  return {};
}

std::expected<std::optional<MemoryLabel>, std::string> KeptMemory::open_disk_file(Fd& file) const {
  file = Fd(::open(disk_path_.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.valid()) return std::unexpected(errno_text(disk_path_));
  const auto found = read_label(file, label_);
  if (!found) return refusal(disk_path_, found.error());
  return found;
}

std::expected<void, std::string> KeptMemory::lock_working_copy(const Request& request) {
  Fd file;
  const auto found = open_disk_file(file);
  if (!found) return std::unexpected(found.error());
  if (*found) {
    label_.id = (*found)->id;
  } else {
    if (::getrandom(&label_.id, sizeof label_.id, 0) < 0) return std::unexpected(errno_text("getrandom"));
    if (auto created = write({}, 0); !created) return created;
  }
  copy_path_ = request.run_dir + "/port-" + std::to_string(label_.id);
  // The previous consumer may remove the copy while this one waits for it.
  for (struct stat status{}; status.st_nlink == 0;) {
    auto copy = lock(copy_path_, request.patience);
    if (!copy) return std::unexpected(copy.error());
    memory_ = std::move(*copy);
    if (::fstat(memory_.get(), &status) != 0) return std::unexpected(errno_text(copy_path_));
  }
  return {};
}

std::string KeptMemory::unfinished_prefix() const { return disk_path_ + "." + std::to_string(label_.id); }

// A crash during a save leaves a file that may be as large as the port.
void KeptMemory::remove_unfinished_saves() const {
  std::error_code error;
  for (std::filesystem::directory_iterator each(std::filesystem::path(disk_path_).parent_path(), error);
       !error && each != end(each); each.increment(error)) {
    if (each->path().native().starts_with(unfinished_prefix() + ".")) ::unlink(each->path().c_str());
  }
}

// The working copy gets its label last, so one without is unfinished.
std::expected<void, std::string> KeptMemory::fill_working_copy(const Fd& file, const MemoryLabel& saved) {
  if (const auto own = read_label(memory_, label_); own && *own) {
    contents_ = PortContents::kept;
    return {};
  }
  if (::ftruncate(memory_.get(), 0) != 0) return std::unexpected(errno_text(copy_path_));
  auto filled = provide_pages(copy_path_);
  if (filled && saved.saved != 0) filled = load(file, saved);
  if (filled && !write_label(memory_, label_, label_.memory_bytes)) filled = std::unexpected(errno_text(copy_path_));
  if (!filled && saved.saved == 0) undo_open();
  if (!filled) ::unlink(copy_path_.c_str());
  return filled;
}

std::expected<void, std::string> KeptMemory::open_on_disk(const Request& request) {
  if (!on_tmpfs(request.run_dir)) return std::unexpected("a file on a disk needs ccmd's run_dir to be on tmpfs");
  if (auto locked = lock_working_copy(request); !locked) return locked;
  remove_unfinished_saves();
  Fd file;
  const auto found = open_disk_file(file);  // the previous consumer may have saved it meanwhile
  if (!found) return std::unexpected(found.error());
  if (!*found || (*found)->id != label_.id) return std::unexpected(disk_path_ + " was replaced; try again");
  MemoryLabel saved = **found;
  if (auto filled = fill_working_copy(file, saved); !filled) return filled;
  if (std::exchange(saved.saved, MemoryLabel::kSaved) != MemoryLabel::kComplete) return {};
  if (!write_label(file, saved, saved.memory_bytes) || ::fdatasync(file.get()) != 0)
    return std::unexpected(errno_text(disk_path_));
  return {};
}

std::expected<void, std::string> KeptMemory::load(const Fd& file, const MemoryLabel& saved) {
  std::vector<std::byte> buffer(kChunkBytes);
  std::uint32_t crc = 0;
  for (std::uint64_t done = 0; done < saved.memory_bytes; done += kChunkBytes) {
    const auto chunk = std::span(buffer).first(std::min<std::uint64_t>(kChunkBytes, saved.memory_bytes - done));
    if (!read_at(file, chunk, done) || !write_at(memory_, chunk, done))
      return std::unexpected(errno_text("cannot load " + disk_path_));
    crc = crc32c(chunk, crc);
  }
  if (crc != saved.contents_crc) return refusal(disk_path_, "is damaged");
  contents_ = saved.saved == MemoryLabel::kComplete ? PortContents::kept : PortContents::saved;
  return {};
}

void KeptMemory::undo_open() const {
  if (contents_ == PortContents::saved) ::unlink(copy_path_.c_str());
  if (contents_ != PortContents::fresh) return;
  (void)!::ftruncate(memory_.get(), 0);
  if (disk_path_.empty()) return;
  (void)!::truncate(disk_path_.c_str(), 0);
  ::unlink(copy_path_.c_str());
}

// ccmd shares this descriptor's lock, so a new lock shows that it has closed the port.
void KeptMemory::close() {
  not_inherited_.reset();
  memory_.reset();
  if (disk_path_.empty()) return;
  const auto alone = lock(copy_path_, kCloseWithin);
  const Fd copy(::open(copy_path_.c_str(), O_RDONLY | O_CLOEXEC));
  if (!read_label(copy, label_).value_or(std::nullopt)) return;
  const auto mapped = Mapping::map(copy, label_.memory_bytes, false);
  if (mapped && write(mapped->bytes(), alone ? MemoryLabel::kComplete : MemoryLabel::kSaved) && alone)
    ::unlink(copy_path_.c_str());
}

std::expected<void, std::string> KeptMemory::save(std::span<const std::byte> memory) const {
  if (disk_path_.empty()) return {};
  return write(memory, MemoryLabel::kSaved);
}

// The partner may write meanwhile, so the checksum is of a copy.
std::expected<void, std::string> KeptMemory::write(std::span<const std::byte> memory, std::uint8_t saved) const {
  return replace_entry_by(disk_path_, unfinished_prefix(), Durability::on_disk, 0600, [&](const Fd& file) {
    MemoryLabel label = label_;
    label.saved = saved;
    std::vector<std::byte> chunk;
    for (std::size_t done = 0; done < memory.size(); done += chunk.size()) {
      const auto part = memory.subspan(done, std::min(kChunkBytes, memory.size() - done));
      chunk.assign(part.begin(), part.end());
      label.contents_crc = crc32c(chunk, label.contents_crc);
      if (!write_at(file, chunk, done)) return false;
    }
    return write_label(file, label, memory.size());
  });
}

}  // namespace hapair::ccm
