#include "agent/daemon/resources/node_activity.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <sstream>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

// A request that has not completed adds only to the busy time.
bool is_slow(const DiskActivity& before, const DiskActivity& after) {
  constexpr std::uint64_t kSlowRequestMs = 500;
  constexpr std::uint64_t kStuckMs = 2000;
  const std::uint64_t completed = after.completed - before.completed;
  const std::uint64_t requests_ms = after.requests_ms - before.requests_ms;
  return (completed == 0 && before.in_flight > 0 && after.in_flight > 0) || requests_ms > completed * kSlowRequestMs ||
         after.busy_ms - before.busy_ms > requests_ms + kStuckMs;
}

// A frozen file system or a suspended device shows only as processes that wait.
bool is_slow(const NodeActivity::Process& before, const NodeActivity::Process& after, Duration between) {
  constexpr Duration kTick = std::chrono::milliseconds(10);  // USER_HZ
  const Duration ran = static_cast<Duration::rep>(after.stat.cpu_ticks - before.stat.cpu_ticks) * kTick;
  const auto stays = [&](char state) { return before.stat.state == state && after.stat.state == state; };
  return (stays('D') && ran <= kTick) || (after.of_a_pool && (stays('R') || ran > between / 4));
}

}  // namespace

// See Documentation/admin-guide/iostats.rst in Linux.
std::map<std::string, DiskActivity> parse_disk_stats(std::string_view text) {
  std::map<std::string, DiskActivity> disks;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string name;
    words >> name >> name >> name;
    std::array<std::uint64_t, 16> fields{};
    for (std::uint64_t& field : fields) words >> field;
    disks[name] = {fields[0] + fields[4] + fields[11] + fields[15], fields[8], fields[9], fields[10]};
  }
  return disks;
}

NodeActivity read_node_activity() {
  constexpr std::size_t kLargestBytes = std::size_t{16} << 20U;
  NodeActivity activity{parse_disk_stats(read_file("/proc/diskstats", kLargestBytes).value_or("")), {}};
  for (const std::string& name : names_in("/proc")) {
    const int pid = parse_number<int>(name).value_or(::getpid());
    if (pid == ::getpid()) continue;
    const TaskStat stat = task_state(pid);
    activity.processes[pid] = {stat, stat.group != 0 && shares_control_group(pid)};
  }
  return activity;
}

bool may_be_slow(const NodeActivity& before, const NodeActivity& after, Duration between) {
  const auto is_slow_disk = [&](const auto& disk) {
    return before.disks.contains(disk.first) && is_slow(before.disks.at(disk.first), disk.second);
  };
  const auto is_slow_process = [&](const auto& process) {
    return before.processes.contains(process.first) &&
           is_slow(before.processes.at(process.first), process.second, between);
  };
  return after.processes.empty() || std::ranges::any_of(after.disks, is_slow_disk) ||
         std::ranges::any_of(after.processes, is_slow_process);
}

}  // namespace hapair::agent
