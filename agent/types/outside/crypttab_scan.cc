// /etc/crypttab. A line for a disk below the pool's storage is allowed: both nodes may have that open.
#include "agent/types/files/settings.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {

void scan_crypttab(NodeScan& scan) {
  const std::string file = "/etc/crypttab";
  for (const ConfigLine& line : plain_lines(settings_in(file))) {
    const std::vector<std::string> fields = files::split_trimmed(line.text, " \t");
    if (fields.size() < 2 || line.text.starts_with('#') || (fields.size() > 3 && has_option(fields[3], "noauto")))
      continue;
    const Owner owner = scan.owner_containing(agent::unescaped_field(fields[1]));
    if (!owner) continue;
    Finding finding{*owner, line_title(file, line) + " opens " + fields[1] + " at boot, without hapair",
                    commenting_out(file, line.first, line.last)};
    const auto opened = scan.resolver().device_of({agent::Usage::Kind::device, "/dev/mapper/" + fields[0]});
    if (opened && !scan.is_started(*opened))
      finding.manual_remedy = "if that is the right disk, close " + fields[0] + ", and then run: hapair prepare";
    scan.report(std::move(finding));
  }
}

}  // namespace hapair::cli::outside
