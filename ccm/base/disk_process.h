// Direct I/O to one disk, carried out by a child process named hapair-disk.
//
// A hung disk keeps its caller in the kernel even after SIGKILL. If that were a thread of a daemon, the daemon could
// neither exit nor be replaced. Here the caller waits on a socket, and only the child stays behind.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "ccm/base/direct_io.h"
#include "ccm/base/fd.h"

namespace hapair {

// Every call, and the destructor, can block for as long as the disk does. Results are 0 or an errno.
class DiskProcess {
 public:
  using Block = std::span<std::byte, kDirectBlockBytes>;
  enum class Access : std::uint8_t { read_only, read_write };

  // The child keeps `lock` open until its last request has ended. It has no other descriptor of this process.
  explicit DiskProcess(std::string device, Fd lock = {}) : device_(std::move(device)), lock_(std::move(lock)) {}
  ~DiskProcess() { stop(); }
  DiskProcess(const DiskProcess&) = delete;
  DiskProcess& operator=(const DiskProcess&) = delete;

  // Starts the child, unless one runs with this process's root directory. It is killed when the calling thread ends.
  int start();
  // Calls start(), and replaces the open descriptor, if any. Writes are synchronous.
  int open(Access access);
  void close();
  [[nodiscard]] bool is_open() const { return open_; }
  // `number` counts blocks. EIO past the end of the disk; EPIPE if the child was killed, until the next open().
  int read(std::size_t number, Block into);
  int write(std::size_t number, Block from);

 private:
  struct Message;
  [[noreturn]] void serve(const Fd& socket) const;
  int exchange(Message& message);
  void stop();

  std::string device_;
  Fd lock_;
  DirectBlock buffer_;  // for the child, which must not allocate
  Fd socket_;           // valid while there is a child
  pid_t child_ = 0;
  std::pair<dev_t, ino_t> root_;  // the child's root directory
  bool open_ = false;
};

}  // namespace hapair
