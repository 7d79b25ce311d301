#include "agent/tools/cli/mailbox/mailbox_mark.h"

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <span>
#include "ccm/base/direct_io.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kMarkBytes = 64;

std::size_t mark_block(const NodeName& writer, const NodeName& reader) { return writer.view() < reader.view() ? 5 : 6; }

// Direct I/O, because the page cache would hide the other node's writes.
Fd open_direct(const std::string& device, int mode) {
  return Fd(::open(device.c_str(), mode | O_DIRECT | O_CLOEXEC | O_NONBLOCK));
}

std::expected<void, std::string> read_mark_block(const Fd& disk, const std::string& device, std::size_t number,
                                                 const DirectBlock& block) {
  if (disk.valid()) errno = read_block(disk, number, block);
  if (errno != 0) return std::unexpected(errno_text(device + " cannot be read"));
  return {};
}

}  // namespace

std::expected<void, std::string> write_mailbox_mark(const std::string& device, const ccm::DiskPair& of,
                                                    const std::string& mark) {
  const DirectBlock block;
  const Fd disk = open_direct(device, O_RDWR | O_DSYNC);
  if (auto read = read_mark_block(disk, device, 0, block); !read) return read;
  if (const auto area = ccm::check_disk_header(block.bytes(), of); !area)
    return std::unexpected(device + ": " + std::string(text_of(area.error())));
  std::ranges::fill(block.bytes(), std::byte{});
  std::ranges::copy(std::as_bytes(std::span(mark)).first(std::min(mark.size(), kMarkBytes)), block.bytes().begin());
  errno = write_block(disk, mark_block(of.node, of.partner), block);
  if (errno != 0) return std::unexpected(errno_text(device + " cannot be written"));
  return {};
}

std::expected<std::string, std::string> read_mailbox_mark(const std::string& device, const ccm::DiskPair& of) {
  const DirectBlock block;
  const Fd disk = open_direct(device, O_RDONLY);
  if (const auto read = read_mark_block(disk, device, mark_block(of.partner, of.node), block); !read)
    return std::unexpected(read.error());
  std::string mark;
  for (const std::byte byte : block.bytes().first(kMarkBytes)) {
    if (byte != std::byte{}) mark += static_cast<char>(byte);
  }
  return mark;
}

}  // namespace hapair::cli
