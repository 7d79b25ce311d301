#include "agent/tools/cli/setup/protection_plan.h"

#include <fmt/core.h>
#include <netdb.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/config/fence_programs.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/wire/beat_datagram.h"

namespace hapair::cli {
namespace {

using Choices = std::vector<std::string>;

std::string probe_reservations(const std::string& storage) {
  const std::string program = agent::AgentPlaces::from_environment().reserve_program;
  if (program.empty()) return "hapair-reserve is not installed";
  const auto ran = agent::run_attached({program, "probe", "--", storage}, std::chrono::seconds(90));
  if (ran.end == agent::ProcessResult::End::timed_out) return "a disk does not answer";
  if (ran.succeeded()) return {};
  return ran.err.empty() ? agent::objection_of(ran, "hapair-reserve")
                         : agent::printable_line(ran.err.substr(0, ran.err.find('\n')));
}

std::vector<std::string> resolve_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(first, ::freeaddrinfo);
  std::vector<std::string> addresses;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      addresses.emplace_back(text.data());
  }
  return addresses;
}

bool is_on(const FoundInterface& interface, const std::string& address) {
  return interface.address.contains(':') == address.contains(':') &&
         subnet_of(interface.address, interface.prefix_length) == subnet_of(address, interface.prefix_length);
}

std::optional<agent::StatusMeaning> fence_proof(const PairPlan& plan) {
  if (!plan.against_partner || !plan.against_node) return std::nullopt;
  const auto proof = [](const PlannedFence& fence) {
    return agent::proof_of_agent(fence.agent.substr(fence.agent.rfind('/') + 1));
  };
  return std::max(proof(*plan.against_partner), proof(*plan.against_node));  // the weaker proof
}

bool fits_gate(const PlannedPool& pool) { return !pool.drbd.empty() && pool.option("transport") != "rdma"; }

// Chooses between fencing by disk reservations and leases, which cannot be combined. Prefers leases if there is no
// power switch, because only their watchdog can then stop a node whose hapaird hangs.
void plan_proof(const NodeSurvey& survey, bool leases_wanted, PairPlan& plan, Choices& choices) {
  const std::optional<agent::StatusMeaning> proof = fence_proof(plan);
  const bool reserved = std::ranges::all_of(plan.pools, &PlannedPool::reserved);
  const bool leases_possible = leases_wanted && !plan.mailboxes.empty() && (!proof || agent::ends_node(*proof));
  if (leases_possible && !survey.watchdog.empty() && !(proof && reserved)) {
    plan.leases = true;
    plan.watchdog = survey.watchdog;
    plan.watchdog_floor = survey.watchdog_floor;
  } else if (reserved) {
    plan.fences_by_disks = true;
    choices.emplace_back(proof ? "The disks fence a node whose power switch does not answer."
                               : "The disks fence a silent node.");
  } else if (leases_possible && std::ranges::all_of(plan.pools, fits_gate)) {
    plan.leases = true;
    choices.emplace_back("Pools run under leases on the mailbox disk. On DRBD, that needs no watchdog.");
  } else if (leases_possible && !proof) {
    plan.leases = true;
    plan.watchdog = "/dev/watchdog0";  // the only possible proof; hapair check warns that the device is missing
  } else if (leases_possible) {
    choices.emplace_back("There are no leases, because a node has no hardware watchdog.");
  }
  const bool mixed = !reserved && std::ranges::any_of(plan.pools, &PlannedPool::reserved);
  if (mixed && !plan.leases && proof && agent::ends_node(*proof)) {
    plan.fences_by_disks = true;
    choices.emplace_back("If the power switch does not answer, the reserved pools fail over by their disks.");
  }
  if (!plan.watchdog.empty())
    choices.push_back(fmt::format("Pools run under leases on the mailbox disk. Both nodes need {}.", plan.watchdog));
  if (plan.leases && plan.replicates()) choices.emplace_back("The mailbox disk is the witness of the pools on DRBD.");
}

void plan_client_heartbeats(const NodeSurvey& survey, const ProtectionProbes& probes, PairPlan& plan,
                            Choices& choices) {
  for (const FoundInterface& interface : survey.interfaces) {
    const auto served_here = [&](const PlannedPool& pool) {
      return std::ranges::any_of(pool.addresses, [&](const PlannedAddress& each) { return is_on(interface, each.ip); });
    };
    const auto uses_it = [&](const PlannedLink& link) { return is_on(interface, link.address); };
    if (std::ranges::none_of(plan.pools, served_here) || std::ranges::any_of(plan.links, uses_it)) continue;
    if (plan.links.size() + plan.mailboxes.size() >= ccm::kMaxNetworks) return;
    const std::vector<std::string> addresses = probes.addresses_of(plan.partner);
    const auto partner = std::ranges::find_if(addresses, [&](const std::string& address) {
      return is_on(interface, address) && address != interface.address &&
             std::ranges::none_of(plan.pools, [&address](const PlannedPool& pool) {
               return std::ranges::count(pool.addresses, address, &PlannedAddress::ip) > 0;
             });
    });
    if (partner == addresses.end()) {
      choices.push_back(
          fmt::format("The client network carries no heartbeats, because the address of {} there is "
                      "unknown. To add them: --link {}=ADDRESS",
                      plan.partner, interface.address));
      continue;
    }
    plan.links.push_back(
        {.name = interface.name, .address = interface.address, .partner_address = *partner, .heartbeats_only = true});
    choices.push_back(fmt::format("Heartbeats also go over the client network, to {}.", *partner));
  }
}

}  // namespace

void plan_reservations(const ProtectionProbes& probes, PairPlan& plan, Choices& choices) {
  for (PlannedPool& pool : plan.pools) {
    if (!pool.drbd.empty()) continue;
    const std::string why_not = probes.reservations(
        pool.lvm.empty() && pool.zfs.empty() ? "device:" + pool.device : pool.storage().storage_item());
    pool.reserved = why_not.empty();
    choices.push_back(pool.reserved ? fmt::format("The disks of {} are reserved for its owner.", pool.name)
                                    : fmt::format("The disks of {} are not reserved: {}.", pool.name, why_not));
  }
}

ProtectionProbes system_probes() { return {probe_reservations, resolve_host}; }

std::vector<std::string> plan_protection(const NodeSurvey& survey, const ProtectionProbes& probes,
                                         const std::vector<std::string>& declined, PairPlan& plan) {
  const auto wanted = [&declined](std::string_view what) { return std::ranges::count(declined, what) == 0; };
  Choices choices;
  if (wanted("reservations")) plan_reservations(probes, plan, choices);
  plan_proof(survey, wanted("leases"), plan, choices);
  if (wanted("client-heartbeats")) plan_client_heartbeats(survey, probes, plan, choices);
  const std::optional<agent::StatusMeaning> proof = fence_proof(plan);
  plan.powers_on =
      wanted("power-on") && (proof == agent::StatusMeaning::power || proof == agent::StatusMeaning::machine);
  if (plan.powers_on) choices.emplace_back("A node that hapair switches off is switched on again.");
  plan.accepts_suspend_risk = !wanted("suspend-safety") && proof == agent::StatusMeaning::machine;
  return choices;
}

}  // namespace hapair::cli
