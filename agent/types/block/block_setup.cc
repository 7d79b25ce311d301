#include "agent/types/block/block_setup.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <ranges>
#include "agent/storage/resolver.h"

namespace hapair::cli {

Checked BlockSetup::check_plan(const PlannedPool& pool) const {
  for (const std::string& disk : pool.values("lun")) {
    if (const auto path = take_path(disk); !path) return about_key("lun", path);
  }
  for (const std::string& disk : pool.values("state")) {
    if (const auto path = take_path(disk); !path) return about_key("state", path);
  }
  if (const std::string bytes = pool.option("block_size"); !bytes.empty() && !block::is_block_size(bytes))
    return std::unexpected("block_size: " + not_allowed(bytes, "512, 1024, 2048 or 4096"));
  if (const std::string value = pool.option_or("durable", "true"); value != "true" && value != "false")
    return std::unexpected("durable: " + not_allowed(value, "true or false"));
  if (const std::string value = pool.option("reservations"); !value.empty() && value != "none")
    return std::unexpected("reservations: " + not_allowed(value, "none; to keep them, give state=DEVICE"));
  return {};
}

std::string BlockSetup::durable_value(const PlannedPool& pool) {
  return pool.option_or("durable", "true") == "false" ? "false" : "";
}

void BlockSetup::keep_durable(const ResourceConfig& old, PlannedPool& pool) {
  if (old.parameter("durable") == "false") pool.kept_settings["durable"] = "false";
}

std::string BlockSetup::uuid_of(const Recipe& recipe) {
  const PlannedPool& pool = recipe.pool;
  return pool.option("serial").empty() ? block::uuid_for(pool.seed) : pool.option("serial");
}

std::string BlockSetup::disk_list(const PlannedPool& pool, std::size_t number, const std::string& identity) {
  const auto size_word = [](const std::string& bytes) { return bytes.empty() ? "" : " block_size=" + bytes; };
  std::vector<std::string> lines{
      fmt::format("{} {} {}{}", number, pool.block_device(), identity, size_word(pool.option_or("block_size", "")))};
  for (const auto& [device, entry] : pool.kept_identities) number = std::max<std::size_t>(number, std::stoul(entry));
  for (const std::string& device : pool.values("lun")) {
    const auto kept = pool.kept_identities.find(device);
    lines.push_back(kept != pool.kept_identities.end()
                        ? kept->second
                        : fmt::format("{} {}{}", ++number, device, size_word(pool.option_or("block_size", ""))));
  }
  return list_text(lines);
}

std::string BlockSetup::host_list(const PlannedPool& pool) {
  std::string hosts = pool.option("clients");
  std::ranges::replace(hosts, ',', ' ');
  return in_json(hosts);
}

void BlockSetup::keep(const std::string& name, const block::Target& own, const std::string& serial, PlannedPool& pool) {
  if (name.empty() && serial.empty()) return;
  if (pool.option("target").empty()) pool.options["target"] = {name};
  if (pool.option("serial").empty()) pool.options["serial"] = {own.disks.empty() ? serial : own.disks.front().identity};
  if (!own.disks.empty() && own.disks.front().block_bytes != 0)
    pool.kept_settings["block_size"] = std::to_string(own.disks.front().block_bytes);
  for (const block::Disk& disk : own.removed_disks)
    pool.kept_identities["removed " + std::to_string(disk.number)] = std::to_string(disk.number);
  for (const block::Disk& disk : own.disks | std::views::drop(1)) {
    const char* option = disk.model.empty() ? " uuid=" : " serial=";
    pool.kept_identities[disk.device] =
        fmt::format("{} {}{}{}{}", disk.number, disk.device, disk.identity_given ? option + disk.identity : "",
                    disk.model.empty() || disk.model == "hapair" ? "" : " model=" + disk.model,
                    disk.block_bytes == 0 ? "" : fmt::format(" block_size={}", disk.block_bytes));
  }
}

// Linux goes on writing to a LUN's number even if another disk has it now. So a new disk gets a new number.
std::vector<ShareList> BlockSetup::lists_of(const block::Target& target, std::string_view disks, std::string_view hosts,
                                            const std::string& identity, const UsedNumbers& used) {
  const auto device_of = [](const std::string& entry) {
    const std::vector<std::string> words = files::split_trimmed(entry, " \t");
    return words.size() < 2 || entry.starts_with('/') ? words.at(0) : words[1];
  };
  std::uint32_t highest = used.contains(target.name) ? used.at(target.name) : 0;
  for (const auto* list : {&target.disks, &target.removed_disks}) {
    for (const block::Disk& disk : *list) highest = std::max(highest, disk.number);
  }
  const auto entry_for = [identity, highest](const std::string& given) mutable {
    std::string entry = fmt::format("{} {}", ++highest, given);
    if (given.contains(" " + identity + "=")) return entry;
    return fmt::format("{} {}={}", entry, identity, block::uuid_for(random_seed()));
  };
  ShareList clients = client_list(hosts, true);
  clients.no_entry = "none";
  return {{.key = "lun",
           .parameter = disks,
           .name_of = device_of,
           .entry_for = entry_for,
           .removed_mark = block::kRemovedMark},
          clients};
}

void BlockSetup::review_access(const ResourceConfig& resource, const std::string& parameter, bool has_chap,
                               Review& review) {
  const std::vector<std::string> hosts = files::split_trimmed(resource.parameter(parameter), " ,\t\r\n");
  const std::string list = joined(hosts);
  const std::string who = list.empty() || list == "*" ? "every host" : list == "none" ? "no host" : list;
  review.grant(who + " may read and write the disks" + (has_chap ? ", with CHAP" : ""));
  if (!hosts.empty()) return;
  if (resource.provider == "hapair" &&
      std::ranges::count(resource.parameters, parameter, &agent::ParameterList::value_type::first) > 0)
    return review.problem(parameter, R"(an empty list admits every host; write "none" for no host, or "*" for all)");
  if (!has_chap)
    review.warn("", fmt::format("every host that reaches {} can read and write its disks; list the clients in {}{}",
                                review.pool->name.view(), parameter,
                                resource.provider == "hapair" ? R"(, or write "*" there)" : ""));
}

// Only the names are compared, because two volumes may well lie on one disk.
void BlockSetup::refuse_mounted_disks(const char* parameter, const block::Target& target, Review& review) {
  agent::Resolver resolver;
  const auto names_of = [&resolver](const std::string& device) {
    agent::Locations names = resolver.locations_of(agent::Usage{agent::Usage::Kind::device, device});
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("path/"); });
    return names;
  };
  for (const ResourceConfig& mount : review.pool->resources) {
    if (mount.parameter("directory").empty() || !mount.parameter("device").starts_with('/')) continue;
    const std::string mounted = resolver.follow(mount.parameter("device")).path;
    for (const block::Disk& disk : target.disks) {
      // Resolving a device is slow, and the path of a partition begins with that of its disk.
      const std::string path = resolver.follow(disk.device).path;
      if ((path.starts_with(mounted) || mounted.starts_with(path)) && agent::overlap(names_of(mounted), names_of(path)))
        review.problem(parameter, fmt::format("the clients' disk {} is also mounted on {}; give each its own",
                                              disk.device, mount.parameter("directory")));
    }
  }
}

void BlockSetup::require_address_of_pool(const char* parameter, const std::string& address, Review& review) {
  const auto has_it = [&address](const ResourceConfig& each) {
    return each.agent != "nvme-port" && normal_address(each.parameter("ip")) == address;
  };
  if (std::ranges::none_of(review.pool->resources, has_it))
    review.problem(parameter, address + " is not an address of this pool; add an address resource for it");
}

}  // namespace hapair::cli
