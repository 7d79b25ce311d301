// `hapair pool grow`.
#include <fmt/core.h>
#include <algorithm>
#include <memory>
#include "agent/base/os/text.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/apply_report.h"
#include "agent/tools/cli/apply/node_growth.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

struct GrowOptions {
  ApplyOptions apply;
  std::string pool;
  std::string volume;
  std::string size;
};

// As LVM reads it: "20G" is 20 GiB.
std::optional<std::uint64_t> volume_size_in(std::string_view text) {
  const std::size_t unit = text.empty() ? std::string_view::npos : std::string_view("MmGgTt").find(text.back());
  const auto number = parse_number<std::uint32_t>(text.substr(0, text.size() - 1));
  if (unit == std::string_view::npos || number.value_or(0) == 0 ||
      std::uint64_t{*number} >> (43 - 10 * (unit / 2)) != 0)
    return std::nullopt;
  return std::uint64_t{*number} << (20 + 10 * (unit / 2));
}

std::expected<control::v1::PoolStatus, std::string> pool_to_grow(const Common& common, const std::string& name) {
  auto pool = state_of_pool(common, name);
  if (!pool) return pool;
  if (pool->state() != agent::PoolState::serving && pool->partner_state() != agent::PoolState::serving)
    return std::unexpected(name + " grows only while it is served; see hapair status");
  if (pool->configuration_differs())
    return std::unexpected("the nodes configure " + name + " differently; see hapair health");
  if (const auto checked = pool_for_growth(common, name); !checked) return std::unexpected(checked.error());
  return pool;
}

// A layer that is larger than one node's disks could not be used there.
std::string size_problem(const std::array<PairNode, 2>& nodes, const std::array<std::uint64_t, 2>& bytes) {
  if (bytes[0] == bytes[1]) return {};
  return fmt::format("the disks have {} bytes on {}, but {} on {}", bytes[0], nodes[0].name(), bytes[1],
                     nodes[1].name());
}

ApplyOutcome grow_on_pair(const Common& common, const PairContact& pair, const GrowOptions& options) {
  const std::array nodes{PairNode(common, pair.config.pair.node.text()), pair.partner};
  ApplyReport report(common, {nodes[0].name(), nodes[1].name()}, options.apply.dry_run, "repeat the command");
  const auto pool = pool_to_grow(common, options.pool);
  if (!pool) return report.refuse(Exit::failed, {pool.error()});
  const std::size_t owner = pool->state() == agent::PoolState::serving ? kOwnNode : kPartnerNode;
  const std::vector<OrderedStep> steps{
      {kOwnNode, ApplyStep::rescan, {"read the size of the disks"}},
      {kPartnerNode, ApplyStep::rescan, {"read the size of the disks"}},
      {owner, ApplyStep::grow, {"grow each layer of " + options.pool}},
      {1 - owner, ApplyStep::rescan, {"read the partitions again"}},
  };
  report.show_plan({}, {}, steps);
  if (options.apply.dry_run) return report.finish(std::nullopt, {});
  Delivery delivery;
  delivery.pool = options.pool;
  delivery.volume = options.volume;
  delivery.volume_bytes = volume_size_in(options.size).value_or(0);
  delivery.lock_wait_s = 30;
  std::array<std::uint64_t, 2> bytes{};
  for (const OrderedStep& step : steps) {
    report.step_begins(step);
    const bool grows = step.step == ApplyStep::grow;
    if (const std::string problem = size_problem(nodes, bytes); grows && !pool->has_replication() && !problem.empty())
      return report.fail(step, problem);
    delivery.disk_bytes = std::min(bytes[0], bytes[1]);
    const auto answer = nodes.at(step.node).call(step.step, delivery);
    if (!answer) return report.fail(step, answer.error());
    if (answer->is_number_unsigned()) bytes.at(step.node) = answer->get<std::uint64_t>();
    for (const nlohmann::json& line : answer->is_array() ? *answer : nlohmann::json::array())
      report.add_note(line.is_string() ? line.get<std::string>() : "");
    report.step_done(step);
  }
  // ZFS enlarges its partitions, so the owner's first answer is out of date.
  const auto again = nodes.at(owner).call(ApplyStep::rescan, delivery);
  if (!again || !again->is_number_unsigned()) {
    report.add_note(fmt::format("The new size on {} is not known: {}", nodes.at(owner).name(),
                                again ? "its answer is not a number" : again.error()));
    return report.finish(std::nullopt, {});
  }
  bytes.at(owner) = again->get<std::uint64_t>();
  report.add_note(fmt::format("The disks of {} have {} on {}, and {} on {}.", options.pool, bytes_text(bytes[0]),
                              nodes[0].name(), bytes_text(bytes[1]), nodes[1].name()));
  if (bytes[0] != bytes[1] && pool->has_replication()) report.add_note("The smaller disk limits the pool.");
  return report.finish(std::nullopt, {});
}

}  // namespace

void add_pool_grow(CommandLine& line, arguments::Command group) {
  const auto options = std::make_shared<GrowOptions>();
  const auto run = [&line, options] {
    const auto pair = contact_pair(line.common(), options->apply);
    if (!pair) return complain(line.common(), pair.error());
    const ApplyOutcome outcome = grow_on_pair(line.common(), *pair, *options);
    if (line.common().json) print_json(outcome.json);
    return outcome.exit;
  };
  arguments::Command grow =
      line.add("grow",
               {.what = "let a pool use the new space of its enlarged disks",
                .example = "hapair pool grow pool-a",
                .endings = apply_endings(),
                .notes = "It grows DRBD, LVM, ZFS and the file system while clients use them, and never shrinks."},
               run, group);
  grow.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  grow.add_option("--volume", options->volume, "the logical volume that gets the new space, if the pool uses several")
      .type_name("NAME");
  grow.add_option("--size", options->size, "enlarge the volume to this size instead, such as 500G")
      .type_name("SIZE")
      .check([](const std::string& text) { return volume_size_in(text) ? "" : "give a whole number with M, G or T"; });
  grow.add_flag("--dry-run", options->apply.dry_run, "print the plan and change nothing");
  grow.add_option("--via", options->apply.via, kViaHelp).type_name("COMMAND");
}

}  // namespace hapair::cli
