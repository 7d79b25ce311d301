#include "agent/tools/cli/setup/pair_plan.h"

#include <fmt/core.h>
#include <netinet/in.h>

#include <algorithm>
#include <tuple>

#include "agent/base/os/printable.h"
#include "agent/base/os/text.h"
#include "agent/config/lease_times.h"
#include "agent/rules/fence_option_rules.h"
#include "agent/tools/cli/setup/option_list.h"
#include "agent/tools/cli/setup/pool_plan.h"
#include "agent/types/setup/plan_text.h"
#include "agent/types/type_name.h"
#include "ccm/base/ids.h"
#include "ccm/base/join.h"
#include "ccm/config/pair_config.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/observation.h"

namespace hapair::cli {
namespace {

bool is_rail(const PairPlan& plan, const PlannedLink& link) {
  // If the replication link fails, the owner needs another rail to ask its partner to outdate its copy.
  if (plan.replicates()) return &link - plan.links.data() < static_cast<std::ptrdiff_t>(ccm::kMaxRails);
  const bool any_rdma = std::ranges::any_of(plan.links, &PlannedLink::rdma);
  const auto fit = [any_rdma](const PlannedLink& each) {
    return !each.heartbeats_only && (any_rdma ? each.rdma : !each.default_route);
  };
  if (std::ranges::none_of(plan.links, fit)) return &link == &plan.links.front();
  return fit(link);
}

// Without a survey of the partner, its file gets only a hint.
std::string early_boot_text(const PlannedLink& link, Side side) {
  if (side == Side::partner && !link.partner_early_boot) {
    return link.early_boot.json.empty()
               ? ""
               : "\n       // To start it in the initramfs, add the early_boot that hapair rails test prints\n      ";
  }
  const PlannedEarlyBoot early =
      side == Side::node ? link.early_boot : link.partner_early_boot.value_or(PlannedEarlyBoot{});
  if (!early.json.empty()) return ",\n       \"early_boot\": " + early.json;
  if (early.why_not.empty()) return "";
  return "\n       // It starts with the system's network, not in the initramfs, because " +
         agent::printable_line(early.why_not) + "\n      ";
}

// A zone names an interface of the node whose file has the address.
std::string in_zone_of(const std::string& address, const std::string& own, const std::string& other) {
  const std::string& zoned = own.contains('%') ? own : other;
  return ccm::without_zone(address) + zoned.substr(std::min(zoned.find('%'), zoned.size()));
}

std::string links_text(const PairPlan& plan, Side side, bool rails) {
  std::vector<std::string> lines;
  // Each rail also carries UDP heartbeats, unless the other links and the mailbox disks use up kMaxNetworks.
  const auto others = std::ranges::count_if(plan.links, [&](const PlannedLink& link) { return !is_rail(plan, link); });
  auto room = static_cast<std::ptrdiff_t>(ccm::kMaxNetworks) - others - std::ssize(plan.mailboxes);
  for (const PlannedLink& link : plan.links) {
    if (rails ? !is_rail(plan, link) : is_rail(plan, link) && room-- <= 0) continue;
    const auto& [own, other] = side == Side::node ? std::tie(link.address, link.partner_address)
                                                  : std::tie(link.partner_address, link.address);
    const std::string fabric = rails ? fmt::format("\"fabric\": \"{}\", ", link.rdma ? "verbs" : "iwarp") : "";
    lines.push_back(fmt::format("      {{\"name\": {}, {}\"address\": {}, \"partner_address\": {}{}}}",
                                in_json(link.name), fabric, in_json(in_zone_of(own, own, other)),
                                in_json(in_zone_of(other, own, other)), rails ? early_boot_text(link, side) : ""));
  }
  return comma_lines(lines);
}

std::string ccm_text(const PairPlan& plan, Side side) {
  std::vector<std::string> parts{
      "    // RDMA links to the partner, in the same order on both nodes\n    \"rails\": [\n" +
      links_text(plan, side, true) + "\n    ]"};
  if (const std::string networks = links_text(plan, side, false); !networks.empty()) {
    parts.push_back(
        "    // UDP heartbeats: they show that the partner is alive while a rail is late or cut\n    \"networks\": "
        "[\n" +
        networks + "\n    ]");
  }
  std::vector<std::string> disks;
  disks.reserve(plan.mailboxes.size());
  for (std::size_t i = 0; i < plan.mailboxes.size(); ++i) {
    disks.push_back(fmt::format("      {{\"name\": \"mailbox{}\", \"device\": {}}}",
                                plan.mailboxes.size() == 1 ? "" : "-" + std::to_string(i + 1),
                                in_json(plan.mailboxes[i])));
  }
  if (!disks.empty()) {
    parts.push_back(
        "    // Shared disks for heartbeats and leases. hapair apply initializes a blank one.\n    \"mailbox_disks\": "
        "[\n" +
        comma_lines(disks) + "\n    ]");
  }
  if (!plan.watchdog.empty()) {
    parts.push_back(
        "    // Resets this node if it cannot stop its pools in time. The partner relies on this.\n"
        "    \"watchdog\": {\"device\": " +
        in_json(side == Side::partner && !plan.partner_watchdog.empty() ? plan.partner_watchdog : plan.watchdog) +
        fmt::format(", \"timeout_ms\": {:.0f}}}", ms_of(agent::short_lease_times(plan.watchdog_floor).watchdog)));
  }
  return "  \"ccm\": {\n" + comma_lines(parts) + "\n  }";
}

std::string fence_text(const PlannedFence& fence, bool powers_on) {
  return fmt::format(R"(      {{"name": "power", "{}": {}, {}"options": {}}})",
                     fence.agent == "ipmi" ? "type" : "agent", in_json(fence.agent),
                     powers_on ? R"("action": "cycle", )" : R"("action": "off", )", options_json(fence));
}

std::string fencing_text(const PairPlan& plan, const std::optional<PlannedFence>& fence) {
  std::vector<std::string> devices;
  if (fence) devices.push_back(fence_text(*fence, plan.powers_on));
  if (plan.fences_by_disks) devices.emplace_back(R"(      {"name": "disks", "type": "scsi"})");
  return "  // Devices that stop the partner, in the order in which they are tried\n  \"fencing\": {\n    \"devices\": "
         "[\n" +
         comma_lines(devices) + "\n    ]" + (plan.accepts_suspend_risk ? ",\n    \"accept_suspend_risk\": true" : "") +
         "\n  }";
}

}  // namespace

std::string options_json(const PlannedFence& fence) {
  std::string all;
  for (const auto& [name, value] : fence.options) append_item(all, in_json(name) + ": " + in_json(value));
  return "{" + all + "}";
}

std::string configuration_of(const PairPlan& plan, Side side) {
  const bool here = side == Side::node;
  const auto& fence = here ? plan.against_partner : plan.against_node;
  const bool leases = plan.leases;
  const bool fences = fence || plan.fences_by_disks;
  std::vector<std::string> parts{
      "  \"$schema\": \"file:///usr/share/hapair/hapair.schema.json\"",
      "  \"pair\": " + in_json(plan.pair),
      "  \"node\": " + in_json(here ? plan.node : plan.partner),
      "  \"partner\": " + in_json(here ? plan.partner : plan.node),
      "  \"key_file\": " + in_json(plan.key_file),
      ccm_text(plan, side),
  };
  if (leases) {
    parts.emplace_back(
        "  // A silent partner that cannot be fenced is taken over when its lease on the mailbox disk expires\n"
        "  \"arbiter\": \"mailbox\"");
    parts.push_back(
        fmt::format("  // A node that has lost its lease is reset if its pools take longer to stop\n"
                    "  \"lease\": {{\"stop_ms\": {:.0f}}}",
                    ms_of(agent::short_lease_times(plan.watchdog_floor).stop)));
  }
  if (fences) parts.push_back(fencing_text(plan, fence));
  if (!fences && !leases) {
    parts.emplace_back(
        "  // Nothing can prove that a silent partner has stopped, so a takeover needs hapair confirm-down.\n"
        "  // Add a fence device, or a mailbox disk and a watchdog, then remove this setting.\n"
        "  \"takeover\": {\"automatic\": false}");
  }
  std::vector<std::string> pools;
  pools.reserve(plan.pools.size());
  for (const PlannedPool& pool : plan.pools) pools.push_back(pool_text(plan, pool));
  parts.push_back("  // The same on both nodes, in the same order\n  \"pools\": [\n" + comma_lines(pools) + "\n  ]");
  return "// Created by hapair init. share/doc/hapair/hapair.example.json shows more keys and their defaults.\n"
         "// After a change, run hapair apply.\n"
         "{\n" +
         comma_lines(parts) + "\n}\n";
}

Taken<std::string> take_name(std::string_view text) {
  if (!NodeName::parse(text))
    return std::unexpected(
        not_allowed(text, "1 to 31 letters, digits, '-', '_' or '.', beginning with a letter or digit"));
  return std::string(text);
}

Taken<std::string> take_address(std::string_view text) {
  std::string address(text);
  if (ccm::family_of(address) == AF_UNSPEC) return std::unexpected(not_allowed(text, "a numeric IPv4 or IPv6 address"));
  return address;
}

Taken<PlannedFence> take_fence(std::string_view text) {
  text = trimmed(text);
  if (text.empty())
    return std::unexpected(not_allowed("", "an agent and its options: fence_ipmilan ip=10.0.0.12 lanplus=1"));
  PlannedFence fence{std::string(text.substr(0, text.find_first_of(" \t,"))), {}};
  if (fence.agent.contains('='))
    return std::unexpected("found an option first; allowed: \"ipmi\" or a fence agent, then its options");
  const bool ipmi = fence.agent == "ipmi";
  const std::string program = ipmi                           ? "/usr/bin/ipmitool"
                              : fence.agent.starts_with('/') ? fence.agent
                                                             : "/usr/sbin/" + fence.agent;
  if (const std::string why = agent::why_not_runnable(program); !why.empty()) {
    return std::unexpected(
        fmt::format("found \"{}\", and {} {}; allowed: a fence agent that is installed (Debian: "
                    "package {})",
                    fence.agent, program, why, ipmi ? "ipmitool" : "fence-agents"));
  }
  auto options = split_fence_options(text.substr(fence.agent.size()));
  if (!options) return std::unexpected(options.error() + "; see " + fence.agent + " --help");
  fence.options = std::move(*options);
  if (const std::string problem = agent::system_choice_problem(program, fence.options); !problem.empty())
    return std::unexpected(problem);
  return fence;
}

std::expected<void, std::string> take_service_address(std::string_view text, PlannedPool& into) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  const auto address = take_address(text.substr(0, slash));
  const std::string length(text.substr(std::min(slash + 1, text.size())));
  const bool digits = length.find_first_not_of("0123456789") == std::string::npos && length.size() <= 3;
  const int most = address && ccm::family_of(*address) == AF_INET6 ? 128 : 32;
  const bool fits =
      slash == text.size() || (digits && !length.empty() && std::stoi(length) >= 1 && std::stoi(length) <= most);
  if (!address || !fits || address->contains('%'))
    return std::unexpected(not_allowed(text, "an address with its prefix, such as 192.0.2.10/24"));
  if (std::ranges::count(into.addresses, *address, &PlannedAddress::ip) > 0)
    return std::unexpected(*address + " is given twice");
  into.addresses.push_back({*address, slash == text.size() ? "" : std::to_string(std::stoi(length))});
  return {};
}

}  // namespace hapair::cli
