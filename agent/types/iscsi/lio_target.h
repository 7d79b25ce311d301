// An iSCSI target of LIO.
#pragma once

#include <set>
#include <string>
#include <vector>
#include "agent/types/block/kernel_target.h"
#include "agent/types/block/target_settings.h"
#include "agent/types/iscsi/chap_file.h"
#include "agent/types/iscsi/reservation_folder.h"

namespace hapair::block {

class LioTarget final : public KernelTarget {
 public:
  explicit LioTarget(Target target);

  [[nodiscard]] State state() const override;
  [[nodiscard]] Outcome apply() const override;
  [[nodiscard]] bool is_stuck() const override;
  [[nodiscard]] std::string warning() const override;
  [[nodiscard]] Outcome remove() const override;

 private:
  [[nodiscard]] std::string store_of(const std::string& number) const;
  // The numbers of the LUNs that exist, wholly or in part.
  [[nodiscard]] std::vector<std::string> present_luns() const;
  // Returns the disks that the kernel lacks, after removing those that it should not have.
  std::vector<Disk> remove_old_luns(Configfs& fs) const;
  void remove_luns(Configfs& fs, const std::vector<std::string>& numbers) const;
  // Returns the initiators that have registrations on them.
  std::set<std::string> add_luns(Configfs& fs, const std::vector<Disk>& disks) const;
  void add_lun(Configfs& fs, const Disk& disk, const Registrations& saved) const;
  Registrations saved_registrations(Configfs& fs, const Disk& disk) const;
  void confirm_reservations(Configfs& fs) const;
  void set_up_reservations(Configfs& fs, const Disk& disk, const Registrations& saved) const;
  void enable(Configfs& fs) const;
  void apply_initiators(Configfs& fs, const ChapSecrets& chap, std::set<std::string> names) const;
  void remove_initiator(Configfs& fs, const std::string& name) const;

  Target target_;
  std::string folder_;
  std::string group_;  // the portal group's folder
  std::string store_name_;
  ReservationFolder reservations_;
};

}  // namespace hapair::block
