#include "agent/types/block/block_rehearsal.h"

#include <fmt/core.h>
#include <sys/vfs.h>
#include <fstream>
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/types/block/client_volumes.h"
#include "agent/types/files/settings.h"

namespace hapair::agent {

void rehearse_port(const std::string& port, bool ipv6, Rehearsal& rehearsal) {
  constexpr std::size_t kUserField = 7;
  const std::string listener = fmt::format("00000000:{:04X} 0", parse_number<int>(port).value_or(0));
  for (const auto& [table, zeros] : {std::pair{"/proc/net/tcp", 0U}, {"/proc/net/tcp6", 24U}}) {
    if (zeros == 0 && ipv6) continue;
    std::ifstream lines(table);
    // Listeners come first.
    for (std::string line; std::getline(lines, line) && (line.contains(" 0A ") || line.contains("sl "));) {
      if (!line.contains(": " + std::string(zeros, '0') + listener)) continue;
      const bool of_root = files::split_trimmed(line, " ").at(kUserField) == "0";
      return rehearsal.add({of_root,
                            fmt::format("another server has the TCP port {} on all addresses{}", port,
                                        of_root ? "" : ", and a start would end it"),
                            "stop it, or limit it to the node's own address; ss -ltnp names it"});
    }
  }
}

void rehearse_configfs(Rehearsal& rehearsal) {
  constexpr long kConfigfsMagic = 0x62656570;
  struct statfs info{};
  if (::statfs("/sys/kernel/config", &info) != 0 || info.f_type != kConfigfsMagic)
    rehearsal.add({true, "configfs is not mounted", "", "mount -t configfs configfs /sys/kernel/config"});
}

// The storage check reports a volume that is also in use.
void rehearse_exported_disk(const block::Disk& exported, Rehearsal& rehearsal) {
  const std::string& path = exported.device;
  const auto disk = BlockDevice::at(path);
  if (!disk) return;
  const std::string block_bytes = disk->whole_disk().value_or(*disk).attribute("queue/logical_block_size");
  if (exported.block_bytes != 0 && exported.block_bytes < parse_number<std::uint32_t>(block_bytes))
    rehearsal.refuse(path + " has larger blocks than its block_size=; remove that");
  const std::vector<BlockDevice> volumes = block::volumes_on(*disk);
  if (const std::string claimed = claim_problem(*disk, volumes); !claimed.empty()) return rehearsal.refuse(claimed);
  for (const BlockDevice& volume : volumes) {
    if (volume.attribute("dm/uuid").starts_with("part")) continue;
    return rehearsal.add({false,
                          fmt::format("{}, which belongs to a client of {}, is active", volume.display_name(), path),
                          "", kPrepareCommand});
  }
}

}  // namespace hapair::agent
