#include "agent/storage/tool_reports.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include "agent/base/os/run_to_end.h"
#include "agent/storage/layer.h"

namespace hapair::agent {
namespace {

bool names_active_layer(const Usage& usage) {
  return std::ranges::any_of(storage_layers(), [&usage](const StorageLayer* layer) {
    return layer->traits.asked_while_active &&
           (layer->traits.usage == usage.kind ||
            !layer->volume_at(std::filesystem::path(usage.name).lexically_normal()).empty());
  });
}

std::vector<ToolQuery> queries_for(const Usages& usages, bool repeated) {
  std::map<const StorageLayer*, std::set<std::string>> names;
  Resolver resolver(usages);
  for (const Usage& usage : usages) {
    // This runs often on the event loop, so it looks up only what has such a layer's name.
    if (repeated && !names_active_layer(usage)) continue;
    for (const std::string& location : resolver.locations_of(usage)) {
      const std::size_t begin = location.find('/') + 1;
      names[layer_named(location)].insert(location.substr(begin, location.find('/', begin) - begin));
    }
  }
  std::vector<ToolQuery> queries;
  for (const StorageLayer* layer : storage_layers()) {
    if (layer->traits.asked_while_active == repeated && names.contains(layer))
      std::ranges::move(layer->queries(names[layer]), std::back_inserter(queries));
  }
  return queries;
}

}  // namespace

void ToolReports::add_member(const std::string& container, const std::string& path, Resolver& resolver) {
  Locations& disks = members[container];
  const std::optional<BlockDevice> device = path.starts_with("/dev/") ? BlockDevice::at(path) : std::nullopt;
  if (device) disks.merge(Locations(resolver.locations_of(*device)));
}

void ToolReports::forget_settings(const std::string& prefix) {
  std::erase_if(cache_settings, [&prefix](const auto& entry) { return entry.first.starts_with(prefix); });
  std::erase_if(unanswered, [&prefix](const std::string& subject) { return subject.starts_with(prefix); });
}

ProcessSpec ToolQuery::call() const {
  ProcessSpec spec = tool_call(words, std::chrono::seconds(60));
  spec.what = "a query of " + words.front();
  spec.whole_output = true;
  return spec;
}

void ToolQuery::take(const ProcessResult& result, ToolReports& reports) const {
  reports.unanswered.erase(subject);
  if (result.succeeded()) return read(result.out, reports);
  if (!subject.empty()) reports.unanswered.insert(subject);
}

std::vector<ToolQuery> lasting_queries(const Usages& usages) { return queries_for(usages, false); }
std::vector<ToolQuery> repeated_queries(const Usages& usages) { return queries_for(usages, true); }

ToolReports ask_tools(const Usages& usages) {
  ToolReports reports;
  for (const auto& queries : {lasting_queries(usages), repeated_queries(usages)}) {
    for (const ToolQuery& query : queries) query.take(run_to_end(query.call()), reports);
  }
  return reports;
}

}  // namespace hapair::agent
