// Parses the exports of ocf:hapair:nfs-server: the parameters `clients`, `options` and `exports`. Pure.
#pragma once

#include <string>
#include <vector>
#include "agent/types/files/client_host.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

struct NfsClient {
  ClientHost host;
  std::string options;  // separated by commas; a later one overrides an earlier one

  [[nodiscard]] bool may_write() const;
  [[nodiscard]] bool may_be_root() const;
  [[nodiscard]] bool keeps_ids() const;
  [[nodiscard]] bool is_async() const;
};

struct NfsExport {
  std::string path;    // as configured
  std::string folder;  // the part of `path` after the pool's directory: "" or "/homes"
  // The file handles contain this, so it depends only on `folder`. Empty: each client's options decide.
  std::string fsid;
  std::vector<NfsClient> clients;  // the first one that matches a host applies to it

  // Each client has the option mountpoint.
  [[nodiscard]] bool must_be_mount_point() const;
};

struct NfsExports {
  std::vector<NfsExport> exports;  // without what has a problem that is not tolerated
  std::vector<SettingProblem> problems;
};

// The ID in the file handles of an export; see NfsExport::folder.
std::string fsid_of(const std::string& folder);
NfsExports parse_exports(const Settings& settings);
// Read-only entries that do not stop a client from writing, because its network's entry comes first.
std::vector<std::string> export_warnings(const std::vector<NfsExport>& exports);
// For example: /srv/a 192.0.2.0/24(rw)
std::string export_text(const NfsExport& entry);
// Writes blanks, quotes and other special bytes as exports(5) does.
std::string escaped_path(const std::string& path);
std::string unescaped_path(std::string_view text);
// Removes the path from the start of a line of `exports`. Empty if a quote is not closed.
std::string take_export_path(std::string_view& line);
// The clients of all exports.
std::vector<ClientHost> client_hosts(const std::vector<NfsExport>& exports);

}  // namespace hapair::files
