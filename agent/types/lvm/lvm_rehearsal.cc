#include "agent/types/lvm/lvm_rehearsal.h"

#include <algorithm>
#include <tuple>
#include "agent/base/os/run_to_end.h"
#include "agent/storage/block_device.h"
#include "agent/types/lvm/lvm_settings.h"

namespace hapair::agent {
namespace {

// An entry with a tag may match the group, so such a list is not judged.
void check_volume_lists(const std::string& group, Rehearsal& rehearsal) {
  const std::string allowed = lvm_list("activation/volume_list").value_or("@");
  if (!allowed.contains('@') && !allowed.contains('"' + group + '"') && !allowed.contains('"' + group + '/'))
    rehearsal.add({true, "LVM's volume_list does not allow " + group, "add it to that list in /etc/lvm/lvm.conf"});
  if (lvm_list("activation/read_only_volume_list").value_or("").contains('"' + group + '"'))
    rehearsal.add({true, "LVM's read_only_volume_list has " + group, "remove it from that list in /etc/lvm/lvm.conf"});
}

// Only the owner's kernel shows the hidden volumes with the metadata of a thin pool or a cache.
void check_metadata_tools(const std::string& group, Rehearsal& rehearsal) {
  const bool installed = !program_named("thin_check").empty();
  const bool used =
      installed && std::ranges::any_of(BlockDevice::all(), [&group](const BlockDevice& device) {
        const std::string volume = device.volume_name();
        return volume.starts_with(group + "/") && (volume.ends_with("_tmeta") || volume.ends_with("_cmeta"));
      });
  std::ignore = rehearsal.differs("thin_check for " + group, used ? "yes" : "");
  if (!installed && !rehearsal.owners("thin_check for " + group).empty())
    rehearsal.add({true, "thin_check is not installed", "", "apt install thin-provisioning-tools"});
}

}  // namespace

void rehearse_system_id(Rehearsal& rehearsal) {
  const ProcessResult shown = run_attached({"lvm", "systemid"}, std::chrono::seconds(20));
  if (shown.succeeded() && shown.out.find_first_not_of(" \n", shown.out.find(':') + 1) == std::string::npos)
    rehearsal.add({true, "LVM has no system ID", "", kPrepareCommand});
}

void rehearse_activation(const std::string& group, Rehearsal& rehearsal) {
  check_volume_lists(group, rehearsal);
  check_metadata_tools(group, rehearsal);
  if (hides_main_filter())
    rehearsal.add(
        {false, "hapair's global_filter in lvmlocal.conf replaces a newer one in lvm.conf", "", kPrepareCommand});
}

}  // namespace hapair::agent
