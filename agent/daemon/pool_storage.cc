#include "agent/daemon/pool_storage.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/base/os/file_trust.h"
#include "agent/config/config_hash.h"
#include "agent/storage/storage_source.h"
#include "agent/types/address/address_record.h"

namespace hapair::agent {
namespace {

constexpr Duration kSurveyInterval = std::chrono::seconds(30);
constexpr std::size_t kMaxStorageEvents = 100;
constexpr std::size_t kFewDisks = 8;

Locations locations_in(const std::vector<PoolConfig>& pools, const PoolName& name, Resolver& resolver) {
  Locations locations;
  const auto pool = std::ranges::find(pools, name, &PoolConfig::name);
  if (pool == pools.end()) return locations;
  for (const ResourceConfig& resource : pool->resources) {
    for (const Usage& usage : usages_of(resource)) locations.merge(resolver.locations_of(usage));
  }
  return locations;
}

// Everything that `pool` uses and that only one node may have, including the definitions of its resources.
Locations pair_wide_locations(const PoolConfig& pool, Resolver& resolver) {
  Locations locations;
  for (const ResourceConfig& resource : pool.resources) {
    // Skip an OCF resource without parameters. Its agent tells instances apart by name, which includes the pool's name.
    if (resource.kind != ResourceKind::ocf || !resource.parameters.empty())
      locations.insert("resource/" + std::to_string(definition_hash(resource)));
    for (const Usage& usage : usages_of(resource)) locations.merge(resolver.locations_of(usage));
  }
  std::erase_if(locations, is_node_local);
  return locations;
}

}  // namespace

PoolStorage::PoolStorage(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                         Outputs outputs)
    : loop_(loop),
      clock_(clock),
      config_(config),
      outputs_(std::move(outputs)),
      records_(config.pair.run_dir + "/storage"),
      checker_(loop, runner, "/proc/self/exe"),
      survey_(runner, [this] { review_in_background(); }),
      guard_(config, records_, outputs_.may_run_on_partner) {}

void PoolStorage::start(const std::vector<PoolName>& held) {
  Resolver resolver(usages_in(config_.pools));
  for (const PoolConfig& pool : config_.pools) {
    if (std::ranges::count(held, pool.name) > 0) records_.adopt(pool, resolver);
  }
  adopt_addresses(config_.pair.run_dir, config_.pools, held);
  resources_replaced();
}

void PoolStorage::resources_replaced() {
  for (const PoolConfig& pool : config_.pools) records_.prune(pool);
  record_other_agents(config_.pair.run_dir, config_.pools);
  review_.reset();  // its results would refer to the old resources
  awaits_review_ = false;
  served_ = {};
  other_problems_.clear();
  Resolver resolver(usages_in(config_.pools), survey_.reports().members);
  guard_.refresh(clock_.now(), resolver);
  caches_ = tolerated_caches(config_.pools, survey_.reports());
  log_findings();
  survey_.ask(lasting_queries(usages_in(config_.pools)));
  surveyed_at_ = Instant::min();
}

void PoolStorage::poll() {
  if (surveyed() && std::exchange(exports_changed_, false)) review_in_background();
  if (clock_.now() < surveyed_at_ + kSurveyInterval || !surveyed()) return;
  if (!exports_watch_) watch_exports();
  surveyed_at_ = clock_.now();
  survey_.ask_again(usages_in(config_.pools));
  if (survey_.idle()) review_in_background();
}

// An export of the node's NFS server blocks a move, so the next review is too late for it.
void PoolStorage::watch_exports() {
  const auto on_change = [](sd_event_source*, const inotify_event* event, void* changed) {
    *static_cast<bool*>(changed) |= event->len > 0 && std::string_view(event->name) == "etab";
    return 0;
  };
  sd_event_source* source = nullptr;
  if (sd_event_add_inotify(loop_, &source, "/var/lib/nfs", IN_MOVED_TO | IN_CLOSE_WRITE, on_change,
                           &exports_changed_) >= 0)
    exports_watch_.reset(source);
}

// With many disks, this would hold up the event loop for longer than its heartbeat allows.
void PoolStorage::review_in_background() {
  awaits_review_ = true;
  review_.emplace(
      loop_,
      [config = config_, reports = survey_.reports()](const std::stop_token&) {
        constexpr Duration kUntilReplaced = std::chrono::hours(24);
        return BackgroundPoll<Review>::Round{
            {check_active_rules(config, reports), tolerated_caches(config.pools, reports)}, kUntilReplaced};
      },
      [this, began = clock_.now()](Review review) {
        awaits_review_ = false;
        other_problems_ = problems_beside_storage(review.rules);
        for (std::string& problem : other_problems_) problem = sentence_of(problem);
        served_ = std::move(review.rules.storage);
        guard_.take(began, std::move(review.rules.conflicts));
        caches_ = std::move(review.caches);
        log_findings();
      });
}

void PoolStorage::log_findings() {
  for (const Conflict& conflict : conflicts()) log_once(Severity::error, "storage-conflict", conflict.text);
  for (const ServedStorage::Outside& use : served_.outside) log_once(Severity::error, "storage-outside-pool", use.text);
  for (const VolatileCache& cache : caches_) log_once(Severity::warning, "volatile-cache", cache.text);
}

void PoolStorage::log_once(Severity severity, const std::string& kind, const std::string& text) {
  if (reported_.size() < kMaxStorageEvents && reported_.insert(text).second) outputs_.log_event(severity, kind, text);
}

// Reserved disks are checked only if the pool has no other checkable storage, because they may carry device mapper maps
// or an array that the pool does not stop.
std::vector<Usage> PoolStorage::usages_to_check(PoolIndex pool) {
  std::vector<Usage> usages;
  for (const ResourceConfig& resource : config_.pools[pool].resources) {
    for (Usage& usage : usages_of(resource)) {
      if (usage.checkable() && !guard_.is_foreign(pool, usage)) usages.push_back(std::move(usage));
    }
  }
  const auto reserved = [](const Usage& usage) { return usage.kind == Usage::Kind::reserved_disk; };
  if (!std::ranges::all_of(usages, reserved)) std::erase_if(usages, reserved);
  return usages;
}

void PoolStorage::check(const CheckStorage& command, const std::vector<PoolConfig>& next) {
  const PoolName name = config_.pools[command.pool].name;
  Resolver resolver(usages_in(config_.pools), survey_.reports().members);
  const Locations kept = command.for_reload ? locations_in(next, name, resolver) : Locations();
  std::vector<std::string> items;
  for (const Usage& usage : usages_to_check(command.pool)) {
    const std::set<std::string> recorded = records_.devices(name, usage);
    // Pass a device by name only if it is a block device. Looking up a file would access the pool's own file systems.
    const bool by_name =
        usage.kind != Usage::Kind::device ||
        (resolver.device_of(usage) && std::ranges::count(command.foreign, StorageSource{usage}.key()) == 0);
    Locations locations = command.for_reload ? resolver.locations_of(usage) : Locations();
    for (const std::string& id : command.for_reload ? recorded : std::set<std::string>()) {
      if (const auto device = BlockDevice::with_id(id)) locations.merge(Locations(resolver.locations_of(*device)));
    }
    if (overlap(locations, kept)) continue;
    if (by_name) items.push_back(usage.text());
    for (const std::string& id : recorded) items.push_back("id:" + id);
  }
  checker_.check(name, items, [this, name, command](std::string holder) {
    if (holder.empty() && !command.for_reload) records_.clear(name);
    outputs_.step(StorageChecked{command.pool, command.serial, std::move(holder)});
  });
}

std::optional<ActionResult> PoolStorage::before_action(ResourceId id, ResourceAction action) {
  const PoolConfig& pool = config_.pools[id.pool];
  // Cancel the check: its exclusive open could make a mount fail, and its result would erase the new usage record.
  if (action == ResourceAction::start) checker_.cancel(pool.name);
  Resolver resolver(action == ResourceAction::start ? usages_in(config_.pools) : Usages(), survey_.reports().members);
  std::optional<ActionResult> refusal = guard_.intercept(clock_.now(), id, action, resolver);
  if (!refusal && action == ResourceAction::start) records_.add(pool.name, pool.resources[id.resource], resolver);
  return refusal;
}

ParameterList PoolStorage::corrections(ResourceId id, ResourceAction action) {
  const PoolConfig& pool = config_.pools[id.pool];
  const ResourceConfig& resource = pool.resources[id.resource];
  const std::vector<Usage> usages = usages_of(resource);
  const auto recorded = usages.empty() ? std::set<std::string>() : records_.devices(pool.name, usages.front());
  return type_of(resource).corrections(resource, action, recorded, config_.pools);
}

void PoolStorage::after_action(ResourceId id, ResourceAction action, const ActionResult& result) {
  const PoolConfig& pool = config_.pools[id.pool];
  if (action == ResourceAction::stop || result.outcome != ActionOutcome::succeeded) return;
  const Usages usages = usages_of(pool.resources[id.resource]);
  if (std::ranges::none_of(usages, &Usage::checkable)) return;
  // Looking all of a large target's disks up again would delay the event loop. It keeps those that it has opened.
  const auto recorded = [&](const Usage& usage) { return !records_.devices(pool.name, usage).empty(); };
  if (usages.size() > kFewDisks && std::ranges::all_of(usages, recorded)) return;
  Resolver resolver(usages_in(config_.pools));
  records_.add(pool.name, pool.resources[id.resource], resolver);
}

// A problem that the pair has already must not block another repair. A conflict must, because a reload acts on it.
// So must a file that another account could have written, because it names programs that root runs.
std::vector<std::string> PoolStorage::problems_in(const AgentConfig& next) const {
  if (const auto trusted = check_trusted(next.source.file()); !trusted) return {trusted.error()};
  const RuleOptions options{
      .members = survey_.reports().members, .active_pools = config_.pools, .caches = survey_.reports()};
  const RuleFindings rules = check_rules(next, options);
  std::vector<std::string> problems;
  problems.reserve(rules.conflicts.size());
  for (const Conflict& conflict : rules.conflicts) problems.push_back(conflict.text);
  if (!problems.empty() || rules.found.problems.empty()) return problems;
  return new_problems(check_rules(config_, options).found.problems, rules.found.problems);
}

std::vector<ChangePools::Move> PoolStorage::moves_in(const AgentConfig& next) const {
  Resolver resolver(usages_in(config_.pools), survey_.reports().members);
  std::vector<Locations> before;
  before.reserve(config_.pools.size());
  for (const PoolConfig& pool : config_.pools) before.push_back(pair_wide_locations(pool, resolver));
  std::vector<ChangePools::Move> moves;
  for (const PoolConfig& to : next.pools) {
    Locations gained = pair_wide_locations(to, resolver);
    for (PoolIndex i = 0; i < before.size(); ++i) {
      if (config_.pools[i].name == to.name)
        std::erase_if(gained, [&](const std::string& location) { return before[i].contains(location); });
    }
    for (PoolIndex i = 0; i < before.size(); ++i) {
      if (config_.pools[i].name != to.name && overlap(gained, before[i]))
        moves.push_back({config_.pools[i].name, to.name});
    }
  }
  return moves;
}

}  // namespace hapair::agent
