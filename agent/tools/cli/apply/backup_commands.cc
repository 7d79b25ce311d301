// `hapair backup` and `hapair restore`.
#include <fmt/core.h>
#include <unistd.h>
#include <array>
#include <memory>
#include <ranges>
#include "agent/base/os/folders.h"
#include "agent/base/os/printable.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/replace_file.h"

namespace hapair::cli {
namespace {

struct BackupOptions {
  ApplyOptions apply;
  std::string file;
  std::string node;
  bool certain = false;
};

Delivery backup_delivery(const Backup& backup, const std::string& node) {
  Delivery delivery;
  delivery.node = node;
  delivery.text = backup.configuration;
  delivery.lock_wait_s = 30;
  if (backup.nodes.contains(node)) delivery.secrets = backup.nodes.at(node);
  return delivery;
}

std::expected<Backup, Failure> collect_backup(const Common& common, const ApplyOptions& options) {
  const auto pair = contact_partner(common, options.via);
  const auto request = pair ? request_for(common, *pair, pair->text) : std::unexpected(pair.error());
  if (!request) return std::unexpected(request.error());
  Backup backup{request->text};
  for (const PairNode& node : {PairNode(common, pair->own.node), pair->partner}) {
    auto files = node.secrets(backup_delivery(backup, node.name()));
    if (!files) return std::unexpected(Failure{Exit::failed, node.name() + ": " + files.error()});
    backup.nodes[node.name()] = std::move(*files);
  }
  return backup;
}

Exit write_backup(const Common& common, const BackupOptions& options) {
  if (path_exists(options.file) && !decode_backup(read_file(options.file, kMaxBackupBytes).value_or("")))
    return complain(common, {Exit::failed, options.file + " exists and is not a backup; choose another name"});
  const auto backup = collect_backup(common, options.apply);
  if (!backup) return complain(common, backup.error());
  const std::string bytes = encode_backup(*backup);
  if (bytes.size() > kMaxBackupBytes) return complain(common, {Exit::failed, "the files have more than 16 MiB"});
  if (const auto written = options.apply.dry_run ? Checked() : replace_file(options.file, bytes, Durability::on_disk);
      !written)
    return complain(common, {Exit::failed, written.error()});
  Json files = Json::array();
  std::string text = fmt::format("{} {} the configuration, and:\n", agent::printable_line(options.file),
                                 options.apply.dry_run ? "would have" : "has");
  for (const auto& [node, contents] : backup->nodes) {
    for (const std::string& path : std::views::keys(contents)) {
      files.push_back({{"node", node}, {"path", path}});
      text += fmt::format("  {}: {}\n", node, agent::printable_line(path));
    }
  }
  common.json ? print_json({{"dry_run", options.apply.dry_run}, {"file", options.file}, {"files", files}})
              : print(text + "It is not encrypted. Keep it secret, and away from both servers and their pools.\n");
  return Exit::ok;
}

// This node comes first.
std::expected<std::array<PairNode, 2>, std::string> restored_nodes(const Common& common, const Backup& backup,
                                                                   const BackupOptions& options) {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  const std::string name = host.data();
  const std::string own = options.node.empty() ? name.substr(0, name.find('.')) : options.node;
  const std::string& first = backup.nodes.begin()->first;
  const std::string& second = backup.nodes.rbegin()->first;
  if (own != first && own != second)
    return std::unexpected(fmt::format("the backup has the nodes {} and {}; name this one with --node", first, second));
  const std::string& partner = own == first ? second : first;
  if (const StagedConfig staged(backup.configuration, partner, options.file); !staged.config())
    return std::unexpected(joined(staged.config().error(), "; "));
  return std::array{PairNode(common, own), PairNode(common, partner, PartnerShell(common, options.apply.via, partner))};
}

// Adapts the configuration to the new servers' interfaces, and checks that both are fresh.
std::expected<ApplyRequest, std::string> restore_request(const std::array<PairNode, 2>& nodes, Backup& backup) {
  ConfigText file(backup.configuration);
  ApplyRequest request;
  for (const PairNode& node : nodes) {
    const auto survey = node.survey();
    if (!survey) return std::unexpected(node.name() + ": " + survey.error());
    for (const std::string& change : adapt_links(file, node.name(), *survey))
      request.notes.push_back(fmt::format("On {}, {}.", node.name(), change));
  }
  request.text = backup.configuration = file.text();
  for (const PairNode& node : nodes) {
    if (const auto fresh = node.change(ApplyStep::check_fresh, backup_delivery(backup, node.name())); !fresh)
      return std::unexpected(node.name() + ": " + fresh.error());
    request.notes.push_back(
        fmt::format("{} gets {}.", node.name(), joined(std::views::keys(backup.nodes.at(node.name())))));
  }
  return request;
}

std::expected<PairContact, std::string> restore_files(const Common& common, const std::array<PairNode, 2>& nodes,
                                                      const Backup& backup) {
  for (const PairNode& node : nodes) {
    if (const auto done = node.change(ApplyStep::restore, backup_delivery(backup, node.name())); !done)
      return std::unexpected(node.name() + ": " + done.error());
  }
  const StagedConfig staged(backup.configuration, nodes[0].name(), common.config);
  if (!staged.config()) return std::unexpected(joined(staged.config().error(), "; "));
  const auto own = nodes[0].identify();
  const auto theirs = own ? nodes[1].identify() : own;
  if (!theirs) return std::unexpected(theirs.error());
  return PairContact{*staged.config(), backup.configuration, *own, nodes[1], *theirs};
}

Exit show_restore(const Common& common, const ApplyRequest& request) {
  if (common.json) {
    print_json({{"dry_run", true}, {"changed", false}, {"notes", request.notes}});
    return Exit::ok;
  }
  for (const std::string& note : request.notes) print(agent::printable_line(note) + "\n");
  print("Then both nodes start, as with hapair apply. Nothing was changed, because of --dry-run.\n");
  return Exit::ok;
}

Exit restore_backup(const Common& common, const BackupOptions& options) {
  const auto refuse = [&common](const std::string& why) {
    return complain(common, {Exit::failed, why + ". Nothing was changed"});
  };
  const auto bytes = read_file(options.file, kMaxBackupBytes);
  if (!bytes) return refuse(bytes.error());
  auto backup = decode_backup(*bytes);
  if (!backup) return refuse(options.file + ": " + backup.error());
  const auto nodes = restored_nodes(common, *backup, options);
  const auto request = nodes ? restore_request(*nodes, *backup) : std::unexpected(nodes.error());
  if (!request) return refuse(request.error());
  if (options.apply.dry_run) return show_restore(common, *request);
  if (!options.certain)
    return refuse(
        "an old server that still runs would write to the same disks. Make sure that neither can ever start "
        "with them again, then add --yes");
  const auto pair = restore_files(common, *nodes, *backup);
  if (!pair) return complain(common, {Exit::failed, pair.error() + ". Correct the cause, then repeat the command"});
  return apply_request(common, *pair, *request, options.apply);
}

}  // namespace

void add_backup(CommandLine& line) {
  const auto options = std::make_shared<BackupOptions>();
  arguments::Command backup =
      line.add("backup",
               {.what = "save the pair's configuration, key and secrets in one file",
                .example = "hapair backup /root/pair.backup",
                .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}, {78, "configuration error"}},
                .notes = "It does not save the pools' data."},
               [&line, options] { return write_backup(line.common(), *options); });
  backup.add_option("file", options->file, "the file to write").type_name("FILE").required();
  backup.add_flag("--dry-run", options->apply.dry_run, "list the files and write nothing");
  backup.add_option("--via", options->apply.via, kViaHelp).type_name("COMMAND");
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
