#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <utility>

#include <algorithm>
#include "agent/tools/cli/commands/commands.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/mailbox/mailbox_commands.h"
#include "agent/tools/cli/parser/schema.h"
#include "agent/tools/cli/setup/check_command.h"
#include "agent/tools/cli/setup/pair_check.h"
#include "agent/tools/render/answer.h"
#include "ccm/version/version.h"

namespace hapair::cli {

void add_mailbox(CommandLine& line) {
  arguments::Command mailbox =
      line.add_group("mailbox", {.what = "prepare and inspect the mailbox disks", .example = "hapair mailbox check"});
  const std::vector<Ending> endings{
      {0, "success"}, {1, "refused, or a problem was found"}, {2, "usage error"}, {78, "configuration error"}};
  const auto device = std::make_shared<std::string>();
  const auto overwrite = std::make_shared<bool>(false);
  arguments::Command init = line.add(
      "init",
      {.what = "prepare a mailbox disk, once for both nodes",
       .example = "hapair mailbox init /dev/disk/by-partlabel/hapair-mailbox",
       .endings = endings},
      [&line, device, overwrite] { return init_mailbox(line.common(), *device, *overwrite); }, mailbox);
  init.add_option("device", *device, "the device, as named in ccm.mailbox_disks").type_name("DEVICE").required();
  init.add_flag("--overwrite", *overwrite, "continue even if its first 160 KiB hold data");
  const auto devices = std::make_shared<std::vector<std::string>>();
  const auto which = [devices](arguments::Command command) {
    command.add_option("devices", *devices, "the disks (default: all configured ones)").type_name("DEVICE");
  };
  which(line.add(
      "show",
      {.what = "show each disk's pair, heartbeats and pool owners",
       .example = "hapair mailbox show",
       .endings = endings},
      [&line, devices] { return show_mailboxes(line.common(), *devices); }, mailbox));
  which(line.add(
      "check",
      {.what = "check that each disk is usable and shared", .example = "hapair mailbox check", .endings = endings},
      [&line, devices] { return check_mailboxes(line.common(), *devices); }, mailbox));
}

void add_check(CommandLine& line) {
  const auto files = std::make_shared<std::vector<std::string>>();
  line.add("check",
           {.what = "validate a configuration and its key, or compare both nodes' files",
            .example = "hapair check /etc/hapair/hapair.json",
            .endings = {{0, "valid, possibly with warnings"}, {2, "usage error"}, {78, "invalid"}}},
           [&line, files] {
             if (files->size() > 2) return complain(line.common(), {Exit::usage, "give at most two files"});
             if (files->size() == 2) return check_pair(line.common(), files->front(), files->back());
             return check(line.common(), files->empty() ? line.common().config : files->front());
           })
      .add_option("file", *files, "the file (default: as --config); give two to compare them")
      .type_name("FILE");
}

void add_version(CommandLine& line) {
  line.add("version",
           {.what = "print the version", .example = "hapair version", .endings = {{0, "success"}, {2, "usage error"}}},
           [&line] { return show_version(line.common()); });
}

namespace {

// Lists pool or node names for shell completion. Prints nothing if hapaird does not answer.
Exit print_names(const Common& common, const std::string& kind) {
  const OptionalStatus agent = optional_status(common);
  if (!agent) return Exit::ok;
  if (kind == "PARTNER") print(agent->partner() + "\n");
  for (const auto& pool : agent->pools()) {
    if (kind == "POOL") print(pool.name() + "\n");
  }
  return Exit::ok;
}

// Generates the manual page, completions and schemas. `proto` is protoc's description of control.proto, with its
// comments.
Exit generate(const CommandLine& line, const std::string& folder, const std::string& proto) {
  std::map<std::string, std::string> files{{"hapair.bash", bash_completion(line.words())},
                                           {"_hapair", zsh_completion(line.words())},
                                           {"hapair.1", manual_page(line.words(), version())}};
  for (const auto& [name, message] :
       {std::pair("status", "StatusReply"), std::pair("fleet", "FleetReply"), std::pair("health", "Health"),
        std::pair("history", "Availability"), std::pair("rails", "Rails"), std::pair("pool-list", "PoolList"),
        std::pair("pool-status", "PoolDetails")}) {
    std::string command = name;
    std::ranges::replace(command, '-', ' ');
    const auto schema = message_schema(proto, message, fmt::format("hapair {} --json", command));
    if (!schema) return complain(line.common(), {Exit::failed, schema.error()});
    files[fmt::format("schema/{}.schema.json", name)] = schema->dump(2) + "\n";
  }
  std::filesystem::create_directories(folder + "/schema");
  for (const auto& [name, text] : files) {
    const std::string file = fmt::format("{}/{}", folder, name);
    std::ofstream out(file, std::ios::trunc);
    out << text;
    if (!out.flush()) return complain(line.common(), {Exit::failed, file + " cannot be written"});
  }
  return Exit::ok;
}

}  // namespace

void add_hidden(CommandLine& line) {
  const auto kind = std::make_shared<std::string>();
  line.add_hidden("complete", [&line, kind] { return print_names(line.common(), *kind); })
      .add_option("kind", *kind)
      .required()
      .one_of({"POOL", "PARTNER"});
  const auto folder = std::make_shared<std::string>();
  const auto proto = std::make_shared<std::string>();
  arguments::Command generated =
      line.add_hidden("generate", [&line, folder, proto] { return generate(line, *folder, *proto); });
  generated.add_option("folder", *folder).required();
  generated.add_option("proto", *proto).required();
}

}  // namespace hapair::cli
