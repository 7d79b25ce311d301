// The configuration of SCSI-3 reservations: "scsi:reservation" resources, and the "scsi" fence device that uses them.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

// Reads the keys that are specific to this resource type.
void read_reservation(ccm::ConfigObject& object, const AgentPlaces& places, ResourceConfig& into);

// Fills ResourceConfig::storage for a reservation without `devices`, from the pool's other resources.
void follow_pool_storage(ccm::ConfigObject& pool, std::vector<ResourceConfig>& resources);
// The --follow arguments that name the pool's storage to hapair-reserve. Empty if the resource lists its disks.
std::vector<std::string> follow_arguments(const PoolConfig& pool, const ResourceConfig& resource);
// The arguments that make hapair-reserve act on the disks of every pool.
std::vector<std::string> arguments_for_all_disks(const AgentConfig& config);

// Checks that no resource of the pool starts before its disks are reserved.
void check_reservation_order(ccm::ConfigObject& pool, const std::vector<ResourceConfig>& resources);

// The arguments that identify both nodes in every call of hapair-reserve.
std::vector<std::string> reserve_identity(const ccm::PairConfig& pair);

bool is_reserved(const PoolConfig& pool);

// Completes each scsi fence device's command line with the reservations of all pools.
void complete_scsi_fencing(ccm::ConfigObject& root, AgentConfig& config);

// Every disk that a reservation lists.
std::vector<std::string> reserved_disks(const AgentConfig& config);

}  // namespace hapair::agent
