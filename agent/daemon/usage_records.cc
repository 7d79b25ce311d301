#include "agent/daemon/usage_records.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <sstream>

#include "ccm/base/escape.h"
#include "ccm/base/join.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

std::string record_key(const Usage& usage) { return escaped(usage.text()); }

}  // namespace

UsageRecords::Entries& UsageRecords::entries_of(const PoolName& pool) {
  const auto [known, fresh] = pools_.try_emplace(pool.text());
  if (!fresh) return known->second;
  std::ifstream file(file_of(pool));
  for (std::string ids, key; std::getline(file, ids, ' ') && std::getline(file, key);) {
    std::set<std::string>& devices = known->second[key];
    std::istringstream list(ids == "-" ? "" : ids);
    for (std::string id; std::getline(list, id, ',');) devices.insert(id);
  }
  return known->second;
}

// A failed write matters only if hapaird restarts, and the next monitors then rebuild the record.
void UsageRecords::save(const PoolName& pool) {
  ::mkdir(folder_.c_str(), S_IRWXU);
  std::ostringstream file;
  for (const auto& [key, devices] : entries_of(pool)) {
    const std::string ids = joined(devices, ",");
    file << (ids.empty() ? "-" : ids) << ' ' << key << '\n';
  }
  (void)replace_file(file_of(pool), file.str(), Durability::until_reboot);
}

void UsageRecords::add(const PoolName& pool, const ResourceConfig& resource, Resolver& resolver) {
  bool changed = false;
  for (const Usage& usage : usages_of(resource)) {
    const auto [entry, fresh] = entries_of(pool).try_emplace(record_key(usage));
    changed |= fresh;
    const std::optional<BlockDevice> device = resolver.device_of(usage);
    if (!device || !entry->second.insert(device->id()).second) continue;
    std::erase_if(entry->second, [](const std::string& id) { return !BlockDevice::with_id(id); });
    changed = true;
  }
  if (changed) save(pool);
}

void UsageRecords::adopt(const PoolConfig& pool, Resolver& resolver) {
  if (!entries_of(pool.name).empty()) return;
  for (const ResourceConfig& resource : pool.resources) add(pool.name, resource, resolver);
}

void UsageRecords::clear(const PoolName& pool) {
  pools_[pool.text()].clear();
  ::unlink(file_of(pool).c_str());
}

void UsageRecords::prune(const PoolConfig& pool) {
  std::set<std::string> configured;
  for (const ResourceConfig& resource : pool.resources) {
    for (const Usage& usage : usages_of(resource)) configured.insert(record_key(usage));
  }
  const auto dropped = [&configured](const Entries::value_type& entry) { return !configured.contains(entry.first); };
  if (std::erase_if(entries_of(pool.name), dropped) > 0) save(pool.name);
}

bool UsageRecords::has(const PoolName& pool, const Usage& usage) {
  return entries_of(pool).contains(record_key(usage));
}

std::set<std::string> UsageRecords::devices(const PoolName& pool, const Usage& usage) {
  const auto entry = entries_of(pool).find(record_key(usage));
  return entry == entries_of(pool).end() ? std::set<std::string>() : entry->second;
}

}  // namespace hapair::agent
