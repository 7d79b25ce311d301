#include "agent/tools/cli/setup/pair_questions.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/base/os/text.h"
#include "agent/storage/disk_names.h"
#include "agent/tools/cli/setup/early_boot_survey.h"
#include "agent/tools/cli/setup/pool_plan.h"
#include "agent/types/setup/plan_text.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kNoneAnswer = "none";
bool is_none(const std::string& text) { return text.empty() || text == kNoneAnswer; }

PlannedEarlyBoot early_boot_on(const FoundInterface& interface, bool rdma) {
  if (!interface.early_boot) return {.why_not = interface.early_boot.error()};
  // ifupdown skips the gateway of an interface that already has its address.
  if (interface.default_route) return {.why_not = interface.name + " has the default route"};
  if (!interface.early_boot_change.empty())
    return {.why_not = "the network configuration of " + interface.name + " needs a change; see hapair rails test"};
  return {.json = early_boot_json(*interface.early_boot, rdma)};
}

const FoundInterface* interface_with(const NodeSurvey& survey, const std::string& address) {
  const auto found = std::ranges::find(survey.interfaces, normal_address(address), &FoundInterface::address);
  return found == survey.interfaces.end() ? nullptr : &*found;
}

// The partner's address in the interface's subnet; empty if it is unknown.
std::string partner_address_on(const FoundInterface& interface, const PairSurvey& survey) {
  if (!survey.partner) return {};
  for (const FoundInterface& theirs : survey.partner->interfaces) {
    if (theirs.address != interface.address &&
        subnet_of(theirs.address, theirs.prefix_length) == subnet_of(interface.address, interface.prefix_length))
      return theirs.address;
  }
  return {};
}

std::expected<void, std::string> take_link(const std::string& given, const PairSurvey& survey, PairPlan& plan) {
  const std::size_t equals = std::min(given.find('='), given.size());
  const auto own = take_address(trimmed(given.substr(0, equals)));
  const auto partner = take_address(trimmed(given.substr(std::min(equals + 1, given.size()))));
  if (!own || !partner || normal_address(*own) == normal_address(*partner))
    return std::unexpected("found \"" + given + "\"; allowed: OWN_ADDRESS=PARTNER_ADDRESS, both numeric");
  PlannedLink link{"link" + std::to_string(plan.links.size() + 1), *own, *partner, false, false};
  const FoundInterface* theirs = survey.partner ? interface_with(*survey.partner, *partner) : nullptr;
  if (const FoundInterface* ours = interface_with(survey.own, *own)) {
    link.name = ours->name;
    // Linux loads RDMA drivers for ordinary cards too, so a device at both ends need not be a link that works.
    link.rdma = plan.uses_verbs && !ours->rdma.empty() && (theirs == nullptr || !theirs->rdma.empty());
    link.default_route = ours->default_route;
    link.early_boot = early_boot_on(*ours, link.rdma);
  }
  if (theirs != nullptr) link.partner_early_boot = early_boot_on(*theirs, link.rdma);
  plan.links.push_back(std::move(link));
  return {};
}

void ask_link(const FoundInterface& interface, const PairSurvey& survey, Dialog& dialog, PairPlan& plan) {
  const auto take = [&](const std::string& answer) -> Taken<bool> {
    if (is_none(answer)) return false;
    if (const auto taken = take_address(answer); !taken) return std::unexpected(taken.error());
    if (answer == interface.address)
      return std::unexpected("found this node's own address; allowed: " + plan.partner + "'s");
    if (const auto taken = take_link(interface.address + "=" + answer, survey, plan); !taken)
      return std::unexpected(taken.error());
    return true;
  };
  const std::string rdma = interface.rdma.empty() ? "" : ", RDMA device " + interface.rdma;
  dialog.flag_or_ask("--link", "", fmt::format("  {} ({}{})", interface.name, interface.address, rdma),
                     partner_address_on(interface, survey), take);
}

void plan_links(const InitOptions& options, const PairSurvey& survey, Dialog& dialog, PairPlan& plan) {
  plan.uses_verbs = options.fabric == "verbs";
  for (const std::string& given : options.links) {
    if (const auto taken = take_link(given, survey, plan); !taken) dialog.fail("--link: " + taken.error());
  }
  if (options.links.empty()) {
    dialog.say(fmt::format("\nEnter {}'s IP address on each network, or {} to skip it.", plan.partner,
                           survey.partner ? "\"none\"" : "press Enter"));
    for (const FoundInterface& interface : survey.own.interfaces) ask_link(interface, survey, dialog, plan);
  }
  constexpr std::size_t kMost = 4;
  if (plan.links.empty()) dialog.fail("at least one link is required: --link OWN_ADDRESS=PARTNER_ADDRESS");
  if (plan.uses_verbs && std::ranges::none_of(plan.links, &PlannedLink::rdma))
    dialog.fail("--fabric verbs: no link has an RDMA device at both ends; see rdma link");
  if (plan.links.size() > kMost)
    dialog.fail(fmt::format("found {} links; allowed: at most {}", plan.links.size(), kMost));
}

void add_bmc_address(std::optional<PlannedFence>& fence, const std::string& address) {
  const bool is_bmc =
      fence && (fence->agent == "ipmi" || fence->agent == "fence_ipmilan" || fence->agent == "fence_redfish");
  const auto names_address = [](const auto& option) { return option.first == "ip" || option.first == "ipaddr"; };
  if (is_bmc && !address.empty() && std::ranges::none_of(fence->options, names_address))
    fence->options.insert(fence->options.begin(), {"ip", address});
}

void plan_fences(const InitOptions& options, const PairSurvey& survey, Dialog& dialog, PairPlan& plan) {
  const std::string partner_bmc = survey.partner ? survey.partner->bmc : "";
  const auto take = [](const std::string& text) -> Taken<std::optional<PlannedFence>> {
    if (is_none(text)) return std::nullopt;
    auto fence = take_fence(text);
    if (!fence) return std::unexpected(fence.error());
    return std::move(*fence);
  };
  if (options.fence.empty()) {
    const std::string agents = joined(survey.own.fence_agents);
    dialog.say(
        fmt::format("\n"
                    "How can each node be powered off? Enter \"ipmi\" or a fence agent, with options:\n"
                    "  ipmi ip=10.0.0.12 username=hapair password_file=/etc/hapair/ipmi\n"
                    "  fence_redfish ip=10.0.0.12 username=hapair password_script=/etc/hapair/bmc-password "
                    "systems_uri=/redfish/v1/Systems/1\n"
                    "Installed fence agents: {}.",
                    agents.empty() ? "none (Debian: package fence-agents)" : agents));
  }
  if (options.fence.empty() && !partner_bmc.empty())
    dialog.say(fmt::format("The BMC of {} is {}, so you can leave out ip=.", plan.partner, partner_bmc));
  const auto partner = dialog.flag_or_ask("--fence", options.fence, "  " + plan.partner + " is powered off by",
                                          std::string(kNoneAnswer), take);
  if (!partner) return;
  plan.against_partner = *partner;
  // Either both nodes can fence or neither can.
  if (!*partner && !options.partner_fence.empty()) dialog.fail("--partner-fence needs --fence; give both or neither");
  if (!*partner) return;
  add_bmc_address(plan.against_partner, partner_bmc);
  // If the address was the only thing to find out, the same options serve for this node's BMC.
  if (options.partner_fence.empty() && !survey.own.bmc.empty() &&
      plan.against_partner->options != (*partner)->options) {
    plan.against_node = *partner;
    return add_bmc_address(plan.against_node, survey.own.bmc);
  }
  const auto node = dialog.flag_or_ask(
      "--partner-fence", options.partner_fence, "  " + plan.node + " is powered off by", "",
      [&take, &plan](const std::string& text) -> Taken<std::optional<PlannedFence>> {
        if (!is_none(text)) return take(text);
        return std::unexpected("found nothing; allowed: a fence device, because " + plan.partner + " has one too");
      });
  if (node) plan.against_node = *node;
  add_bmc_address(plan.against_node, survey.own.bmc);
}

// Accepts a disk's number in the printed list, or a path.
Taken<std::string> take_disk(const std::string& text, const std::vector<FoundDisk>& disks) {
  const bool number = !text.empty() && text.size() < 4 && text.find_first_not_of("0123456789") == std::string::npos;
  if (!number || disks.empty()) return take_path(agent::lasting_path(text));
  const auto place = static_cast<std::size_t>(std::stoi(text));
  if (place >= 1 && place <= disks.size()) return disks[place - 1].path;
  return std::unexpected(fmt::format("found {}; allowed: a number from 1 to {}, or a path", text, disks.size()));
}

void list_disks(const NodeSurvey& survey, bool of_both, const Dialog& dialog) {
  constexpr double kGiB = 1024.0 * 1024 * 1024;
  dialog.say(of_both ? "\nUnused disks that both nodes see:"
                     : "\nDisks on this node (choose only ones that the partner can also reach):");
  for (std::size_t i = 0; i < survey.disks.size(); ++i) {
    const FoundDisk& disk = survey.disks[i];
    dialog.say(fmt::format("  {}  {}  {:.1f} GiB{}{}", i + 1, disk.path, static_cast<double>(disk.bytes) / kGiB,
                           disk.file_system.empty() ? "" : "  ", disk.file_system));
  }
  if (survey.disks.empty()) dialog.say("  none found; enter a path that is valid on both nodes");
}

void plan_mailboxes(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  for (const std::string& given : options.mailboxes) {
    const auto path = take_path(options.witness.empty() ? agent::lasting_path(given) : given);
    if (!path) dialog.fail("--mailbox: " + path.error());
    plan.mailboxes.push_back(path.value_or(""));
  }
  if (!options.mailboxes.empty() || !dialog.asks()) return;
  const auto path =
      dialog.ask("Mailbox disk: a shared partition of at least 160 KiB, for heartbeats if all networks fail",
                 std::string(kNoneAnswer), [&survey](const std::string& text) -> Taken<std::string> {
                   if (is_none(text)) return "";
                   return take_disk(text, survey.disks);
                 });
  if (path && !path->empty()) plan.mailboxes.push_back(*path);
}

// Returns no pool if the answer is "none".
Taken<std::optional<PlannedPool>> take_storage(const std::string& text, const NodeSurvey& survey,
                                               const PairPlan& plan) {
  if (text == kNoneAnswer && !plan.pools.empty()) return std::nullopt;
  const bool lvm = text.starts_with("lvm=");
  const bool zfs = text.starts_with("zfs=");
  const auto taken = lvm ? take_lvm(text.substr(4)) : zfs ? take_zfs(text.substr(4)) : take_disk(text, survey.disks);
  if (!taken) return std::unexpected(taken.error());
  PlannedPool pool;
  (lvm ? pool.lvm : zfs ? pool.zfs : pool.device) = *taken;
  if (const auto free = check_storage_is_free(pool, plan); !free) return std::unexpected(free.error());
  return pool;
}

void ask_file_system(const NodeSurvey& survey, Dialog& dialog, PlannedPool& pool) {
  pool.directory =
      dialog.ask("  Mount point", pool.zfs.empty() ? "/srv/" + pool.name : "/" + pool.zfs, take_path).value_or("");
  if (!pool.zfs.empty()) return;
  const auto known = std::ranges::find(survey.disks, pool.device, &FoundDisk::path);
  const bool has_type = known != survey.disks.end() && !known->file_system.empty();
  pool.file_system = dialog.ask("  File system type", has_type ? known->file_system : "xfs", take_name).value_or("");
}

void ask_clients(Dialog& dialog, PlannedPool& pool) {
  if (check_clients(pool)) return;
  const ServiceKeys service = setup_of(pool.service)->service();
  dialog.say(fmt::format("  Name the hosts that may use it, by {}.", service.clients_are));
  dialog.ask(fmt::format("  Clients, such as {}", service.example_clients), "",
             [&pool](const std::string& text) -> Taken<bool> {
               if (const Checked encoded = check_encoding(text); !encoded) return std::unexpected(encoded.error());
               pool.options["clients"] = {text.starts_with("clients=") ? text.substr(text.find('=') + 1) : text};
               if (check_clients(pool)) return true;
               return std::unexpected("found nothing; allowed: one or more clients, separated by commas");
             });
}

void ask_pool(const std::string& home, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  const auto storage =
      dialog.ask(fmt::format("Disk that {} normally serves", home), plan.pools.empty() ? "" : std::string(kNoneAnswer),
                 [&](const std::string& text) { return take_storage(text, survey, plan); });
  if (!storage || !*storage) return;
  PlannedPool pool = **storage;
  pool.home = home;
  pool.name = dialog.ask("  Pool name", plan.pools.empty() ? "pool-a" : "pool-b", take_name).value_or("");
  std::string services = service_names();
  dialog.ask("  Service (" + services.replace(services.rfind(','), 1, " or") + ")", std::string(kNoneAnswer),
             [&pool](const std::string& text) -> Taken<bool> {
               if (const Checked service = take_service(text, pool); !service) return std::unexpected(service.error());
               if (!pool.is_block || pool.zfs.empty() || pool.zfs.contains('/')) return true;
               return std::unexpected(
                   "found a service that needs a ZFS volume; allowed for a whole ZFS pool: nfs, smb or none");
             });
  if (!pool.is_block) ask_file_system(survey, dialog, pool);
  dialog.ask("  Service address for its clients, such as 192.0.2.10/24",
             pool.service.empty() ? std::string(kNoneAnswer) : "", [&pool](const std::string& text) -> Taken<bool> {
               pool.addresses.clear();
               auto taken = is_none(text) ? std::expected<void, std::string>() : take_service_address(text, pool);
               if (taken) taken = check_service(pool);
               if (!taken) return std::unexpected(taken.error());
               return true;
             });
  ask_clients(dialog, pool);
  plan.pools.push_back(std::move(pool));
}

void plan_pools(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  for (const std::string& given : options.pools) {
    auto pool = take_pool(given, plan);
    if (!pool) return dialog.fail("--pool: " + pool.error());
    plan.pools.push_back(std::move(*pool));
  }
  if (options.pools.empty() && dialog.asks()) {
    dialog.say("\nEnter a disk's number or path, lvm=GROUP/VOLUME or zfs=POOL/DATASET. Nothing is formatted.");
    ask_pool(plan.node, survey, dialog, plan);
    if (!plan.pools.empty()) ask_pool(plan.partner, survey, dialog, plan);
  }
  if (plan.pools.empty())
    dialog.fail("at least one pool is required: --pool name=pool-a,home=" + plan.node +
                ",device=/dev/disk/by-id/...,directory=/srv/pool-a");
}

}  // namespace

void keep_common_hardware(PairSurvey& survey) {
  if (!survey.partner) return;
  const NodeSurvey& theirs = *survey.partner;
  std::erase_if(survey.own.disks, [&](const FoundDisk& disk) {
    return std::ranges::count(theirs.disks, disk.path, &FoundDisk::path) == 0;
  });
  std::erase_if(survey.own.fence_agents,
                [&](const std::string& name) { return std::ranges::count(theirs.fence_agents, name) == 0; });
  if (theirs.watchdog.empty()) survey.own.watchdog.clear();
  survey.own.watchdog_floor = std::max(survey.own.watchdog_floor, theirs.watchdog_floor);
}

std::expected<PairPlan, std::string> plan_names(const InitOptions& options, const std::string& host, Dialog& dialog) {
  const auto name = [](const std::string& text) { return take_name(text); };
  PairPlan plan;
  plan.key_file = options.folder + "/pair.key";
  plan.pair = dialog.flag_or_ask("--pair", options.pair, "Pair name", "pair", name).value_or("");
  plan.node = dialog.flag_or_ask("--node", options.node, "This node's name", host, name).value_or("");
  plan.partner = dialog
                     .flag_or_ask("--partner", options.partner, "Partner's name", "",
                                  [&](const std::string& text) -> Taken<std::string> {
                                    if (text == plan.node)
                                      return std::unexpected("found this node's name; allowed: the partner's name");
                                    return take_name(text);
                                  })
                     .value_or("");
  if (!dialog.failure().empty()) return std::unexpected(dialog.failure());
  return plan;
}

std::expected<void, std::string> plan_pair(const InitOptions& options, const PairSurvey& survey, Dialog& dialog,
                                           PairPlan& plan) {
  plan_links(options, survey, dialog, plan);
  plan_fences(options, survey, dialog, plan);
  if (dialog.asks() && (options.mailboxes.empty() || options.pools.empty()))
    list_disks(survey.own, survey.partner.has_value(), dialog);
  plan_mailboxes(options, survey.own, dialog, plan);
  plan_pools(options, survey.own, dialog, plan);
  if (survey.partner) plan.partner_watchdog = survey.partner->watchdog;
  if (!dialog.failure().empty()) return std::unexpected(dialog.failure());
  return {};
}

}  // namespace hapair::cli
