#include "agent/types/drbd/drbd_setup.h"

#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/drbd/drbd_settings.h"
#include "agent/types/drbd/drbd_state.h"
#include "agent/types/served_storage.h"

namespace hapair::cli {
namespace {

constexpr const char* kDrbdUnit = "hapair-drbd.service";
constexpr const char* kOpenLink = "a host that takes the partner's address could read and write this pool; ";

std::string drbd_unit_file() { return std::string("/etc/systemd/system/") + kDrbdUnit; }
std::string resource_file_of(const agent::DrbdConfig& drbd) { return "/etc/drbd.d/" + drbd.resource + ".res"; }

bool is_foreign_file(const agent::DrbdConfig& drbd) {
  const std::string text = settings_in(resource_file_of(drbd));
  return !drbd.disk.empty() && !text.empty() && !text.starts_with("# Written by hapair");
}

// The storage key outlasts a key rotation. A secret that an administrator has added to the file is kept.
std::string authentication_of(const agent::DrbdConfig& drbd, const std::string& key_file) {
  const auto keys = ccm::load_keys(key_file);
  if (!drbd.verify_partner || !keys) return agent::authentication_in(settings_in(resource_file_of(drbd)));
  constexpr std::size_t kSecretBytes = 24;  // DRBD allows 63 characters
  const ccm::Key secret = keys->storage.derive("drbd link 1", {std::as_bytes(std::span(drbd.resource))});
  std::string digits;
  for (const std::uint8_t byte : secret.bytes().first(kSecretBytes)) digits += fmt::format("{:02x}", byte);
  return "    cram-hmac-alg \"sha256\";\n    shared-secret \"" + digits + "\";\n";
}

std::string wanted_resource_file(const agent::DrbdConfig& drbd, const std::string& key_file) {
  utsname names{};
  ::uname(&names);
  return agent::drbd_resource_file(drbd, names.nodename, authentication_of(drbd, key_file));
}

agent::ProcessResult dry_run(const char* command, const agent::DrbdConfig& drbd) {
  return agent::run_tool({"drbdadm", "--dry-run", command, drbd.resource}, std::chrono::seconds(30));
}

// A file that hapair has yet to write is checked once it is there.
std::vector<std::string> resource_problems(const agent::DrbdConfig& drbd, const std::string& key_file,
                                           bool may_be_open) {
  if (is_foreign_file(drbd))
    return {resource_file_of(drbd) +
            " was not written by hapair; to adopt it, remove the parameters disk and addresses"};
  if (agent::program_named("drbdadm").empty() || ::geteuid() != 0 || ::access("/proc/drbd", F_OK) != 0) return {};
  if (std::string problem = agent::version_problem(agent::parse_drbd_state(agent::read_proc_drbd(), drbd.minor));
      !problem.empty())
    return {std::move(problem)};
  if (!drbd.disk.empty() && settings_in(resource_file_of(drbd)) != wanted_resource_file(drbd, key_file)) return {};
  const agent::ProcessResult up = dry_run("up", drbd);
  if (!up.out.contains("new-minor"))
    return {up.err.empty() ? agent::objection_of(up, "drbdadm") : agent::last_lines(up.err)};
  std::vector<std::string> problems = agent::unsafe_drbd_settings(drbd, up.out, dry_run("fence-peer", drbd).out);
  const bool authenticates = up.out.contains("--cram-hmac-alg=") && up.out.contains("--shared-secret=");
  if (drbd.disk.empty() && !may_be_open && !authenticates)
    problems.push_back(
        std::string(kOpenLink) +
        "add cram-hmac-alg and shared-secret to its net section, or set verify_partner to false for a direct cable");
  return problems;
}

// The unit stops after hapaird and before the network, so that a standby leaves its partner in good order.
void plan_drbd(const std::string& key_file, const agent::PoolList& pools, Steps& steps) {
  std::string commands;
  Steps devices;
  for (const PoolConfig& pool : pools) {
    const auto drbd = agent::drbd_of(pool);
    if (!drbd || is_foreign_file(*drbd)) continue;
    const std::string wanted = wanted_resource_file(*drbd, key_file);
    const unsigned mode = agent::authentication_in(wanted).empty() ? 0644 : 0600;
    if (const std::string file = resource_file_of(*drbd); !drbd->disk.empty() && settings_in(file) != wanted)
      steps.push_back({.what = "write " + file, .file = file, .content = wanted, .urgent = true, .mode = mode});
    const std::string minor = std::to_string(drbd->minor);
    commands += fmt::format("ExecStart=-{0} attach {1} {2}\nExecStop=-{0} down {1} {2}\n", drbd->program,
                            drbd->resource, minor);
    if (agent::parse_drbd_state(agent::read_proc_drbd(), drbd->minor).exists) continue;
    // A new disk cannot be attached until it has metadata.
    devices.push_back({.what = "create " + drbd->device(),
                       .command = {"sh", "-c", R"("$0" attach "$1" "$2" || grep -q "^ *$2: " /proc/drbd)",
                                   drbd->program, drbd->resource, minor},
                       .urgent = true});
  }
  if (commands.empty()) return;
  steps.insert(steps.end(), devices.begin(), devices.end());
  const std::string file = drbd_unit_file();
  const std::string unit =
      "# Written by hapair prepare.\n[Unit]\nDescription=DRBD resources of hapair's "
      "pools\nWants=network-online.target\n"
      "After=network-online.target\nBefore=hapaird.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
      commands + "[Install]\nWantedBy=hapaird.service\n";
  const bool changed = settings_in(file) != unit;
  if (changed)
    steps.push_back(
        {.what = "attach the DRBD disks at boot (" + file + ")", .file = file, .content = unit, .urgent = true});
  if (changed || ::access((std::string("/etc/systemd/system/hapaird.service.wants/") + kDrbdUnit).c_str(), F_OK) != 0)
    steps.push_back(
        {.what = std::string("enable ") + kDrbdUnit, .command = {"systemctl", "enable", "--now", kDrbdUnit}});
}

// The text between `before` and the next `after`.
std::string text_between(const std::string& text, std::string_view before, std::string_view after) {
  const std::size_t found = text.find(before);
  if (found == std::string::npos) return {};
  const std::size_t start = found + before.size();
  return text.substr(start, text.find(after, start) - start);
}

void plan_removal(const agent::PoolList& pools, Steps& steps) {
  for (const std::string& file : paths_matching("/etc/drbd.d/*.res")) {
    const std::string text = settings_in(file);
    const std::string name = std::filesystem::path(file).stem();
    const bool used = std::ranges::any_of(pools, [&name](const PoolConfig& pool) {
      const auto drbd = agent::drbd_of(pool);
      return drbd && drbd->resource == name;
    });
    if (used || !text.starts_with(kWrittenByPrepare)) continue;
    steps.push_back({.what = "take down the DRBD resource " + name,
                     .command = {"env", text_between(text, "fence-peer \"", " fence-peer\""), "remove", name,
                                 text_between(text, " minor ", ";")},
                     .remedy = fmt::format("free it, run drbdadm down {}, and delete {}", name, file)});
  }
  if (agent::has_drbd_pool(pools) || !settings_in(drbd_unit_file()).starts_with(kWrittenByPrepare)) return;
  steps.push_back({.what = std::string("disable ") + kDrbdUnit, .command = {"systemctl", "disable", kDrbdUnit}});
  steps.push_back({.what = "remove " + drbd_unit_file(), .command = {"rm", drbd_unit_file()}});
}

// The number in "/dev/drbd0". Empty for any other path.
std::string drbd_minor_of(const std::string& device) {
  constexpr std::string_view kPrefix = "/dev/drbd";
  const bool numbered =
      device.starts_with(kPrefix) && device.find_first_not_of("0123456789", kPrefix.size()) == device.npos;
  return numbered ? device.substr(kPrefix.size()) : "";
}

// DRBD refuses a resize during a resync, so a repeated run must see that the device has grown already.
Checked resize_drbd(const agent::DrbdConfig& drbd, Growth& growth) {
  constexpr std::uint64_t kBytesPerBitmapByte = 32768;
  constexpr std::uint64_t kOtherMetadataBytes = 1U << 20U;
  const std::uint64_t old_bytes = device_bytes(drbd.device());
  const auto has_room = [&] {
    return device_bytes(drbd.device()) + growth.disk_bytes / kBytesPerBitmapByte + kOtherMetadataBytes <
           growth.disk_bytes;
  };
  if (!has_room()) return {};
  if (const auto done = words_from({"drbdadm", "resize", drbd.resource}); !done) return std::unexpected(done.error());
  // The kernel first asks the partner for the size of its disk.
  for (int tries = 0; has_room() && tries < 300; ++tries) ::usleep(100'000);
  if (has_room()) return std::unexpected(drbd.device() + " has not grown; check that the copies are connected");
  growth.record(drbd.device(), old_bytes, device_bytes(drbd.device()));
  return {};
}

class DrbdSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (resource.type != agent::kDrbdType) return;
    const agent::DrbdConfig drbd = *agent::drbd_of(*review.pool);
    if (drbd.disk == drbd.device()) review.problem("disk", "this is the pool's own DRBD device; name a local disk");
    if (const std::string given = resource.parameter("verify_partner");
        !given.empty() && given != "false" && (drbd.disk.empty() || given != "true"))
      review.problem("verify_partner", not_allowed(given, "false, or true together with disk"));
    if (!drbd.disk.empty() && resource.parameter("verify_partner").empty() &&
        agent::authentication_in(settings_in(resource_file_of(drbd))).empty())
      review.problem("", std::string(kOpenLink) + "set verify_partner to true, or to false for a direct cable");
    if (!review.on_node()) return;
    for (const std::string& problem :
         resource_problems(drbd, review.pair.key_file, resource.parameter("verify_partner") == "false"))
      review.problem("", "DRBD resource " + drbd.resource + ": " + problem);
    if (review.first_user("drbd.service", drbd.resource) == drbd.resource &&
        ::access("/etc/systemd/system/multi-user.target.wants/drbd.service", F_OK) == 0)
      review.found.problems.emplace_back(
          "drbd.service would connect stale copies, and wait for the partner at boot; run: systemctl disable drbd");
  }

  void prepare(const ccm::PairConfig& pair, const agent::PoolList& pools, Steps& steps) const override {
    plan_drbd(pair.key_file, pools, steps);
  }

  void clean_up(const agent::PoolList& pools, Steps& steps) const override { plan_removal(pools, steps); }

  Taken<std::vector<std::string>> implied_files(const ResourceConfig& resource) const override {
    if (resource.type != agent::kDrbdType || !resource.parameter("disk").empty()) return {};
    return std::vector{"/etc/drbd.d/" + resource.parameter("resource") + ".res"};
  }

  // The nodes must change this together, or their link stays down.
  void keep_identity(const ResourceConfig& old, PlannedPool& pool) const override {
    const std::string given = old.parameter("verify_partner");
    if (old.type == agent::kDrbdType && (given.empty() || given == "false")) pool.verify_partner = given;
  }

  Checked grow(const ResourceConfig& resource, Growth& growth) const override {
    const auto drbd = agent::drbd_of(*growth.pool);
    return drbd && resource.type == agent::kDrbdType ? resize_drbd(*drbd, growth) : Checked();
  }

  void add_resources(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    if (pool.drbd.empty()) return;
    const bool exists = !pool.drbd.contains('/');
    recipe.add("drbd", agent::kDrbdType,
               {{"resource", in_json(exists ? pool.drbd : pool.name)},
                {"minor", drbd_minor_of(pool.drbd_device)},
                {"disk", exists ? "" : in_json(pool.drbd)},
                {"addresses", exists ? "" : in_json(recipe.first_link)},
                {"verify_partner", exists && pool.verify_partner != "false" ? "" : pool.verify_partner}});
  }
};

}  // namespace

// The configuration's own check covers the names of the disks.
Checked plan_drbd_device(int minor, PlannedPool& pool) {
  if (pool.drbd.empty()) return {};
  const bool has_volumes = !pool.lvm.empty() || !pool.zfs.empty();
  const bool exists = !pool.drbd.contains('/');
  if (exists && drbd_minor_of(pool.device).empty())
    return std::unexpected("for an existing DRBD resource, also give its device, such as device=/dev/drbd0");
  if (!exists && !pool.device.empty()) return std::unexpected("drbd= names the disk already; remove device=");
  pool.drbd_device = exists ? pool.device : "/dev/drbd" + std::to_string(minor);
  pool.device = has_volumes ? "" : pool.drbd_device;
  for (const std::string& disk : pool.values("lun")) {
    if (!has_volumes || !agent::is_named_in(pool.storage(), disk))
      return std::unexpected("lun: " + agent::not_replicated_text(disk));
  }
  return {};
}

// Avoids the devices of pools that were removed, which may still be attached. A repeated command gets the same one.
int drbd_minor_for(const agent::PoolList& pools, const std::string& name, int lowest) {
  for (const PoolConfig& pool : pools) {
    const auto drbd = agent::drbd_of(pool);
    if (drbd && pool.name.view() == name) return drbd->minor;
    if (drbd) lowest = std::max(lowest, drbd->minor + 1);
  }
  const auto is_own = [&name](int minor) {
    return settings_in("/etc/drbd.d/" + name + ".res").contains(fmt::format(" minor {};", minor));
  };
  while (::access(fmt::format("/sys/block/drbd{}", lowest).c_str(), F_OK) == 0 && !is_own(lowest)) ++lowest;
  return lowest;
}

std::vector<std::string> first_copy_commands(const std::vector<PlannedPool>& pools) {
  std::vector<std::string> commands;
  for (const PlannedPool& pool : pools) {
    if (!pool.drbd.contains('/')) continue;
    commands.push_back(fmt::format("hapair drbd create {}   # on both nodes", pool.name));
    commands.push_back(fmt::format("hapair drbd first {}{}   # on one node", pool.name,
                                   pool.is_block && !pool.device.empty() ? "" : " --mkfs"));
  }
  return commands;
}

const TypeSetup& drbd_setup() {
  static const DrbdSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
