// Parses the parameters of ocf:hapair:smb-server. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "agent/types/files/client_host.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

// "NAME[:FOLDER][(OPTION,...)]"
struct SmbShare {
  std::string name;
  std::string folder;  // relative to the pool's directory
  bool read_only = false;
  bool hidden = false;
  std::vector<std::string> users{};    // "alice" or "@staff"; empty: every user
  std::vector<std::string> writers{};  // may write although the share is read-only
};

// The agent adds this setting if the kernel flushes each write to the pool's file systems. No parameter has its name.
inline constexpr std::string_view kMountsFlush = "mounts flush";

struct SmbServer {
  std::string name;
  std::string workgroup;
  std::string realm;  // empty: local users
  std::string idmap;
  std::string id_range;
  std::string include;
  bool durable = true;
  bool macs = false;
  bool persistent_handles = false;
  bool previous_versions = false;
  bool mounts_flush = false;
  std::vector<ClientHost> clients;       // empty: anyone
  std::vector<SmbShare> shares;          // without those that have a problem
  std::vector<SettingProblem> problems;  // the server cannot run with any but those of `shares`
};

// Samba also ignores the case of letters outside ASCII.
std::u32string case_folded(const std::string& text);
SmbServer parse_smb_server(const Settings& settings);
// For example: docs:/srv/a/docs(ro,user=alice)
std::string share_text(const SmbShare& share, const std::string& directory);

}  // namespace hapair::files
