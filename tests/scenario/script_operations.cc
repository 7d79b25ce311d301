#include "tests/scenario/script_operations.h"

#include <algorithm>
#include <map>

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

agent::PoolIndex pool_named(const std::string& name) { return name == "pool-b" ? 1 : 0; }

std::expected<void, std::string> run_reload(World& world, NodeIndex node, const std::vector<std::string>& words) {
  Editions next = world.configuration(node).editions();
  PoolEdition& edition = next.at(pool_named(words[2]));
  const std::vector<agent::ResourcePlan>& slots = world.plan(0).resources;
  const auto slot = std::ranges::find(slots, words[4], &agent::ResourcePlan::name);
  if (words[3] == "add-lun" || words[3] == "remove-lun") {
    edition.has_lun = words[3] == "add-lun";
  } else if (words[3] == "take-spare-disk" || words[3] == "drop-spare-disk") {
    const agent::PoolIndex pool = words[2] == "pool-c" ? kThirdPool : pool_named(words[2]);
    next = with_spare_disk_in(next, words[3] == "take-spare-disk" ? pool : kAllPools);
  } else if (words[3] == "change" && slot != slots.end()) {
    ++edition.definitions.at(static_cast<std::size_t>(slot - slots.begin()));
  } else {
    return std::unexpected("add-lun, remove-lun, take-spare-disk, drop-spare-disk or change RESOURCE");
  }
  world.edit_configuration(node, next);
  world.reload(node, next);
  return {};
}

// storage b clone pool-a
std::expected<void, std::string> change_storage(World& world, NodeIndex node, const std::vector<std::string>& words) {
  static const std::map<std::string, Miswiring> miswirings = {{"swapped", Miswiring::swapped},
                                                              {"clone", Miswiring::clone},
                                                              {"replaced", Miswiring::replaced},
                                                              {"stale", Miswiring::stale}};
  const agent::PoolIndex pool = pool_named(words[3]);
  if (const auto how = miswirings.find(words[2]); how != miswirings.end()) {
    world.physical_disks().miswire(node, pool, how->second);
    world.fault();
  } else if (words[2] == "new-disk") {
    world.physical_disks().connect_new_disk(pool);
  } else if (words[2] == "new-member") {
    world.physical_disks().replace_member();
  } else if (words[2] == "repaired") {
    world.repair_names(node);
  } else if (words[2] == "record-damaged") {
    world.corrupt_storage_records(node);
  } else {
    return std::unexpected("swapped, clone, replaced, stale, new-disk, new-member, repaired or record-damaged");
  }
  return {};
}

}  // namespace

std::expected<void, std::string> run_operation(World& world, NodeIndex node, std::vector<std::string> words) {
  static const std::map<std::string, Kind> kinds = {{"pool stop", Kind::stop_pool},
                                                    {"pool start", Kind::start_pool},
                                                    {"pool move", Kind::move_pool},
                                                    {"pool clear", Kind::clear_pool},
                                                    {"pool accept-storage", Kind::accept_storage},
                                                    {"pool maintenance on", Kind::maintain_pool},
                                                    {"pool maintenance off", Kind::resume_pool},
                                                    {"standby on", Kind::standby_on},
                                                    {"standby off", Kind::standby_off},
                                                    {"resource restart", Kind::restart_resource},
                                                    {"resource cleanup", Kind::cleanup_resource}};
  words.resize(5);
  if (words[0] == "reload") return run_reload(world, node, words);
  if (words[0] == "release") {
    world.set_too_old(node, words[2] == "too-old");
    world.set_last_release(node, words[2] == "last");
    return {};
  }
  if (words[0] == "storage") return change_storage(world, node, words);
  const auto kind = kinds.find(words[0] + " " + words[2] + (words[2] == "maintenance" ? " " + words[4] : ""));
  if (kind == kinds.end()) return std::unexpected("no such operation");
  const agent::OperatorCommand command{.kind = kind->second,
                                       .pools = {pool_named(words[3])},
                                       .by = "root",
                                       .node = words[0] == "standby" ? words[3] : words[4],
                                       .resource = words[4]};
  if (!world.command(node, command)) return std::unexpected("hapaird on that node does not answer");
  return {};
}

}  // namespace hapair::world
