// Reads this node's processes from /proc. This finds processes for which hapaird has no pidfd: the other members of a
// child's group, and those that an earlier hapaird left.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::agent {

struct ProcessEntry {
  int pid = 0;
  int group = 0;
};

struct TaskStat {
  char state = 'X';  // as ps shows it; X if there is no such task
  int group = 0;
  std::uint64_t cpu_ticks = 0;
};
TaskStat task_state(int pid);
bool shares_control_group(int pid);

// Zombies are left out.
std::vector<ProcessEntry> living_processes();

// Whether the group has a live or hung process. For a group that is gone, this takes one system call.
bool group_exists(int group);

// Whether a thread of the process or of a descendant is running or waiting for a CPU. It looks at 256 threads at most.
bool wants_cpu(int pid);

// The same for any process of the group. A killed process that only waits for a CPU is not blocked in the kernel.
bool group_wants_cpu(int group);

// Whether /proc/PID/stat shows a process of `program` that was killed, but is blocked in the kernel.
bool is_stuck(std::string_view stat, std::string_view program);
// Counts only this process's control group, because what others have left says nothing about its own calls.
std::size_t count_stuck_processes(std::string_view program);

// Whether the process was started with `setting` ("NAME=value") in its environment.
bool carries(int pid, std::string_view setting);

}  // namespace hapair::agent
