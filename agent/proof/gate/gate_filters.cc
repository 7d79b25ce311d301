#include "agent/proof/gate/gate_filters.h"

#include <bpf/libbpf.h>
#include <fmt/core.h>
#include <linux/pkt_sched.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netlink/route/qdisc.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <system_error>

#include "agent/types/address/interface_poll.h"
#include "agent/types/address/netlink.h"

namespace hapair::agent {
namespace {

using QdiscCache = std::unique_ptr<nl_cache, decltype(&nl_cache_free)>;

bpf_tc_hook egress_of(int interface) {
  bpf_tc_hook hook{};
  hook.sz = sizeof hook;
  hook.ifindex = interface;
  hook.attach_point = BPF_TC_EGRESS;
  return hook;
}

// It runs before every other filter, which could end the search.
bpf_tc_opts gate_filter() {
  constexpr std::uint32_t kHandle = 0x68617061;
  bpf_tc_opts filter{};
  filter.sz = sizeof filter;
  filter.handle = kHandle;
  filter.priority = 1;
  return filter;
}

int index_of(const Interface& interface) { return static_cast<int>(::if_nametoindex(interface.name.c_str())); }

std::optional<std::uint32_t> program_on(int interface) {
  const bpf_tc_hook hook = egress_of(interface);
  bpf_tc_opts filter = gate_filter();
  return bpf_tc_query(&hook, &filter) == 0 ? std::optional(filter.prog_id) : std::nullopt;
}

bool needs_gate(const Interface& interface) {
  const auto is_link_local = [](const AddressBytes& address) {
    return address.size() == sizeof(in6_addr) && address[0] == 0xfe && (address[1] & 0xc0U) == 0x80;
  };
  return interface.name != "lo" && !std::ranges::all_of(interface.in_order, is_link_local);
}

// A qdisc of the kind "ingress" accepts an egress filter too, and runs it on the packets that arrive.
bool has_other_qdisc(nl_cache* qdiscs, int interface) {
  const std::unique_ptr<rtnl_qdisc, decltype(&rtnl_qdisc_put)> qdisc(
      rtnl_qdisc_get_by_parent(qdiscs, interface, TC_H_CLSACT), rtnl_qdisc_put);
  return qdisc && std::string_view(rtnl_tc_get_kind(reinterpret_cast<rtnl_tc*>(qdisc.get()))) != "clsact";
}

std::string attach_to(const GateProgram& gate, int interface, nl_cache* qdiscs) {
  if (has_other_qdisc(qdiscs, interface)) return "it has a qdisc of the kind ingress; replace that by clsact";
  if (program_on(interface) == gate.id()) return {};
  bpf_tc_hook hook = egress_of(interface);
  bpf_tc_hook_create(&hook);  // it may exist already
  bpf_tc_opts filter = gate_filter();
  filter.prog_fd = gate.descriptor();
  filter.flags = BPF_TC_F_REPLACE;
  if (const int result = bpf_tc_attach(&hook, &filter); result != 0)
    return std::generic_category().message(-result) + "; is another egress filter at priority 1?";
  return program_on(interface) == gate.id() ? "" : "the kernel does not show the filter";
}

}  // namespace

std::optional<std::uint32_t> attached_gate() {
  libbpf_set_print(nullptr);
  for (const Interface& interface : read_interfaces().value_or(std::vector<Interface>())) {
    if (const auto program = program_on(index_of(interface))) return program;
  }
  return std::nullopt;
}

std::string attach_gate(const GateProgram& gate, const std::set<std::string>& named) {
  const auto interfaces = read_interfaces();
  const auto socket = open_route_socket();
  nl_cache* found = nullptr;
  if (!interfaces || !socket || rtnl_qdisc_alloc_cache(socket->get(), &found) < 0)
    return "cannot read the network interfaces";
  const QdiscCache qdiscs(found, nl_cache_free);
  std::string first_problem;
  for (const Interface& interface : *interfaces) {
    if (!needs_gate(interface) && !named.contains(interface.name)) continue;
    const std::string problem = attach_to(gate, index_of(interface), qdiscs.get());
    if (first_problem.empty() && !problem.empty() && index_of(interface) != 0)
      first_problem = fmt::format("cannot attach a filter to {}: {}", interface.name, problem);
  }
  return first_problem;
}

}  // namespace hapair::agent
