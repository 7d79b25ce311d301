// Every LUN and namespace that this node has had in its configuration. A client may keep the device of a removed disk
// for as long as it runs, and writes to it by its number. So no other disk may ever get that number.
//
// The record is state_dir/offered-disks. It is text, because an operator frees a number by deleting its line:
//
//   # hapair offered disks 1
//   TARGET NUMBER IDENTITY DEVICE
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/share_list.h"

namespace hapair::agent {

std::string disk_record_path(const AgentConfig& config);
// Adds the disks of the configuration. It may wait for the state disk. A record that it cannot read is left as it is.
std::expected<void, std::string> record_disks(const AgentConfig& config);
// A problem for each disk of `config` whose number was another disk's: in the record, in a comment of the
// configuration, or in `earlier`.
std::vector<std::string> reused_disk_numbers(const AgentConfig& config, const PoolList& earlier);
cli::UsedNumbers recorded_disk_numbers(const AgentConfig& config);

}  // namespace hapair::agent
