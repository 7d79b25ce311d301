// The checks, the preparation, the recipe and the client commands for iSCSI.
#include <fmt/core.h>
#include <fnmatch.h>
#include <unistd.h>
#include <cctype>
#include "agent/base/os/run_to_end.h"
#include "agent/types/address/address_setup.h"
#include "agent/types/block/block_setup.h"
#include "agent/types/iscsi/chap_file.h"
#include "agent/types/iscsi/iscsi_clients.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

// Applies LIO's naming rule, from rtslib. Without `implementation`, the agent prefers tgt, which accepts any name.
std::string iqn_problem(const ResourceConfig& resource) {
  const std::string implementation = resource.parameter("implementation");
  const std::string iqn = resource.parameter("iqn");
  const bool lio = implementation.empty() ? agent::program_named("tgtadm").empty() : implementation == "lio-t";
  const bool valid =
      ::fnmatch("iqn.[0-9][0-9][0-9][0-9]-[01][0-9].*.*", iqn.c_str(), 0) == 0 && iqn.find_first_of(" _") == iqn.npos;
  if (!lio || valid || iqn.empty() || iqn.starts_with("eui.") || iqn.starts_with("naa.")) return {};
  return "LIO rejects this name; use a reversed domain with a dot, and no spaces or underscores, such as "
         "iqn.2026-01.org.example:pool-a";
}

std::string initiators_problem(const ResourceConfig& resource) {
  if (resource.parameter("implementation") != "lio-t") return {};
  for (const std::string& name : parts_of(resource.parameter("allowed_initiators"), ' ')) {
    if (name.contains(',') || !(name.starts_with("iqn.") || name.starts_with("eui.") || name.starts_with("naa.")))
      return not_allowed(name,
                         "initiator names from /etc/iscsi/initiatorname.iscsi, separated by spaces; LIO cannot "
                         "select clients by address");
  }
  return {};
}

// hapair makes only a whole mount synchronous. The datasets of a ZFS pool are not in the configuration.
void check_reservation_folder(const std::string& folder, const ResourceConfig& target, Review& review) {
  if (folder.empty()) return;
  const auto provides_it = [&folder](const agent::Usage& usage) {
    return usage.kind == agent::Usage::Kind::zfs_pool ||
           (usage.kind == agent::Usage::Kind::mount_point && usage.name == folder);
  };
  for (const ResourceConfig& earlier : review.pool->resources) {
    if (earlier.name == target.name) break;
    if (std::ranges::any_of(agent::usages_of(earlier), provides_it)) return;
  }
  review.problem("reservations", "no earlier resource of this pool mounts a file system on " + folder + "; add one");
}

// An interactive targetcli saves all running targets when it exits, and the next boot would restore them. A restart of
// the same unit, as in an upgrade of its package, would remove all running targets.
void plan_lio(const std::set<std::string>& targets, Steps& steps) {
  const std::string folder = "/etc/systemd/system/rtslib-fb-targetctl.service.d/";
  std::string list;
  for (const std::string& iqn : targets) list += in_json(iqn) + "\n";
  plan_file("list hapair's iSCSI targets", folder + "hapair-targets", list, steps);
  const std::string drop_in = fmt::format(
      "{0}[Service]\nExecStop=\n"
      "ExecCondition=/bin/sh -c '! grep -qsFf {1}hapair-targets /etc/rtslib-fb-target/saveconfig.json'\n"
      "ExecCondition=/bin/sh -c '! ls -Q /sys/kernel/config/target/iscsi 2>&1 | grep -qFf {1}hapair-targets'\n",
      kWrittenByPrepare, folder);
  if (plan_file("keep rtslib's service from starting or removing them", folder + "hapair.conf", drop_in, steps) &&
      ::access("/run/systemd/system", F_OK) == 0)
    steps.push_back({.what = "reload systemd", .command = {"systemctl", "daemon-reload"}});
}

class IscsiSetup final : public BlockSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (resource.is("iSCSITarget")) {
      review.problem("allowed_initiators", initiators_problem(resource));
      review.require_single_pool(resource, "iqn");
      review.problem("iqn", iqn_problem(resource));
      review_access(resource, "allowed_initiators", !resource.parameter("incoming_username").empty(), review);
    }
    if (!resource.is("iscsi-target")) return;
    const block::Target target = block::parse_iscsi_target(resource.settings());
    for (const files::SettingProblem& problem : target.problems) review.problem(problem.parameter, problem.text);
    for (const std::string& portal : target.portals) {
      std::string address = portal.substr(0, portal.rfind(':'));
      std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
      require_address_of_pool("portals", address, review);
    }
    refuse_mounted_disks("luns", target, review);
    check_reservation_folder(target.reservation_folder, resource, review);
    if (resource.parameter("reservations").empty())
      review.problem(
          "",
          "clients' SCSI reservations would be granted, and lost in a move; set the parameter reservations "
          R"(to a mount point of the pool, or to "none" if no client uses them; in --pool, add state=DEVICE )"
          "or reservations=none");
    const auto chap = block::read_chap_file(target.chap_file);
    if (!chap && ::geteuid() == 0) review.problem("chap_file", chap.error());
    if (const std::string stray = chap ? chap->stray_text() : ""; !stray.empty())
      review.problem("chap_file",
                     fmt::format("{} has {}, which would be part of the credentials; write only USER SECRET",
                                 target.chap_file, stray));
    review_access(resource, "initiators", !target.chap_file.empty(), review);
  }

  void prepare(const ccm::PairConfig&, const agent::PoolList& pools, Steps& steps) const override {
    const auto targets = values_in(pools, "iqn", [](const ResourceConfig& each) {
      return each.is("iscsi-target") || (each.is("iSCSITarget") && each.parameter("implementation") == "lio-t");
    });
    if (!targets.empty()) plan_lio(targets, steps);
  }

  ServiceKeys service() const override {
    return {"iscsi",
            true,
            {"clients", "target", "lun", "serial", "chap_file", "state", "block_size", "reservations", "durable"},
            {"clients", "lun"},
            "the names in their /etc/iscsi/initiatorname.iscsi",
            "iqn.2026-01.org.example:client1"};
  }

  // The addresses come last: an initiator that logs in before a LUN exists fails its I/O.
  void add_service(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    std::string portals;
    for (const PlannedAddress& address : pool.addresses) append_item(portals, address.ip, " ");
    // The naming authority is the one that targetcli uses.
    std::string iqn =
        fmt::format("iqn.2003-01.org.linux-iscsi.{}:{}.{}", recipe.pair, pool.name, uuid_of(recipe).substr(0, 8));
    for (char& c : iqn) c = c == '_' ? '-' : static_cast<char>(std::tolower(c));
    std::string reservations = pool.option_or("reservations", "none");
    if (!pool.option("state").empty()) {
      reservations = "/var/lib/hapair-iscsi/" + pool.name;
      recipe.add("state", "ocf:hapair:filesystem",
                 {{"device", in_json(pool.option("state"))},
                  {"directory", in_json(reservations)},
                  {"fstype", in_json("ext4")}});
    }
    recipe.add("target", "ocf:hapair:iscsi-target",
               {{"iqn", in_json(pool.option("target").empty() ? iqn : pool.option("target"))},
                {"portals", in_json(portals)},
                {"initiators", host_list(pool)},
                {"chap_file", in_json(pool.option("chap_file"))},
                {"reservations", in_json(reservations)},
                {"durable", durable_value(pool)},
                {"luns", disk_list(pool, 0, fmt::format("serial={} model={}.lun", uuid_of(recipe), pool.name))}});
    add_addresses(recipe, "target");
  }

  void keep_identity(const ResourceConfig& old, PlannedPool& pool) const override {
    keep(old.parameter("iqn"), block::parse_iscsi_target(old.settings()), old.parameter("scsi_sn"), pool);
    if (!old.parameter("iqn").empty() && old.parameter("reservations").empty()) pool.kept_settings["reservations"] = "";
    keep_durable(old, pool);
  }

  std::vector<ShareList> share_lists(const ResourceConfig& resource, const UsedNumbers& used) const override {
    return lists_of(block::parse_iscsi_target(resource.settings()), "luns", "initiators", "serial", used);
  }

  // Discovery would also log in to the other pools on that node.
  ClientHelp client_help(const ResourceConfig& resource, const PoolConfig&, const std::vector<std::string>& addresses,
                         std::int64_t timeout_s) const override {
    if (resource.agent != "iscsi-target" && resource.agent != "iSCSITarget") return {};
    const std::vector<std::string> portals = portals_of(resource, addresses);
    const std::string node = "iscsiadm --mode node --targetname " + shell_quoted(resource.parameter("iqn"));
    std::vector<std::string> commands = chap_prompts(resource);
    for (const std::string& portal : portals)
      commands.push_back(fmt::format("{} --portal {} --op new", node, shell_quoted(portal)));
    const auto update = [&](const char* name, const char* value) {
      commands.push_back(fmt::format("{} --op update --name {} --value {}", node, name, value));
    };
    update("node.session.iscsi.DefaultTime2Wait", "0");
    // The new owner resets an open connection at once, but cannot hurry a redial. With a second path, give up early.
    if (portals.size() == 1) update("'node.conn[0].timeo.noop_out_timeout'", "25");
    if (portals.size() == 1) update("node.session.timeo.replacement_timeout", std::to_string(timeout_s).c_str());
    update("node.startup", "automatic");
    if (has_chap(resource)) {
      update("node.session.auth.authmethod", "CHAP");
      update("node.session.auth.username", R"("$chap_user")");
      update("node.session.auth.password", R"("$chap_secret")");
    }
    if (has_mutual_chap(resource)) {
      update("node.session.auth.username_in", R"("$target_user")");
      update("node.session.auth.password_in", R"("$target_secret")");
    }
    commands.push_back(node + " --login");
    return {commands, portals.size() > 1 ? kMultipathAdvice : ""};
  }

  ClientGuide client_guide(const ResourceConfig& resource, const ClientRequest& request) const override {
    return resource.agent == "iscsi-target" || resource.agent == "iSCSITarget" ? iscsi_guide(resource, request)
                                                                               : ClientGuide();
  }
};

}  // namespace

const TypeSetup& iscsi_setup() {
  static const IscsiSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
