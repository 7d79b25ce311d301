// A namespace of NVMe over Fabrics, accessed through passthrough commands. A registration belongs to the host ID, so
// all of this node's paths count as one, and the kernel chooses among them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "agent/storage/block_device.h"
#include "agent/types/reservation/nvme_reservation.h"
#include "agent/types/reservation/reservable_disk.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

class NvmeDisk final : public ReservableDisk {
 public:
  // Never fails; for an unsuitable disk, each call returns an error. `name` leads to `device`.
  NvmeDisk(std::string name, BlockDevice device);

  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] std::size_t paths() const override { return 1; }
  std::expected<DiskReservations, DiskProblem> read() override;
  std::expected<void, DiskProblem> send(std::size_t path, const ReserveOut& command) override;
  std::expected<void, DiskProblem> try_write(std::size_t path) override;
  std::expected<bool, DiskProblem> persists() override;
  [[nodiscard]] std::string model() const override;
  std::expected<void, DiskProblem> set_paused(bool paused) override;
  [[nodiscard]] bool paused() const override { return false; }
  [[nodiscard]] bool read_only() const override { return device_.attribute("ro") == "1"; }
  [[nodiscard]] TestedPaths tested() const override { return {}; }
  void set_tested(const TestedPaths& /*tested*/) override {}
  std::expected<std::string, std::string> refresh() override;

 private:
  struct Request {
    bool admin = false;
    std::uint8_t opcode = 0;
    std::uint32_t dword10 = 0;
    std::uint32_t dword11 = 0;
    std::span<std::uint8_t> data{};
  };

  [[nodiscard]] std::expected<void, DiskProblem> submit(const Request& request) const;
  [[nodiscard]] DiskProblem problem(DiskProblem::Kind kind, const std::string& text) const;

  std::string name_;
  BlockDevice device_;
  Fd fd_;
  std::optional<NvmeHostId> host_;
  std::optional<bool> through_power_loss_;
  std::optional<ReservationKey> key_of_this_host_;  // by the last read
};

}  // namespace hapair::agent
