#include "agent/types/reservation/disk_refresh.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <scsi/sg.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <sstream>
#include <vector>

#include "agent/base/os/run_to_end.h"
#include "agent/storage/disk_layers.h"
#include "agent/types/reservation/scsi_command.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr Duration kRefreshTimeout = std::chrono::seconds(10);
constexpr std::uint64_t kSectorBytes = 512;

std::uint64_t sectors_of(const BlockDevice& device) {
  return std::strtoull(device.attribute("size").c_str(), nullptr, 10);
}

Fd open_device(const BlockDevice& device) {
  return Fd(::open(device.display_name().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
}

std::string output_of(std::vector<std::string> words) { return run_attached(std::move(words), kRefreshTimeout).out; }

// The disk's own answer to READ CAPACITY (16). Zero if it lacks that command, and nothing if it does not answer.
std::optional<std::uint64_t> real_sectors(const BlockDevice& disk) {
  if (!accepts_commands(disk)) return std::nullopt;
  std::array<std::uint8_t, 32> answer{};
  constexpr std::array<std::uint8_t, 16> kCommand{0x9e, 0x10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 32};
  const auto sent = send_scsi_command(open_device(disk), "", {kCommand, answer, SG_DXFER_FROM_DEV}, kRefreshTimeout);
  if (!sent) return sent.error().kind == DiskProblem::Kind::wrong ? std::optional<std::uint64_t>(0) : std::nullopt;
  const auto number = [&answer](std::size_t from, std::size_t to) {
    std::uint64_t value = 0;
    for (std::size_t i = from; i < to; ++i) value = value << 8U | answer.at(i);
    return value;
  };
  return (number(0, 8) + 1) * (number(8, 12) / kSectorBytes);
}

// A rescan of a path that does not answer would set its size to zero.
void rescan(const BlockDevice& path) {
  if (!real_sectors(path)) return;
  const Fd control(::open(("/sys/block/" + path.kernel_name() + "/device/rescan").c_str(), O_WRONLY | O_CLOEXEC));
  [[maybe_unused]] const ssize_t written = ::write(control.get(), "1", 1);  // the caller checks the result
}

std::vector<BlockDevice> paths_of(const BlockDevice& disk) {
  return disk.attribute("dm/uuid").empty() ? std::vector{disk} : disk.members();
}

// True if the partition table has a larger partition than the kernel shows.
bool has_stale_partition(const BlockDevice& disk) {
  constexpr std::uint64_t kUsualSlack = (8U << 20U) / kSectorBytes;
  constexpr std::uint64_t kExtendedPartition = 2;  // the size that the kernel gives one
  std::vector<std::uint64_t> known;
  std::uint64_t used = kUsualSlack;
  for (const BlockDevice& partition : partitions_of(disk)) used += known.emplace_back(sectors_of(partition));
  if (known.empty() || used >= sectors_of(disk) || std::ranges::min(known) <= kExtendedPartition) return false;
  std::istringstream table(output_of({"partx", "--show", "--noheadings", "--output", "SECTORS", disk.display_name()}));
  std::uint64_t listed = kUsualSlack;
  for (std::uint64_t sectors = 0; table >> sectors;) listed += sectors;
  return listed > used;
}

std::string follow_partitions(const BlockDevice& disk) {
  const bool map = !disk.attribute("dm/uuid").empty();
  // Twice, because a partition can grow only after the one behind it has moved.
  for (int round = 0; has_stale_partition(disk); ++round) {
    if (round == 2)
      return "the partitions of " + disk.display_name() + " have changed, but the kernel has the old ones";
    output_of(map ? std::vector<std::string>{"kpartx", "-u", "-p", "-part", disk.display_name()}
                  : std::vector<std::string>{"partx", "--update", disk.display_name()});
  }
  return {};
}

std::string follow_scsi_disk(const BlockDevice& disk) {
  const std::uint64_t real = real_sectors(disk).value_or(0);
  for (const BlockDevice& path : paths_of(disk)) {
    if (sectors_of(path) < real) rescan(path);
  }
  if (const std::string map = disk.attribute("dm/name"); !map.empty() && sectors_of(disk) < real)
    output_of({"multipathd", "resize", "map", map});
  if (sectors_of(disk) < real) return disk.display_name() + " has grown, but the kernel still has its old size";
  return follow_partitions(disk);
}

bool drops_flushes(const BlockDevice& device) { return device.attribute("queue/write_cache") == "write through"; }

// The device mapper takes over the cache mode when it loads a table. The table of another kind of map may hide a key.
void reload_table(const BlockDevice& map) {
  const std::string uuid = map.attribute("dm/uuid");
  if (!uuid.starts_with("mpath-") && !uuid.starts_with("part") && !uuid.starts_with("LVM-")) return;
  output_of({"sh", "-c", R"(t=$("$0" table "$1") && echo "$t" | "$0" reload "$1" && "$0" resume --noudevsync "$1")",
             program_named("dmsetup"), map.attribute("dm/name")});
}

std::string pass_flushes_above(const BlockDevice& device) {
  std::vector<BlockDevice> above = device.holders();
  if (device.attribute("dm/uuid").empty()) {
    for (const BlockDevice& partition : partitions_of(device)) above.push_back(partition);
  }
  for (const BlockDevice& upper : above) {
    if (upper.attribute("ro") == "1") continue;
    if (drops_flushes(upper)) reload_table(upper);
    if (drops_flushes(upper))
      return upper.display_name() +
             " does not flush the write cache of its disk; remove that device and create it again";
    if (std::string problem = pass_flushes_above(upper); !problem.empty()) return problem;
  }
  return {};
}

}  // namespace

std::string follow_growth(const BlockDevice& device) {
  const BlockDevice whole = partitioned_disk(device).value_or(device);
  if (is_scsi_disk(whole)) return follow_scsi_disk(multipath_map_of(whole).value_or(whole));
  if (whole.attribute("loop/sizelimit") == "0") ::ioctl(open_device(whole).get(), LOOP_SET_CAPACITY);
  for (const BlockDevice& member : whole.members()) {
    if (std::string problem = follow_growth(member); !problem.empty()) return problem;
  }
  return whole.attribute("dm/uuid").empty() ? follow_partitions(whole) : "";
}

std::string restore_flushes(const BlockDevice& disk) {
  const std::vector<BlockDevice> paths = paths_of(disk);
  for (const BlockDevice& path : paths) {
    if (drops_flushes(path)) rescan(path);
  }
  const auto cached = std::ranges::find_if_not(paths, drops_flushes);
  return cached == paths.end() ? "" : pass_flushes_above(*cached);
}

}  // namespace hapair::agent
