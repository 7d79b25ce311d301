// `hapair restore`.
#include <fmt/core.h>
#include <unistd.h>
#include <array>
#include <cstdio>
#include <memory>
#include <span>
#include "agent/base/os/folders.h"
#include "agent/base/os/printable.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/node_restore.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/crc32c.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

struct RestoreOptions {
  ApplyOptions apply;
  std::string file;
  std::string node;
  bool certain = false;
};

// This node comes first.
std::expected<std::array<PairNode, 2>, std::string> restored_nodes(const Common& common, const Backup& backup,
                                                                   const RestoreOptions& options) {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  const std::string name = host.data();
  const std::string own = options.node.empty() ? name.substr(0, name.find('.')) : options.node;
  const std::string& first = backup.nodes.begin()->first;
  const std::string& second = backup.nodes.rbegin()->first;
  if (own != first && own != second)
    return std::unexpected(fmt::format("the backup has the nodes {} and {}; name this one with --node", first, second));
  const std::string& partner = own == first ? second : first;
  return std::array{PairNode(common, own), PairNode(common, partner, PartnerShell(common, options.apply.via, partner))};
}

class Restore {
 public:
  Restore(const Common& common, std::array<PairNode, 2> nodes, Backup backup, std::string checksum)
      : common_(common),
        nodes_(std::move(nodes)),
        backup_(std::move(backup)),
        checksum_(std::move(checksum)),
        resumes_(read_file(restore_marker(common), checksum_.size()) == checksum_) {}

  // Adapts the configuration to the new servers' interfaces, and checks both. Changes nothing.
  std::expected<void, std::string> plan() {
    if (parse_config_text(backup_.configuration).is_discarded()) return std::unexpected("its configuration is invalid");
    ConfigText file(backup_.configuration);
    for (const PairNode& node : nodes_) {
      const auto survey = node.survey();
      if (!survey) return std::unexpected(node.name() + ": " + survey.error());
      for (const std::string& change : adapt_links(file, node.name(), *survey))
        notes_.push_back(fmt::format("On {}, {}.", node.name(), change));
    }
    backup_.configuration = file.text();
    for (const PairNode& node : nodes_) {
      const auto plan = node.plan_restore(delivery_for(node));
      if (!plan) return std::unexpected(node.name() + ": " + plan.error());
      take_plan(node.name(), *plan);
    }
    return {};
  }

  [[nodiscard]] Exit show(bool force) const {
    std::vector<std::string> problems = problems_;
    if (!force) problems.insert(problems.end(), unready_.begin(), unready_.end());
    if (common_.json) print_json({{"dry_run", true}, {"changed", false}, {"notes", notes_}, {"problems", problems}});
    show_notes();
    for (const std::string& problem : problems) print_error(problem);
    if (!common_.json)
      print(std::string(problems.empty()
                            ? "Then both nodes start, as with hapair apply."
                            : "A restore would write these files and the configuration, and start nothing.") +
            " Nothing was changed, because of --dry-run.\n");
    return !problems_.empty() ? Exit::configuration : problems.empty() ? Exit::ok : Exit::failed;
  }

  // This node gets the configuration first, so that there is a file to correct if the rest is refused.
  Exit run(const ApplyOptions& options) {
    repair_ = options.repair;
    if (const auto written = write_files(); !written)
      return complain(common_, {Exit::failed, written.error() + ". Correct the cause, then repeat the command"});
    show_notes();
    const auto pair = contact_restored_pair();
    if (!pair) return complain(common_, pair.error());
    ApplyRequest request{backup_.configuration, common_.json ? notes_ : std::vector<std::string>()};
    request.partner_file = configuration_attributes(delivery_for(nodes_[1]));
    request.restores = true;
    request.repeat_with = "repeat the command, or edit " + common_.config + " and run: hapair apply";
    return apply_request(common_, *pair, request, options);
  }

 private:
  void show_notes() const {
    for (const std::string& note : common_.json ? std::vector<std::string>() : notes_)
      print(agent::printable_line(note) + "\n");
    std::fflush(stdout);
  }

  Delivery delivery_for(const PairNode& node) {
    Delivery delivery;
    delivery.node = node.name();
    delivery.text = backup_.configuration;
    delivery.lock_wait_s = 30;
    delivery.secrets = backup_.nodes[node.name()];
    delivery.attributes = backup_.attributes[node.name()];
    delivery.resumes = resumes_;
    delivery.repair = repair_;
    return delivery;
  }

  void take_plan(const std::string& node, const RestorePlan& plan) {
    if (!plan.new_files.empty()) notes_.push_back(fmt::format("{} gets {}.", node, joined(plan.new_files)));
    for (const std::string& path : plan.kept_files)
      notes_.push_back(
          fmt::format("{0} keeps its own {1}, and gets the backup's as {1}{2}.", node, path, kBackupCopySuffix));
    std::map<std::string, std::string> left_out = backup_.left_out[node];
    for (const std::string& path : plan.missing_files) left_out[path] = "it is missing there";
    for (const auto& [path, reason] : left_out)
      notes_.push_back(fmt::format("The backup lacks {} of {}: {}.", path, node, reason));
    for (const std::string& problem : plan.problems) problems_.push_back(fmt::format("{}: {}", node, problem));
    for (const std::string& problem : plan.unready) unready_.push_back(fmt::format("{}: {}", node, problem));
  }

  std::expected<void, std::string> write_files() {
    for (const PairNode& node : nodes_) {
      if (const auto done = node.change(ApplyStep::restore, delivery_for(node)); !done)
        return std::unexpected(node.name() + ": " + done.error());
    }
    if (auto done = install_file(restore_marker(common_), checksum_, 0644); !done) return done;
    if (auto done = install_file(node_name_file(common_), nodes_[0].name() + "\n", 0644); !done) return done;
    if (path_exists(common_.config)) return {};
    return create_file(common_.config, backup_.configuration, configuration_attributes(delivery_for(nodes_[0])));
  }

  [[nodiscard]] std::expected<PairContact, Failure> contact_restored_pair() const {
    auto config = agent::load_agent_config(common_.config);
    if (!config)
      return std::unexpected(Failure{Exit::configuration,
                                     joined(config.error().lines(), "; ") + ". Correct that, then run: hapair apply"});
    const auto own = nodes_[0].identify();
    const auto theirs = own ? nodes_[1].identify() : own;
    if (!theirs)
      return std::unexpected(Failure{Exit::failed, theirs.error() + ". Correct the cause, then repeat the command"});
    return PairContact{std::move(*config), backup_.configuration, *own, nodes_[1], *theirs};
  }

  const Common& common_;
  std::array<PairNode, 2> nodes_;
  Backup backup_;
  std::string checksum_;
  bool resumes_;
  bool repair_ = false;
  std::vector<std::string> notes_;
  std::vector<std::string> problems_;
  std::vector<std::string> unready_;
};

Exit restore_backup(const Common& common, const RestoreOptions& options) {
  const auto refuse = [&common](const std::string& why) {
    return complain(common, {Exit::failed, why + ". Nothing was changed"});
  };
  const auto bytes = read_file(options.file, kMaxBackupBytes);
  if (!bytes) return refuse(bytes.error());
  auto backup = decode_backup(*bytes);
  if (!backup) return refuse(options.file + ": " + backup.error());
  auto nodes = restored_nodes(common, *backup, options);
  if (!nodes) return refuse(nodes.error());
  std::optional<PairLock> lock;
  if (!options.apply.dry_run) {
    auto taken = PairLock::take(common, nodes->front().name(), &nodes->back());
    if (!taken) return refuse(taken.error());
    lock = std::move(*taken);
  }
  Restore restore(common, std::move(*nodes), std::move(*backup),
                  fmt::format("{:08x}\n", crc32c(std::as_bytes(std::span(*bytes)))));
  if (const auto planned = restore.plan(); !planned) return refuse(planned.error());
  if (options.apply.dry_run) return restore.show(options.apply.force);
  if (!options.certain)
    return refuse(
        "an old server that still runs would write to the same disks. Make sure that neither can ever start "
        "with them again, then add --yes");
  return restore.run(options.apply);
}

}  // namespace

void add_restore(CommandLine& line) {
  const auto options = std::make_shared<RestoreOptions>();
  arguments::Command restore = line.add(
      "restore",
      {.what = "set up two fresh servers from a backup, and serve the existing disks",
       .example = "hapair restore /root/pair.backup --yes",
       .endings = apply_endings(),
       .notes = "The servers need the packages and the old link addresses. If it is interrupted, run it again."},
      [&line, options] { return restore_backup(line.common(), *options); });
  restore.add_option("file", options->file, "written by hapair backup").type_name("FILE").required();
  restore.add_option("--node", options->node, "this node's name (default: the host name)").type_name("NAME");
  restore.add_flag("--yes", options->certain, "confirm that the old servers will never use the disks again");
  add_apply_options(restore, options->apply);
}

}  // namespace hapair::cli
