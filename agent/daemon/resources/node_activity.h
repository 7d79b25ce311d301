// Whether the kernel shows anything on this node that a silent service could be waiting for.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "agent/base/os/process_table.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct DiskActivity {
  std::uint64_t completed = 0;
  std::uint64_t in_flight = 0;
  std::uint64_t busy_ms = 0;      // in which it had any request
  std::uint64_t requests_ms = 0;  // the sum over the completed requests
};

struct NodeActivity {
  struct Process {
    TaskStat stat;
    bool of_a_pool = false;  // it is in hapaird's control group
  };
  std::map<std::string, DiskActivity> disks;
  std::map<int, Process> processes;
};

std::map<std::string, DiskActivity> parse_disk_stats(std::string_view text);
NodeActivity read_node_activity();
// True if a disk was slow, a process waited in the kernel, or a pool's program ran or waited for a CPU. Pure.
bool may_be_slow(const NodeActivity& before, const NodeActivity& after, Duration between);

}  // namespace hapair::agent
