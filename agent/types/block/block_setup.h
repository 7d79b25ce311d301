// What the setups of iSCSI and NVMe share.
#pragma once

#include "agent/types/block/target_settings.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {

class BlockSetup : public TypeSetup {
 public:
  [[nodiscard]] Checked check_plan(const PlannedPool& pool) const override;

 protected:
  ~BlockSetup() = default;
  // Clients identify the exported disk by this UUID, so no other pool may ever have had it.
  static std::string uuid_of(const Recipe& recipe);
  // The first disk has the identity that Debian's agents would give it. The others derive theirs from their numbers.
  static std::string disk_list(const PlannedPool& pool, std::size_t number, const std::string& identity);
  // The parameter `durable` in JSON. It is empty, and so left out, unless the user has opted out.
  static std::string durable_value(const PlannedPool& pool);
  static void keep_durable(const ResourceConfig& old, PlannedPool& pool);
  static std::string host_list(const PlannedPool& pool);
  // `own` has the disks if the resource is hapair's target. `serial` is the parameter of Debian's agent.
  static void keep(const std::string& name, const block::Target& own, const std::string& serial, PlannedPool& pool);
  // `identity` is the name of the option that identifies a disk.
  static std::vector<ShareList> lists_of(const block::Target& target, std::string_view disks, std::string_view hosts,
                                         const std::string& identity, const UsedNumbers& used);
  // Says who has access. `parameter` has the list of hosts.
  static void review_access(const ResourceConfig& resource, const std::string& parameter, bool has_chap,
                            Review& review);
  static void refuse_mounted_disks(const char* parameter, const block::Target& target, Review& review);
  // Otherwise a client could reach the old target after the pool has moved, or none at all.
  static void require_address_of_pool(const char* parameter, const std::string& address, Review& review);
};

}  // namespace hapair::cli
