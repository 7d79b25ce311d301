// Code shared by the fence device types: their options, and the calling convention of fence agents.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "agent/config/fence_type.h"

namespace hapair::agent {

// Reads the keys "options" and "action".
void read_switch_options(ccm::ConfigObject& object, const ccm::PairConfig& pair, FenceDeviceConfig& device);
// The address, followed by every option that selects a port or an outlet. Empty without an address.
std::string address_and_outlet(const FenceDeviceConfig& device);
// Judges by the program's name, or by "port_as_ip", which only agents without outlets have.
bool is_bmc_agent(const FenceDeviceConfig& device);

ProcessSpec plain_fence_call(const FenceDeviceConfig& device, std::string program, std::string_view action);
// FenceAgentAPI: one option per line of the standard input. A status call exits with 0 for on and 2 for off.
ProcessSpec fence_agent_call(const FenceDeviceConfig& device, std::string_view action);
PowerState fence_agent_state(const ProcessResult& status);

// What it proves if the fence agent with this name reports "off".
StatusMeaning proof_of_agent(std::string_view name);

}  // namespace hapair::agent
