// Gives every seed short pauses between retries, and a share of them everyday faults that stay to the end.
#include <fmt/core.h>

#include <random>
#include <utility>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using agent::ResourceAction;

class TroubleDrawer {
 public:
  explicit TroubleDrawer(std::uint64_t seed) : random_(seed ^ 0x74726f75626c65ULL) {}

  int pick(int below) { return std::uniform_int_distribution<int>(0, below - 1)(random_); }

  void add_one(std::vector<Act>& acts) {
    node_ = static_cast<NodeIndex>(pick(2));
    id_ = {static_cast<agent::PoolIndex>(pick(2)), static_cast<std::size_t>(pick(4))};
    const NodeIndex n = node_;
    const agent::ResourceId id = id_;
    const auto fails = [id](NodeIndex node, ResourceAction action, bool on) {
      return [=](World& world) { world.set_action_fails(node, id, action, on); };
    };
    const auto dies = [=](World& world) { world.kill_resource(n, id); };
    switch (pick(10)) {
      case 0:
        return add(acts, "carrier-lost", [n](World& world) { world.set_carrier(n, false); });
      case 1:
        return add(acts, "carrier-back", [n](World& world) { world.set_carrier(n, true); }, Act::Sort::repair);
      case 2:
        add(acts, "uninstall-resource", [=](World& world) { world.set_installed(n, id, false); });
        return add(acts, "reset", [n](World& world) { world.reset(n); });
      case 3:
        return add(acts, "stray-resource", [=](World& world) { world.set_stray(n, id, true); });
      case 4:
        return add(acts, "break-resource", [=](World& world) { world.break_resource(n, id); });
      case 5:
        return add(acts, "disk-read-only", [n](World& world) { world.set_disk_read_only(n); });
      case 6:
        add(acts, "fail-resource stop", fails(n, ResourceAction::stop, true));
        add(acts, "fail-resource start", fails(n, ResourceAction::start, true));
        return add(acts, "kill-resource", dies);
      case 7:
        add(acts, "fail-resource start", fails(n, ResourceAction::start, true));
        add(acts, "fail-resource start on the partner of", fails(1 - n, ResourceAction::start, true));
        add(acts, "kill-resource", dies);
        if (pick(2) == 0) add(acts, "crash the partner of", [n](World& world) { world.power_off(1 - n); });
        return add(acts, "repair-resource start", fails(n, ResourceAction::start, false), Act::Sort::repair);
      case 8:
        add(acts, "fail-resource stop", fails(n, ResourceAction::stop, true));
        return add(acts, "giveback", give_back(), Act::Sort::command);
      default:
        add(acts, "giveback", give_back(), Act::Sort::command);
        acts.back().wait = milliseconds(pick(900));
        return add(acts, "hang-agent of the partner of", [n](World& world) { world.hang_agent(1 - n); });
    }
  }

 private:
  [[nodiscard]] std::function<void(World&)> give_back() const {
    const agent::OperatorCommand command{
        .kind = agent::OperatorCommand::Kind::giveback, .pools = {id_.pool}, .by = "root"};
    return [command, n = node_](World& world) { world.command(n, command); };
  }

  void add(std::vector<Act>& acts, const std::string& kind, std::function<void(World&)> run,
           Act::Sort sort = Act::Sort::fault) {
    acts.push_back({sort, kind,
                    fmt::format("{} {} (pool {}, resource {})", kind, node_ == 0 ? "a" : "b", id_.pool, id_.resource),
                    std::move(run), milliseconds(pick(2) == 0 ? pick(100) : pick(8000))});
  }

  std::mt19937_64 random_;
  NodeIndex node_ = 0;
  agent::ResourceId id_;
};

}  // namespace

void add_troubles(Plan& plan, std::uint64_t seed) {
  TroubleDrawer drawer(seed);
  WorldOptions& options = plan.options;
  options.policy.first_retry = seconds(drawer.pick(2) == 0 ? 5 : 1);
  options.policy.longest_retry = seconds(10);
  options.policy.fence_wait = seconds(5);
  options.limits = {.parallel_actions = drawer.pick(4) == 0 ? 1 : 8, .failure_timeout = seconds(100)};
  if (drawer.pick(5) == 0) options.on_stop_failure = agent::OnStopFailure::block;
  if (options.pacemaker || drawer.pick(100) >= 40) return;
  if (drawer.pick(2) == 0) plan.acts.push_back(quiet_act({}));
  for (int left = 1 + drawer.pick(3); left > 0; --left) drawer.add_one(plan.acts);
}

}  // namespace hapair::world
