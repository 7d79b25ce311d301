#include "agent/types/reservation/harmless_write.h"

#include <linux/fs.h>
#include <scsi/sg.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <vector>

namespace hapair::agent {

std::expected<void, DiskProblem> send_harmless_write(const Fd& fd, const std::string& title, Duration timeout) {
  constexpr std::uint8_t kSenseIllegalRequest = 5;
  constexpr std::uint8_t kSenseMiscompare = 14;
  // SBC-3. Each addresses block 0.
  constexpr std::array<std::uint8_t, 10> kReadOne{0x28, 0, 0, 0, 0, 0, 0, 0, 1, 0};
  constexpr std::array<std::uint8_t, 16> kCompareAndWriteOne{0x89, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0};
  constexpr std::array<std::uint8_t, 10> kWriteNone{0x2a};
  int block_bytes = 0;
  if (::ioctl(fd.get(), BLKSSZGET, &block_bytes) != 0)
    return std::unexpected(DiskProblem{DiskProblem::Kind::wrong, errno_text(title + ": has no block size")});
  const auto size = static_cast<std::size_t>(block_bytes);
  std::vector<std::uint8_t> data(2 * size);
  const std::span<std::uint8_t> content = std::span(data).last(size);
  const auto read = send_scsi_command(fd, title, {kReadOne, content, SG_DXFER_FROM_DEV}, timeout);
  if (!read) return std::unexpected(DiskProblem{DiskProblem::Kind::wrong, read.error().text + " to a read"});
  std::ranges::transform(content, data.begin(), [](std::uint8_t byte) { return static_cast<std::uint8_t>(~byte); });
  auto sent = send_scsi_command(fd, title, {kCompareAndWriteOne, data, SG_DXFER_TO_DEV}, timeout);
  if (!sent && sent.error().sense_key == kSenseIllegalRequest)
    sent = send_scsi_command(fd, title, {kWriteNone, {}, SG_DXFER_NONE}, timeout);
  if (sent || sent.error().sense_key == kSenseMiscompare) return {};
  return std::unexpected(sent.error());
}

}  // namespace hapair::agent
