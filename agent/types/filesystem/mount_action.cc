#include "agent/types/filesystem/mount_action.h"

#include <fcntl.h>
#include <libmount.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <set>
#include "agent/base/os/text.h"
#include "agent/types/files/changes.h"
#include "agent/types/filesystem/mount_users.h"
#include "ccm/base/time.h"

namespace hapair::files {
namespace {

using std::chrono::milliseconds;

// A file system that has shut down answers nothing, not even for its own top.
std::string real_mount_point(const std::string& directory) {
  const std::filesystem::path given = directory.substr(0, directory.find_last_not_of('/') + 1);
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(given, error);
  return error ? std::filesystem::weakly_canonical(given.parent_path(), error) / given.filename() : real;
}

// A chroot on the pool may have a recursive bind mount of /dev. Unmounting its children must not unmount the node's.
void leave_outside_peers(const std::vector<agent::MountEntry>& mounts) {
  for (const agent::MountEntry& other :
       mounts.size() > 1 ? agent::read_mount_table() : std::vector<agent::MountEntry>()) {
    if (other.peer_group.empty() || std::ranges::count(mounts, other.id, &agent::MountEntry::id) > 0) continue;
    for (const agent::MountEntry& mount : mounts) {
      if (mount.peer_group == other.peer_group) ::mount(nullptr, mount.point.c_str(), nullptr, MS_PRIVATE, nullptr);
    }
  }
}

class PoolMount {
 public:
  explicit PoolMount(const Settings& settings)
      : device_(settings("device")),
        directory_(settings("directory")),
        type_(settings("fstype")),
        options_(settings("options")) {
    constexpr int kDefaultTimeoutMs = 60'000;
    deadline_ = clock_.now() +
                milliseconds(parse_number<int>(settings("CRM_meta_timeout")).value_or(kDefaultTimeoutMs)) * 3 / 4;
  }

  [[nodiscard]] std::string parameter_problem() const {
    if (!directory_.starts_with('/')) return "directory must be an absolute path";
    if (!device_.starts_with('/')) return "device must be an absolute path, such as /dev/disk/by-uuid/UUID";
    return letters_and(type_, "._") ? "" : "fstype must be the name of a file system";
  }

  OcfResult start() {
    if (!own_mounts().empty()) return {};
    if (is_mount_point(directory_)) return result_of("another file system is mounted on " + directory_);
    struct stat info{};
    while (::stat(device_.c_str(), &info) != 0) {
      if (!pause()) return result_of(errno_text("cannot use " + device_));
    }
    if (!S_ISBLK(info.st_mode)) return result_of(device_ + " is not a block device");
    Changes changes;
    drop_cached_blocks(changes);
    check_without_journal(changes);
    changes.make_folder(directory_);
    return changes.ok() ? mount() : result_of(changes.problem());
  }

  OcfResult monitor() const { return {own_mounts().empty() ? OcfCode::not_running : OcfCode::success}; }

  // The users get time to save their work.
  OcfResult stop() {
    constexpr Duration kGrace = std::chrono::seconds(3);
    constexpr Duration kSearchInterval = milliseconds(250);
    const Instant kill_at = clock_.now() + kGrace;
    Instant search_at = clock_.now();
    std::set<pid_t> asked;
    if (::chdir("/") != 0) return result_of(errno_text("cannot leave the current folder"));
    for (auto mounts = own_mounts(); !mounts.empty(); mounts = own_mounts()) {
      leave_outside_peers(mounts);
      const auto busy = std::ranges::find_if(
          mounts, [](const agent::MountEntry& mount) { return ::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW) != 0; });
      if (busy == mounts.end()) continue;
      const std::string problem = errno_text("cannot unmount " + busy->point);
      for (const pid_t pid : clock_.now() >= search_at ? users_of(mounts) : std::vector<pid_t>()) {
        if (clock_.now() >= kill_at || asked.insert(pid).second)
          ::kill(pid, clock_.now() >= kill_at ? SIGKILL : SIGTERM);
      }
      if (clock_.now() >= search_at) search_at = clock_.now() + kSearchInterval;
      if (!pause()) return result_of(problem);
    }
    return {};
  }

 private:
  [[nodiscard]] bool pause() const {
    constexpr useconds_t kPauseUs = 10'000;
    return clock_.now() < deadline_ && ::usleep(kPauseUs) == 0;
  }

  // Children first: the device's mount on the directory, its bind mounts, and what is mounted below those. If the
  // named or the mounted disk has vanished, the mount on the directory counts as its own.
  [[nodiscard]] std::vector<agent::MountEntry> own_mounts() const {
    const std::string point = real_mount_point(directory_);
    const std::optional<agent::BlockDevice> named = agent::BlockDevice::at(device_);
    const std::vector<agent::MountEntry> table = agent::read_mount_table();
    const auto own = std::ranges::find_if(table, [&](const agent::MountEntry& mount) {
      if (mount.point != point || mount.type == "autofs") return false;
      const std::optional<agent::BlockDevice> mounted = mount.device();
      return named && mounted ? mounted == named : mount.type == type_ || type_ == "auto";
    });
    std::vector<agent::MountEntry> mounts;
    for (auto each = own; each != table.end(); ++each) {
      // Other subvolumes of Btrfs may be other resources.
      if (each == own || (each->number == own->number && !own->number.starts_with("0:")) ||
          std::ranges::any_of(mounts, [&each](const auto& above) { return lies_in(each->point, above.point); }))
        mounts.insert(mounts.begin(), *each);
    }
    return mounts;
  }

  // If something has kept the disk open, this node still has blocks from before the partner wrote to it.
  void drop_cached_blocks(Changes& changes) const {
    const Fd disk(::open(device_.c_str(), O_RDONLY | O_CLOEXEC));
    changes.check(disk.valid() ? ::ioctl(disk.get(), BLKFLSBUF, 0) : -1, "use " + device_);
  }

  // The others replay their journal when they are mounted.
  void check_without_journal(Changes& changes) const {
    constexpr int kCorrected = 1;
    if (!changes.ok() || (type_ != "ext2" && type_ != "jfs" && type_ != "vfat" && type_ != "exfat")) return;
    Child fsck({"fsck", "-t", type_, "-p", device_});
    if (const auto checked = fsck.wait(); fsck.exit_status() != kCorrected) changes.check(checked);
  }

  [[nodiscard]] OcfResult mount() const {
    constexpr std::size_t kMessageBytes = 512;
    const std::unique_ptr<libmnt_context, decltype(&::mnt_free_context)> context(::mnt_new_context(),
                                                                                 &::mnt_free_context);
    if (!context) return result_of("out of memory");
    ::mnt_context_set_source(context.get(), device_.c_str());
    ::mnt_context_set_target(context.get(), directory_.c_str());
    ::mnt_context_set_fstype(context.get(), type_.c_str());
    if (!options_.empty()) ::mnt_context_set_options(context.get(), options_.c_str());
    ::mnt_context_disable_mtab(context.get(), 1);
    ::mnt_context_enable_rwonly_mount(context.get(), 1);  // a disk that refuses writes must not be served read-only
    std::array<char, kMessageBytes> message{};
    ::mnt_context_get_excode(context.get(), ::mnt_context_mount(context.get()), message.data(), message.size());
    return result_of(own_mounts().empty() ? "cannot mount " + device_ + ": " + message.data() : "");
  }

  std::string device_;
  std::string directory_;
  std::string type_;
  std::string options_;
  SystemClock clock_;
  Instant deadline_;
};

}  // namespace

OcfResult run_mount_action(const std::string& action, const Settings& settings) {
  PoolMount mount(settings);
  if (const std::string problem = mount.parameter_problem(); !problem.empty())
    return action == "stop" ? OcfResult() : OcfResult{OcfCode::misconfigured, problem};
  if (action == "start") return mount.start();
  if (action == "stop") return mount.stop();
  if (action == "monitor") return mount.monitor();
  if (action == "validate-all") return {};
  return {OcfCode::unimplemented, "the action must be start, stop, monitor or validate-all"};
}

}  // namespace hapair::files
