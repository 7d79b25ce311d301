// hapair-files: the parts of the NFS and SMB resource agents that parse parameters or look up names. It reads the
// resource's parameters from OCF_RESKEY_* in the environment.
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <string>
#include <vector>

#include "agent/types/files/name_relay.h"
#include "agent/types/files/state_folder.h"
#include "agent/types/nfs/export_table.h"
#include "agent/types/smb/samba_config.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

using Output = std::expected<std::string, std::string>;

constexpr std::size_t kLargestTableBytes = std::size_t{256} << 20U;

std::string parameter(std::string_view name) {
  const char* value = std::getenv(("OCF_RESKEY_" + std::string(name)).c_str());
  return value == nullptr ? "" : value;
}

Output verify_exports(const std::vector<std::string>& paths) {
  std::vector<std::string> tables;
  for (const std::string& path : paths) {
    Output table = read_file(path, kLargestTableBytes);
    if (!table) return table;
    tables.push_back(std::move(*table));
  }
  const std::string difference = export_difference(tables[0], tables[1], tables[2]);
  return difference.empty() ? Output() : std::unexpected(difference);
}

Output run(const std::string& command, const std::vector<std::string>& words) {
  if (command == "exports" && words.empty()) return exports_file(resolve_exports(parameter));
  if (command == "verify-exports" && words.size() == 3) return verify_exports(words);
  if (command == "samba-config" && words.empty()) return samba_config(parameter);
  if (command == "refused-addresses") return refused_addresses(parameter, words);
  if (command == "open-state" && words.size() == 2) {
    const auto opened = open_state_folder(words[0], words[1]);
    return opened ? Output() : std::unexpected(opened.error());
  }
  if ((command == "lock-state" || command == "unlock-state") && words.size() == 2) {
    lock_state_folder(words[0], words[1], command == "lock-state");
    return {};
  }
  if (command == "relay-names" && words.size() == 3) {
    const auto started = start_name_relay({words[0], words[1], words[2]});
    return started ? Output() : std::unexpected(started.error());
  }
  return std::unexpected(
      "usage: hapair-files exports | verify-exports WANTED ETAB KERNEL | samba-config | refused-addresses ADDRESS... | "
      "open-state|lock-state|unlock-state DIRECTORY NAME | relay-names PROCESS ANSWERS "
      "MARKS\nThe resource agents ocf:hapair:nfs-server and ocf:hapair:smb-server run this program.");
}

}  // namespace
}  // namespace hapair::files

int main(int argc, char** argv) {
  const auto output = hapair::files::run(argc > 1 ? argv[1] : "", {argv + (argc > 1 ? 2 : argc), argv + argc});
  if (!output) {
    std::fprintf(stderr, "%s\n", output.error().c_str());
    return 1;
  }
  return std::fputs(output->c_str(), stdout) >= 0 && std::fflush(stdout) == 0 ? 0 : 1;
}
