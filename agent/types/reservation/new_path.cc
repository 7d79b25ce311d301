#include "agent/types/reservation/new_path.h"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>

#include "agent/storage/block_device.h"
#include "agent/types/reservation/returning_paths.h"
#include "agent/types/reservation/scsi_disk.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

std::string own_key_file(const std::string& run_dir) { return run_dir + "/own-reservation-key"; }

}  // namespace

void leave_key_for_new_paths(const std::string& run_dir, ReservationKey key) {
  (void)replace_file(own_key_file(run_dir), std::to_string(key.value()) + "\n", Durability::until_reboot);
}

ReserveAnswer add_path(const std::string& device, const std::string& run_dir) {
  const ReservationKey key(std::strtoull(read_file(own_key_file(run_dir), 64).value_or("").c_str(), nullptr, 10));
  const std::optional<BlockDevice> path = BlockDevice::at(device);
  if (!path) return {kReserveFailed, device + ": is not a block device"};
  // A path that is in use already needs the monitor's pause.
  if (key == ReservationKey{} || !path->holders().empty() || !path->members().empty()) return {kReserveDone, ""};
  if (ScsiDisk disk(device, std::chrono::seconds(7), run_dir); register_new_path(disk, key)) return {kReserveDone, ""};
  const Fd control(::open(("/sys/block/" + path->kernel_name() + "/device/delete").c_str(), O_WRONLY | O_CLOEXEC));
  const bool removed = ::write(control.get(), "1", 1) == 1;
  return {kReserveFailed, device + ": stopped answering during its registration" +
                              (removed ? ", so it was removed; rescan to add it again" : ", and cannot be removed")};
}

}  // namespace hapair::agent
