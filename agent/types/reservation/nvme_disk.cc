#include "agent/types/reservation/nvme_disk.h"

#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <sys/ioctl.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include <sodium.h>

#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/disk_model.h"
#include "agent/types/reservation/disk_refresh.h"

namespace hapair::agent {
namespace {

// Empty unless all controllers have the same one.
std::optional<NvmeHostId> host_id_of(const BlockDevice& device) {
  const std::set<std::string> ids = nvme_host_ids(device);
  NvmeHostId id{};
  std::size_t bytes = 0;
  if (ids.size() != 1 ||
      sodium_hex2bin(id.data(), id.size(), ids.begin()->data(), ids.begin()->size(), "-", &bytes, nullptr) != 0 ||
      bytes != id.size() || id == NvmeHostId{})
    return std::nullopt;
  return id;
}

}  // namespace

NvmeDisk::NvmeDisk(std::string name, BlockDevice device)
    : name_(std::move(name)),
      device_(std::move(device)),
      fd_(::open(name_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)),
      host_(host_id_of(device_)) {}

DiskProblem NvmeDisk::problem(DiskProblem::Kind kind, const std::string& text) const {
  return {kind, name_ + ": " + text};
}

// The commands keep the kernel's timeout, because its end resets the controller.
std::expected<void, DiskProblem> NvmeDisk::submit(const Request& request) const {
  using Kind = DiskProblem::Kind;
  constexpr unsigned kStatusBits = 0x7ff;
  constexpr unsigned kDoNotRetry = 0x4000;
  constexpr unsigned kPathErrors = 0x300;
  constexpr unsigned kReservationConflict = 0x83;
  if (!host_) {
    return std::unexpected(
        problem(Kind::wrong, "its paths need one NVMe host ID; connect them all with that of /etc/nvme/hostid"));
  }
  nvme_passthru_cmd command{};
  command.opcode = request.opcode;
  command.nsid = parse_number<std::uint32_t>(device_.attribute("nsid")).value_or(0);
  command.addr = reinterpret_cast<std::uintptr_t>(request.data.data());
  command.data_len = static_cast<std::uint32_t>(request.data.size());
  command.cdw10 = request.dword10;
  command.cdw11 = request.dword11;
  const int result = ::ioctl(fd_.get(), request.admin ? NVME_IOCTL_ADMIN_CMD : NVME_IOCTL_IO_CMD, &command);
  if (result == 0) return {};
  if (result < 0) return std::unexpected(problem(Kind::silent, errno_text("does not answer")));
  const unsigned status = static_cast<unsigned>(result) & kStatusBits;
  if (status == kReservationConflict) return std::unexpected(problem(Kind::conflict, "reservation conflict"));
  std::array<char, 16> code{};
  std::snprintf(code.data(), code.size(), "%#x", status);
  const bool lasts = (static_cast<unsigned>(result) & kDoNotRetry) != 0 && (status & kPathErrors) != kPathErrors;
  return std::unexpected(problem(lasts ? Kind::wrong : Kind::silent,
                                 "rejected the command (NVMe status " + std::string(code.data()) + ")"));
}

std::expected<bool, DiskProblem> NvmeDisk::persists() {
  constexpr std::uint8_t kIdentify = 6;
  constexpr std::size_t kCapabilities = 31;
  constexpr unsigned kRegistrantsOnly = 1U << 3U;
  if (through_power_loss_) return *through_power_loss_;
  std::array<std::uint8_t, 4096> answer{};
  if (const auto sent = submit({.admin = true, .opcode = kIdentify, .data = answer}); !sent)
    return std::unexpected(sent.error());
  if ((answer[kCapabilities] & kRegistrantsOnly) == 0) {
    return std::unexpected(
        problem(DiskProblem::Kind::wrong,
                "does not support the reservation type that hapair uses (write exclusive, registrants only)"));
  }
  through_power_loss_ = (answer[kCapabilities] & 1U) != 0;
  return *through_power_loss_;
}

std::expected<DiskReservations, DiskProblem> NvmeDisk::read() {
  constexpr std::uint8_t kReport = 0x0e;
  constexpr std::uint32_t kReportBytes = 16384;  // 255 controllers
  if (const auto supported = persists(); !supported) return std::unexpected(supported.error());
  std::vector<std::uint8_t> report(kReportBytes);
  const auto sent = submit({.opcode = kReport, .dword10 = kReportBytes / 4 - 1, .dword11 = 1, .data = report});
  if (!sent) return std::unexpected(sent.error());
  auto state = parse_nvme_report(report, host_.value_or(NvmeHostId{}));
  if (!state) return std::unexpected(problem(DiskProblem::Kind::wrong, state.error()));
  key_of_this_host_ = state->key_of_this_host;
  return std::move(*state);
}

std::expected<void, DiskProblem> NvmeDisk::send(std::size_t /*path*/, const ReserveOut& command) {
  const auto keeps = persists();
  if (!keeps) return std::unexpected(keeps.error());
  NvmeReserveCommand encoded = nvme_command(command, key_of_this_host_, *keeps);
  return submit(
      {.opcode = encoded.opcode, .dword10 = encoded.options, .data = std::span(encoded.keys).first(encoded.key_bytes)});
}

// A reservation treats a flush, whose opcode is 0, as a write.
std::expected<void, DiskProblem> NvmeDisk::try_write(std::size_t /*path*/) { return submit({}); }

std::string NvmeDisk::model() const { return model_of(device_); }

std::expected<void, DiskProblem> NvmeDisk::set_paused(bool /*paused*/) {
  return std::unexpected(problem(DiskProblem::Kind::wrong, "cannot be paused"));
}

std::expected<std::string, std::string> NvmeDisk::refresh() { return follow_growth(device_); }

}  // namespace hapair::agent
