#include "agent/tools/cli/setup/pool_plan.h"

#include <fmt/core.h>
#include <algorithm>
#include <map>

#include "agent/storage/conflicts.h"
#include "agent/tools/cli/setup/lasting_names.h"
#include "agent/tools/cli/setup/option_list.h"
#include "agent/types/config_words.h"
#include "agent/types/drbd/drbd_setup.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

bool is_volume_path(std::string_view text, std::size_t least_parts, std::size_t most_parts) {
  const std::vector<std::string> parts = parts_of(text, '/');
  return parts.size() == static_cast<std::size_t>(std::ranges::count(text, '/')) + 1 && parts.size() >= least_parts &&
         parts.size() <= most_parts && std::ranges::all_of(parts, is_volume_name);
}

// The services that have `key` in one of their lists of keys.
std::vector<std::string_view> services_with(std::string_view key, std::vector<std::string_view> ServiceKeys::* list) {
  std::vector<std::string_view> names;
  for (const TypeSetup* setup : type_setups()) {
    if (const ServiceKeys service = setup->service(); std::ranges::count(service.*list, key) > 0)
      names.push_back(service.name);
  }
  return names;
}

std::string allowed_keys() {
  std::string text =
      "a comma-separated list of name=, home=, device=, lvm=, zfs=, drbd=, directory=, fstype=, ip=, gateway=, "
      "service=";
  for (const TypeSetup* setup : type_setups()) {
    for (const std::string_view key : setup->service().keys) {
      if (const std::string item = ", " + std::string(key) + "="; !text.contains(item)) text += item;
    }
  }
  return text;
}

Checked take_pool_key(const std::string& key, const std::string& value, PlannedPool& pool) {
  const std::map<std::string, std::string*, std::less<>> keys{
      {"name", &pool.name},          {"home", &pool.home}, {"device", &pool.device}, {"directory", &pool.directory},
      {"fstype", &pool.file_system}, {"lvm", &pool.lvm},   {"drbd", &pool.drbd},     {"zfs", &pool.zfs}};
  constexpr std::string_view kOtherSeparators = " \t\n;|&";
  for (std::size_t at = value.find_first_of(kOtherSeparators); at != std::string::npos;
       at = value.find_first_of(kOtherSeparators, at + 1)) {
    const std::string word = value.substr(at + 1, value.find_first_of(kOtherSeparators, at + 1) - at - 1);
    if (const std::size_t equals = word.find('=');
        equals != word.npos && allowed_keys().contains(" " + word.substr(0, equals + 1)))
      return std::unexpected(fmt::format("{}: separate the settings by commas, not by {}, as before {}", key,
                                         value[at] == ' ' ? "spaces" : in_json(value.substr(at, 1)), word));
  }
  if (key == "gateway") return {};
  if (key == "ip") return about_key(key, take_service_address(value, pool));
  if (key == "service") return about_key(key, take_service(value, pool));
  if (value.empty() || (!keys.contains(key) && services_with(key, &ServiceKeys::keys).empty()))
    return std::unexpected(not_allowed(key.empty() ? value : key + "=" + value, allowed_keys()));
  keys.contains(key) ? append_item(*keys.at(key), value, " ") : pool.options[key].push_back(value);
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
  if (pool.is_block) {
    if (!pool.zfs.empty() && !pool.zfs.contains('/'))
      return std::unexpected("zfs: " + not_allowed(pool.zfs, "POOL/VOLUME, because this service exports a volume"));
    if (pool.directory.empty() && pool.file_system.empty()) return {};
    return std::unexpected("this service exports the whole device; remove directory= and fstype=");
  }
  if (!pool.zfs.empty() && !pool.file_system.empty()) return std::unexpected("ZFS needs no fstype=; remove it");
  if (!pool.zfs.empty() && pool.directory.empty()) return {};
  return about_key("directory", take_path(pool.directory));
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

Checked check_service_keys(const PlannedPool& pool) {
  for (const auto& [key, values] : pool.options) {
    if (const auto services = services_with(key, &ServiceKeys::keys); std::ranges::count(services, pool.service) == 0)
      return std::unexpected(key + "= works only with service=" + joined(services, " or service="));
  }
  return {};
}

bool may_repeat(const std::string& key) {
  return key.empty() || key == "ip" || key == "gateway" || key == "drbd" ||
         !services_with(key, &ServiceKeys::lists).empty();
}

}  // namespace

std::string service_names() {
  std::string names;
  for (const TypeSetup* setup : type_setups()) {
    if (!setup->service().name.empty()) append_item(names, setup->service().name);
  }
  return names;
}

Checked take_service(std::string_view text, PlannedPool& pool) {
  const TypeSetup* setup = setup_of(text);
  if (setup == nullptr && text != "none") return std::unexpected(not_allowed(text, service_names() + " or none"));
  pool.service = setup == nullptr ? "" : text;
  pool.is_block = setup != nullptr && setup->service().is_block;
  return {};
}

Taken<std::string> take_lvm(std::string_view text) {
  if (is_volume_path(text, 2, 2)) return std::string(text);
  return std::unexpected(not_allowed(text, "GROUP/VOLUME, such as vg0/data"));
}

Taken<std::string> take_zfs(std::string_view text) {
  if (is_volume_path(text, 1, SIZE_MAX)) return std::string(text);
  return std::unexpected(not_allowed(text, "POOL/DATASET, such as tank/data"));
}

// Compares only the names. The written configuration is checked for different names of one disk.
Checked check_storage_is_free(const PlannedPool& pool, const PairPlan& plan) {
  using Kind = agent::Usage::Kind;
  const agent::Usage own = pool.storage();
  const std::string what = own.kind == Kind::device ? "disk" : own.kind == Kind::zfs_pool ? "ZFS pool" : "volume group";
  std::vector<agent::Conflict::User> users;
  const auto add = [&users](const agent::Usage& usage, const std::string& title) {
    users.push_back({agent::ResourceId{users.size(), 0}, {Kind::name, usage.text()}, title});
  };
  add(own, "");
  for (const std::string& disk : plan.mailboxes) add({Kind::device, disk}, "mailbox disk");
  for (const PlannedPool& other : plan.pools) add(other.storage(), what + " of " + other.name);
  const std::vector<agent::Conflict> conflicts = agent::find_conflicts(users);
  if (conflicts.empty() || conflicts.front().earlier.resource->pool != 0) return {};
  return std::unexpected("found the " + conflicts.front().later.title + "; allowed: a different " + what);
}

Checked check_service(const PlannedPool& pool) {
  if (pool.service.empty()) return {};
  if (pool.addresses.empty())
    return std::unexpected("ip: " + not_allowed("", "the address of the service, such as 192.0.2.10/24"));
  return setup_of(pool.service)->check_plan(pool);
}

// An export has its own list of clients.
Checked check_clients(const PlannedPool& pool) {
  const ServiceKeys service = pool.service.empty() ? ServiceKeys() : setup_of(pool.service)->service();
  const bool named = pool.option("clients").find_first_not_of(" ,\t\r\n") != std::string::npos;
  if (service.clients_are.empty() || named || !pool.option("export").empty()) return {};
  return std::unexpected(fmt::format("name the hosts that may use {}, by {}: add a setting such as clients={}",
                                     pool.name, service.clients_are, service.example_clients));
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
  use_lasting_names(pool);
  if (const auto name = take_name(pool.name); !name) return std::unexpected("name: " + name.error());
  if (pool.home != plan.node && pool.home != plan.partner)
    return std::unexpected("home: " + not_allowed(pool.home, in_json(plan.node) + " or " + in_json(plan.partner)));
  for (const Checked& checked :
       {plan_drbd_device(plan.first_drbd_minor + static_cast<int>(plan.pools.size()), pool), check_pool_storage(pool),
        check_service_keys(pool), check_service(pool), check_storage_is_free(pool, plan), check_clients(pool)}) {
    if (!checked) return std::unexpected(checked.error());
  }
  return pool;
}

std::string pool_text(const PairPlan& plan, const PlannedPool& pool) {
  const PlannedLink& link = plan.links.front();
  const auto [first, second] = std::minmax({plan.node + "=" + link.address, plan.partner + "=" + link.partner_address});
  return pool_text({pool, plan.pair, first + " " + second});
}

}  // namespace hapair::cli
