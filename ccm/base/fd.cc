#include "ccm/base/fd.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace hapair {

void Fd::reset() {
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
}

std::expected<Mapping, std::string> Mapping::map(const Fd& fd, std::size_t size, bool writable) {
  void* at = ::mmap(nullptr, size, writable ? PROT_READ | PROT_WRITE : PROT_READ, MAP_SHARED, fd.get(), 0);
  if (at == MAP_FAILED) return std::unexpected(errno_text("mmap"));
  Mapping mapping;
  mapping.bytes_ = {static_cast<std::byte*>(at), size};
  return mapping;
}

std::expected<Mapping, std::string> Mapping::map_present(const Fd& fd, std::size_t size) {
  constexpr std::size_t kStepBytes = std::size_t{1} << 20U;
  void* at = ::mmap(nullptr, size, PROT_NONE, MAP_SHARED, fd.get(), 0);
  if (at == MAP_FAILED) return std::unexpected(errno_text("mmap"));
  Mapping mapping;
  mapping.bytes_ = {static_cast<std::byte*>(at), size};
  if (::mprotect(at, size, PROT_READ | PROT_WRITE) != 0) return std::unexpected(errno_text("mprotect"));
  for (std::size_t done = 0; done < size; done += kStepBytes) {
    // Linux before 5.14 answers EINVAL, and provides each page at its first use.
    if (::madvise(&mapping.bytes_[done], std::min(kStepBytes, size - done), MADV_POPULATE_WRITE) != 0 &&
        errno != EINVAL)
      return std::unexpected(errno_text("madvise"));
  }
  return mapping;
}

void Mapping::exclude_from_children() const { (void)::madvise(bytes_.data(), bytes_.size(), MADV_DONTFORK); }

void Mapping::reset() {
  if (!bytes_.empty()) ::munmap(bytes_.data(), bytes_.size());
  bytes_ = {};
}

void raise_event(const Fd& event) { (void)::eventfd_write(event.get(), 1); }

void consume_event(const Fd& event) {
  eventfd_t count = 0;
  (void)::eventfd_read(event.get(), &count);
}

bool add_to_epoll(int epoll, int fd, unsigned events) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  return ::epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

std::string errno_text(const std::string& what) { return what + ": " + std::strerror(errno); }

std::expected<std::string, std::string> read_file(const std::string& path, std::size_t max_bytes) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid()) return std::unexpected(errno_text(path));
  std::string content;
  std::array<char, 16384> chunk{};
  while (true) {
    const ssize_t n = ::read(fd.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return std::unexpected(errno_text(path));
    if (n == 0) return content;
    content.append(chunk.data(), static_cast<std::size_t>(n));
    if (content.size() > max_bytes) {
      return std::unexpected(path + ": is larger than the " + std::to_string(max_bytes) + " bytes allowed");
    }
  }
}

}  // namespace hapair
