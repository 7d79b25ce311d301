// A file that simulates a node's network port and power on fabric shm.
//
//   DIR/NODE.port, 64 bytes, mapped by both nodes, little-endian
//      0  magic     u64  "HAPPORT1"
//      8  link_up   u32  0: the link is cut; anything else: it is up
//     12  zero
//
// Link: a port without a file is up. Cutting either port cuts both directions. Power: the process that represents the
// machine (PID 1 of a namespace node, or `hapair-shm-port hold`) holds an OFD write lock on the whole file while the
// machine is on. The kernel drops the lock when it dies. A POSIX record lock (F_SETLK, Python's fcntl.lockf) also
// works; flock(2) does not. An unlocked file is a machine without power. Without a file the machine counts as on, and
// only ccmd's own lock shows whether ccmd runs.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>

#include "ccm/base/fd.h"

namespace hapair::ccm {

inline constexpr std::size_t kPortFileBytes = 64;
inline constexpr std::uint64_t kPortMagic = 0x3154524f50504148;  // "HAPPORT1"

struct PortFileLayout {
  std::uint64_t magic;
  std::uint32_t link_up;
  std::uint32_t zero;
};
static_assert(sizeof(PortFileLayout) <= kPortFileBytes);
static_assert(offsetof(PortFileLayout, link_up) == 8);

// A read-only view of a port file. The file may be created, removed or replaced at any time.
class PortView {
 public:
  explicit PortView(std::string path) : path_(std::move(path)) {}

  // Reads the file again. The getters below return the result.
  void refresh();
  [[nodiscard]] bool link_up() const { return link_up_; }
  [[nodiscard]] bool powered() const { return powered_; }

 private:
  bool remap();

  std::string path_;
  Fd fd_;
  Mapping mapping_;
  dev_t device_ = 0;
  ino_t inode_ = 0;
  bool link_up_ = true;
  bool powered_ = true;
};

// The state of the path, from both nodes' port files.
class PortPath {
 public:
  enum class State : std::uint8_t { open, own_link_down, no_answer };
  PortPath(std::string own, std::string partner) : own_(std::move(own)), partner_(std::move(partner)) {}
  State look();

 private:
  PortView own_;
  PortView partner_;
};

// A writable port file, for setting the simulated link and power.
class PortFile {
 public:
  // Maps the file. With `create`, a missing file is created with its link up.
  static std::expected<PortFile, std::string> open(const std::string& path, bool create);
  // Powers the simulated machine on while this object exists. Fails if another process holds the lock.
  std::expected<void, std::string> hold();
  void set_link(bool up);
  [[nodiscard]] bool link_up() const;
  [[nodiscard]] bool held() const;  // by any process but this one

 private:
  std::string path_;
  Fd fd_;
  Mapping mapping_;
};

}  // namespace hapair::ccm
