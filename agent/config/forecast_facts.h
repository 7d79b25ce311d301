// What the forecast and the takeover timeline both derive from a configuration.
#pragma once

#include <cstdint>
#include <string>

#include "agent/config/agent_config.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// Whether the partner's ccmd answers, which poison requires. "_alone" means that the partner has lost only a daemon;
// its disks are then not preempted.
enum class PartnersCcm : std::uint8_t { answers, gone, answers_alone, gone_alone };

std::string forecast_time(Duration time);
// A level with an unusable device can never confirm a fence.
AgentConfig with_usable_devices(const AgentConfig& config);
// Lists the devices that can fence in this case, such as "rails, then pdu-1 with pdu-2". "with" joins the devices of
// one level. Empty if there are none.
std::string device_names(const AgentConfig& config, PartnersCcm ccm = PartnersCcm::gone);
// True if the device switches an outlet or a virtual machine. A BMC does not, even with a "plug" or "port".
bool names_outlet(const FenceDeviceConfig& device);
// Describes when the wait for a lease's expiry begins.
std::string wait_text(const AgentConfig& config, Duration wait);
// A device can report that the partner's power is off.
bool reads_power(const AgentConfig& config);
// After the fence of a partner that had switched itself off, the first power device reads "on".
bool powers_dead_partner(const AgentConfig& config);
bool has_mailbox_disk(const AgentConfig& config);
// One reserved pool is enough for its owner. This assumes that the pools are at home.
bool shows_life_on_disks(const AgentConfig& config);
Duration silence_timeout(const AgentConfig& config);
// How much longer the loser of the tie-break waits before it fences in a split, if both nodes have the same timings.
// Zero with Corosync, where quorum decides.
Duration losers_delay(const AgentConfig& config);

}  // namespace hapair::agent
