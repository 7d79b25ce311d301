// An owning file descriptor, and common system calls with their errors as strings.
#pragma once

#include <cstddef>
#include <expected>
#include <span>
#include <string>
#include <utility>

namespace hapair {

class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&& other) noexcept {
    if (this != &other) {
      reset();
      fd_ = std::exchange(other.fd_, -1);
    }
    return *this;
  }
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;
  ~Fd() { reset(); }

  [[nodiscard]] int get() const { return fd_; }
  [[nodiscard]] bool valid() const { return fd_ >= 0; }
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }
  void reset();

 private:
  int fd_ = -1;
};

// An owning shared mapping.
class Mapping {
 public:
  Mapping() = default;
  Mapping(Mapping&& other) noexcept : bytes_(std::exchange(other.bytes_, {})) {}
  Mapping& operator=(Mapping&& other) noexcept {
    if (this != &other) {
      reset();
      bytes_ = std::exchange(other.bytes_, {});
    }
    return *this;
  }
  Mapping(const Mapping&) = delete;
  Mapping& operator=(const Mapping&) = delete;
  ~Mapping() { reset(); }

  // Maps `size` bytes of `fd`, shared, from offset 0. The caller has made sure that the file has that many.
  static std::expected<Mapping, std::string> map(const Fd& fd, std::size_t size, bool writable);
  // The same, writable, and with every page present. It never keeps the process's other threads from mapping memory
  // for long, as a large map() does once the process has locked its memory.
  static std::expected<Mapping, std::string> map_present(const Fd& fd, std::size_t size);
  [[nodiscard]] std::span<std::byte> bytes() const { return bytes_; }
  [[nodiscard]] bool valid() const { return !bytes_.empty(); }
  void reset();
  // A mapping keeps its file's lock, so a forked child that inherited it would make this process seem alive.
  void exclude_from_children() const;

 private:
  std::span<std::byte> bytes_;
};

// Neither blocks if the descriptor is a non-blocking eventfd or timerfd.
void raise_event(const Fd& event);
void consume_event(const Fd& event);
// `events` are epoll's. They are reported with the descriptor's number in data.fd.
[[nodiscard]] bool add_to_epoll(int epoll, int fd, unsigned events);

// Returns "what: strerror(errno)".
std::string errno_text(const std::string& what);

// Reads the whole file. Fails above `max_bytes`.
std::expected<std::string, std::string> read_file(const std::string& path, std::size_t max_bytes);

}  // namespace hapair
