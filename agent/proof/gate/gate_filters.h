// Puts the packet gate on the node's interfaces, as an egress filter. A filter outlives the process that attached it.
// These calls wait for the kernel's netlink lock, which a failing adapter can hold for seconds.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "agent/proof/gate/gate_program.h"

namespace hapair::agent {

// The program that an earlier hapaird has left on any interface.
std::optional<std::uint32_t> attached_gate();
// Covers each interface that has an address beyond its link, because a route may lead out of any of them, and those of
// `named` that exist. Returns what is wrong, or nothing if the kernel confirms the filter on all of them.
std::string attach_gate(const GateProgram& gate, const std::set<std::string>& named);

}  // namespace hapair::agent
