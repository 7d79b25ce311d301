#include "agent/storage/tool_reports.h"

#include <unistd.h>
#include <chrono>
#include "agent/base/os/run_to_end.h"
#include "agent/storage/tool_output.h"

namespace hapair::agent {
namespace {

constexpr const char* kZfsStatistics = "/proc/spl/kstat/zfs/";

// Resolves the path now, because the names of disks can change.
void add_member(const std::string& path, Locations& disks, Resolver& resolver) {
  const std::optional<BlockDevice> device = path.starts_with("/dev/") ? BlockDevice::at(path) : std::nullopt;
  if (!device) return;
  const Locations& locations = resolver.locations_of(*device);
  disks.insert(locations.begin(), locations.end());
}

// The names after `prefix` in the locations of `usages`.
std::set<std::string> containers_in(const Usages& usages, const std::string& prefix) {
  std::set<std::string> names;
  Resolver resolver(usages);
  for (const Usage& usage : usages) {
    for (const std::string& location : resolver.locations_of(usage)) {
      if (location.starts_with(prefix))
        names.insert(location.substr(prefix.size(), location.find('/', prefix.size()) - prefix.size()));
    }
  }
  return names;
}

}  // namespace

std::vector<std::string> ToolQuery::words() const {
  if (kind == Kind::zfs_disks) return {"zpool", "list", "-H", "-P", "-v", "-o", "name", "--", name};
  if (kind == Kind::zfs_sync)
    return {"zfs", "get", "-H", "-r", "-t", "filesystem,volume", "-o", "name,value", "sync", name};
  if (kind == Kind::drbd_disk) return {"drbdadm", "sh-ll-dev", name};
  const bool disks = kind == Kind::lvm_disks;
  return {"lvm",
          disks ? "pvs" : "lvs",
          "--readonly",
          "--foreign",
          "--noheadings",
          "--separator",
          "|",
          "-o",
          disks ? "vg_name,pv_name" : "vg_name,lv_name,segtype"};
}

ProcessSpec ToolQuery::call() const {
  ProcessSpec spec = tool_call(words(), std::chrono::seconds(60));
  spec.what = "a query of LVM, ZFS or DRBD";
  spec.whole_output = true;
  return spec;
}

void ToolQuery::take(const ProcessResult& result, ToolReports& reports) const {
  const bool answered = result.succeeded();
  if (kind == Kind::lvm_volumes || kind == Kind::zfs_sync) {
    const std::string subject = kind == Kind::lvm_volumes ? "lvm/" : "zfs/" + name;
    reports.unanswered.erase(subject);
    if (!answered) reports.unanswered.insert(subject);
  }
  if (!answered) return;
  Resolver resolver;
  switch (kind) {
    case Kind::lvm_disks:
      std::erase_if(reports.members, [](const auto& entry) { return entry.first.starts_with("lvm/"); });
      for (const auto& row : rows_in(result.out, '|')) {
        if (!row[0].empty()) add_member(row[1], reports.members["lvm/" + row[0]], resolver);
      }
      return;
    case Kind::lvm_volumes:
      reports.thin_volumes.clear();
      for (const auto& row : rows_in(result.out, '|')) {
        if (row[2] == "thin" || row[2] == "vdo") reports.thin_volumes.insert(row[0] + "/" + row[1]);
      }
      return;
    case Kind::zfs_disks:
      reports.members.erase("zfs/" + name);
      for (const std::string& path : vdev_paths_in(result.out, true))
        add_member(path, reports.members["zfs/" + name], resolver);
      return;
    case Kind::drbd_disk:
      reports.members.erase("drbd/" + name);
      for (const auto& row : rows_in(result.out, '|')) {
        if (row[0].starts_with('/'))
          reports.members["drbd/" + name].merge(resolver.locations_of({Usage::Kind::device, row[0]}));
      }
      return;
    case Kind::zfs_sync:
      for (const auto& row : rows_in(result.out, '\t')) reports.zfs_sync[row[0]] = row[1];
      return;
  }
}

std::vector<ToolQuery> disk_queries(const Usages& usages) {
  std::vector<ToolQuery> queries;
  if (!containers_in(usages, "lvm/").empty()) queries = {{ToolQuery::Kind::lvm_disks}, {ToolQuery::Kind::lvm_volumes}};
  for (const std::string& resource : containers_in(usages, "drbd/"))
    queries.push_back({ToolQuery::Kind::drbd_disk, resource});
  return queries;
}

// The pool's folder can outlive an export, with the statistics of a volume that udev had open.
bool is_zfs_pool_imported(const std::string& pool) {
  return ::access((kZfsStatistics + pool + "/state").c_str(), F_OK) == 0;
}

std::vector<ToolQuery> zfs_queries(const Usages& usages) {
  std::vector<ToolQuery> queries;
  if (::access(kZfsStatistics, F_OK) != 0) return queries;
  for (const std::string& pool : containers_in(usages, "zfs/")) {
    if (!is_zfs_pool_imported(pool)) continue;
    queries.push_back({ToolQuery::Kind::zfs_disks, pool});
    queries.push_back({ToolQuery::Kind::zfs_sync, pool});
  }
  return queries;
}

ToolReports ask_tools(const Usages& usages) {
  ToolReports reports;
  for (const auto& queries : {disk_queries(usages), zfs_queries(usages)}) {
    for (const ToolQuery& query : queries) query.take(run_to_end(query.call()), reports);
  }
  return reports;
}

}  // namespace hapair::agent
