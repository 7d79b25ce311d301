// A SCSI disk, accessed through SG_IO. Each path of a dm-multipath device has its own registration, so each gets its
// own commands.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/types/reservation/multipath_pause.h"
#include "agent/types/reservation/path_record.h"
#include "agent/types/reservation/reservable_disk.h"
#include "agent/types/reservation/scsi_command.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ScsiDisk final : public ReservableDisk {
 public:
  // Never fails; for a missing or unsuitable disk, each call returns an error. `timeout` applies to each command.
  ScsiDisk(std::string device, Duration timeout, const std::string& run_dir = "/run/hapair");

  [[nodiscard]] const std::string& name() const override { return device_; }
  [[nodiscard]] std::size_t paths() const override { return paths_.size(); }
  std::expected<DiskReservations, DiskProblem> read() override;
  std::expected<void, DiskProblem> send(std::size_t path, const ReserveOut& command) override;
  std::expected<void, DiskProblem> try_write(std::size_t path) override;
  [[nodiscard]] std::string model() const override;
  std::expected<void, DiskProblem> set_paused(bool paused) override;
  [[nodiscard]] bool paused() const override { return pause_ && pause_->active(); }
  [[nodiscard]] bool read_only() const override { return read_only_; }
  [[nodiscard]] bool multipath() const override { return pause_.has_value(); }
  [[nodiscard]] bool has_new_path() const override;
  [[nodiscard]] TestedPaths tested() const override;
  void set_tested(const TestedPaths& tested) override;
  std::expected<std::string, std::string> refresh() override;
  std::expected<bool, DiskProblem> persists() override;

 private:
  struct Path {
    std::string title;  // the disk's name, plus the path's name for a multipath disk
    Fd fd;
    std::optional<DiskProblem> problem;  // why it is not used
    std::string id{};                    // BlockDevice::id() of a multipath disk's path
  };

  [[nodiscard]] std::optional<DiskProblem> find_paths(const std::string& run_dir);
  void add_path(const std::string& title, const std::string& node, const std::string& folder);
  // Returns the number of bytes received.
  std::expected<std::size_t, DiskProblem> transfer(Path& path, const ScsiCommand& command);
  std::expected<DiskReservations, DiskProblem> read_over(Path& path);
  std::expected<bool, DiskProblem> keeps_through_power_loss(Path& path);

  std::string device_;
  Duration timeout_;
  std::vector<Path> paths_;
  bool read_only_ = false;
  std::optional<bool> through_power_loss_;
  std::optional<MultipathPause> pause_;
  std::optional<PathRecord> record_;
};

}  // namespace hapair::agent
