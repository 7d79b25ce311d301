// `hapair backup`.
#include <fmt/core.h>
#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <memory>
#include <ranges>
#include "agent/base/os/printable.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/render/answer.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/replace_file.h"

namespace hapair::cli {
namespace {

struct BackupOptions {
  ApplyOptions apply;
  std::string file;
};

std::expected<Backup, Failure> collect_backup(const Common& common, const ApplyOptions& options) {
  const auto pair = contact_pair(common, options);
  const auto request = pair ? request_for(common, *pair, pair->text) : std::unexpected(pair.error());
  if (!request) return std::unexpected(request.error());
  const std::array nodes{PairNode(common, pair->own.node), pair->partner};
  std::array<CollectedFiles, 2> collected;
  Delivery delivery;
  delivery.text = request->text;
  delivery.lock_wait_s = 30;
  // Only a pool's owner knows what its storage needs, so this node is asked again if the partner has found more.
  for (std::size_t turn = 0; turn < 2 || (turn == 2 && collected[0].implied != collected[1].implied); ++turn) {
    const std::size_t node = turn % 2;
    delivery.node = nodes.at(node).name();
    delivery.more_files = collected.at(1 - node).implied;
    auto files = nodes.at(node).collect(delivery);
    if (!files) return std::unexpected(Failure{Exit::failed, delivery.node + ": " + files.error()});
    collected.at(node) = std::move(*files);
  }
  Backup backup{request->text};
  for (const std::size_t node : {0UL, 1UL}) {
    CollectedFiles& files = collected.at(node);
    for (const std::string& unknown : files.unknown) {
      if (std::ranges::count(collected.at(1 - node).unknown, unknown) > 0)
        files.left_out[unknown.substr(0, unknown.rfind(": "))] = unknown.substr(unknown.rfind(": ") + 2);
    }
    const std::string& name = nodes.at(node).name();
    backup.nodes[name] = std::move(files.contents);
    backup.attributes[name] = std::move(files.attributes);
    backup.left_out[name] = std::move(files.left_out);
  }
  return backup;
}

void show_backup(const Common& common, const BackupOptions& options, const Backup& backup) {
  Json files = Json::array();
  Json left_out = Json::array();
  std::string text = fmt::format("{} {} the configuration, and:\n", agent::printable_line(options.file),
                                 options.apply.dry_run ? "would have" : "has");
  for (const auto& [node, contents] : backup.nodes) {
    for (const std::string& path : std::views::keys(contents)) {
      files.push_back({{"node", node}, {"path", path}});
      text += fmt::format("  {}: {}\n", node, agent::printable_line(path));
    }
  }
  for (const auto& [node, reasons] : backup.left_out) {
    for (const auto& [path, reason] : reasons) {
      if (left_out.empty()) text += "Left out:\n";
      left_out.push_back({{"node", node}, {"path", path}, {"reason", reason}});
      text += agent::printable_line(fmt::format("{}: {} ({})", node, path, reason)).insert(0, "  ") + "\n";
    }
  }
  common.json
      ? print_json(
            {{"dry_run", options.apply.dry_run}, {"file", options.file}, {"files", files}, {"left_out", left_out}})
      : print(text + "It is not encrypted. Keep it secret, and away from both servers and their pools.\n");
}

Exit write_backup(const Common& common, const BackupOptions& options) {
  if (struct stat old{}; ::stat(options.file.c_str(), &old) == 0) {
    if (!S_ISREG(old.st_mode))
      return complain(common,
                      {Exit::failed, options.file + " is not a regular file; name one, and copy it afterwards"});
    if (!decode_backup(read_file(options.file, kMaxBackupBytes).value_or("")))
      return complain(common, {Exit::failed, options.file + " exists and is not a backup; choose another name"});
  }
  const auto backup = collect_backup(common, options.apply);
  if (!backup) return complain(common, backup.error());
  const std::string bytes = encode_backup(*backup);
  if (bytes.size() > kMaxBackupBytes) return complain(common, {Exit::failed, "the files have more than 16 MiB"});
  if (const auto written = options.apply.dry_run ? Checked() : replace_file(options.file, bytes, Durability::on_disk);
      !written)
    return complain(common, {Exit::failed, written.error()});
  show_backup(common, options, *backup);
  return Exit::ok;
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
}

}  // namespace hapair::cli
