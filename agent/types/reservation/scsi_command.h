// Sends one SCSI command through SG_IO, and repeats it while the disk is busy or reports a change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "agent/types/reservation/reservable_disk.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct ScsiCommand {
  std::span<const std::uint8_t> block;
  std::span<std::uint8_t> data;
  int direction = 0;  // SG_DXFER_FROM_DEV or SG_DXFER_TO_DEV
};

// Returns the number of bytes transferred. `title` names the device in errors. Linux raises `timeout` to at least 7 s,
// and its recovery of the path may then take as long again.
std::expected<std::size_t, DiskProblem> send_scsi_command(const Fd& fd, const std::string& title,
                                                          const ScsiCommand& what, Duration timeout);

}  // namespace hapair::agent
