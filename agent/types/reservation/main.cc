// hapair-reserve: takes, monitors and releases a pool's SCSI-3 or NVMe reservations. hapaird runs it like an
// external agent, so that a hung disk blocks only this program.
#include <poll.h>
#include <unistd.h>

#include <csignal>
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

#include "agent/storage/disk_layers.h"
#include "agent/types/reservation/new_disk_watch.h"
#include "agent/types/reservation/new_path.h"
#include "agent/types/reservation/nvme_disk.h"
#include "agent/types/reservation/pool_reservations.h"
#include "agent/types/reservation/scsi_disk.h"
#include "agent/types/reservation/storage_key.h"
#include "ccm/arguments/arguments.h"
#include "ccm/config/pair_config.h"
#include "ccm/version/version.h"

namespace hapair::agent {
namespace {

constexpr Duration kSearchTimeout = std::chrono::seconds(30);
constexpr Duration kMonitorSearchTimeout = std::chrono::seconds(5);
constexpr Duration kDiskWait = std::chrono::seconds(30);
constexpr int kTrialPollMs = 100;
constexpr unsigned kSearchAgainS = 2;
constexpr useconds_t kAskAgainUs = 500'000;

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
  bool keep = false;
  bool reserving = false;
  bool register_paths = false;
  bool wait = false;
  std::vector<std::string> follow;
  std::vector<std::string> devices;
};

using Order = std::function<ReserveAnswer(PoolReservations&, const std::string& title)>;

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

PoolReservations::Subject subject_of(const Arguments& given) {
  PoolReservations::Subject subject{.listed = given.devices};
  for (const std::string& item : given.follow) {
    const std::size_t equals = item.find('=');
    subject.followed[item.substr(0, equals)].push_back(item.substr(equals + 1));
  }
  return subject;
}

// The fence agent interface: "action=off" or "action=status" on standard input.
ReserveAnswer fence(PoolReservations& reservations, const std::string& /*title*/) {
  std::string action;
  for (std::string line; std::getline(std::cin, line);) {
    constexpr std::string_view kAction = "action=";
    if (line.starts_with(kAction)) action = line.substr(kAction.size());
  }
  if (action == "off") return reservations.fence();
  if (action == "status") return reservations.fence_status();
  return {kReserveUsage, "action \"" + action + "\" is unknown; use off or status"};
}

// Ignores the end of its caller, because it must remove its registration.
ReserveAnswer try_writes(PoolReservations& reservations, const std::string& /*title*/) {
  for (const int signal : {SIGHUP, SIGINT, SIGTERM, SIGPIPE}) std::signal(signal, SIG_IGN);
  return reservations.test_writes([] {
    return [until = SystemClock().now() + kDiskWait] {
      return SystemClock().now() < until && ::usleep(kTrialPollMs * 1000) == 0;
    };
  });
}

ReserveAnswer preempt_until_input_ends(PoolReservations& reservations, const std::string& title) {
  return reservations.test_preempt(title, [] {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    return ::poll(&input, 1, kTrialPollMs) == 0;
  });
}

std::unique_ptr<ReservableDisk> open_disk(const std::string& name, const Arguments& given) {
  if (auto device = BlockDevice::at(name); device && !nvme_host_ids(*device).empty())
    return std::make_unique<NvmeDisk>(name, std::move(*device));
  return std::make_unique<ScsiDisk>(name, std::chrono::milliseconds(given.command_timeout_ms), given.run_dir);
}

// The probe needs no key, because it runs before the pair has one.
ReserveAnswer probe(const Arguments& given) {
  const PoolDisks found = find_pool_disks(given.follow, kSearchTimeout);
  if (!found.gap.empty()) return {kReserveFailed, found.gap};
  for (const std::string& name : found.disks) {
    const std::unique_ptr<ReservableDisk> disk = open_disk(name, given);
    const auto disk_state = disk->read();
    if (!disk_state) return {kReserveFailed, disk_state.error().text};
    if (!disk_state->keys.empty())
      return {kReserveFailed, name + " already has a registration (sg_persist --read-keys, or nvme resv-report --eds)"};
    // tgt fails this test. It also forgets a registration at each login, and cannot abort commands.
    const auto persists = disk->persists();
    if (!persists) return {kReserveFailed, persists.error().text};
    if (!*persists) return {kReserveFailed, name + " does not keep reservations through a power loss"};
  }
  return {kReserveDone, ""};
}

ReserveAnswer run(const Arguments& given, const Order& order) {
  if (given.devices.empty() && given.follow.empty()) return {kReserveUsage, "name the disks, or use --follow"};
  if (!ccm::start_crypto()) return {kReserveFailed, "cannot get random data; nothing was done"};
  const auto keys = keyring_of(given);
  if (!keys) return {kReserveFailed, keys.error()};
  if (given.reserving) leave_key_for_new_paths(given.run_dir, keys->own());
  // A monitor gets a shorter limit for the disk search, so that it finishes within its own timeout.
  const Duration wait_limit = given.register_paths ? kMonitorSearchTimeout : kSearchTimeout;
  PoolReservations reservations(
      {.open = [&given](const std::string& name) { return open_disk(name, given); },
       .find = [wait_limit](const std::vector<std::string>& storage) { return find_pool_disks(storage, wait_limit); },
       .pause = [until = SystemClock().now() +
                         kDiskWait] { return SystemClock().now() < until && ::sleep(kSearchAgainS) == 0; },
       .since_new_disk = NewDiskWatch::since_last_change()},
      subject_of(given), given.run_dir, *keys,
      {static_cast<std::size_t>(given.max_missing), !given.no_preempt, given.register_paths, given.keep});
  // Arrays pause for a failover of their controllers. hapaird's timeouts decide when silence becomes a failure.
  for (std::string shown;; ::usleep(kAskAgainUs)) {
    ReserveAnswer answer = order(reservations, given.title);
    if (!given.wait || !answer.unanswered) return answer;
    if (std::exchange(shown, answer.message) != answer.message) std::fprintf(stderr, "%s\n", shown.c_str());
  }
}

Order for_all_pools(ReserveAnswer (PoolReservations::*action)()) {
  return [action](PoolReservations& reservations, const std::string&) { return (reservations.*action)(); };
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
  app.add_flag("--no-preempt", given.no_preempt,
               "start: leave disks alone on which the partner is registered; stop: the partner may have taken them");
  app.add_flag("--keep", given.keep, "stop: leave the disks reserved, because the partner may have them mounted");
  app.add_flag("--register-paths", given.register_paths, "monitor: register multipath paths that have returned");
  app.add_flag("--wait", given.wait, "monitor: keep asking while disks that this node has reserved do not answer");
  app.add_option("--follow", given.follow,
                 "TITLE=STORAGE: the disks below device:PATH, lvm:GROUP, zfs:POOL or md:ARRAY");
  app.add_option("devices", given.devices, "the whole disks");
}

}  // namespace
}  // namespace hapair::agent

int main(int argc, char** argv) {
  using namespace hapair::agent;
  hapair::arguments::Parser parser{
      "hapair-reserve: manages a pool's SCSI-3 or NVMe reservations; run by hapaird\n"
      "exit status: 0 success, 1 failed, 64 usage error; monitor: 7 not held, 190 held but degraded;\n"
      "fence: 3 result unknown, 2 (with action=status on standard input) the partner's writes are blocked",
      "hapair-reserve"};
  hapair::arguments::Command app = parser.root();
  parser.version(hapair::version_line("hapair-reserve"));
  app.require_subcommand();
  Arguments given;
  Order chosen;
  const std::vector<std::tuple<const char*, const char*, Order>> orders{
      {"start", "register, reserve, preempt the partner if it is registered, and verify", &PoolReservations::start},
      {"stop", "release and unregister", &PoolReservations::stop},
      {"monitor", "check that this node still holds the disks", &PoolReservations::monitor},
      {"check", "check that the disks can be reserved; changes nothing", for_all_pools(&PoolReservations::check)},
      {"pulse", "show life on this node's disks", for_all_pools(&PoolReservations::pulse)},
      {"listen", "print the partner's count of signs of life", for_all_pools(&PoolReservations::listen)},
      {"test-writes", "standby: check that the disks reject writes after a preemption; changes no data", try_writes},
      {"test-preempt", "owner: preempt the key of test-writes, until standard input ends", preempt_until_input_ends},
      {"fence", "preempt the partner to block its writes (action=off on standard input)", fence}};
  for (const auto& [name, what, order] : orders) {
    hapair::arguments::Command command = app.add_subcommand(name, what);
    add_options(command, given);
    command.on_chosen([&chosen, &given, order, reserving = std::string_view(name) == "start"] {
      chosen = order;
      given.reserving = reserving;
    });
  }
  app.add_subcommand("probe", "check that unused storage suits reservations; changes nothing")
      .add_option("storage", given.follow, "device:PATH, lvm:GROUP or zfs:POOL")
      .required();
  std::string new_path;
  hapair::arguments::Command add = app.add_subcommand("add-path", "register a new path of a disk that this node holds");
  add.add_option("--run-dir", given.run_dir, "the folder that records which disks this node has reserved")
      .show_default();
  add.add_option("path", new_path, "the path's device; udev passes it before multipathd sees it").required();
  if (const auto status = parser.parse(argc, argv)) return *status == 0 ? 0 : kReserveUsage;
  const ReserveAnswer answer = chosen             ? run(given, chosen)
                               : new_path.empty() ? probe(given)
                                                  : add_path(new_path, given.run_dir);
  if (!answer.message.empty()) std::fprintf(stderr, "%s\n", answer.message.c_str());
  return answer.code;
}
