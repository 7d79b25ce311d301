#include "agent/health/readiness/space_watch.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>
#include "agent/base/os/process_table.h"
#include "agent/base/os/run_to_end.h"
#include "agent/storage/layer.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

constexpr Duration kSpaceInterval = std::chrono::seconds(30);

std::vector<std::string> names_of(const PoolConfig& pool, Usage::Kind kind) {
  std::vector<std::string> names;
  for (const Usage& usage : data_usages(pool)) {
    if (usage.kind == kind) names.push_back((std::filesystem::path(usage.name) / "x").lexically_normal().parent_path());
  }
  return names;
}

}  // namespace

std::optional<Space> fullest_in(std::string_view lines, const std::vector<std::string>& names) {
  std::optional<Space> fullest;
  std::istringstream text{std::string(lines)};
  for (std::string line; std::getline(text, line);) {
    std::istringstream words(line);
    Space space;
    std::string name;
    std::getline(words >> space.used_bytes >> space.free_bytes >> std::ws, name);
    if (std::ranges::count(names, name) > 0 && (!fullest || space.used_percent() > fullest->used_percent()))
      fullest = space;
  }
  return fullest;
}

void SpaceWatch::poll(std::size_t index, const PoolConfig& pool, bool served) {
  if (index >= pools_.size()) pools_.resize(index + 1);
  Pool& state = pools_[index];
  if (!served) {
    state.space.reset();
    state.due = {};
    return;
  }
  if (state.running || clock_.now() < state.due || (state.blocked_group != 0 && group_exists(state.blocked_group)))
    return;
  state.due = clock_.now() + kSpaceInterval;
  std::vector<std::string> words{"df", "--block-size=1", "--output=used,avail,target", "--"};
  std::vector<std::string> names = names_of(pool, Usage::Kind::mount_point);
  for (const StorageLayer* layer : storage_layers()) {
    if (layer->space_command().empty() || names_of(pool, layer->traits.usage).empty()) continue;
    words = layer->space_command();
    names = names_of(pool, layer->traits.usage);
  }
  if (names.empty()) return state.space.reset();
  words.insert(words.end(), names.begin(), names.end());
  state.running = runner_.run(tool_call(words, kSpaceInterval), [this, index, names](const ProcessResult& result) {
    Pool& asked = pools_[index];
    asked.space = fullest_in(result.out, names);
    asked.blocked_group = result.left_behind;
    const std::unique_ptr<RunningProcess> ended = std::move(asked.running);
  });
}

}  // namespace hapair::agent
