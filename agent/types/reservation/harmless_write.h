// A write command that a reservation must reject, and that changes no data if the disk accepts it.
#pragma once

#include <expected>
#include <string>

#include "agent/types/reservation/scsi_command.h"

namespace hapair::agent {

// Sends COMPARE AND WRITE with data that cannot match. A disk that lacks this command gets a WRITE of no blocks; that
// alone would not do, because LIO treats a command without data as a read.
std::expected<void, DiskProblem> send_harmless_write(const Fd& fd, const std::string& title, Duration timeout);

}  // namespace hapair::agent
