#include "agent/types/filesystem/mount_action.h"

#include <endian.h>
#include <fcntl.h>
#include <libmount.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <iterator>
#include <memory>
#include <tuple>
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/holder_kernel.h"
#include "agent/storage/holder_names.h"
#include "agent/storage/thaw.h"
#include "agent/types/files/changes.h"
#include "agent/types/filesystem/loop_images.h"
#include "agent/types/filesystem/mount_checks.h"
#include "agent/types/filesystem/mount_copies.h"
#include "agent/types/filesystem/mount_point.h"
#include "agent/types/filesystem/mount_tree.h"
#include "ccm/base/time.h"

namespace hapair::files {
namespace {

using std::chrono::milliseconds;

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

// Something outside the pool keeps starting processes in it. Without a path, no more can enter. The last one to leave
// ends the mount, so the flush comes first.
void detach(const agent::MountEntry& mount) {
  if (mount.device()) ::syncfs(Fd(::open(mount.point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)).get());
  ::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW | MNT_DETACH);
}

// The fields s_magic and s_state of the superblock of ext2, ext3 and ext4. They are in memory while it is mounted.
bool is_marked_with_errors(const std::string& device) {
  constexpr off_t kOffsetBytes = 1024 + 56;
  constexpr std::uint16_t kMagic = 0xEF53;
  constexpr std::uint16_t kHasErrors = 2;
  std::array<std::uint16_t, 2> fields{};
  const Fd disk(::open(device.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  return ::pread(disk.get(), fields.data(), sizeof fields, kOffsetBytes) > 0 && le16toh(fields[0]) == kMagic &&
         (le16toh(fields[1]) & kHasErrors) != 0;
}

// `users` have outlasted their signals, and may have only a mapping or a socket there.
std::string holders_of(const agent::BusyMounts& busy, const std::set<pid_t>& users) {
  std::vector<std::string> holders = agent::mount_holders(busy);
  if (holders.empty()) {
    for (const pid_t pid : users) holders.push_back(agent::process_title(std::to_string(pid)) + " does not end");
  }
  return holders.empty() ? "it is in use, but by no process, export, loop device or mount that this node shows"
                         : agent::first_holders(holders);
}

class PoolMount {
 public:
  explicit PoolMount(const Settings& settings)
      : device_(settings("device")),
        directory_(settings("directory")),
        type_(settings("fstype")),
        options_(settings("options")),
        was_started_(!settings("CRM_meta_started").empty()) {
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
    if (OcfResult free = result_of(point_problem()); !free.ok()) return free;
    struct stat info{};
    while (::stat(device_.c_str(), &info) != 0) {
      if (!pause()) return result_of(errno_text("cannot use " + device_));
    }
    if (!S_ISBLK(info.st_mode)) return result_of(device_ + " is not a block device");
    Changes changes;
    drop_cached_blocks(changes);
    check_without_journal(changes);
    if (changes.ok()) repair_marked_errors();
    changes.make_folder(real_mount_point(directory_));
    if (!changes.ok()) return result_of(changes.problem());
    OcfResult mounted = mount();
    if (mounted.ok() || !find_mounted_clone(device_).can_be_ignored) return mounted;
    options_ += options_.empty() ? "nouuid" : ",nouuid";
    return mount();
  }

  // Prints the file system's UUID. `nested`: an earlier resource mounts the folder above.
  [[nodiscard]] OcfResult rehearse(bool has_disk, bool nested) const {
    const Superblock found = has_disk ? read_superblock(device_) : Superblock();
    std::puts(found.uuid.c_str());
    if (!own_mounts().empty() || is_mounted_by_another_path()) return {};
    std::string problem = nested ? "" : point_problem();
    if (problem.empty()) problem = driver_problem(type_, options_);
    if (problem.empty() && has_disk) problem = disk_problem(found);
    return result_of(own_mounts().empty() ? problem : "");  // a start may have mounted it meanwhile
  }

  OcfResult monitor() const {
    const std::vector<agent::MountEntry> mounts = own_mounts();
    if (mounts.empty()) return {OcfCode::not_running};
    if (is_covered(mounts.back()))
      return {OcfCode::degraded, "a file system on a folder above " + directory_ + " hides it; unmount that one"};
    if (!mounts.back().type.starts_with("ext") || !is_marked_with_errors(device_)) return {};
    return {OcfCode::degraded, "the file system has errors; stop the pool, and run: e2fsck -f " + device_};
  }

  // hapaird asks the kernel afterwards, and names any holder that is left.
  OcfResult stop() const {
    if (::chdir("/") != 0) return result_of(errno_text("cannot leave the current folder"));
    const std::string point = real_mount_point(directory_);
    MountCopies copies(device_, point, own_mounts());
    if (const auto mounts = own_mounts(); !mounts.empty() && !is_covered(mounts.back()))
      agent::thaw(mounts.back().point);
    Eviction eviction;
    if (OcfResult unmounted = unmount(copies, eviction); !unmounted.ok()) return unmounted;
    while (copies.free_disk(eviction)) {
      if (!pause())
        return result_of("cannot release " + device_ + ": " +
                         holders_of({{point}, {copies.number()}}, copies.users({})));
    }
    return {};
  }

 private:
  // udev may move a link to another path of the disk while it is mounted.
  [[nodiscard]] bool is_mounted_by_another_path() const {
    const auto named = agent::BlockDevice::at(device_);
    const std::string identity = named ? agent::shared_identity(*named) : "";
    const std::string point = real_mount_point(directory_);
    return !identity.empty() && std::ranges::any_of(agent::read_mount_table(), [&](const agent::MountEntry& mount) {
      const auto mounted = mount.point == point ? mount.device() : std::nullopt;
      return mounted && agent::shared_identity(*mounted) == identity;
    });
  }

  [[nodiscard]] std::string point_problem() const {
    if (is_mount_point(directory_)) return "another file system is mounted on " + directory_ + "; unmount it";
    return folder_problem(real_mount_point(directory_));
  }

  // The ext4 driver also mounts ext2 and ext3. Other drivers may have another name than their format.
  [[nodiscard]] std::string disk_problem(const Superblock& found) const {
    const auto disk = agent::BlockDevice::at(device_);
    if (!disk) return device_ + " is not a block device; remove it, and connect the disk";
    if (std::string claimed = agent::claim_problem(*disk); !claimed.empty()) return claimed;
    const std::string family = type_.starts_with("ext") ? "ext" : type_;
    if ((family == "ext" || family == "xfs" || family == "btrfs") && !found.type.starts_with(family))
      return device_ + " has no " + type_ + " file system; check that it is the right disk";
    const MountedClone clone = options_.contains("nouuid") ? MountedClone() : find_mounted_clone(device_);
    return clone.can_be_ignored ? "" : clone.problem;
  }

  OcfResult unmount(const MountCopies& copies, Eviction& eviction) const {
    constexpr int kMostWaves = 2;
    constexpr Duration kSearchInterval = milliseconds(250);
    Instant search_at = clock_.now();
    int waves = 0;
    for (auto mounts = own_mounts(); !mounts.empty(); mounts = own_mounts()) {
      leave_outside_peers(mounts);
      const auto busy = std::ranges::find_if(mounts, [](const agent::MountEntry& mount) {
        return is_covered(mount) || ::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW) != 0;
      });
      if (busy == mounts.end()) continue;
      bool is_held = errno == EBUSY;
      std::string problem = errno_text("cannot unmount " + busy->point);
      if (is_covered(*busy)) {
        problem = "another file system covers " + busy->point + "; unmount that one";
        is_held = false;
        detach_covered(*busy);
      } else if (clock_.now() >= search_at) {
        if (eviction.signal(copies.users({busy, mounts.end()})) && ++waves > kMostWaves) detach(*busy);
        release_loop_images(*busy, eviction);
        release_swap_files(*busy);
        search_at = clock_.now() + kSearchInterval;
      }
      if (pause()) continue;
      if (!is_held) return result_of(problem);
      return result_of("cannot unmount " + busy->point + ": " +
                       holders_of({{busy->point}, {busy->number}}, copies.users({busy, mounts.end()})));
    }
    return {};
  }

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
    std::vector<agent::MountEntry> tops;
    if (own != table.end()) tops.push_back(*own);
    const std::string number = own != table.end() ? own->number : was_started_ && named ? named->attribute("dev") : "";
    // Other subvolumes of Btrfs may be other resources.
    std::ranges::copy_if(table, std::back_inserter(tops), [&](const agent::MountEntry& mount) {
      return mount.number == number && !number.starts_with("0:") && (own == table.end() || mount.id != own->id);
    });
    return with_mounts_below(tops, table);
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

  // A full check can take hours, so it is cancelled with SIGTERM. The monitor reports any errors that are left.
  void repair_marked_errors() const {
    const auto limit = std::chrono::duration_cast<std::chrono::seconds>((deadline_ - clock_.now()) / 3);
    if (limit.count() <= 0 || (type_ != "ext3" && type_ != "ext4") || !is_marked_with_errors(device_)) return;
    std::ignore = Child({"timeout", "--foreground", std::to_string(limit.count()), "e2fsck", "-p", device_}).wait();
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
    const KernelLog log;
    std::array<char, kMessageBytes> message{};
    ::mnt_context_get_excode(context.get(), ::mnt_context_mount(context.get()), message.data(), message.size());
    if (!own_mounts().empty()) return {};
    const std::string reason = log.about(device_);
    return result_of("cannot mount " + device_ + ": " + (reason.empty() ? message.data() : reason));
  }

  std::string device_;
  std::string directory_;
  std::string type_;
  std::string options_;
  bool was_started_;  // on this node, so all mounts of the disk belong to the pool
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
  if (action == "rehearse")
    return mount.rehearse(!settings("CRM_meta_has_disk").empty(), !settings("CRM_meta_nested").empty());
  if (action == "validate-all") return {};
  return {OcfCode::unimplemented, "the action must be start, stop, monitor or validate-all"};
}

}  // namespace hapair::files
