// The commands with which a Linux client uses a pool, with the settings that reconnect quickly. Pure.
#pragma once

#include <string>
#include <vector>
#include "agent/config/pool_config.h"
#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

struct ServiceAccess {
  PoolService service = PoolService::none;
  std::string pool;
  std::string name;  // the IQN, NQN, export or share
  // For iSCSI, the portals. For NVMe, the addresses.
  std::vector<std::string> addresses{};
  std::string transport = "tcp";
  std::string nvme_port = "4420";
  bool chap = false;
};

ServiceAccess access_to(const agent::PoolConfig& pool);
std::vector<std::string> client_commands(const ServiceAccess& access);
// What else a client of this pool should set up; may be empty.
std::string client_advice(const ServiceAccess& access);

}  // namespace hapair::cli
