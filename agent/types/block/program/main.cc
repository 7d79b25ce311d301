// hapair-block: the actions of the resource agents iscsi-target, nvme-target and nvme-port. It reads the resource's
// parameters from OCF_RESKEY_* in the environment, and exits with an OCF status.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include "agent/types/block/backing_disks.h"
#include "agent/types/files/dataset_sync.h"
#include "agent/types/iscsi/lio_target.h"
#include "agent/types/nvme/nvme_target.h"
#include "ccm/base/escape.h"
#include "ccm/base/port_eviction.h"

namespace hapair::block {
namespace {

constexpr int kFailed = 1;
constexpr int kUnimplemented = 3;
constexpr int kMisconfigured = 6;
constexpr int kNotRunning = 7;
constexpr int kDegraded = 190;

std::string parameter(std::string_view name) {
  const char* value = std::getenv(("OCF_RESKEY_" + std::string(name)).c_str());
  return value == nullptr ? "" : value;
}

bool is_probe() { return std::atoi(parameter("CRM_meta_interval").c_str()) == 0; }

int report(const Outcome& outcome, int failure = kFailed) {
  if (!outcome) std::fprintf(stderr, "ocf-exit-reason:%s\n", escaped(outcome.error()).c_str());
  return outcome ? 0 : failure;
}

// The monitor's timeout decides how long is too long.
void wait_while_stuck(const KernelTarget& target) {
  if (!target.is_stuck()) return;
  std::fputs("the kernel's target accepts no logins, because its login thread is blocked\n", stderr);
  while (target.is_stuck()) std::this_thread::sleep_for(std::chrono::seconds(1));
}

// A probe changes nothing. A recurring monitor also restores what was changed by hand, and takes a new secret or size.
int monitor(const KernelTarget& target, const std::vector<Disk>& disks) {
  const KernelTarget::State state = target.state();
  if (state == KernelTarget::State::absent) return kNotRunning;
  if (state == KernelTarget::State::partial) return report(std::unexpected("the target is only partly set up"));
  if (is_probe()) return 0;
  if (const Outcome read = read_disks(disks); !read) return report(read);
  wait_while_stuck(target);
  if (const Outcome applied = target.apply(); !applied) return report(applied, kDegraded);
  const std::string warning = target.warning();
  return warning.empty() ? 0 : report(std::unexpected(warning), kDegraded);
}

// A stop needs only a name that is safe as a path.
int act(const std::string& action, const KernelTarget& target, const std::vector<Disk>& disks,
        const std::vector<SettingProblem>& problems) {
  const bool has_name =
      problems.empty() || (problems.front().parameter != "iqn" && problems.front().parameter != "nqn");
  if (!has_name && (action == "stop" || action == "monitor")) return action == "stop" ? 0 : kMisconfigured;
  if (action == "stop") return report(target.remove());
  if (action == "monitor" && (problems.empty() || target.state() == KernelTarget::State::absent))
    return monitor(target, disks);
  if (!problems.empty())
    return report(std::unexpected(problems.front().parameter + ": " + problems.front().text),
                  target.state() == KernelTarget::State::absent ? kMisconfigured : kFailed);
  if (action == "validate-all") return 0;
  if (action == "start" || action == "reload-agent") return report(target.apply());
  return report(std::unexpected("the action must be start, stop, monitor, reload-agent or validate-all"),
                kUnimplemented);
}

// A kernel target flushes only when its client does, so ZFS must not wait for that.
Outcome keep_writes(const Target& target, files::SyncCaller caller) {
  std::vector<std::string> devices;
  for (const Disk& disk : target.disks) {
    if (target.durable) devices.push_back(disk.device);
  }
  return files::ensure_dataset_sync(devices, target.reservation_folder, files::DatasetSync::always, caller);
}

int act_on_disks(const std::string& action, const KernelTarget& kernel, const Target& target) {
  if (target.problems.empty() && (action == "start" || action == "reload-agent")) {
    if (const Outcome kept = keep_writes(target, files::SyncCaller::start); !kept) return report(kept);
  }
  const int status = act(action, kernel, target.disks, target.problems);
  if (action != "monitor" || is_probe() || (status != 0 && status != kDegraded)) return status;
  const Outcome kept = keep_writes(target, files::SyncCaller::monitor);
  return kept ? status : report(kept, kDegraded);
}

int run(const std::string& agent, const std::string& action) {
  if (agent == "free-port") return free_port(action) ? 0 : kFailed;  // for the DRBD agent
  if (agent == "iscsi-target") {
    const Target target = parse_iscsi_target(parameter);
    return act_on_disks(action, LioTarget(target), target);
  }
  if (agent == "nvme-target") {
    const Target target = parse_nvme_target(parameter);
    return act_on_disks(action, NvmeSubsystem(target), target);
  }
  if (agent == "nvme-port") {
    const NvmePort port = parse_nvme_port(parameter);
    return act(action, NvmeListener(port), {}, port.problems);
  }
  std::fputs("usage: hapair-block iscsi-target|nvme-target|nvme-port ACTION\nThese resource agents run this program.\n",
             stderr);
  return kUnimplemented;
}

}  // namespace
}  // namespace hapair::block

int main(int argc, char** argv) { return hapair::block::run(argc == 3 ? argv[1] : "", argc == 3 ? argv[2] : ""); }
