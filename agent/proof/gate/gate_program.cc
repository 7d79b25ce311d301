#include "agent/proof/gate/gate_program.h"

#include <bpf/bpf.h>
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <set>

#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

// An IPv6 address, or an IPv4 address that is mapped to one. Its value is CLOCK_BOOTTIME in nanoseconds. An earlier
// hapaird's map is reused, so this layout must not change under the same filter handle.
using GateKey = std::array<std::uint8_t, sizeof(in6_addr)>;
using Code = std::vector<bpf_insn>;

constexpr std::uint32_t kMostAddresses = 1024;
constexpr std::int16_t kKeyOnStack = -static_cast<std::int16_t>(sizeof(GateKey));
constexpr std::uint8_t kPacket = BPF_REG_6;
constexpr std::uint8_t kDeadline = BPF_REG_7;

GateKey key_of(const AddressBytes& address) {
  GateKey key{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  std::ranges::copy_backward(address, key.end());
  return key;
}

bpf_insn instruction(unsigned code, std::uint8_t target, std::uint8_t source, int offset, std::int32_t value) {
  constexpr unsigned kRegisterBits = 0xf;
  bpf_insn made{};
  made.code = static_cast<std::uint8_t>(code);
  made.dst_reg = target & kRegisterBits;
  made.src_reg = source & kRegisterBits;
  made.off = static_cast<std::int16_t>(offset);
  made.imm = value;
  return made;
}

Code operator+(Code first, const Code& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Code assign(std::uint8_t target, std::int32_t value) { return {instruction(BPF_ALU64 | BPF_MOV, target, 0, 0, value)}; }
Code copy(std::uint8_t target, std::uint8_t source) {
  return {instruction(BPF_ALU64 | BPF_MOV | BPF_X, target, source, 0, 0)};
}
Code point_to_stack(std::uint8_t target, int offset) {
  return copy(target, BPF_REG_10) + Code{instruction(BPF_ALU64, target, 0, 0, offset)};  // the operation 0 is BPF_ADD
}
Code fetch(unsigned size, std::uint8_t target, std::uint8_t pointer, int offset) {
  return {instruction(BPF_LDX | BPF_MEM | size, target, pointer, offset, 0)};
}
Code store(unsigned size, int offset, std::int32_t value) {
  return {instruction(BPF_ST | BPF_MEM | size, BPF_REG_10, 0, offset, value)};
}
Code call(bpf_func_id helper) { return {instruction(BPF_JMP | BPF_CALL, 0, 0, 0, static_cast<std::int32_t>(helper))}; }
Code end_with(std::int32_t verdict) {
  return assign(BPF_REG_0, verdict) + Code{instruction(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)};
}
// Skips `body` if register 0 compares like that.
Code unless(unsigned comparison, std::uint8_t source, std::int32_t value, const Code& body) {
  return Code{instruction(BPF_JMP | comparison, BPF_REG_0, source, static_cast<int>(body.size()), value)} + body;
}

// Copies bytes of the network header to the end of the key.
Code read_header(int offset, int bytes) {
  return copy(BPF_REG_1, kPacket) + assign(BPF_REG_2, offset) + point_to_stack(BPF_REG_3, -bytes) +
         assign(BPF_REG_4, bytes) + assign(BPF_REG_5, BPF_HDR_START_NET) + call(BPF_FUNC_skb_load_bytes_relative);
}

Code if_byte_is(int offset, std::int32_t value, const Code& body) {
  return read_header(offset, 1) + fetch(BPF_B, BPF_REG_0, BPF_REG_10, -1) + unless(BPF_JNE, 0, value, body);
}

Code if_protocol_is(std::uint16_t protocol, const Code& body) {
  return fetch(BPF_W, BPF_REG_0, kPacket, offsetof(__sk_buff, protocol)) + unless(BPF_JNE, 0, htons(protocol), body);
}

Code drop_if_late(int deadlines, int address_offset, int address_bytes) {
  const Code map{instruction(BPF_DW, BPF_REG_1, BPF_PSEUDO_MAP_FD, 0, deadlines), {}};  // BPF_LD and BPF_IMM are 0
  const Code key = store(BPF_DW, kKeyOnStack, 0) +
                   store(BPF_W, kKeyOnStack / 2, static_cast<std::int32_t>(htonl(0xffff))) +
                   read_header(address_offset, address_bytes);
  const Code compare = fetch(BPF_DW, kDeadline, BPF_REG_0, 0) + call(BPF_FUNC_ktime_get_boot_ns) +
                       unless(BPF_JLT | BPF_X, kDeadline, 0, end_with(TC_ACT_SHOT));
  return key + map + point_to_stack(BPF_REG_2, kKeyOnStack) + call(BPF_FUNC_map_lookup_elem) +
         unless(BPF_JEQ, 0, 0, compare);
}

// A packet that passes goes on to the interface's other filters.
Code gate_code(int deadlines) {
  constexpr int kIpv4Source = 12;
  constexpr int kArpSender = 14;
  constexpr int kIpv6NextHeader = 6;
  constexpr int kIpv6Source = 8;
  constexpr int kIcmpType = 40;
  constexpr int kAdvertisedAddress = 48;
  const Code advertisement = if_byte_is(
      kIpv6NextHeader, IPPROTO_ICMPV6,
      if_byte_is(kIcmpType, ND_NEIGHBOR_ADVERT, drop_if_late(deadlines, kAdvertisedAddress, sizeof(in6_addr))));
  return copy(kPacket, BPF_REG_1) + if_protocol_is(ETH_P_IP, drop_if_late(deadlines, kIpv4Source, sizeof(in_addr))) +
         if_protocol_is(ETH_P_ARP, drop_if_late(deadlines, kArpSender, sizeof(in_addr))) +
         if_protocol_is(ETH_P_IPV6, drop_if_late(deadlines, kIpv6Source, sizeof(in6_addr)) + advertisement) +
         end_with(TC_ACT_UNSPEC);
}

// Zero if the kernel does not say.
std::uint32_t id_of(int program, std::uint32_t& first_map) {
  bpf_prog_info info{};
  info.nr_map_ids = 1;
  info.map_ids = reinterpret_cast<std::uintptr_t>(&first_map);
  std::uint32_t bytes = sizeof info;
  return bpf_obj_get_info_by_fd(program, &info, &bytes) == 0 ? info.id : 0;
}

Fd open_deadlines(std::optional<std::uint32_t> earlier) {
  if (!earlier) {
    return Fd(bpf_map_create(BPF_MAP_TYPE_HASH, "hapair_gate", sizeof(GateKey), sizeof(std::int64_t), kMostAddresses,
                             nullptr));
  }
  const Fd program(bpf_prog_get_fd_by_id(*earlier));
  std::uint32_t map = 0;
  return id_of(program.get(), map) == 0 ? Fd() : Fd(bpf_map_get_fd_by_id(map));
}

}  // namespace

std::expected<GateProgram, std::string> GateProgram::load(std::optional<std::uint32_t> earlier, const Clock& clock) {
  GateProgram gate;
  gate.deadlines_ = open_deadlines(earlier);
  if (!gate.deadlines_.valid()) return std::unexpected(errno_text("cannot open a BPF map"));
  const Code code = gate_code(gate.deadlines_.get());
  gate.program_ = Fd(bpf_prog_load(BPF_PROG_TYPE_SCHED_CLS, "hapair_gate", "", code.data(), code.size(), nullptr));
  std::uint32_t map = 0;
  if (gate.program_.valid()) gate.id_ = id_of(gate.program_.get(), map);
  if (gate.id_ == 0) return std::unexpected(errno_text("cannot load a BPF program"));
  if (!gate.passes_trial(clock)) return std::unexpected("the kernel's filter does not follow this process's clock");
  return gate;
}

// The clocks differ in a time namespace.
bool GateProgram::passes_trial(const Clock& clock) const {
  const AddressBytes reserved{240, 0, 0, 1};
  const GateKey key = key_of(reserved);
  std::vector<std::uint8_t> frame(ETH_ZLEN);
  frame[offsetof(ethhdr, h_proto)] = ETH_P_IP >> 8;
  std::ranges::copy(reserved, frame.begin() + ETH_HLEN + 12);
  const auto drops_from = [&](Instant deadline) {
    const std::int64_t value = ns_of(deadline);
    return bpf_map_update_elem(deadlines_.get(), &key, &value, BPF_ANY) == 0 && drops(frame);
  };
  const bool passed = drops_from(clock.now()) && !drops_from(clock.now() + std::chrono::minutes(1));
  bpf_map_delete_elem(deadlines_.get(), &key);
  return passed;
}

bool GateProgram::drops(const std::vector<std::uint8_t>& frame) const {
  bpf_test_run_opts run{};
  run.sz = sizeof run;
  run.data_in = frame.data();
  run.data_size_in = static_cast<std::uint32_t>(frame.size());
  return bpf_prog_test_run_opts(program_.get(), &run) == 0 && run.retval == TC_ACT_SHOT;
}

void GateProgram::close_at(const std::vector<AddressBytes>& addresses, std::optional<Instant> until) const {
  std::set<GateKey> closed;
  const std::int64_t deadline = until ? ns_of(*until) : 0;
  for (const AddressBytes& address : addresses) {
    const GateKey& key = *closed.insert(key_of(address)).first;
    const int result = bpf_map_update_elem(deadlines_.get(), &key, &deadline, until ? BPF_ANY : BPF_NOEXIST);
    HAPAIR_CHECK(result == 0 || result == -EEXIST, "the gate's map has room for every address");
  }
  std::vector<GateKey> opened;
  for (std::optional<GateKey> last;;) {
    GateKey next{};
    if (bpf_map_get_next_key(deadlines_.get(), last ? last->data() : nullptr, &next) != 0) break;
    if (!closed.contains(next)) opened.push_back(next);
    last = next;
  }
  for (const GateKey& key : opened) bpf_map_delete_elem(deadlines_.get(), &key);
}

}  // namespace hapair::agent
