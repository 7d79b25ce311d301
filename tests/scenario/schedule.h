// Random schedules of everything that can happen to two nodes: one seed gives the world's options and a plan, a list of
// acts that rests on nothing but the seed, so that a shorter list of the same acts can be tried too. The plan is
// carried out under all checkers. With its faults still in place, each pool must then be served if a node could safely
// serve it. At the end everything is repaired, both nodes are switched off and on, and each pool
// must be served, once, within a bound. Between its acts a plan may let all be well again and hours pass.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "tests/scenario/world.h"

namespace hapair::world {

struct Act {
  enum class Sort : std::uint8_t { fault, repair, command, quiet };
  Sort sort = Sort::fault;
  std::string kind;  // "crash", "fail-resource start"
  std::string text;  // "crash a"
  std::function<void(World&)> run{};
  Duration wait{};               // after it; of quiet: how long
  bool demands_service = false;  // before the next act
};
std::string_view text_of(Act::Sort sort);

Act quiet_act(Duration length);

struct Plan {
  std::uint64_t seed = 0;
  WorldOptions options;
  std::vector<Act> acts;
  std::vector<std::string> features{};  // of a combination
};
Plan draw_plan(std::uint64_t seed);
// Its part for a share of the seeds: rails with the shipped handshake and session, and what happens to them.
void add_rails(Plan& plan, std::uint64_t seed);
// Likewise: Pacemaker decides.
void add_cluster(Plan& plan, std::uint64_t seed);
// Likewise: mailbox disks that are bad at writes.
void add_bad_writes(Plan& plan, std::uint64_t seed);
// Likewise: a silence timeout, a tie-break and power queries.
void add_tolerance(Plan& plan, std::uint64_t seed);
// Likewise: everyday faults of nodes that stay up, and short pauses between retries.
void add_troubles(Plan& plan, std::uint64_t seed);
// Likewise: pool, resource and standby commands and reloads, between the faults.
void add_operations(Plan& plan, std::uint64_t seed);
// Likewise: disks that stay in use, restored records, and disks that move between pools.
void add_disks(Plan& plan, std::uint64_t seed);
// Likewise: several fence devices, slow BMCs and firmware, and stories about them.
void add_room(Plan& plan, std::uint64_t seed);
void add_signs(Plan& plan, std::uint64_t seed);
// Likewise: all features together. Every seed from kFirstCombinedSeed on is of this kind.
inline constexpr std::uint64_t kFirstCombinedSeed = 1'000'000'000'000;
void add_combination(Plan& plan, std::uint64_t seed);
// Replaces the events of some combinations by a long repair: one node stays dead while the other has troubles.
void add_long_repair(Plan& plan, std::uint64_t seed);
// Gives every seed disks with identities, and some combinations wrong ones.
void add_disk_identities(Plan& plan, std::uint64_t seed);
// The same, and where hours would pass it goes on as soon as all is well: many times as fast.
Plan without_quiet(Plan plan);
// What the seed drew besides the acts, in one line.
std::string describe(const WorldOptions& options);

class Schedule {
 public:
  explicit Schedule(Plan plan) : plan_(std::move(plan)), world_(plan_.options) {}

  // Told of each line of the story as it happens.
  void on_said(std::function<void(const std::string&)> told) { told_ = std::move(told); }
  // To its end, or to the first violation.
  void run();

  [[nodiscard]] const std::string& story() const { return story_; }
  World& world() { return world_; }
  [[nodiscard]] const Plan& plan() const { return plan_; }
  // Why pools stayed down while the faults lasted.
  [[nodiscard]] const std::set<Excuse>& excuses() const { return excuses_; }
  [[nodiscard]] std::size_t acts_begun() const { return begun_; }

 private:
  void say(const std::string& what);
  // To the end of that time, or to the first violation.
  void advance(Duration time);
  void demand_service(bool counts_excuses = false);
  void heal_gently();
  void follow_advice();
  void stay_quiet(Duration time);
  void wait_for_ports();
  void heal();
  void end_orders(NodeIndex node);

  Plan plan_;
  World world_;
  std::string story_;
  std::function<void(const std::string&)> told_;
  std::size_t begun_ = 0;
  std::set<Excuse> excuses_;
};

}  // namespace hapair::world
