// Describes the proof behind each kind of permit.
#pragma once

#include <string>
#include <string_view>

#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/model/model.h"
#include "heartbeat/sighting.h"

namespace hapair::agent::msg {

std::string release_proof(Epoch epoch, std::string_view channel);
std::string consent_proof(std::string_view channel);
std::string fence_proof(const FenceReport& report);
std::string reboot_proof(const BootId& before, const heartbeat::Sighting& seen);
std::string shutdown_proof();
std::string earlier_proof(std::string_view proof, Duration age);
std::string expiry_proof(Duration waited, Duration wait, bool gated);
std::string quorum_proof(const QuorumWait& quorum_waited, Duration wait);
std::string order_proof(std::string_view verdict);
std::string possession_proof(Epoch epoch);

}  // namespace hapair::agent::msg
