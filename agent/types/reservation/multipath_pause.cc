#include "agent/types/reservation/multipath_pause.h"

#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdint>

#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

// Returns the device's flags.
std::expected<std::uint32_t, std::string> ask_device_mapper(unsigned long request, dev_t device, std::uint32_t flags) {
  const Fd control(::open("/dev/mapper/control", O_RDWR | O_CLOEXEC));
  dm_ioctl call{};
  call.version[0] = DM_VERSION_MAJOR;
  call.data_size = sizeof call;
  call.dev = device;
  call.flags = flags;
  if (!control.valid() || ::ioctl(control.get(), request, &call) != 0)
    return std::unexpected(errno_text("the device mapper refused"));
  return call.flags;
}

}  // namespace

MultipathPause::MultipathPause(dev_t device, const std::string& run_dir)
    : device_(device), marker_(run_dir + "/multipath-paused-" + std::to_string(device)) {}

std::expected<void, std::string> MultipathPause::begin() const {
  const auto flags = ask_device_mapper(DM_DEV_STATUS, device_, 0);
  if (!flags) return std::unexpected(flags.error());
  if ((*flags & (DM_SUSPEND_FLAG | DM_INACTIVE_PRESENT_FLAG)) != 0) return std::unexpected("is being reconfigured");
  const Fd marker(::open(marker_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!marker.valid()) return std::unexpected(errno_text(marker_ + " cannot be created"));
  const auto done = ask_device_mapper(DM_DEV_SUSPEND, device_, DM_SUSPEND_FLAG | DM_SKIP_LOCKFS_FLAG | DM_NOFLUSH_FLAG);
  if (done) return {};
  ::unlink(marker_.c_str());
  return std::unexpected(done.error());
}

std::expected<void, std::string> MultipathPause::end() const {
  if (const auto done = ask_device_mapper(DM_DEV_SUSPEND, device_, 0); !done) return std::unexpected(done.error());
  ::unlink(marker_.c_str());
  return {};
}

bool MultipathPause::active() const { return ::access(marker_.c_str(), F_OK) == 0; }

}  // namespace hapair::agent
