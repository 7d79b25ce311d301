#include "agent/types/lvm/lvm_growth.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <algorithm>
#include "agent/base/os/text.h"
#include "agent/types/lvm/lvm_command.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

// While a volume grows, it has this tag with the number of extents that must stay free. A repeated run reads it.
constexpr std::string_view kKeptFreeTag = "hapair-keep-free-";

std::vector<std::string> lvm_report(const char* command, const char* field, const std::string& name) {
  return agent::lvm_command({command, "--noheadings", "--nosuffix", "--units", "b", "-o", field, "--", name});
}

Checked run_lvm(std::vector<std::string> words) {
  const auto done = words_from(agent::lvm_command(std::move(words)));
  return done ? Checked() : std::unexpected(done.error());
}

Checked resize_physical_volumes(const std::string& group) {
  auto command = words_from(lvm_report("vgs", "pv_name", group));
  if (!command) return std::unexpected(command.error());
  command->insert(command->begin(), {"pvresize", "--"});
  return run_lvm(*command);
}

Taken<std::uint64_t> extents_to_keep_free(const std::string& group, const std::string& volume) {
  const auto tags = words_from(lvm_report("lvs", "lv_tags", volume));
  if (!tags) return std::unexpected(tags.error());
  for (const std::string& tag : parts_of(tags->empty() ? "" : tags->front(), ',')) {
    if (tag.starts_with(kKeptFreeTag))
      return parse_number<std::uint64_t>(tag.substr(kKeptFreeTag.size())).value_or(UINT64_MAX);
  }
  const auto free = number_from(lvm_report("vgs", "vg_free_count", group));
  if (!free) return free;
  const Checked tagged = run_lvm({"lvchange", "--addtag", fmt::format("{}{}", kKeptFreeTag, *free), "--", volume});
  return tagged ? free : std::unexpected(tagged.error());
}

Checked give_new_space(const std::string& group, const std::string& volume) {
  const auto kept = extents_to_keep_free(group, volume);
  if (!kept) return std::unexpected(kept.error());
  if (Checked resized = resize_physical_volumes(group); !resized) return resized;
  const auto free = number_from(lvm_report("vgs", "vg_free_count", group));
  if (!free) return std::unexpected(free.error());
  if (*free > *kept) {
    if (Checked extended = run_lvm({"lvextend", "--extents", fmt::format("+{}", *free - *kept), "--", volume});
        !extended)
      return extended;
  }
  return run_lvm({"lvchange", "--deltag", fmt::format("{}{}", kKeptFreeTag, *kept), "--", volume});
}

Checked grow_to_size(const std::string& group, const std::string& volume, std::uint64_t bytes) {
  if (Checked resized = resize_physical_volumes(group); !resized) return resized;
  if (device_bytes(volume) >= bytes) return {};
  return run_lvm({"lvextend", "--size", fmt::format("{}b", bytes), "--", volume});
}

void advise_on_free_space(const std::string& group, const std::vector<std::string>& volumes, Growth& growth) {
  const std::uint64_t free = number_from(lvm_report("vgs", "vg_free", group)).value_or(0);
  if (free == 0) return;
  growth.advice.push_back(fmt::format(
      "{} has {} free. To give all of it to one linear volume, run one of these:", group, bytes_text(free)));
  for (const std::string& volume : volumes) {
    growth.advice.push_back(fmt::format("  hapair pool grow {} --volume {} --size {}M", growth.pool->name.view(),
                                        volume.substr(volume.rfind('/') + 1), (device_bytes(volume) + free) >> 20U));
  }
}

std::vector<std::string> used_volumes(const std::string& group, const agent::PoolConfig& pool) {
  std::vector<std::string> paths;
  for (const agent::Usage& usage : agent::data_usages(pool)) {
    const auto device = usage.kind == agent::Usage::Kind::device ? agent::BlockDevice::at(usage.name) : std::nullopt;
    if (device && device->volume_name().starts_with(group + "/")) paths.push_back("/dev/" + device->volume_name());
  }
  return paths;
}

}  // namespace

Checked grow_volume_group(const std::string& group, Growth& growth) {
  const std::vector<std::string> volumes = used_volumes(group, *growth.pool);
  // An open volume keeps the group on this node, so the partner cannot write its metadata at the same time.
  const Fd held(volumes.empty() ? -1 : ::open(volumes.front().c_str(), O_RDONLY | O_CLOEXEC));
  if (!held.valid()) return std::unexpected("the pool uses no active volume of " + group + " on this node");
  const auto named = std::ranges::find(volumes, growth.volume);
  const std::string& volume = named == volumes.end() ? volumes.front() : *named;
  const auto old_bytes = number_from(lvm_report("vgs", "vg_size", group));
  const auto layout = words_from(lvm_report("lvs", "lv_layout", volume));
  if (!old_bytes || !layout) return std::unexpected(old_bytes ? layout.error() : old_bytes.error());
  const std::uint64_t old_volume_bytes = device_bytes(volume);
  const bool chosen = growth.volume.empty() ? volumes.size() == 1 : named != volumes.end();
  const bool sized = chosen && growth.volume_bytes > 0;
  const bool takes_new_space = chosen && !sized && *layout == std::vector<std::string>{"linear"};
  if (Checked done = sized             ? grow_to_size(group, volume, growth.volume_bytes)
                     : takes_new_space ? give_new_space(group, volume)
                                       : resize_physical_volumes(group);
      !done)
    return done;
  growth.record("The volume group " + group, *old_bytes, number_from(lvm_report("vgs", "vg_size", group)).value_or(0));
  growth.record(volume, old_volume_bytes, device_bytes(volume));
  if (!sized && device_bytes(volume) == old_volume_bytes) advise_on_free_space(group, volumes, growth);
  return {};
}

}  // namespace hapair::cli
