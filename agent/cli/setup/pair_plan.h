// What `hapair init` is told of a pair, and the two files that come of it. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hapair::cli {

// One way between the two nodes. Where an RDMA device is on it, or it is not the way to everybody else, it becomes a
// rail, else a network of beats; the first one is a rail whatever it is, if there is no other.
struct PlannedLink {
  std::string name;
  std::string address;  // of this node
  std::string partner_address;
  bool rdma = false;
  bool default_route = false;
  std::string early_boot{};    // this node's, as JSON; empty: none
  std::string starts_later{};  // why it has none; may be empty
  bool heartbeats_only = false;
};

struct PlannedFence {
  std::string agent;
  std::vector<std::pair<std::string, std::string>> options;
};

enum class PoolService : std::uint8_t { none, nfs, iscsi, nvme };

struct PlannedPool {
  std::string name;
  std::string home;
  std::string device;
  std::string directory;
  std::string file_system;
  std::string address;  // that clients use; empty: none
  std::string prefix_length;
  PoolService service = PoolService::none;
  std::string lvm;      // "GROUP/VOLUME", in place of a device
  std::string zfs;      // "POOL/DATASET" or "POOL", in place of a device
  std::string clients;  // NFS hosts or iSCSI initiators, separated by spaces
  std::string target;   // the IQN or NQN; empty: a generated one
  bool reserved = false;

  [[nodiscard]] bool is_block() const { return service == PoolService::iscsi || service == PoolService::nvme; }
};

struct PairPlan {
  std::string pair;
  std::string node;  // where it is planned
  std::string partner;
  std::string key_file;
  std::vector<PlannedLink> links;
  std::vector<std::string> mailboxes;
  std::optional<PlannedFence> against_partner;  // both or neither
  std::optional<PlannedFence> against_node;
  std::vector<PlannedPool> pools;
  // See protection_plan.h.
  std::string watchdog{};  // for leases; empty: there are none
  bool fences_by_disks = false;
  bool powers_on = false;
};

enum class Side : std::uint8_t { node, partner };
// The text of its hapair.json, with comments.
std::string configuration_of(const PairPlan& plan, Side side);

// What is given for one question or flag, read and checked: the error is "found ...; allowed: ...".
template <class T>
using Taken = std::expected<T, std::string>;
Taken<std::string> take_name(std::string_view text);
Taken<std::string> take_address(std::string_view text);
Taken<std::string> take_path(std::string_view text);    // absolute
Taken<PlannedFence> take_fence(std::string_view text);  // "fence_ipmilan ip=10.0.0.12 lanplus=1"
// "192.0.2.10/24", or without its length, into the pool.
std::expected<void, std::string> take_service_address(std::string_view text, PlannedPool& into);

}  // namespace hapair::cli
