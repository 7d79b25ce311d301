#include "agent/tools/cli/setup/pool_recipe.h"

#include <fmt/core.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "agent/config/block_targets.h"
#include "agent/config/drbd_config.h"
#include "agent/tools/cli/setup/plan_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// Parameter names with their JSON values.
using RecipeParameters = std::vector<std::pair<std::string_view, std::string>>;

// Empty values are left out.
std::string resource_text(std::string_view name, std::string_view type, const RecipeParameters& parameters,
                          const std::string& after = "") {
  std::string all;
  for (const auto& [key, value] : parameters) {
    if (!value.empty() && value != "\"\"") append_item(all, fmt::format("\"{}\": {}", key, value));
  }
  return fmt::format("        {{\"name\": \"{}\", \"type\": \"{}\",{}\n         \"parameters\": {{{}}}}}", name, type,
                     after.empty() ? "" : " \"after\": [" + in_json(after) + "],", all);
}

// Clients identify the exported disk by this UUID, so it must be the same on both nodes and differ between pairs.
std::string uuid_of(const PairPlan& plan, const PlannedPool& pool) {
  if (!pool.serial.empty()) return pool.serial;
  const std::string source = fmt::format("{} {} {} {} {}{}{}", plan.pair, pool.home, pool.name, pool.address(),
                                         pool.device, pool.lvm, pool.zfs);
  std::array<unsigned char, 16> bytes{};
  ::crypto_generichash(bytes.data(), bytes.size(), reinterpret_cast<const unsigned char*>(source.data()), source.size(),
                       nullptr, 0);
  std::string text;
  for (const unsigned char byte : bytes) text += fmt::format("{:02x}", byte);
  // Version 8 of RFC 9562.
  return fmt::format("{}-{}-8{}-a{}-{}", text.substr(0, 8), text.substr(8, 4), text.substr(13, 3), text.substr(17, 3),
                     text.substr(20));
}

std::string target_of(const PairPlan& plan, const PlannedPool& pool) {
  if (!pool.target.empty()) return pool.target;
  if (pool.service == PoolService::nvme) return "nqn.2014-08.org.nvmexpress:uuid:" + uuid_of(plan, pool);
  // The naming authority is the one that targetcli uses.
  std::string iqn =
      fmt::format("iqn.2003-01.org.linux-iscsi.{}:{}.{}", plan.pair, pool.name, uuid_of(plan, pool).substr(0, 8));
  for (char& c : iqn) c = c == '_' ? '-' : static_cast<char>(std::tolower(c));
  return iqn;
}

std::string device_of(const PlannedPool& pool) {
  return !pool.lvm.empty() ? "/dev/" + pool.lvm : !pool.zfs.empty() ? "/dev/zvol/" + pool.zfs : pool.device;
}

std::string directory_of(const PlannedPool& pool) { return pool.directory.empty() ? "/" + pool.zfs : pool.directory; }

// DRBD uses the first link. The text is the same on both nodes, whichever has planned it.
std::string drbd_resource(const PairPlan& plan, const PlannedPool& pool) {
  const bool exists = !pool.drbd.contains('/');
  const PlannedLink& link = plan.links.front();
  const auto [first, second] = std::minmax({plan.node + "=" + link.address, plan.partner + "=" + link.partner_address});
  return resource_text("drbd", agent::kDrbdType,
                       {{"resource", in_json(exists ? pool.drbd : pool.name)},
                        {"minor", drbd_minor_of(pool.device)},
                        {"disk", exists ? "" : in_json(pool.drbd)},
                        {"addresses", exists ? "" : in_json(first + " " + second)}});
}

std::vector<std::string> storage_resources(const PairPlan& plan, const PlannedPool& pool) {
  std::vector<std::string> resources;
  if (!pool.drbd.empty()) resources.push_back(drbd_resource(plan, pool));
  if (pool.reserved) resources.emplace_back(R"(        {"name": "disks", "type": "scsi:reservation"})");
  if (!pool.lvm.empty()) {
    resources.push_back(
        resource_text("lvm", "ocf:hapair:LVM-activate",
                      {{"vgname", in_json(container_of(pool.lvm))}, {"vg_access_mode", "\"system_id\""}}));
  }
  if (!pool.zfs.empty())
    resources.push_back(resource_text("zfs", "ocf:hapair:ZFS", {{"pool", in_json(container_of(pool.zfs))}}));
  if (!pool.is_block() && pool.zfs.empty()) {
    resources.push_back(resource_text("fs", "ocf:heartbeat:Filesystem",
                                      {{"device", in_json(device_of(pool))},
                                       {"directory", in_json(pool.directory)},
                                       {"fstype", in_json(pool.file_system.empty() ? "xfs" : pool.file_system)},
                                       // Samba does not flush a new, renamed or removed name.
                                       {"options", pool.service == PoolService::smb ? "\"dirsync\"" : ""},
                                       {"force_unmount", "\"safe\""}}));
  }
  return resources;
}

using Resources = std::vector<std::string>;

Resources operator+(Resources first, const Resources& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::string numbered(const char* name, std::size_t index) {
  return name + (index == 0 ? "" : std::to_string(index + 1));
}

std::string address_resource(const PlannedPool& pool, std::size_t index, const std::string& after,
                             const std::string& netns = "", bool creates_netns = false) {
  const PlannedAddress& address = pool.addresses[index];
  return resource_text(numbered("ip", index), "address",
                       {{"ip", in_json(address.ip)},
                        {"cidr_netmask", address.prefix_length},
                        {"gateway", in_json(address.gateway)},
                        {"netns", in_json(netns)},
                        {"create_netns", creates_netns ? "true" : ""}},
                       index == 0 ? "" : after);
}

// With `after`, the addresses do not depend on each other, so that one can fail alone.
Resources address_resources(const PlannedPool& pool, const std::string& after = "", const std::string& netns = "",
                            bool creates_netns = false) {
  Resources resources;
  for (std::size_t i = 0; i < pool.addresses.size(); ++i)
    resources.push_back(address_resource(pool, i, after, netns, creates_netns));
  return resources;
}

std::string list_text(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) append_item(text, "\n           " + in_json(item), ",");
  return items.empty() ? "" : "[" + text + "]";
}

// With neither clients nor exports, the directory is exported to the subnets of the addresses.
Resources nfs_resources(const PlannedPool& pool) {
  const std::string netns = "nfs-" + pool.name;
  std::string clients = pool.clients;
  for (const PlannedAddress& address : pool.addresses) {
    if (pool.clients.empty() && pool.exports.empty())
      append_item(clients, subnet_of(address.ip, std::stoi(address.prefix_length)), " ");
  }
  const bool has_datasets = !pool.zfs.empty() && !clients.empty();
  return Resources{resource_text("nfs", "ocf:hapair:nfs-server",
                                 {{"directory", in_json(directory_of(pool))},
                                  {"clients", in_json(clients)},
                                  {"options", has_datasets ? "\"rw,sync,no_subtree_check,fsid=1,crossmnt\"" : ""},
                                  {"ip", in_json(pool.address())},
                                  {"netns", in_json(netns)},
                                  {"exports", list_text(pool.exports)}})} +
         address_resources(pool, "nfs", netns);
}

std::vector<std::string> shares_of(const PlannedPool& pool) {
  return pool.exports.empty() ? std::vector{pool.name} : pool.exports;
}

// A domain member needs its address first, to reach a domain controller before clients log in.
Resources smb_resources(const PlannedPool& pool) {
  constexpr std::size_t kLongestServerName = 15;
  const std::string netns = "smb-" + pool.name;
  std::string name = pool.name.substr(0, kLongestServerName);
  std::ranges::replace_if(name, [](char c) { return c == '_' || c == '.'; }, '-');
  const Resources server{resource_text("smb", "ocf:hapair:smb-server",
                                       {{"directory", in_json(directory_of(pool))},
                                        {"name", in_json(name)},
                                        {"netns", in_json(netns)},
                                        {"clients", in_json(pool.clients)},
                                        {"realm", in_json(pool.realm)},
                                        {"workgroup", in_json(pool.workgroup)},
                                        {"shares", list_text(shares_of(pool))}})};
  return pool.realm.empty() ? server + address_resources(pool, "smb", netns)
                            : address_resources(pool, "", netns, true) + server;
}

// The first disk has the identity that Debian's agents would give it. The others derive theirs from their numbers.
std::string disk_list(const PlannedPool& pool, std::size_t number, const std::string& identity) {
  std::vector<std::string> lines{fmt::format("{} {} {}", number, device_of(pool), identity)};
  for (const std::string& device : pool.more_disks) lines.push_back(fmt::format("{} {}", ++number, device));
  return list_text(lines);
}

// The addresses come last: an initiator that logs in before a LUN exists fails its I/O.
Resources iscsi_resources(const PairPlan& plan, const PlannedPool& pool) {
  std::string portals;
  for (const PlannedAddress& address : pool.addresses) append_item(portals, address.ip, " ");
  const std::string identity = fmt::format("serial={} model={}.lun", uuid_of(plan, pool), pool.name);
  return Resources{resource_text("target", "ocf:hapair:iscsi-target",
                                 {{"iqn", in_json(target_of(plan, pool))},
                                  {"portals", in_json(portals)},
                                  {"initiators", in_json(pool.clients)},
                                  {"chap_file", in_json(pool.chap_file)},
                                  {"luns", disk_list(pool, 0, identity)}})} +
         address_resources(pool, "target");
}

// Each port follows its address, because the kernel can listen only on an address that is already configured.
Resources nvme_resources(const PairPlan& plan, const PlannedPool& pool) {
  const std::string nqn = in_json(target_of(plan, pool));
  std::string serial = uuid_of(plan, pool);
  std::erase(serial, '-');
  Resources resources{resource_text("subsystem", "ocf:hapair:nvme-target",
                                    {{"nqn", nqn},
                                     {"serial", in_json(serial.substr(0, 16))},
                                     {"hosts", in_json(pool.clients)},
                                     {"namespaces", disk_list(pool, 1, "uuid=" + uuid_of(plan, pool))}})};
  for (std::size_t i = 0; i < pool.addresses.size(); ++i) {
    resources.push_back(address_resource(pool, i, "subsystem"));
    resources.push_back(
        resource_text(numbered("port", i), "ocf:hapair:nvme-port",
                      {{"nqn", nqn}, {"ip", in_json(pool.addresses[i].ip)}, {"transport", in_json(pool.transport)}}));
  }
  return resources;
}

std::vector<std::string> service_resources(const PairPlan& plan, const PlannedPool& pool) {
  switch (pool.service) {
    case PoolService::nfs:
      return nfs_resources(pool);
    case PoolService::smb:
      return smb_resources(pool);
    case PoolService::iscsi:
      return iscsi_resources(plan, pool);
    case PoolService::nvme:
      return nvme_resources(plan, pool);
    case PoolService::none:
      break;
  }
  return address_resources(pool);
}

}  // namespace

std::string pool_text(const PairPlan& plan, const PlannedPool& pool) {
  std::vector<std::string> resources = storage_resources(plan, pool);
  std::ranges::move(service_resources(plan, pool), std::back_inserter(resources));
  return fmt::format("    {{\n      \"name\": {},\n      \"home\": {},\n      \"resources\": [\n{}\n      ]\n    }}",
                     in_json(pool.name), in_json(pool.home), comma_lines(resources));
}

std::string drbd_minor_of(const std::string& device) {
  constexpr std::string_view kPrefix = "/dev/drbd";
  const bool numbered =
      device.starts_with(kPrefix) && device.find_first_not_of("0123456789", kPrefix.size()) == device.npos;
  return numbered ? device.substr(kPrefix.size()) : "";
}

void keep_identity(const agent::PoolConfig& old, PlannedPool& pool) {
  const bool iscsi = pool.service == PoolService::iscsi;
  if (!pool.is_block()) return;
  for (const agent::ResourceConfig& resource : old.resources) {
    const std::string name = resource.parameter(iscsi ? "iqn" : "nqn");
    std::string serial = resource.parameter(iscsi ? "scsi_sn" : "uuid");
    if (const auto target = agent::target_of(resource); target && !name.empty() && !target->disks.empty())
      serial = target->disks.front().identity;
    if (pool.target.empty()) pool.target = name;
    if (pool.serial.empty()) pool.serial = serial;
  }
}

}  // namespace hapair::cli
