#include "agent/storage/tool_reports.h"

#include <unistd.h>

#include <chrono>
#include <sstream>

namespace hapair::agent {
namespace {

using ReportRow = std::vector<std::string>;

std::vector<ReportRow> rows_in(const std::string& output, char separator) {
  std::vector<ReportRow> rows;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines >> std::ws, line);) {
    ReportRow& row = rows.emplace_back();
    std::istringstream fields(line);
    for (std::string field; std::getline(fields, field, separator);) row.push_back(field);
    row.resize(3);
  }
  return rows;
}

// Resolves the path now, because the names of disks can change.
void add_member(const std::string& path, Locations& disks, Resolver& resolver) {
  const std::optional<BlockDevice> device = path.starts_with("/dev/") ? BlockDevice::at(path) : std::nullopt;
  if (!device) return;
  const Locations& locations = resolver.locations_of(*device);
  disks.insert(locations.begin(), locations.end());
}

// The names after `prefix` in the locations of all resources.
std::set<std::string> containers_in(const std::vector<PoolConfig>& pools, const std::string& prefix) {
  std::set<std::string> names;
  Resolver resolver(pools);
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      for (const Usage& usage : usages_of(resource)) {
        for (const std::string& location : resolver.locations_of(usage)) {
          if (location.starts_with(prefix))
            names.insert(location.substr(prefix.size(), location.find('/', prefix.size()) - prefix.size()));
        }
      }
    }
  }
  return names;
}

}  // namespace

ProcessSpec ToolQuery::call() const {
  ProcessSpec spec{.argv = {"/usr/bin/env"},
                   .environment = usual_environment(),
                   .input = "",
                   .timeout = std::chrono::seconds(60),
                   .what = "a query of LVM or ZFS"};
  const auto add = [&spec](std::initializer_list<std::string> words) { spec.argv.insert(spec.argv.end(), words); };
  switch (kind) {
    case Kind::lvm_disks:
    case Kind::lvm_volumes:
      add({"lvm", kind == Kind::lvm_disks ? "pvs" : "lvs", "--readonly", "--foreign", "--noheadings", "--separator",
           "|", "-o", kind == Kind::lvm_disks ? "vg_name,pv_name" : "vg_name,lv_name,segtype"});
      break;
    case Kind::zfs_disks:
      add({"zpool", "list", "-H", "-P", "-v", "-o", "name", "--", zfs_pool});
      break;
    case Kind::zfs_sync:
      add({"zfs", "get", "-H", "-r", "-t", "filesystem,volume", "-o", "name,value", "sync", zfs_pool});
      break;
  }
  return spec;
}

void ToolQuery::take(const ProcessResult& result, ToolReports& reports) const {
  const bool answered = result.succeeded();
  if (kind == Kind::lvm_volumes || kind == Kind::zfs_sync) {
    const std::string subject = kind == Kind::lvm_volumes ? "lvm/" : "zfs/" + zfs_pool;
    reports.unanswered.erase(subject);
    if (!answered) reports.unanswered.insert(subject);
  }
  if (!answered) return;
  Resolver resolver;
  switch (kind) {
    case Kind::lvm_disks:
      std::erase_if(reports.members, [](const auto& entry) { return entry.first.starts_with("lvm/"); });
      for (const ReportRow& row : rows_in(result.out, '|')) {
        if (!row[0].empty()) add_member(row[1], reports.members["lvm/" + row[0]], resolver);
      }
      return;
    case Kind::lvm_volumes:
      reports.thin_volumes.clear();
      for (const ReportRow& row : rows_in(result.out, '|')) {
        if (row[2] == "thin" || row[2] == "vdo") reports.thin_volumes.insert(row[0] + "/" + row[1]);
      }
      return;
    case Kind::zfs_disks:
      reports.members.erase("zfs/" + zfs_pool);
      for (const ReportRow& row : rows_in(result.out, '\t')) {
        // Pools may share their spares, which are listed last.
        if (row[0] == "spare" || row[0].starts_with("spare ")) return;
        add_member(row[0], reports.members["zfs/" + zfs_pool], resolver);
      }
      return;
    case Kind::zfs_sync:
      for (const ReportRow& row : rows_in(result.out, '\t')) reports.zfs_sync[row[0]] = row[1];
      return;
  }
}

std::vector<ToolQuery> lvm_queries(const std::vector<PoolConfig>& pools) {
  if (containers_in(pools, "lvm/").empty()) return {};
  return {{ToolQuery::Kind::lvm_disks}, {ToolQuery::Kind::lvm_volumes}};
}

std::vector<ToolQuery> zfs_queries(const std::vector<PoolConfig>& pools) {
  const std::string imported = "/proc/spl/kstat/zfs/";
  std::vector<ToolQuery> queries;
  if (::access(imported.c_str(), F_OK) != 0) return queries;
  for (const std::string& pool : containers_in(pools, "zfs/")) {
    if (::access((imported + pool).c_str(), F_OK) != 0) continue;
    queries.push_back({ToolQuery::Kind::zfs_disks, pool});
    queries.push_back({ToolQuery::Kind::zfs_sync, pool});
  }
  return queries;
}

}  // namespace hapair::agent
