#include "agent/tools/cli/setup/pool_plan.h"

#include <algorithm>
#include <map>

#include "agent/config/config_words.h"
#include "agent/tools/cli/setup/option_list.h"
#include "agent/tools/cli/setup/plan_text.h"
#include "agent/tools/cli/setup/pool_recipe.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using Checked = std::expected<void, std::string>;

// Allows only shell-safe characters, because the resource agents pass these names to commands without quotes.
bool is_volume_path(std::string_view text, std::size_t least_parts, std::size_t most_parts) {
  const std::vector<std::string> parts = parts_of(text, '/');
  const auto plain = [](const std::string& part) {
    return agent::letters_and(part, "._+-") && part.find_first_of(".-") != 0;
  };
  return parts.size() == static_cast<std::size_t>(std::ranges::count(text, '/')) + 1 && parts.size() >= least_parts &&
         parts.size() <= most_parts && std::ranges::all_of(parts, plain);
}

Checked about_key(const std::string& key, const auto& taken) {
  if (taken) return {};
  return std::unexpected(key + ": " + taken.error());
}

Checked take_pool_key(const std::string& key, const std::string& value, PlannedPool& pool) {
  const std::map<std::string, std::string*, std::less<>> keys{
      {"name", &pool.name},          {"home", &pool.home},
      {"device", &pool.device},      {"directory", &pool.directory},
      {"fstype", &pool.file_system}, {"lvm", &pool.lvm},
      {"drbd", &pool.drbd},          {"zfs", &pool.zfs},
      {"clients", &pool.clients},    {"target", &pool.target},
      {"realm", &pool.realm},        {"workgroup", &pool.workgroup},
      {"serial", &pool.serial},      {"chap_file", &pool.chap_file},
      {"transport", &pool.transport}};
  if (key == "gateway") return {};
  if (key == "lun") return about_key(key, take_path(pool.more_disks.emplace_back(value)));
  if ((key == "export" || key == "share") && !value.empty()) {
    pool.exports.push_back(value);
    return {};
  }
  if (key == "ip") return about_key(key, take_service_address(value, pool));
  if (key == "service") {
    const auto service = take_service(value);
    pool.service = service.value_or(PoolService::none);
    return about_key(key, service);
  }
  const auto known = keys.find(key);
  if (known == keys.end() || value.empty()) {
    return std::unexpected(
        not_allowed(key.empty() ? value : key + "=" + value,
                    "a comma-separated list of name=, home=, device=, lvm=, zfs=, drbd=, directory=, "
                    "fstype=, ip=, gateway=, service=, clients=, export=, share=, realm=, "
                    "workgroup=, target=, lun=, serial=, chap_file=, transport="));
  }
  *known->second += (known->second->empty() ? "" : " ") + value;
  return {};
}

Checked check_pool_storage(const PlannedPool& pool) {
  if (int{!pool.device.empty()} + int{!pool.lvm.empty()} + int{!pool.zfs.empty()} > 1)
    return std::unexpected("give only one of device=, lvm= and zfs=");
  if (Checked source = !pool.lvm.empty()   ? about_key("lvm", take_lvm(pool.lvm))
                       : !pool.zfs.empty() ? about_key("zfs", take_zfs(pool.zfs))
                                           : about_key("device", take_path(pool.device));
      !source)
    return source;
  if (pool.is_block()) {
    if (!pool.zfs.empty() && !pool.zfs.contains('/'))
      return std::unexpected("zfs: " + not_allowed(pool.zfs, "POOL/VOLUME, because this service exports a volume"));
    if (pool.directory.empty() && pool.file_system.empty()) return {};
    return std::unexpected("this service exports the whole device; remove directory= and fstype=");
  }
  if (!pool.zfs.empty() && !pool.file_system.empty()) return std::unexpected("ZFS needs no fstype=; remove it");
  if (!pool.zfs.empty() && pool.directory.empty()) return {};
  return about_key("directory", take_path(pool.directory));
}

// The configuration's own check covers the names of the disks.
Checked plan_drbd_device(const PairPlan& plan, PlannedPool& pool) {
  if (pool.drbd.empty()) return {};
  if (!pool.lvm.empty() || !pool.zfs.empty() || !pool.more_disks.empty())
    return std::unexpected("drbd= does not work with lvm=, zfs= or lun=; its disk may be a logical volume");
  if (!pool.drbd.contains('/')) {
    if (!drbd_minor_of(pool.device).empty()) return {};
    return std::unexpected("for an existing DRBD resource, also give its device, such as device=/dev/drbd0");
  }
  if (!pool.device.empty()) return std::unexpected("drbd= names the disk already; remove device=");
  pool.device = "/dev/drbd" + std::to_string(plan.first_drbd_minor + std::ssize(plan.pools));
  return {};
}

// A gateway belongs to the addresses in whose subnet it is. A link-local one serves all IPv6 addresses.
Checked take_gateway(const std::string& text, PlannedPool& pool) {
  const auto gateway = take_address(text);
  if (!gateway) return about_key("gateway", gateway);
  bool used = false;
  for (PlannedAddress& address : pool.addresses) {
    const int length = address.prefix_length.empty() ? 0 : std::stoi(address.prefix_length);
    if (gateway->contains(':') != address.ip.contains(':') ||
        (!gateway->starts_with("fe80:") && subnet_of(*gateway, length) != subnet_of(address.ip, length)))
      continue;
    if (!address.gateway.empty()) return std::unexpected("gateway: " + address.ip + " has two; keep one");
    address.gateway = *gateway;
    used = true;
  }
  if (used) return {};
  return std::unexpected("gateway: " + not_allowed(text, "a router in the subnet of an ip="));
}

Checked check_service_keys(const OptionList& options, PoolService service) {
  const std::map<std::string_view, std::vector<std::string>> services_by_key{
      {"clients", {"nfs", "smb", "iscsi", "nvme"}},
      {"lun", {"iscsi", "nvme"}},
      {"serial", {"iscsi", "nvme"}},
      {"chap_file", {"iscsi"}},
      {"transport", {"nvme"}},
      {"target", {"iscsi", "nvme"}},
      {"export", {"nfs"}},
      {"share", {"smb"}},
      {"realm", {"smb"}},
      {"workgroup", {"smb"}}};
  const auto is_chosen = [service](const std::string& name) { return take_service(name) == service; };
  for (const auto& [key, value] : options) {
    const auto services = services_by_key.find(key);
    if (services != services_by_key.end() && std::ranges::none_of(services->second, is_chosen))
      return std::unexpected(key + "= works only with service=" + joined(services->second, " or service="));
  }
  return {};
}

bool may_repeat(const std::string& key) {
  return key.empty() || key == "clients" || key == "export" || key == "share" || key == "ip" || key == "gateway" ||
         key == "lun" || key == "drbd";
}

}  // namespace

Taken<PoolService> take_service(std::string_view text) {
  if (text == "none") return PoolService::none;
  if (text == "nfs") return PoolService::nfs;
  if (text == "smb") return PoolService::smb;
  if (text == "iscsi") return PoolService::iscsi;
  if (text == "nvme") return PoolService::nvme;
  return std::unexpected(not_allowed(text, "nfs, smb, iscsi, nvme or none"));
}

Taken<std::string> take_lvm(std::string_view text) {
  if (is_volume_path(text, 2, 2)) return std::string(text);
  return std::unexpected(not_allowed(text, "GROUP/VOLUME, such as vg0/data"));
}

Taken<std::string> take_zfs(std::string_view text) {
  if (is_volume_path(text, 1, SIZE_MAX)) return std::string(text);
  return std::unexpected(not_allowed(text, "POOL/DATASET, such as tank/data"));
}

Checked check_storage_is_free(const PlannedPool& pool, const PairPlan& plan) {
  const auto same = [](const std::string& one, const std::string& other) { return !one.empty() && one == other; };
  if (std::ranges::any_of(plan.mailboxes, [&](const std::string& disk) { return same(pool.device, disk); }))
    return std::unexpected("found the mailbox disk; allowed: a different disk");
  for (const PlannedPool& other : plan.pools) {
    if (same(pool.device, other.device))
      return std::unexpected("found the disk of " + other.name + "; allowed: a different disk");
    if (same(container_of(pool.lvm), container_of(other.lvm)))
      return std::unexpected("found the volume group of " + other.name + "; allowed: a different volume group");
    if (same(container_of(pool.zfs), container_of(other.zfs)))
      return std::unexpected("found the ZFS pool of " + other.name + "; allowed: a different ZFS pool");
  }
  return {};
}

Checked check_service_address(const PlannedPool& pool) {
  if (pool.service == PoolService::none) return {};
  if (pool.addresses.empty())
    return std::unexpected(not_allowed("", "the address of the service, such as 192.0.2.10/24"));
  for (const PlannedAddress& address : pool.addresses) {
    if (pool.service == PoolService::nfs && pool.clients.empty() && pool.exports.empty() &&
        address.prefix_length.empty())
      return std::unexpected(not_allowed(address.ip, "an address with its prefix, which says who may mount"));
  }
  return {};
}

Taken<PlannedPool> take_pool(std::string_view text, const PairPlan& plan) {
  PlannedPool pool;
  const auto options = split_pool_options(text);
  if (!options) return std::unexpected(options.error());
  for (const auto& [key, value] : *options) {
    if (!may_repeat(key) && std::ranges::count(*options, key, &OptionList::value_type::first) > 1)
      return std::unexpected(key + "= is given twice, but a pool has only one");
    if (const Checked taken = take_pool_key(key, value, pool); !taken) return std::unexpected(taken.error());
  }
  for (const auto& [key, value] : *options) {
    if (const Checked taken = key == "gateway" ? take_gateway(value, pool) : Checked(); !taken)
      return std::unexpected(taken.error());
  }
  if (pool.is_block()) std::ranges::replace(pool.clients, ',', ' ');
  if (const auto name = take_name(pool.name); !name) return std::unexpected("name: " + name.error());
  if (pool.home != plan.node && pool.home != plan.partner)
    return std::unexpected("home: " + not_allowed(pool.home, in_json(plan.node) + " or " + in_json(plan.partner)));
  for (const Checked& checked :
       {plan_drbd_device(plan, pool), check_pool_storage(pool), check_service_keys(*options, pool.service),
        about_key("ip", check_service_address(pool)), check_storage_is_free(pool, plan)}) {
    if (!checked) return std::unexpected(checked.error());
  }
  return pool;
}

}  // namespace hapair::cli
