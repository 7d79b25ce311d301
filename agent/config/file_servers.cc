#include "agent/config/file_servers.h"

#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::agent {

files::Settings settings_of(const ResourceConfig& resource) {
  return [&resource](std::string_view name) { return resource.parameter(name); };
}

std::vector<files::SettingProblem> setting_problems(const ResourceConfig& resource) {
  if (!resource.is_file_server()) return {};
  return resource.agent == "smb-server" ? files::parse_smb_server(settings_of(resource)).problems
                                        : files::parse_exports(settings_of(resource)).problems;
}

std::vector<files::ClientHost> clients_of(const ResourceConfig& resource) {
  if (!resource.is_file_server()) return {};
  if (resource.agent == "smb-server") return files::parse_smb_server(settings_of(resource)).clients;
  std::vector<files::ClientHost> hosts;
  for (const files::NfsExport& entry : files::parse_exports(settings_of(resource)).exports) {
    for (const files::NfsClient& client : entry.clients) hosts.push_back(client.host);
  }
  return hosts;
}

std::vector<std::string> exports_of(const ResourceConfig& resource) {
  std::vector<std::string> lines;
  if (resource.type == "ocf:hapair:smb-server") {
    for (const files::SmbShare& share : files::parse_smb_server(settings_of(resource)).shares)
      lines.push_back(files::share_text(share, resource.parameter("directory")));
  } else if (resource.is_file_server()) {
    for (const files::NfsExport& entry : files::parse_exports(settings_of(resource)).exports)
      lines.push_back(files::export_text(entry));
  }
  return lines;
}

}  // namespace hapair::agent
