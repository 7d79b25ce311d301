#include "agent/types/files/hang_watch.h"

#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>
#include <thread>

#include "agent/base/os/folders.h"
#include "agent/base/os/process_table.h"
#include "agent/base/os/text.h"
#include "agent/types/files/changes.h"
#include "agent/types/files/server_processes.h"
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

std::string file_of(pid_t process, const char* name) {
  return content_of("/proc/" + std::to_string(process) + "/" + name);
}

// Both counts of context switches.
std::string switches_of(pid_t process) {
  std::string lines;
  for (const std::string& line : split_trimmed(file_of(process, "status"), "\n")) {
    if (line.contains("voluntary_ctxt_switches:")) lines += line;
  }
  return lines;
}

bool waits_for_lock(pid_t process) {
  constexpr std::array kCalls{SYS_futex, SYS_fcntl, SYS_flock};
  const std::string call = file_of(process, "syscall");
  return std::ranges::count(kCalls, parse_number<int>(call.substr(0, call.find(' '))).value_or(-1)) > 0;
}

}  // namespace

HangWatch::HangWatch(pid_t daemon) : daemon_(daemon), switches_(switches_of(daemon)) {}

bool HangWatch::is_stopped() const { return std::string_view("Tt").contains(agent::task_state(daemon_).state); }

bool HangWatch::hangs() const {
  if (switches_.empty() || switches_of(daemon_) != switches_) return false;
  const auto is_busy = [](pid_t process) { return std::string_view("RD").contains(agent::task_state(process).state); };
  return is_stopped() ||
         (waits_for_lock(daemon_) && std::ranges::none_of(server_processes() | std::views::values, is_busy));
}

bool stays_stopped(pid_t daemon) {
  const HangWatch watch(daemon);
  if (!watch.is_stopped()) return false;
  std::this_thread::sleep_for(kHangTime);
  return watch.hangs();
}

OcfResult kill_hung(const std::string& name) {
  end_processes({name});
  return result_of(name + " hangs: it does not run, and waits for neither a CPU nor a disk");
}

}  // namespace hapair::files
