#include "agent/base/os/process_table.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <iterator>
#include <sstream>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kMaxStatBytes = 4096;
constexpr int kMostThreads = 256;
constexpr std::size_t kMaxEnvironmentBytes = 8U << 20;

TaskStat stat_in(const std::string& folder) {
  const auto stat = read_file(folder + "/stat", kMaxStatBytes);
  if (!stat) return {};
  // "12 (name) S parent group ...": the name may have blanks and parentheses of its own.
  const std::size_t name_end = stat->rfind(')');
  if (name_end == std::string::npos) return {};
  std::istringstream rest(stat->substr(name_end + 1));
  TaskStat task;
  constexpr int kFieldsBeforeTimes = 8;
  std::string skipped;
  rest >> task.state >> skipped >> task.group;
  for (int i = 0; i < kFieldsBeforeTimes; ++i) rest >> skipped;
  std::uint64_t in_kernel = 0;
  if (!(rest >> task.cpu_ticks >> in_kernel)) return {};
  task.cpu_ticks += in_kernel;
  return task;
}

// The process's group; 0 if the process is gone or is a zombie.
int living_group_of(const std::string& pid) {
  const TaskStat task = stat_in("/proc/" + pid);
  return task.state == 'Z' || task.state == 'X' ? 0 : task.group;
}

std::string control_group_of(const std::string& pid) {
  return read_file("/proc/" + pid + "/cgroup", kMaxStatBytes).value_or("");
}

}  // namespace

TaskStat task_state(int pid) { return stat_in("/proc/" + std::to_string(pid)); }

bool shares_control_group(int pid) { return control_group_of(std::to_string(pid)) == control_group_of("self"); }

std::vector<ProcessEntry> living_processes() {
  std::vector<ProcessEntry> out;
  for (const std::string& name : names_in("/proc")) {
    const auto pid = parse_number<int>(name);
    if (const int group = pid ? living_group_of(name.c_str()) : 0; group != 0) out.push_back({*pid, group});
  }
  return out;
}

bool group_exists(int group) {
  if (::kill(-group, 0) != 0 && errno == ESRCH) return false;
  return std::ranges::any_of(living_processes(), [group](const ProcessEntry& entry) { return entry.group == group; });
}

bool is_stuck(std::string_view stat, std::string_view program) {
  constexpr std::size_t kFlagsAfterState = 5;
  constexpr std::size_t kSignalsAfterState = 27;
  constexpr std::uint64_t kExiting = 0x4;  // PF_EXITING
  const std::string blocked = " (" + std::string(program) + ") D ";
  const std::size_t at = stat.find(blocked);
  if (at == std::string_view::npos) return false;
  std::istringstream rest{std::string(stat.substr(at + blocked.size()))};
  const std::vector<std::string> fields{std::istream_iterator<std::string>(rest), {}};
  const auto has = [&fields](std::size_t field, std::uint64_t bit) {
    return field < fields.size() && (parse_number<std::uint64_t>(fields[field]).value_or(0) & bit) != 0;
  };
  return has(kFlagsAfterState, kExiting) || has(kSignalsAfterState, 1U << (SIGKILL - 1));
}

std::size_t count_stuck_processes(std::string_view program) {
  return static_cast<std::size_t>(std::ranges::count_if(names_in("/proc"), [program](const std::string& name) {
    return parse_number<int>(name) &&
           is_stuck(read_file("/proc/" + name + "/stat", kMaxStatBytes).value_or(""), program) &&
           control_group_of(name) == control_group_of("self");
  }));
}

bool wants_cpu(int pid) {
  std::vector<int> unseen{pid};
  for (int threads = 0; !unseen.empty();) {
    const std::string tasks = "/proc/" + std::to_string(unseen.back()) + "/task/";
    unseen.pop_back();
    for (const std::string& task : names_in(tasks)) {
      if (++threads > kMostThreads) return false;
      if (stat_in(tasks + task).state == 'R') return true;
      std::istringstream children(read_file(tasks + task + "/children", kMaxStatBytes).value_or(""));
      for (int child = 0; children >> child;) unseen.push_back(child);
    }
  }
  return false;
}

bool group_wants_cpu(int group) {
  return std::ranges::any_of(
      living_processes(), [group](const ProcessEntry& entry) { return entry.group == group && wants_cpu(entry.pid); });
}

bool carries(int pid, std::string_view setting) {
  const auto environment = read_file("/proc/" + std::to_string(pid) + "/environ", kMaxEnvironmentBytes);
  if (!environment) return false;
  std::istringstream settings(*environment);
  for (std::string each; std::getline(settings, each, '\0');) {
    if (each == setting) return true;
  }
  return false;
}

}  // namespace hapair::agent
