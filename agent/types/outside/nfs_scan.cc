// The node's own NFS server. A pool's server never reads these files. But the node's server offers the same folder on
// the node's addresses, to its own list of clients, and its export cache and open files keep the pool from unmounting.
#include <fmt/core.h>
#include <algorithm>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli::outside {
namespace {

constexpr const char* kLiveExports = "/var/lib/nfs/etab";
constexpr const char* kZfsExports = "/etc/exports.d/zfs.exports";
// try-restart fails for a masked unit.
constexpr const char* kRestartIfActive = "! systemctl is-active --quiet nfs-server || systemctl restart nfs-server";

struct NodeExport {
  std::string path;
  std::string clients;  // with their options
};

NodeExport node_export(const ConfigLine& line) {
  std::string_view rest = line.text;
  std::string path = files::take_export_path(rest);
  return {std::move(path), std::string(trimmed(rest.substr(0, rest.find('#'))))};
}

bool crosses_mounts(std::string clients) {
  std::ranges::replace_if(clients, [](char letter) { return std::string_view("() \t-").contains(letter); }, ',');
  return has_option(clients, "crossmnt");
}

bool runs_node_server(const NodeScan& scan, agent::PoolIndex pool) {
  return scan.pool_runs(pool, {"nfsserver", "nfs-server.service", "nfs-kernel-server.service"});
}

std::optional<Finding> judge_export(NodeScan& scan, const NodeExport& entry, const std::string& title) {
  if (!entry.path.starts_with('/')) return std::nullopt;
  const Owner inside = scan.owner_of_folder(entry.path);
  const Owner owner = inside || !crosses_mounts(entry.clients) ? inside : scan.owner_of_folder_below(entry.path);
  if (!owner || runs_node_server(scan, owner->pool)) return std::nullopt;
  return Finding{
      .resource = *owner,
      .text = fmt::format("{} exports {}{} from this node's own address, which bypasses the pool's clients and blocks "
                          "its moves",
                          title, entry.path, inside ? "" : " and the pool below it"),
      .manual_remedy = inside ? "" : "remove crossmnt from that export, and run: exportfs -r"};
}

// ZFS writes its file again from the datasets' properties.
void end_zfs_share(NodeScan& scan, const std::string& path, Repair& repair) {
  const agent::MountEntry* mount = scan.resolver().mount_at(path);
  if (mount == nullptr || mount->type != "zfs") return;
  repair.withdrawals.push_back(
      {.what = "turn off sharenfs for " + mount->source, .command = {"zfs", "set", "sharenfs=off", mount->source}});
}

void scan_export_files(NodeScan& scan) {
  std::vector<std::string> export_files = paths_matching("/etc/exports.d/*.exports");
  export_files.insert(export_files.begin(), "/etc/exports");
  for (const std::string& file : export_files) {
    for (const ConfigLine& line : continued_lines(settings_in(file), Syntax::exports)) {
      const NodeExport entry = node_export(line);
      auto finding = judge_export(scan, entry, line_title(file, line));
      if (!finding) continue;
      finding->repair = commenting_out(file, line.first, line.last);
      if (file == kZfsExports) end_zfs_share(scan, entry.path, finding->repair);
      scan.report(std::move(*finding));
    }
  }
}

// `exportfs -r` would also remove the exports of Debian's exportfs agent. Only a restart closes the files that NFSv4
// clients have open, so the server gets one if nobody else uses it.
void scan_live_exports(NodeScan& scan) {
  bool others_use_it = std::ranges::any_of(scan.resources(), [&scan](agent::ResourceId id) {
    return runs_node_server(scan, id.pool) || scan.pool_runs(id.pool, {"exportfs"});
  });
  std::vector<Finding> findings;
  for (const ConfigLine& line : plain_lines(settings_in(kLiveExports))) {
    const NodeExport entry = node_export(line);
    const std::string client = entry.clients.substr(0, entry.clients.find('('));
    auto finding = judge_export(scan, entry, "for " + client + ", the running NFS server");
    if (!finding || scan.pool_runs(finding->resource.pool, {"exportfs"})) {
      others_use_it = true;
      continue;
    }
    finding->keeps_mounted = true;
    const std::size_t slash = std::min(client.find('/'), client.size());
    const std::string name = in_brackets(client.substr(0, slash)) + client.substr(slash) + ":" + entry.path;
    finding->repair.withdrawals.push_back(
        {.what = "withdraw the export " + name + " from this node's NFS server", .command = {"exportfs", "-u", name}});
    findings.push_back(std::move(*finding));
  }
  for (Finding& finding : findings) {
    if (!others_use_it && systemd_runs())
      finding.repair.restarts.push_back({.what = "restart this node's NFS server, which closes its clients' files",
                                         .command = {"sh", "-c", kRestartIfActive}});
    scan.report(std::move(finding));
  }
}

}  // namespace

void scan_nfs(NodeScan& scan) {
  scan_export_files(scan);
  scan_live_exports(scan);
}

}  // namespace hapair::cli::outside
