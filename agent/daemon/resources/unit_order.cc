#include "agent/daemon/resources/unit_order.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "ccm/base/fd.h"

namespace hapair::agent {

std::expected<bool, std::string> write_unit_order(const std::vector<PoolConfig>& pools,
                                                  const std::string& unit_folder) {
  std::string order;
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind == ResourceKind::systemd) order += "After=" + resource.unit + "\n";
    }
  }
  const std::string folder = unit_folder + "/hapair-pools.target.d";
  const std::string path = folder + "/50-pool-units.conf";
  if (order.empty()) return ::unlink(path.c_str()) == 0;
  const std::string text = "# Written by hapaird.\n[Unit]\n" + order;
  if (read_file(path, text.size()).value_or("") == text) return false;
  ::mkdir(folder.c_str(), 0755);
  if (!(std::ofstream(path) << text << std::flush)) return std::unexpected(errno_text(path + " cannot be written"));
  return true;
}

}  // namespace hapair::agent
