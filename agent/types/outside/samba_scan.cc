// The shares of the node's own Samba, in smb.conf and the files that it includes.
#include <fmt/core.h>
#include <algorithm>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {
namespace {

constexpr const char* kUserShares = "/var/lib/samba/usershares";

struct NodeShare {
  std::string file;
  std::string name;
  ConfigLine lines;
  std::string path{};
  bool available = true;
  bool printable = false;
  bool has_include = false;  // which may begin further shares
};

// A path with a variable can lead to any folder below its fixed part.
std::string fixed_part_of(std::string path) {
  std::erase(path, '"');
  return path.contains('%') ? path.substr(0, path.rfind('/', path.find('%')) + 1) : path;
}

bool is_switched_off(const std::string& value) {
  return std::set<std::string>{"no", "false", "off", "0"}.contains(in_lower_case(value));
}

void take_share_setting(const ConfigLine& line, NodeShare& share, std::vector<std::string>& included) {
  const std::size_t equals = line.text.find('=');
  if (equals == std::string::npos) return;
  std::string key = in_lower_case(line.text.substr(0, equals));
  std::erase_if(key, [](char letter) { return letter == ' ' || letter == '\t'; });
  const std::string value(trimmed(line.text.substr(equals + 1)));
  share.lines.last = line.last;
  if (key == "path" || key == "directory") share.path = value;
  if (key == "available") share.available = !is_switched_off(value);
  if (key == "printable" || key == "printok") share.printable = !is_switched_off(value);
  if (key != "include") return;
  share.has_include = true;
  if (value.starts_with('/') && std::ranges::count(included, value) == 0) included.push_back(value);
}

void read_node_shares(const std::string& file, std::vector<std::string>& included, std::vector<NodeShare>& shares) {
  NodeShare share{file, "global", {}};
  for (const ConfigLine& line : continued_lines(settings_in(file), "#;")) {
    if (line.text.starts_with('[')) {
      shares.push_back(std::move(share));
      share = {file, std::string(trimmed(line.text.substr(1, line.text.find(']') - 1))), line};
    } else {
      take_share_setting(line, share, included);
    }
  }
  shares.push_back(std::move(share));
}

// `net usershare` and ZFS's sharesmb write a file for each share.
void add_user_shares(std::vector<NodeShare>& shares) {
  std::vector<std::string> ignored;
  for (const std::string& name : names_in(kUserShares)) {
    NodeShare share{fmt::format("{}/{}", kUserShares, name), name, {}};
    for (const ConfigLine& line : plain_lines(settings_in(share.file))) take_share_setting(line, share, ignored);
    shares.push_back(std::move(share));
  }
}

std::vector<NodeShare> node_shares() {
  std::vector<std::string> included{"/etc/samba/smb.conf"};
  std::vector<NodeShare> shares;
  for (std::size_t i = 0; i < included.size(); ++i) read_node_shares(std::string(included[i]), included, shares);
  add_user_shares(shares);
  std::erase_if(shares, [](const NodeShare& share) {
    return !share.available || share.printable || !fixed_part_of(share.path).starts_with('/') ||
           in_lower_case(share.name) == "global";
  });
  return shares;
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
  return share.has_include ? "remove the share, and run: systemctl try-restart smbd" : "";
}

}  // namespace

void scan_samba(NodeScan& scan) {
  const bool runs = node_samba_runs();
  if (!runs && units_starting("smbd.service").empty()) return;
  for (const NodeShare& share : node_shares()) {
    const Owner inside = scan.owner_of_folder(fixed_part_of(share.path));
    const Owner owner =
        inside || share.path.contains('%') ? inside : scan.owner_of_folder_below(fixed_part_of(share.path));
    if (!owner || scan.pool_runs(owner->pool, {"smbd.service", "smb.service", "CTDB", "smb-share"})) continue;
    Finding finding{
        *owner,
        fmt::format("the share [{}] in {} serves {}{} from this node's own Samba, which bypasses the pool's "
                    "clients and delays its moves",
                    share.name, share.file, share.path, inside ? "" : " and the pool below it"),
        commenting_out(share.file, share.lines.first, share.lines.last),
        manual_share_remedy(scan, share, inside.has_value())};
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
