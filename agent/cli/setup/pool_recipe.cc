#include "agent/cli/setup/pool_recipe.h"

#include <fmt/core.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "agent/cli/setup/plan_text.h"
#include "agent/files/nfs_exports.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// Parameter names with their JSON values.
using RecipeParameters = std::vector<std::pair<std::string_view, std::string>>;

// Empty values are left out.
std::string resource_text(std::string_view name, std::string_view type, const RecipeParameters& parameters) {
  std::string all;
  for (const auto& [key, value] : parameters) {
    if (!value.empty() && value != "\"\"") append_item(all, fmt::format("\"{}\": {}", key, value));
  }
  return fmt::format("        {{\"name\": \"{}\", \"type\": \"{}\",\n         \"parameters\": {{{}}}}}", name, type,
                     all);
}

// Clients identify the exported disk by this UUID, so it must be the same on both nodes and differ between pairs.
std::string uuid_of(const PairPlan& plan, const PlannedPool& pool) {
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

std::vector<std::string> storage_resources(const PlannedPool& pool) {
  std::vector<std::string> resources;
  if (pool.reserved) resources.emplace_back(R"(        {"name": "disks", "type": "scsi:reservation"})");
  if (!pool.lvm.empty()) {
    resources.push_back(
        resource_text("lvm", "ocf:hapair:LVM-activate",
                      {{"vgname", in_json(container_of(pool.lvm))}, {"vg_access_mode", "\"system_id\""}}));
  }
  if (!pool.zfs.empty())
    resources.push_back(resource_text("zfs", "ocf:hapair:ZFS", {{"pool", in_json(container_of(pool.zfs))}}));
  if (pool.is_block()) {
    resources.push_back(resource_text("disk", "ocf:hapair:block-device", {{"device", in_json(device_of(pool))}}));
  } else if (pool.zfs.empty()) {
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

Resources address_resources(const PlannedPool& pool, const std::string& netns = "", bool creates_netns = false) {
  Resources resources;
  for (const PlannedAddress& address : pool.addresses) {
    resources.push_back(resource_text(resources.empty() ? "ip" : fmt::format("ip{}", resources.size() + 1), "address",
                                      {{"ip", in_json(address.ip)},
                                       {"cidr_netmask", address.prefix_length},
                                       {"gateway", in_json(address.gateway)},
                                       {"netns", in_json(netns)},
                                       {"create_netns", creates_netns ? "true" : ""}}));
  }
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
         address_resources(pool, netns);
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
  return pool.realm.empty() ? server + address_resources(pool, netns) : address_resources(pool, netns, true) + server;
}

// The address comes last: an initiator that logs in before the LUN exists fails its I/O.
std::vector<std::string> iscsi_resources(const PairPlan& plan, const PlannedPool& pool) {
  const std::string iqn = in_json(target_of(plan, pool));
  return {resource_text("target", "ocf:heartbeat:iSCSITarget",
                        {{"implementation", "\"lio-t\""},
                         {"iqn", iqn},
                         {"portals", in_json(pool.address() + ":3260")},
                         {"allowed_initiators", in_json(pool.clients)}}),
          resource_text("lun", "ocf:heartbeat:iSCSILogicalUnit",
                        {{"implementation", "\"lio-t\""},
                         {"target_iqn", iqn},
                         {"lun", "0"},
                         {"path", in_json(device_of(pool))},
                         {"scsi_sn", in_json(uuid_of(plan, pool))}}),
          address_resources(pool).front()};
}

// The NVMe port starts last, because the kernel can listen only on an address that is already configured.
std::vector<std::string> nvme_resources(const PairPlan& plan, const PlannedPool& pool) {
  const std::string nqn = in_json(target_of(plan, pool));
  std::string serial = uuid_of(plan, pool);
  std::erase(serial, '-');
  const auto port_id = pool.nvme_port_id != 0 ? pool.nvme_port_id : kFirstNvmePortId + (&pool - plan.pools.data());
  return {
      resource_text("subsystem", "ocf:heartbeat:nvmet-subsystem",
                    {{"nqn", nqn}, {"serial", in_json(serial.substr(0, 16))}}),
      resource_text("namespace", "ocf:heartbeat:nvmet-namespace",
                    {{"nqn", nqn}, {"backing_path", in_json(device_of(pool))}, {"uuid", in_json(uuid_of(plan, pool))}}),
      address_resources(pool).front(),
      resource_text("port", "ocf:heartbeat:nvmet-port",
                    {{"port_id", std::to_string(port_id)},
                     {"addr", in_json(pool.address())},
                     {"addr_fam", pool.address().contains(':') ? "\"ipv6\"" : ""},
                     {"nqns", nqn}})};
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

std::string first_export(const PlannedPool& pool) {
  const files::NfsExports parsed = files::parse_exports([&pool](std::string_view name) {
    return name == "directory" ? directory_of(pool) : name == "exports" ? joined(pool.exports, "\n") : "";
  });
  return !pool.clients.empty() || parsed.exports.empty() ? directory_of(pool) : parsed.exports.front().path;
}

std::string shell_quoted(const std::string& text) {
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/._:-").contains(static_cast<char>(c));
  };
  if (std::ranges::all_of(text, plain)) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

}  // namespace

std::string pool_text(const PairPlan& plan, const PlannedPool& pool) {
  std::vector<std::string> resources = storage_resources(pool);
  std::ranges::move(service_resources(plan, pool), std::back_inserter(resources));
  return fmt::format("    {{\n      \"name\": {},\n      \"home\": {},\n      \"resources\": [\n{}\n      ]\n    }}",
                     in_json(pool.name), in_json(pool.home), comma_lines(resources));
}

std::string client_command(const PairPlan& plan, const PlannedPool& pool) {
  const std::string host = pool.address().contains(':') ? "[" + pool.address() + "]" : pool.address();
  switch (pool.service) {
    case PoolService::nfs:
      return fmt::format("mount -t nfs {} /mnt/{}", shell_quoted(host + ":" + first_export(pool)), pool.name);
    case PoolService::smb: {
      const std::string share = shares_of(pool).front();
      const std::string name(without_blanks(share.substr(0, share.find_first_of(":("))));
      return fmt::format("mount -t cifs {} /mnt/{} -o username=USER,hard",
                         shell_quoted("//" + pool.address() + "/" + name), pool.name);
    }
    case PoolService::iscsi:
      return fmt::format("iscsiadm --mode discovery --type sendtargets --portal {} --login", host);
    case PoolService::nvme:
      return fmt::format("nvme connect --transport tcp --traddr {} --trsvcid 4420 --nqn {}", pool.address(),
                         shell_quoted(target_of(plan, pool)));
    case PoolService::none:
      break;
  }
  return "";
}

}  // namespace hapair::cli
