// The shares of the node's own Samba that reach a pool.
#include <fmt/core.h>
#include <pwd.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"
#include "agent/types/outside/samba_shares.h"

namespace hapair::cli::outside {
namespace {

// A path with a variable can lead to any folder below its fixed part.
std::string fixed_part_of(const std::string& path) {
  return path.contains('%') ? path.substr(0, path.rfind('/', path.find('%')) + 1) : path;
}

// Only local users count, because a directory service may not answer. System accounts do not log in to Samba.
Owner owner_of_a_home(NodeScan& scan) {
  constexpr unsigned kFirstUser = 1000;
  constexpr unsigned kNobody = 65534;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen("/etc/passwd", "re"), std::fclose);
  std::array<char, 4096> buffer{};
  passwd entry{};
  for (passwd* user = nullptr; file && ::fgetpwent_r(file.get(), &entry, buffer.data(), buffer.size(), &user) == 0;) {
    if (user->pw_uid < kFirstUser || user->pw_uid == kNobody || user->pw_dir[0] != '/') continue;
    if (const Owner owner = scan.owner_of_folder(user->pw_dir)) return owner;
  }
  return std::nullopt;
}

struct Reach {
  Owner owner{};
  bool inside = false;  // it serves nothing else
  std::string what{};
};

Reach reach_of(NodeScan& scan, const NodeShare& share) {
  if (share.path.starts_with("%H")) return {owner_of_a_home(scan), false, "home folders on the pool"};
  const std::string folder = fixed_part_of(share.path);
  if (!folder.starts_with('/')) return {};
  if (const Owner inside = scan.owner_of_folder(folder)) return {inside, true, share.path};
  if (share.path.contains('%')) return {};
  return {scan.owner_of_folder_below(folder), false, share.path + " and the pool below it"};
}

bool node_samba_runs() {
  const auto pid = parse_number<int>(value_in("/run/samba/smbd.pid"));
  return pid && value_in(fmt::format("/proc/{}/comm", *pid)).starts_with("smbd");
}

std::string manual_share_remedy(const NodeScan& scan, const NodeShare& share, bool inside) {
  const auto includes_it = [&](agent::ResourceId id) { return scan.resource(id).parameter("include") == share.file; };
  if (share.file.starts_with(kUserShares))
    return "remove it with net usershare delete, or turn off the dataset's sharesmb";
  if (!inside) return "share only folders beside the pool's, and run: systemctl try-restart smbd";
  if (std::ranges::any_of(scan.resources(), includes_it))
    return "a pool includes that file too, so take it out of this node's Samba, or run: systemctl disable --now smbd";
  if (!share.copied_by.empty())
    return fmt::format("give [{}] its own settings instead of copy, and then run: hapair prepare", share.copied_by);
  return share.scattered ? "remove the share, and run: systemctl try-restart smbd" : "";
}

}  // namespace

void scan_samba(NodeScan& scan) {
  const bool runs = node_samba_runs();
  if (!runs && units_starting("smbd.service").empty()) return;
  for (const NodeShare& share : node_shares()) {
    const auto [owner, inside, what] = reach_of(scan, share);
    if (!owner || scan.pool_runs(owner->pool, {"smbd.service", "smb.service", "CTDB", "smb-share"})) continue;
    Finding finding{*owner,
                    fmt::format("the share [{}] in {} serves {} from this node's own Samba, which bypasses the pool's "
                                "clients and delays its moves",
                                share.name, share.file, what),
                    commenting_out(share.file, share.lines.first, share.lines.last),
                    manual_share_remedy(scan, share, inside)};
    if (runs) {
      finding.repair.withdrawals.push_back(
          {.what = "reload this node's Samba", .command = {"smbcontrol", "smbd", "reload-config"}});
      finding.repair.restarts.push_back({.what = "disconnect the clients of this node's share " + share.name,
                                         .command = {"smbcontrol", "--", "smbd", "close-share", share.name}});
    }
    scan.report(std::move(finding));
  }
}

}  // namespace hapair::cli::outside
