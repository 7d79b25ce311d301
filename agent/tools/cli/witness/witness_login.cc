#include "agent/tools/cli/witness/witness_login.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <thread>
#include <tuple>

#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/types/setup/preparation.h"

namespace hapair::cli {
namespace {

using LoginResult = std::expected<void, std::string>;

constexpr std::string_view kWitnessUnits = "/etc/systemd/system/hapair-witness-";
constexpr int kSessionExists = 15;  // iscsiadm's exit status
constexpr const char* kSecretToCome = "secret-to-come";

std::string unit_file_of(const WitnessDisk& disk) { return fmt::format("{}{}.service", kWitnessUnits, disk.id); }
std::string unit_of(const WitnessDisk& disk) { return std::filesystem::path(unit_file_of(disk)).filename(); }
std::string interface_of(const WitnessDisk& disk) { return "hapair-" + disk.id; }

// open-iscsi's own node.startup would delay the boot while the witness is off, and then give up. A restart of
// open-iscsi ends every session.
std::string unit_text(const WitnessDisk& disk) {
  return fmt::format(
      "# Written by hapair for {}\n[Unit]\nDescription=hapair: login to the witness\nWants=network-online.target\n"
      "After=network-online.target iscsid.service open-iscsi.service\nPartOf=open-iscsi.service\n"
      "StartLimitIntervalSec=0\n[Service]\nExecStart=iscsiadm -m node -T {} --login\nSuccessExitStatus={}\n"
      "RemainAfterExit=yes\nRestart=on-failure\nRestartSec=5\n"
      "[Install]\nWantedBy=multi-user.target open-iscsi.service\n",
      disk.device(), disk.target(), kSessionExists);
}

agent::ProcessResult iscsiadm(std::vector<std::string> words) {
  words.insert(words.begin(), "iscsiadm");
  return agent::run_tool(std::move(words), std::chrono::minutes(2));
}

LoginResult carry_out_in_turn(const Steps& steps) {
  for (const PreparationStep& step : steps) {
    if (auto done = carry_out(step); !done) return done;
  }
  return {};
}

// Each of these fails if there is nothing to remove.
void forget_record(const WitnessDisk& disk) {
  std::ignore = iscsiadm({"-m", "node", "-T", disk.target(), "--logout"});
  std::ignore = iscsiadm({"-m", "node", "-T", disk.target(), "-o", "delete"});
  std::ignore = iscsiadm({"-m", "iface", "-I", interface_of(disk), "-o", "delete"});
}

LoginResult create_record(const ccm::PairConfig& pair, const WitnessDisk& disk) {
  const char* initiator = kWitnessInitiators.at(pair.node.view() < pair.partner.view() ? 0 : 1);
  std::vector<std::string> update{"iscsiadm", "-m", "node", "-T", disk.target(), "-o", "update"};
  for (const auto& [name, value] : {std::pair{"startup", "manual"},
                                    {"session.timeo.replacement_timeout", "5"},
                                    {"session.initial_login_retry_max", "1"},
                                    {"session.reopen_max", "0"},
                                    {"session.auth.authmethod", "CHAP"},
                                    {"session.auth.username", "node"},
                                    {"session.auth.password", kSecretToCome},
                                    {"session.auth.username_in", "witness"},
                                    {"session.auth.password_in", kSecretToCome}})
    update.insert(update.end(), {"-n", std::string("node.") + name, "-v", value});
  const std::string what = "record the witness for open-iscsi";
  const std::string interface = interface_of(disk);
  return carry_out_in_turn(
      {{what, {"iscsiadm", "-m", "iface", "-I", interface, "-o", "new"}},
       {what,
        {"iscsiadm", "-m", "iface", "-I", interface, "-o", "update", "-n", "iface.initiatorname", "-v", initiator}},
       {what,
        {"iscsiadm", "-m", "node", "-T", disk.target(), "-p", disk.portal() + ",1", "-I", interface, "-o", "new"}},
       {what, update}});
}

// iscsiadm takes a secret only as an argument, which every account could read. Debian 13 has moved its records.
LoginResult write_secrets(const WitnessDisk& disk, const WitnessSecrets& secrets) {
  Steps steps;
  for (const char* folder : {"/etc/iscsi", "/var/lib/iscsi"}) {
    for (const std::string& file : paths_matching(fmt::format("{}/nodes/{}/*/*", folder, disk.target()))) {
      std::string text = settings_in(file);
      for (const auto& [key, secret] : {std::pair{"password", secrets.initiator}, {"password_in", secrets.target}}) {
        const std::string before = fmt::format(".auth.{} = ", key);
        if (const std::size_t at = text.find(before + kSecretToCome); at != std::string::npos)
          text.replace(at + before.size(), std::string_view(kSecretToCome).size(), secret);
      }
      steps.push_back({.what = "store the witness's secrets", .file = file, .content = text, .mode = 0600});
    }
  }
  if (steps.empty()) return std::unexpected("open-iscsi has stored no record of " + disk.target());
  return carry_out_in_turn(steps);
}

LoginResult attach(const WitnessDisk& disk) {
  const agent::ProcessResult login = iscsiadm({"-m", "node", "-T", disk.target(), "--login"});
  if (!login.succeeded() && login.code != kSessionExists)
    return std::unexpected(agent::objection_of(login, "iscsiadm") +
                           ". The witness must accept TCP port 3260 from both nodes");
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!path_exists(disk.device())) {
    if (std::chrono::steady_clock::now() > end) return std::unexpected("udev has not created " + disk.device());
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return {};
}

}  // namespace

std::vector<std::string> pending_witness_logins(const ccm::PairConfig& pair, bool also_absent) {
  std::vector<std::string> devices;
  for (const WitnessDisk& disk : witness_disks_of(pair)) {
    if (!path_exists("/etc/systemd/system/multi-user.target.wants/" + unit_of(disk)) ||
        (also_absent && !path_exists(disk.device())))
      devices.push_back(disk.device());
  }
  return devices;
}

std::vector<WitnessDisk> former_witnesses(const ccm::PairConfig& pair) {
  const std::vector<WitnessDisk> used = witness_disks_of(pair);
  std::vector<WitnessDisk> former;
  for (const std::string& file : paths_matching(std::string(kWitnessUnits) + "*.service")) {
    const std::string text = settings_in(file);
    const std::string first_line = text.substr(0, text.find('\n'));
    const auto disk = witness_disk_at(first_line.substr(first_line.rfind(' ') + 1));
    if (disk && std::ranges::count(used, disk->id, &WitnessDisk::id) == 0) former.push_back(*disk);
  }
  return former;
}

// The unit is enabled last, so an interrupted login is repeated.
LoginResult log_in_to_witness(const ccm::PairConfig& pair, const WitnessDisk& disk, const WitnessSecrets& secrets) {
  if (auto done = carry_out({.what = "write the unit", .file = unit_file_of(disk), .content = unit_text(disk)}); !done)
    return done;
  if (!path_exists(disk.device())) {
    forget_record(disk);
    if (auto done = create_record(pair, disk); !done) return done;
    if (auto done = write_secrets(disk, secrets); !done) return done;
    if (auto done = attach(disk); !done) return done;
  }
  const PreparationStep flush{"save the login", {"sync", "--file-system", "/etc", "/var/lib"}};
  return carry_out_in_turn(
      {flush, {"log in at boot", {"systemctl", "enable", "--now", "--no-block", unit_of(disk)}}, flush});
}

LoginResult log_out_of_former_witnesses(const ccm::PairConfig& pair) {
  for (const WitnessDisk& disk : former_witnesses(pair)) {
    const std::string what = "log out of " + disk.address;
    if (auto done = carry_out({what, {"systemctl", "disable", "--now", unit_of(disk)}}); !done) return done;
    forget_record(disk);
    if (auto done = carry_out({what, {"rm", unit_file_of(disk)}}); !done) return done;
  }
  return {};
}

}  // namespace hapair::cli
