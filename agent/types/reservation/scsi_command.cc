#include "agent/types/reservation/scsi_command.h"

#include <scsi/sg.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <vector>

namespace hapair::agent {
namespace {

using Kind = DiskProblem::Kind;

constexpr std::uint8_t kStatusGood = 0x00;
constexpr std::uint8_t kStatusCheckCondition = 0x02;
constexpr std::uint8_t kStatusBusy = 0x08;
constexpr std::uint8_t kStatusConflict = 0x18;
constexpr std::uint8_t kStatusTaskSetFull = 0x28;
// Each unit attention fails one command, and several may be queued.
constexpr int kTries = 20;
constexpr useconds_t kBusyUs = 20'000;
constexpr int kHostTimedOut = 3;  // DID_TIME_OUT of the kernel's scsi layer

// Not ready, a medium or hardware error, or "logical unit not supported".
bool means_dead(const Sense& sense) {
  return sense.key == kSenseNotReady || sense.key == 3 || sense.key == 4 || (sense.key == 5 && sense.code == 0x25);
}

std::string host_status_text(const sg_io_hdr& header) {
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%s (host status 0x%02x)",
                header.host_status == kHostTimedOut ? "timed out" : "cannot be reached", header.host_status);
  return text.data();
}

}  // namespace

std::expected<std::size_t, DiskProblem> send_scsi_command(const Fd& fd, const std::string& title,
                                                          const ScsiCommand& what, Duration timeout) {
  const auto problem = [&title](Kind kind, const std::string& text, std::uint8_t sense_key = 0) {
    return std::unexpected(DiskProblem{kind, title + ": " + text, sense_key});
  };
  std::string last;
  for (int tries = 0; tries < kTries; ++tries) {
    std::vector<std::uint8_t> block(what.block.begin(), what.block.end());
    std::array<std::uint8_t, 64> sense_bytes{};
    sg_io_hdr header{};
    header.interface_id = 'S';
    header.dxfer_direction = what.direction;
    header.cmd_len = static_cast<unsigned char>(block.size());
    header.cmdp = block.data();
    header.dxferp = what.data.data();
    header.dxfer_len = static_cast<unsigned>(what.data.size());
    header.sbp = sense_bytes.data();
    header.mx_sb_len = static_cast<unsigned char>(sense_bytes.size());
    header.timeout = static_cast<unsigned>(timeout / std::chrono::milliseconds(1));
    if (::ioctl(fd.get(), SG_IO, &header) != 0) {
      if (errno == EPERM || errno == EACCES) return problem(Kind::wrong, "reading reservations needs root");
      return std::unexpected(DiskProblem{Kind::silent, errno_text(title + ": does not accept SCSI commands")});
    }
    if (header.status == kStatusConflict) return problem(Kind::conflict, "returned RESERVATION CONFLICT");
    if (header.status == kStatusBusy || header.status == kStatusTaskSetFull) {
      last = "is busy";
      ::usleep(kBusyUs);
      continue;
    }
    const auto sense = parse_sense(std::span(sense_bytes).first(std::min<std::size_t>(header.sb_len_wr, 64)));
    if (header.status == kStatusCheckCondition && sense && sense->succeeded()) header.status = kStatusGood;
    if (header.status == kStatusCheckCondition) {
      if (!sense) return problem(Kind::wrong, "rejected the command without sense data");
      last = meaning_of(*sense);
      if (sense->key == kSenseUnitAttention || sense->deferred) continue;  // retry; a later read shows what has changed
      if (sense->key == kSenseAbortedCommand) {
        ::usleep(kBusyUs);
        continue;
      }
      return problem(means_dead(*sense) ? Kind::silent : Kind::wrong, last, sense->key);
    }
    if (header.status != kStatusGood)
      return problem(Kind::wrong, "returned SCSI status " + std::to_string(header.status));
    if (header.host_status != 0) return problem(Kind::silent, host_status_text(header));
    return what.data.size() - std::min<std::size_t>(what.data.size(), static_cast<unsigned>(std::max(header.resid, 0)));
  }
  return problem(Kind::silent, last + ", " + std::to_string(kTries) + " times");
}

}  // namespace hapair::agent
