// The type of hapair's iSCSI and NVMe targets.
#pragma once

#include <fmt/core.h>
#include <algorithm>
#include <iterator>
#include "agent/types/block/block_rehearsal.h"
#include "agent/types/block/target_settings.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {

class BlockTarget final : public ResourceType {
 public:
  using Parser = block::Target (*)(const block::Settings&);
  using Rehearser = void (*)(const block::Target&, Rehearsal&);  // the steps of one protocol
  BlockTarget(TypeTraits given, Parser parser, Rehearser rehearser = nullptr)
      : ResourceType(std::move(given)), parser_(parser), rehearser_(rehearser) {}

  Usages usages(const ResourceConfig& resource) const override {
    Usages usages;
    for (const block::Disk& disk : target_of(resource).disks) usages.push_back({Usage::Kind::device, disk.device});
    return usages;
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    const block::Target target = target_of(resource);
    CacheRisk risks;
    for (const block::Disk& disk : target.disks)
      std::ranges::move(search.of_device(disk.device), std::back_inserter(risks));
    for (CacheFinding& risk : risks) {
      risk.tolerated = !target.durable;
      if (!target.durable) risk.command.clear();
      if (target.durable && risk.certain && risk.command.empty())
        risk.cause += R"(, or accept the loss with "durable": false, which is durable=false in --pool)";
    }
    std::ranges::move(search.of_unflushed(synchronous_folder(resource)), std::back_inserter(risks));
    return risks;
  }
  std::string synchronous_folder(const ResourceConfig& resource) const override {
    const std::string given = resource.parameter("reservations");
    return given.starts_with('/') ? given : "";
  }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    const block::Target target = target_of(resource);
    Usages names{{Usage::Kind::name, "target " + target.name}};
    for (const block::Disk& disk : target.disks) names.push_back({Usage::Kind::name, "disk " + disk.device});
    return names;
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    if (!resource.parameter("chap_file").empty() && traits.service == "iscsi")
      needs.insert({Need::Kind::file, resource.parameter("chap_file"), "chap"});
    for (const std::string& portal : target_of(resource).portals) {
      if (!portal.starts_with("0.0.0.0:") && !portal.starts_with("[::]:"))
        needs.insert({Need::Kind::port, portal.substr(portal.rfind(':') + 1), portal.starts_with('[') ? "6" : ""});
    }
  }
  Lines listen_addresses(const ResourceConfig& resource) const override {
    Lines addresses;
    for (const std::string& portal : target_of(resource).portals) {
      const std::size_t brackets = portal.starts_with('[') ? 1 : 0;
      addresses.push_back(portal.substr(brackets, portal.rfind(':') - 2 * brackets));
    }
    return addresses;
  }
  // Only a restart disconnects the hosts that an open target has let in.
  void drop_live_parameters(ResourceConfig& resource) const override {
    if (target_of(resource).open) resource.parameters.emplace_back("open", "");
    ResourceType::drop_live_parameters(resource);
  }
  Usages served_storage(const ResourceConfig& resource) const override {
    Usages served = usages(resource);
    if (const std::string folder = synchronous_folder(resource); !folder.empty())
      served.push_back({Usage::Kind::directory, folder});
    return served;
  }
  AccessList access(const ResourceConfig& resource) const override {
    const block::Target target = target_of(resource);
    const bool skips_chap = traits.service == "iscsi" && target.chap_file.empty();
    const unsigned rights = Grant::kRead | Grant::kWrite | (skips_chap ? Grant::kNoChap : 0U);
    AccessList list;
    if (target.open) list["the disks"].push_back({"every host", "", rights});
    for (const std::string& host : target.hosts) list["the disks"].push_back({host, host + " ", rights});
    for (const block::Disk& disk : target.disks)
      list["the disk " + disk.device].push_back({"each of its clients", "", Grant::kRead | Grant::kWrite});
    return list;
  }
  std::vector<OfferedDisk> offered_disks(const ResourceConfig& resource) const override {
    const block::Target target = target_of(resource);
    std::vector<OfferedDisk> disks;
    for (const auto* list : {&target.disks, &target.removed_disks}) {
      for (const block::Disk& disk : *list)
        disks.push_back(
            {target.name, disk.number, disk.identity, disk.device, disk.identity_given, list != &target.disks});
    }
    return disks;
  }
  Lines exports(const ResourceConfig& resource) const override {
    Lines lines;
    for (const block::Disk& disk : target_of(resource).disks)
      lines.push_back(fmt::format("{} {} ({})", disk.number, disk.device, disk.identity));
    return lines;
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    rehearse_configfs(rehearsal);
    const block::Target target = target_of(resource);
    for (const block::Disk& disk : target.disks) rehearse_exported_disk(disk, rehearsal);
    if (rehearser_ != nullptr) rehearser_(target, rehearsal);
  }

 private:
  [[nodiscard]] block::Target target_of(const ResourceConfig& resource) const {
    return resource.is_standard() ? parser_(resource.settings()) : block::Target();
  }

  Parser parser_;
  Rehearser rehearser_;
};

}  // namespace hapair::agent
