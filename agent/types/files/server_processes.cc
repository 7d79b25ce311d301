#include "agent/types/files/server_processes.h"

#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <csignal>
#include <filesystem>
#include <functional>
#include <vector>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

std::vector<pid_t> processes_sharing(const std::string& kind) {
  const auto namespace_of = [&kind](const std::string& process) {
    struct stat info{};
    return ::stat(("/proc/" + process + "/ns/" + kind).c_str(), &info) == 0 ? info.st_ino : 0;
  };
  const ino_t own = namespace_of("self");
  const pid_t self = ::getpid();
  std::vector<pid_t> found;
  for (const std::string& name : own == 0 ? std::vector<std::string>() : names_in("/proc")) {
    if (const auto pid = parse_number<pid_t>(name); pid && *pid != self && namespace_of(name) == own)
      found.push_back(*pid);
  }
  return found;
}

// Searches again, because a process may have started another.
bool end_all(const std::function<std::vector<pid_t>()>& find) {
  constexpr int kRounds = 20;
  constexpr int kWaitMs = 1000;
  for (int round = 0; round < kRounds; ++round) {
    const std::vector<pid_t> pids = find();
    if (pids.empty()) return true;
    for (const pid_t pid : pids) ::kill(pid, SIGKILL);
    for (const pid_t pid : pids) {
      const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
      if (pollfd ended{process.get(), POLLIN, 0}; process.valid() && ::poll(&ended, 1, kWaitMs) == 0) break;
    }
  }
  return false;
}

}  // namespace

std::multimap<std::string, pid_t> server_processes() {
  std::multimap<std::string, pid_t> processes;
  for (const pid_t pid : processes_sharing("net"))
    processes.emplace(value_in("/proc/" + std::to_string(pid) + "/comm"), pid);
  return processes;
}

bool end_processes(const std::set<std::string>& names) {
  return end_all([&names] {
    std::vector<pid_t> pids;
    for (const auto& [name, pid] : server_processes()) {
      if (names.contains(name)) pids.push_back(pid);
    }
    return pids;
  });
}

bool end_processes_with_these_mounts(const std::string& program) {
  return end_all([&program] {
    std::vector<pid_t> pids = processes_sharing("mnt");
    std::erase_if(pids, [&program](pid_t pid) {
      std::error_code ended;
      return !std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/exe", ended).string().contains(program);
    });
    return pids;
  });
}

}  // namespace hapair::files
