#include "agent/types/reservation/scsi_disk.h"

#include <fcntl.h>
#include <scsi/sg.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/disk_model.h"
#include "agent/types/reservation/disk_refresh.h"
#include "agent/types/reservation/harmless_write.h"

namespace hapair::agent {
namespace {

using Kind = DiskProblem::Kind;

constexpr std::size_t kAnswerBytes = 8192;   // 1023 registrations
constexpr const char* kSweptMark = "swept";  // among the recorded paths

}  // namespace

ScsiDisk::ScsiDisk(std::string device, Duration timeout, const std::string& run_dir)
    : device_(std::move(device)), timeout_(timeout) {
  auto problem = find_paths(run_dir);
  if (problem) {
    paths_.clear();
    paths_.push_back({device_, Fd(), std::move(problem)});
  }
}

std::optional<DiskProblem> ScsiDisk::find_paths(const std::string& run_dir) {
  struct stat st{};
  if (::stat(device_.c_str(), &st) != 0) {
    const bool absent = errno == ENOENT;
    return DiskProblem{absent ? Kind::absent : Kind::wrong,
                       errno_text(device_) + (absent ? "; connect it (for iSCSI, log in), or correct the name" : "")};
  }
  if (!S_ISBLK(st.st_mode)) return DiskProblem{Kind::wrong, device_ + ": is not a block device; name a disk"};
  const std::string folder =
      "/sys/dev/block/" + std::to_string(major(st.st_rdev)) + ":" + std::to_string(minor(st.st_rdev));
  if (path_exists(folder + "/partition")) {
    return DiskProblem{Kind::wrong, device_ + ": is a partition; name the whole disk"};
  }
  read_only_ = value_in(folder + "/ro") == "1";
  if (!path_exists(folder + "/dm")) {
    add_path(device_, device_, folder);
    return std::nullopt;
  }
  if (!value_in(folder + "/dm/uuid").starts_with("mpath-")) {
    return DiskProblem{Kind::wrong,
                       device_ + ": is a device mapper volume (LVM, encryption); name its underlying disks"};
  }
  pause_.emplace(st.st_rdev, run_dir);
  record_.emplace(st.st_rdev, run_dir);
  const std::optional<BlockDevice> map = BlockDevice::with_number(st.st_rdev);
  const std::vector<BlockDevice> members = map ? map->members() : std::vector<BlockDevice>();
  const bool any_runs = std::ranges::any_of(members, accepts_commands);
  for (const BlockDevice& member : members) {
    const std::string name = member.kernel_name();
    const std::string title = device_ + " over " + name;
    if (any_runs && !accepts_commands(member)) {
      paths_.push_back({title, Fd(), DiskProblem{Kind::silent, title + ": is " + member.attribute("device/state")}});
    } else {
      add_path(title, "/dev/" + name, "/sys/block/" + name);
    }
    paths_.back().id = member.id();
  }
  if (paths_.empty()) return DiskProblem{Kind::silent, device_ + ": has no paths (multipath -ll)"};
  // Sort, so that the order is the same in every call.
  std::ranges::sort(paths_, {}, &Path::title);
  return std::nullopt;
}

void ScsiDisk::add_path(const std::string& title, const std::string& node, const std::string& folder) {
  Path path{title, Fd(), std::nullopt};
  if (!path_exists(folder + "/device/scsi_level")) {
    path.problem = DiskProblem{Kind::wrong, title + ": is not a SCSI disk, so it has no SCSI-3 reservations"};
  } else {
    // Read-only, because udev probes a disk again when a writable descriptor is closed. Non-blocking, so that a
    // recovering path does not delay the others.
    path.fd = Fd(::open(node.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!path.fd.valid()) path.problem = DiskProblem{Kind::silent, errno_text(title + ": cannot be opened")};
  }
  paths_.push_back(std::move(path));
}

// A path that has not answered is not tried again while another may work, because each attempt can take 7 s or more.
std::expected<std::size_t, DiskProblem> ScsiDisk::transfer(Path& path, const ScsiCommand& command) {
  if (path.problem) return std::unexpected(*path.problem);
  const auto sent = send_scsi_command(path.fd, path.title, command, timeout_);
  const auto usable = std::ranges::count_if(paths_, [](const Path& each) { return !each.problem; });
  if (!sent && sent.error().kind == Kind::silent && usable > 1) path.problem = sent.error();
  return sent;
}

std::expected<DiskReservations, DiskProblem> ScsiDisk::read_over(Path& path) {
  std::array<std::uint8_t, kAnswerBytes> bytes{};
  const auto ask = [&](ReserveInAction action) -> std::expected<std::span<const std::uint8_t>, DiskProblem> {
    const auto came = transfer(path, {command_block(action, bytes.size()), bytes, SG_DXFER_FROM_DEV});
    if (!came) return std::unexpected(came.error());
    return std::span<const std::uint8_t>(bytes).first(*came);
  };
  const auto wrong = [&](const std::string& text) {
    return std::unexpected(DiskProblem{Kind::wrong, path.title + ": " + text});
  };
  DiskReservations disk_state;
  const auto key_bytes = ask(ReserveInAction::read_keys);
  if (!key_bytes) return std::unexpected(key_bytes.error());
  auto keys = parse_keys(*key_bytes);
  if (!keys) return wrong(keys.error());
  disk_state.keys = std::move(*keys);
  disk_state.generation = parse_generation(*key_bytes);
  const auto reservation_bytes = ask(ReserveInAction::read_reservation);
  if (!reservation_bytes) return std::unexpected(reservation_bytes.error());
  const auto reservation = parse_reservation(*reservation_bytes);
  if (!reservation) return wrong(reservation.error());
  disk_state.reservation = *reservation;
  return disk_state;
}

std::expected<DiskReservations, DiskProblem> ScsiDisk::read() {
  std::optional<DiskProblem> first;
  for (Path& path : paths_) {
    auto disk_state = read_over(path);
    if (disk_state) return disk_state;
    if (!first) first = disk_state.error();
  }
  return std::unexpected(*first);
}

std::expected<bool, DiskProblem> ScsiDisk::keeps_through_power_loss(Path& path) {
  if (through_power_loss_) return *through_power_loss_;
  std::array<std::uint8_t, 8> bytes{};
  const auto came =
      transfer(path, {command_block(ReserveInAction::report_capabilities, bytes.size()), bytes, SG_DXFER_FROM_DEV});
  if (!came && came.error().kind != Kind::wrong) return std::unexpected(came.error());
  // Older disks do not support this query. Optional features are then not requested.
  const auto capabilities = came ? parse_capabilities(std::span<const std::uint8_t>(bytes).first(*came))
                                 : std::expected<ReserveCapabilities, std::string>(ReserveCapabilities{});
  if (!capabilities) return std::unexpected(DiskProblem{Kind::wrong, path.title + ": " + capabilities.error()});
  if (!capabilities->registrants_only) {
    return std::unexpected(DiskProblem{
        Kind::wrong,
        path.title + ": does not support the reservation type that hapair uses (write exclusive, registrants only)"});
  }
  through_power_loss_ = capabilities->through_power_loss;
  return *through_power_loss_;
}

std::expected<bool, DiskProblem> ScsiDisk::persists() {
  auto keeps = keeps_through_power_loss(paths_.front());
  for (std::size_t path = 1; !keeps && path < paths_.size(); ++path) keeps = keeps_through_power_loss(paths_[path]);
  return keeps;
}

std::expected<void, DiskProblem> ScsiDisk::send(std::size_t path, const ReserveOut& command) {
  Path& over = paths_.at(path);
  const auto keeps = keeps_through_power_loss(over);
  if (!keeps) return std::unexpected(keeps.error());
  ReserveOutParameters parameters = parameters_of(command, *keeps);
  const auto sent = transfer(over, {command_block(command), parameters, SG_DXFER_TO_DEV});
  if (!sent) return std::unexpected(sent.error());
  return {};
}

std::expected<void, DiskProblem> ScsiDisk::try_write(std::size_t path) {
  const Path& over = paths_.at(path);
  return over.problem ? std::unexpected(*over.problem) : send_harmless_write(over.fd, over.title, timeout_);
}

std::string ScsiDisk::model() const {
  const std::optional<BlockDevice> disk = BlockDevice::at(device_);
  return disk ? model_of(*disk) : device_;
}

bool ScsiDisk::has_new_path() const {
  const std::optional<BlockDevice> map = BlockDevice::at(device_);
  const std::string identity = map ? shared_identity(*map) : "";
  return std::ranges::any_of(BlockDevice::all(), [&](const BlockDevice& device) {
    return device.kernel_name().starts_with("sd") && !device.whole_disk() &&
           std::ranges::count(paths_, device.id(), &Path::id) == 0 && shared_identity(device) == identity;
  });
}

TestedPaths ScsiDisk::tested() const {
  const PathRecord::Content stored = record_ ? record_->read() : PathRecord::Content();
  TestedPaths tested{.keys = stored.keys, .swept = stored.ids.contains(kSweptMark)};
  for (std::size_t i = 0; i < paths_.size(); ++i) {
    if (stored.ids.contains(paths_[i].id)) tested.registered.insert(i);
  }
  return tested;
}

void ScsiDisk::set_tested(const TestedPaths& tested) {
  PathRecord::Content content{.keys = tested.keys};
  for (const std::size_t path : tested.registered) content.ids.insert(paths_.at(path).id);
  if (tested.swept) content.ids.insert(kSweptMark);
  if (record_) record_->write(content);
}

std::expected<std::string, std::string> ScsiDisk::refresh() {
  const std::optional<BlockDevice> disk = BlockDevice::at(device_);
  if (!disk) return {};
  std::string warning = follow_growth(*disk);
  if (std::string problem = restore_flushes(*disk); !problem.empty()) return std::unexpected(std::move(problem));
  return warning;
}

std::expected<void, DiskProblem> ScsiDisk::set_paused(bool paused) {
  if (!pause_) return std::unexpected(DiskProblem{Kind::wrong, device_ + ": is not a multipath device"});
  const auto done = paused ? pause_->begin() : pause_->end();
  if (!done) return std::unexpected(DiskProblem{Kind::wrong, device_ + ": " + done.error()});
  return {};
}

}  // namespace hapair::agent
