#include "ccm/base/disk_process.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace hapair {
namespace {

enum class Operation : std::uint8_t { open_read_only, open_read_write, close, read, write };

// A ccmd from the initramfs changes its root, and must then find the disk in the new one.
std::pair<dev_t, ino_t> root_directory() {
  struct stat root{};
  (void)::stat("/", &root);
  return {root.st_dev, root.st_ino};
}

void close_all_except(std::array<int, 2> kept) {
  std::ranges::sort(kept);
  int first = 0;
  for (const int fd : kept) {
    if (fd > first) (void)::close_range(static_cast<unsigned>(first), static_cast<unsigned>(fd - 1), 0);
    first = fd + 1;
  }
  (void)::close_range(static_cast<unsigned>(first), ~0U, 0);
}

void prepare_child(pid_t parent) {
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  // The end of the socket alone would not end a stopped child.
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(1);
  (void)::prctl(PR_SET_NAME, "hapair-disk");
  (void)::mlockall(MCL_CURRENT | MCL_ONFAULT);  // memory pressure must not delay heartbeats or leases
}

}  // namespace

// A request, and then its answer. Both ends run the same program.
struct DiskProcess::Message {
  Operation operation = Operation::close;
  std::size_t number = 0;
  int error = 0;
  std::array<std::byte, kDirectBlockBytes> block{};

  [[nodiscard]] bool send(const Fd& socket) const {
    return TEMP_FAILURE_RETRY(::send(socket.get(), this, sizeof *this, MSG_NOSIGNAL)) == sizeof *this;
  }
  bool receive(const Fd& socket) {
    return TEMP_FAILURE_RETRY(::recv(socket.get(), this, sizeof *this, 0)) == sizeof *this;
  }
};

// The parent has threads, so only async-signal-safe functions may be used here.
void DiskProcess::serve(const Fd& socket) const {
  Fd disk;
  const auto open_with = [&](int flags) {
    disk.reset();
    disk = Fd(::open(device_.c_str(), flags | O_DIRECT | O_CLOEXEC));
    return disk.valid() ? 0 : errno;
  };
  for (Message message; message.receive(socket);) {
    switch (message.operation) {
      case Operation::open_read_only:
        message.error = open_with(O_RDONLY | O_NONBLOCK);
        break;
      case Operation::open_read_write:
        message.error = open_with(O_RDWR | O_DSYNC);
        break;
      case Operation::close:
        disk.reset();
        break;
      case Operation::read:
        message.error = read_block(disk, message.number, buffer_);
        std::memcpy(message.block.data(), buffer_.bytes().data(), message.block.size());
        break;
      case Operation::write:
        std::memcpy(buffer_.bytes().data(), message.block.data(), message.block.size());
        message.error = write_block(disk, message.number, buffer_);
        break;
    }
    if (!message.send(socket)) break;
  }
  ::_exit(0);
}

int DiskProcess::start() {
  const auto root = root_directory();
  if (socket_.valid() && root == root_) return 0;
  stop();
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return errno;
  Fd parent_end(ends[0]);
  const Fd child_end(ends[1]);
  const pid_t parent = ::getpid();
  child_ = ::fork();
  if (child_ < 0) return errno;
  if (child_ == 0) {
    close_all_except({child_end.get(), lock_.get()});
    prepare_child(parent);
    serve(child_end);
  }
  socket_ = std::move(parent_end);
  root_ = root;
  return 0;
}

// Waits for the child, so that its last request cannot overtake one of the next child.
void DiskProcess::stop() {
  if (!socket_.valid()) return;
  socket_.reset();
  open_ = false;
  ::kill(child_, SIGKILL);
  (void)TEMP_FAILURE_RETRY(::waitpid(child_, nullptr, 0));
}

int DiskProcess::exchange(Message& message) {
  if (socket_.valid() && message.send(socket_) && message.receive(socket_)) return message.error;
  stop();
  return EPIPE;
}

int DiskProcess::open(Access access) {
  if (const int failed = start(); failed != 0) return failed;
  Message message{.operation = access == Access::read_only ? Operation::open_read_only : Operation::open_read_write};
  const int failed = exchange(message);
  open_ = failed == 0;
  return failed;
}

void DiskProcess::close() {
  Message message{.operation = Operation::close};
  if (std::exchange(open_, false)) (void)exchange(message);
}

int DiskProcess::read(std::size_t number, Block into) {
  Message message{.operation = Operation::read, .number = number};
  const int failed = exchange(message);
  if (failed == 0) std::memcpy(into.data(), message.block.data(), into.size());
  return failed;
}

int DiskProcess::write(std::size_t number, Block from) {
  Message message{.operation = Operation::write, .number = number};
  std::memcpy(message.block.data(), from.data(), from.size());
  return exchange(message);
}

}  // namespace hapair
