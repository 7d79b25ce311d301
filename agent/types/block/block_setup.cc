#include "agent/types/block/block_setup.h"

#include <fmt/core.h>
#include <sodium.h>
#include <algorithm>
#include <array>

namespace hapair::cli {

Checked BlockSetup::check_plan(const PlannedPool& pool) const {
  for (const std::string& disk : pool.values("lun")) {
    if (const auto path = take_path(disk); !path) return about_key("lun", path);
  }
  return {};
}

std::string BlockSetup::uuid_of(const Recipe& recipe) {
  const PlannedPool& pool = recipe.pool;
  if (!pool.option("serial").empty()) return pool.option("serial");
  const std::string source = fmt::format("{} {} {} {} {}{}{}", recipe.pair, pool.home, pool.name, pool.address(),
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

std::string BlockSetup::disk_list(const PlannedPool& pool, std::size_t number, const std::string& identity) {
  std::vector<std::string> lines{fmt::format("{} {} {}", number, pool.block_device(), identity)};
  for (const std::string& device : pool.values("lun")) lines.push_back(fmt::format("{} {}", ++number, device));
  return list_text(lines);
}

std::string BlockSetup::host_list(const PlannedPool& pool) {
  std::string hosts = pool.option("clients");
  std::ranges::replace(hosts, ',', ' ');
  return in_json(hosts);
}

void BlockSetup::keep(const std::string& name, const block::Target& own, const std::string& serial, PlannedPool& pool) {
  if (pool.option("target").empty()) pool.options["target"] = {name};
  if (pool.option("serial").empty()) pool.options["serial"] = {own.disks.empty() ? serial : own.disks.front().identity};
}

// A disk's default identity depends on its number, so a new disk could pass for one that was removed.
std::vector<ShareList> BlockSetup::lists_of(const block::Target& target, std::string_view disks, std::string_view hosts,
                                            const std::string& identity) {
  const auto device_of = [](const std::string& entry) {
    const std::vector<std::string> words = files::split_trimmed(entry, " \t");
    return words.size() < 2 ? entry : words[1];
  };
  std::uint32_t highest = 0;
  for (const block::Disk& disk : target.disks) highest = std::max(highest, disk.number);
  const auto entry_for = [name = target.name, identity, highest](const std::string& given) mutable {
    std::string entry = fmt::format("{} {}", ++highest, given);
    if (given.contains(" " + identity + "=")) return entry;
    return fmt::format("{} {}={}", entry, identity, block::uuid_for(name + " " + given.substr(0, given.find(' '))));
  };
  ShareList clients = client_list(hosts, true);
  clients.no_entry = "none";
  return {{.key = "lun", .parameter = disks, .name_of = device_of, .entry_for = entry_for}, clients};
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

void BlockSetup::require_address_of_pool(const char* parameter, const std::string& address, Review& review) {
  const auto has_it = [&address](const ResourceConfig& each) {
    return each.agent != "nvme-port" && normal_address(each.parameter("ip")) == address;
  };
  if (std::ranges::none_of(review.pool->resources, has_it))
    review.problem(parameter, address + " is not an address of this pool; add an address resource for it");
}

}  // namespace hapair::cli
