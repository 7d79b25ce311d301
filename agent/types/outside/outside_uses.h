// Nothing but hapair may start or serve a pool's storage. This finds what else on the node does, or would at a boot.
// It reads files and runs no program.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "agent/storage/resolver.h"
#include "agent/types/setup/preparation.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {

struct OutsideUse {
  agent::ResourceId resource;
  std::string text;
  std::string manual_remedy;   // empty if `hapair prepare` repairs it
  bool routine = false;        // creating the storage leaves this behind, so its repair needs no consent
  bool keeps_mounted = false;  // a stop of the pool would fail

  [[nodiscard]] bool repairable() const { return manual_remedy.empty(); }
};

enum class KernelTargets : std::uint8_t { skip, read };  // configfs can block

std::vector<OutsideUse> find_outside_uses(const ccm::PairConfig& pair, const agent::PoolList& pools,
                                          const agent::MemberDisks& members, KernelTargets targets);
// Has no steps for a pool with a use that is not repairable, because that pool may name the wrong disk.
Steps outside_repairs(const ccm::PairConfig& pair, const agent::PoolList& pools, const agent::MemberDisks& members);

}  // namespace hapair::cli
