// hapair-reserve: takes, watches and gives up the disks of a pool by SCSI-3 persistent reservations. hapaird runs it as
// it runs the agents of others, so that a disk which hangs in the kernel hangs this program alone.
#include <algorithm>
#include <cstdio>
#include <expected>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "agent/reservation/held_record.h"
#include "agent/reservation/orders.h"
#include "agent/reservation/scsi_disk.h"
#include "agent/reservation/storage_key.h"
#include "ccm/arguments/arguments.h"
#include "ccm/config/pair_config.h"
#include "ccm/version/version.h"

namespace hapair::agent {
namespace {

struct Arguments {
  std::string pair;
  std::string node;
  std::string partner;
  std::string key_file;
  std::string boot_id_file;
  std::string run_dir = "/run/hapair";
  std::string title;
  int command_timeout_ms = 3000;
  int max_missing = 0;
  bool no_preempt = false;
  bool reserving = false;
  bool register_paths = false;
  std::vector<std::string> devices;

  // At least one disk must be held.
  [[nodiscard]] ReserveRules rules() const {
    return {std::min(static_cast<std::size_t>(max_missing), devices.size() - 1), !no_preempt, register_paths};
  }
};

using Order = std::function<ReserveAnswer(const Arguments&, const Keyring&)>;

std::expected<Keyring, std::string> keyring_of(const Arguments& given) {
  const auto pair = PairName::parse(given.pair);
  const auto node = NodeName::parse(given.node);
  const auto partner = NodeName::parse(given.partner);
  if (!pair || !node || !partner || *node == *partner) {
    return std::unexpected(
        "--pair, --node and --partner must be the names from the configuration, and the nodes must differ");
  }
  const auto key = storage_key(given.key_file, given.run_dir, given.reserving);
  if (!key) return std::unexpected(key.error());
  const auto boot_id = ccm::load_boot_id(given.boot_id_file);
  if (!boot_id) return std::unexpected(boot_id.error());
  return Keyring(*key, {*pair, *node, *partner}, *boot_id);
}

Disks disks_of(const Arguments& given, const std::function<bool(const std::string&)>& wanted) {
  Disks disks;
  for (const std::string& device : given.devices) {
    if (wanted(device)) {
      disks.push_back(
          std::make_unique<ScsiDisk>(device, std::chrono::milliseconds(given.command_timeout_ms), given.run_dir));
    }
  }
  return disks;
}

Disks all_disks_of(const Arguments& given) {
  return disks_of(given, [](const std::string&) { return true; });
}

ReserveAnswer start(const Arguments& given, const Keyring& keys) {
  // Before the first disk is touched: a start that is killed half-way counts as one.
  if (const auto written = HeldRecord(given.run_dir).write(given.title, given.devices); !written) {
    return {kReserveFailed, written.error()};
  }
  Disks disks = all_disks_of(given);
  return start_reservation(disks, keys, given.rules());
}

ReserveAnswer stop(const Arguments& given, const Keyring& keys) {
  Disks disks = all_disks_of(given);
  StopAnswer stopped = stop_reservation(disks, keys, given.rules());
  if (stopped.all_were_held) HeldRecord(given.run_dir).remove(given.title);
  return stopped.answer;
}

ReserveAnswer monitor(const Arguments& given, const Keyring& keys) {
  Disks disks = all_disks_of(given);
  return monitor_reservation(disks, keys, given.rules());
}

ReserveAnswer check(const Arguments& given, const Keyring& keys) {
  Disks disks;
  std::string read_only;
  for (const std::string& device : given.devices) {
    auto disk = std::make_unique<ScsiDisk>(device, std::chrono::milliseconds(given.command_timeout_ms), given.run_dir);
    if (disk->read_only()) {
      if (!read_only.empty()) read_only += "; ";
      read_only.append(device).append(": is read-only on this node (blockdev --setrw ").append(device);
      read_only += ", or check the target's permissions)";
    }
    disks.push_back(std::move(disk));
  }
  ReserveAnswer answer = check_reservation(disks, keys, given.rules());
  if (read_only.empty()) return answer;
  return {kReserveFailed, answer.words.empty() ? read_only : answer.words + "; " + read_only};
}

// As a fence agent is asked: "action=off" or "action=status" on standard input.
ReserveAnswer fence(const Arguments& given, const Keyring& keys) {
  std::string action;
  for (std::string line; std::getline(std::cin, line);) {
    constexpr std::string_view kAction = "action=";
    if (line.starts_with(kAction)) action = line.substr(kAction.size());
  }
  const auto taken = HeldRecord(given.run_dir).devices();
  if (!taken) return {kReserveFailed, taken.error()};
  const auto is_held = [&taken](const std::string& device) {
    return std::ranges::find(*taken, device) != taken->end();
  };
  Disks held = disks_of(given, is_held);
  Disks others = disks_of(given, [&](const std::string& device) { return !is_held(device); });
  if (action == "off") return fence_by_reservation(held, others, keys, given.rules());
  if (action == "status") return status_of_fence(held, others, keys, given.rules());
  return {kReserveUsage, "action \"" + action + "\" is unknown; use off or status"};
}

int answer(const Arguments& given, const Order& order) {
  if (!ccm::start_crypto()) {
    std::fputs("cannot get random data; nothing was done\n", stderr);
    return kReserveFailed;
  }
  const auto keys = keyring_of(given);
  if (!keys) {
    std::fprintf(stderr, "%s\n", keys.error().c_str());
    return kReserveFailed;
  }
  const ReserveAnswer answered = order(given, *keys);
  if (!answered.words.empty()) std::fprintf(stderr, "%s\n", answered.words.c_str());
  return answered.code;
}

void add_options(arguments::Command app, Arguments& given) {
  app.add_option("--pair", given.pair, "the pair's name").required();
  app.add_option("--node", given.node, "this node's name").required();
  app.add_option("--partner", given.partner, "the partner's name").required();
  app.add_option("--key-file", given.key_file, "the pair's key, from which the reservation keys are derived")
      .required();
  app.add_option("--boot-id-file", given.boot_id_file, "the file with this node's boot ID").required();
  app.add_option("--run-dir", given.run_dir, "the folder that records which disks this node has reserved")
      .show_default();
  app.add_option("--title", given.title, "the resource's name, for start and stop");
  app.add_option("--command-timeout-ms", given.command_timeout_ms, "the timeout for each SCSI command")
      .show_default()
      .range(100, 3'600'000);
  app.add_option("--max-missing", given.max_missing, "how many of this node's disks may be unavailable").range(0, 63);
  app.add_flag("--no-preempt", given.no_preempt, "start: leave disks alone on which the partner is registered");
  app.add_flag("--register-paths", given.register_paths, "monitor: register multipath paths that have returned");
  app.add_option("devices", given.devices, "the whole disks").required();
}

}  // namespace
}  // namespace hapair::agent

int main(int argc, char** argv) {
  using namespace hapair::agent;
  hapair::arguments::Parser parser{
      "hapair-reserve: manages a pool's SCSI-3 persistent reservations; run by hapaird\n"
      "exit status: 0 success, 1 failed, 64 usage error; monitor: 7 not held, 190 held but degraded;\n"
      "fence: 3 result unknown, 2 (with action=status on standard input) the partner's writes are blocked",
      "hapair-reserve"};
  hapair::arguments::Command app = parser.root();
  parser.version(hapair::version_line("hapair-reserve"));
  app.require_subcommand();
  Arguments given;
  Order chosen;
  const std::vector<std::tuple<const char*, const char*, Order>> orders{
      {"start", "register, reserve, preempt the partner if it is registered, and verify", start},
      {"stop", "release and unregister", stop},
      {"monitor", "check that this node still holds the disks", monitor},
      {"check", "check that the disks can be reserved; changes nothing", check},
      {"fence", "preempt the partner to block its writes (action=off on standard input)", fence}};
  for (const auto& [name, what, order] : orders) {
    hapair::arguments::Command command = app.add_subcommand(name, what);
    add_options(command, given);
    command.on_chosen([&chosen, &given, order, reserving = std::string_view(name) == "start"] {
      chosen = order;
      given.reserving = reserving;
    });
  }
  if (const auto status = parser.parse(argc, argv)) return *status == 0 ? 0 : kReserveUsage;
  return answer(given, chosen);
}
