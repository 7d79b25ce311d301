// md arrays as a storage layer.
#include <algorithm>
#include <map>
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/identification.h"
#include "agent/storage/layer.h"
#include "agent/types/other/md_output.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

class MdLayer final : public StorageLayer {
 public:
  using StorageLayer::StorageLayer;

  Members members(const MemberSearch& search) const override {
    constexpr std::size_t kLargestMdadmConfBytes = std::size_t{1} << 20U;
    const std::string& array = search.name;
    const std::string& configuration = search.detail;
    if (const auto device = BlockDevice::at(array)) {
      const std::string state = device->attribute("md/array_state");
      if (state != "inactive" && state != "clear") return {.devices = device->members()};
    }
    const std::string uuid = array_uuid_in(read_file(configuration, kLargestMdadmConfBytes).value_or(""), array);
    if (uuid.empty()) return {.gap = configuration + " has no ARRAY line with a UUID for " + array};
    const auto signatures = search.scan();
    if (!signatures) return {.gap = signatures.error()};
    Members members;
    std::vector<std::string> examine{"mdadm", "--examine"};
    for (const Signature& signature : *signatures) {
      if (signature.type != "linux_raid_member" || plain_uuid(signature.uuid) != uuid) continue;
      members.add(signature.device);
      examine.push_back(signature.device);
    }
    members.only_absent = members.devices.empty() || !lists_all_members(search.ask(examine).value_or(""));
    if (members.only_absent) members.gap = "a disk of " + array + " is missing on this node, or is not a SCSI disk";
    return members;
  }

  // An assembled array may take its last event back when it becomes clean.
  std::optional<StorageIdentity> identify(const MemberSearch& search) const override {
    const auto array = BlockDevice::at(search.name);
    const std::uint64_t provisional = array && is_assembled_array(*array) ? 1 : 0;
    StorageIdentity found;
    for (const BlockDevice& member : members(search).devices) {
      const auto pairs =
          pairs_in(search.ask({"mdadm", "--examine", "--export", member.display_name()}).value_or(""), '=');
      std::map<std::string, std::string> fields(pairs.begin(), pairs.end());
      if (!fields.contains("MD_UUID")) continue;
      const std::uint64_t events = parse_number<std::uint64_t>(fields["MD_EVENTS"]).value_or(0);
      found.layer = fields["MD_UUID"];
      found.generation = std::max(found.generation, events - std::min(events, provisional));
      found.parts.push_back(part_on(member, fields["MD_DEV_UUID"]));
    }
    return found;
  }

  std::optional<std::string> holder(const std::string& name, Resolver& resolver) const override {
    const std::optional<BlockDevice> device = resolver.device_of({traits.usage, name});
    if (device && is_assembled_array(*device)) return "the array " + name + " is assembled";
    return std::nullopt;
  }
};

}  // namespace

const StorageLayer& md_layer() {
  static const MdLayer kLayer({.prefix = "md", .title = "the array", .usage = Usage::Kind::md_array});
  return kLayer;
}

}  // namespace hapair::agent
