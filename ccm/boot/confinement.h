// A ccmd from the initramfs was not started by systemd, so it applies the restrictions of ccmd.service itself.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>

namespace hapair::ccm {

// Takes over the file system view of `service`, a process that systemd started (ProtectSystem, ProtectHome). Then
// applies NoNewPrivileges, MemoryDenyWriteExecute and RestrictAddressFamilies to every thread.
[[nodiscard]] std::expected<void, std::string> confine_like(pid_t service);

}  // namespace hapair::ccm
