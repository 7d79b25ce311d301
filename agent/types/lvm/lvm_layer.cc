// Volume groups as a storage layer.
#include <algorithm>
#include "agent/base/os/text.h"
#include "agent/storage/identification.h"
#include "agent/storage/layer.h"
#include "agent/types/lvm/lvm_command.h"

namespace hapair::agent {
namespace {

// It changes nothing and takes no lock.
std::vector<std::string> lvm_report(const char* command, const char* fields) {
  return lvm_command({command, "--readonly", "--foreign", "--noheadings", "--separator", "|", "-o", fields});
}

void take_physical_volumes(const std::string& output, ToolReports& reports) {
  Resolver resolver;
  std::erase_if(reports.members, [](const auto& entry) { return entry.first.starts_with("lvm/"); });
  for (const auto& row : rows_in(output, '|')) {
    if (!row[0].empty()) reports.add_member("lvm/" + row[0], row[1], resolver);
  }
}

// These commit their block maps only at a flush, or about once a second.
void take_mapped_volumes(const std::string& output, ToolReports& reports) {
  reports.forget_settings("lvm/");
  for (const auto& row : rows_in(output, '|')) {
    const std::string location = "lvm/" + row[0] + "/" + row[1];
    if (row[2] == "thin" || row[2] == "vdo") reports.cache_settings[location] = "a thin or VDO volume";
    if (row[2] == "writecache" || (row[2] == "cache" && row.back() == "writeback"))
      reports.cache_settings[location] = "a volume with a write cache";
  }
}

// In lv_attr, the first letter is the volume's type, and the ninth is "p" if a disk of it is missing.
bool lacks_plain_volume(const MemberSearch& search) {
  return std::ranges::any_of(rows_in(search.ask_all_disks(lvm_report("lvs", "vg_name,lv_attr")).value_or(""), '|'),
                             [&search](const auto& row) {
                               return row[0] == search.name && row[1].size() == 10 && row[1][8] == 'p' &&
                                      row[1][0] == '-';
                             });
}

class LvmLayer final : public StorageLayer {
 public:
  using StorageLayer::StorageLayer;

  // A missing physical volume is listed as "[unknown]".
  Members members(const MemberSearch& search) const override {
    const auto output = search.ask_all_disks(lvm_report("pvs", "vg_name,pv_name,vg_uuid"));
    if (!output) return {.gap = output.error()};
    Members found;
    std::size_t volumes = 0;
    for (const auto& row : rows_in(*output, '|')) {
      if (row[0] != search.name) continue;
      if (++volumes > 1 && row[2] != found.identity) return {.gap = "several volume groups are called " + search.name};
      found.identity = row[2];
      found.add(row[1]);
    }
    if (found.devices.size() < volumes)
      found.gap = "a disk of the volume group " + search.name + " is missing on this node";
    found.needs_all =
        search.detail.empty() || (search.detail == "degraded" && !found.gap.empty() && lacks_plain_volume(search));
    return found;
  }

  // The name may be that of one volume. Pools that share a group under lvmlockd then have different storage.
  std::optional<StorageIdentity> identify(const MemberSearch& search) const override {
    constexpr std::size_t kFields = 5;
    const std::string group = search.name.substr(0, search.name.find('/'));
    const auto output = search.ask_all_disks(lvm_report("pvs", "vg_name,pv_name,vg_uuid,pv_uuid,vg_seqno"));
    StorageIdentity found;
    for (const auto& row : rows_in(output.value_or(""), '|')) {
      if (row.size() != kFields || row[0] != group) continue;
      const std::string uuid = row[2] + search.name.substr(group.size());
      if (!found.layer.empty() && found.layer != uuid) return std::nullopt;
      found.layer = uuid;
      found.generation = parse_number<std::uint64_t>(row[4]).value_or(0);
      if (const auto device = BlockDevice::at(row[1])) found.parts.push_back(part_on(*device, row[3]));
    }
    return found;
  }

  std::optional<std::string> holder(const std::string& name, Resolver& resolver) const override {
    for (const BlockDevice& device : resolver.devices()) {
      if (contains_location(name, device.volume_name())) return "the volume " + device.volume_name() + " is active";
    }
    return std::nullopt;
  }

  std::string volume_at(const std::string& path) const override {
    constexpr std::string_view kDevices = "/dev/";
    constexpr std::string_view kMaps = "/dev/mapper/";
    if (!path.starts_with(kDevices) || std::ranges::count(path, '/') != 3) return {};
    return path.starts_with(kMaps) ? volume_of_map(path.substr(kMaps.size())) : path.substr(kDevices.size());
  }

  std::vector<ToolQuery> queries(const std::set<std::string>&) const override {
    return {{lvm_report("pvs", "vg_name,pv_name"), take_physical_volumes},
            {lvm_report("lvs", "vg_name,lv_name,segtype,cache_mode"), take_mapped_volumes, "lvm/"}};
  }

  CacheRisk cache_risk(const std::string& name, CacheUse use, const ToolReports& reports) const override {
    if (use != CacheUse::device) return {};
    // What is built on such a volume loses writes too, except for DRBD, whose other copy keeps them.
    for (const auto& [location, kind] : reports.cache_settings) {
      if (contains_location(location, "lvm/" + name) && !("lvm/" + name).substr(location.size()).contains("/drbd"))
        return {{location.substr(location.find('/') + 1) + " is " + kind +
                 ", which saves its block map late; use a plain volume"}};
    }
    return reports.unanswered.contains("lvm/") ? unknown_cache(name, "lvm lvs") : CacheRisk();
  }
};

}  // namespace

const StorageLayer& lvm_layer() {
  static const LvmLayer kLayer({.prefix = "lvm", .title = "the volume group", .usage = Usage::Kind::active_volumes});
  return kLayer;
}

}  // namespace hapair::agent
