// `hapair share`.
#include "agent/tools/cli/apply/share_commands.h"
#include <fmt/core.h>
#include <algorithm>
#include <map>
#include <memory>
#include "agent/base/os/printable.h"
#include "agent/rules/disk_record.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/share_edit.h"
#include "agent/tools/cli/setup/lasting_names.h"
#include "agent/tools/cli/setup/option_list.h"
#include "agent/tools/render/answer.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

struct ShareOptions {
  ApplyOptions apply;
  std::string pool;
  std::string settings;
  bool replace = false;
};

// The resource that offers a pool's service.
struct ShareServer {
  TextPath parameters;
  std::vector<ShareList> lists;
};

std::expected<ShareServer, Failure> share_server(const agent::AgentConfig& config, const std::string& name) {
  const auto pool = std::ranges::find_if(config.pools, [&name](const auto& each) { return each.name.view() == name; });
  if (pool == config.pools.end())
    return std::unexpected(Failure{Exit::failed, "there is no pool " + name + "; see hapair pool list"});
  const UsedNumbers used = agent::recorded_disk_numbers(config);
  std::vector<ShareServer> servers;
  for (std::size_t i = 0; i < pool->resources.size(); ++i) {
    const ResourceConfig& resource = pool->resources[i];
    const TypeSetup* setup =
        resource.provider == "hapair" ? setup_of(agent::type_of(resource).traits.service) : nullptr;
    ShareServer server{
        {"pools", std::to_string(pool - config.pools.begin()), "resources", std::to_string(i), "parameters"},
        setup == nullptr ? std::vector<ShareList>() : setup->share_lists(resource, used)};
    if (!server.lists.empty()) servers.push_back(std::move(server));
  }
  if (servers.size() == 1) return servers.front();
  return std::unexpected(Failure{Exit::failed, name + " does not have exactly one of hapair's NFS, SMB, iSCSI or NVMe "
                                                      "servers; edit the configuration and run: hapair apply"});
}

Exit list_shares(const Common& common, const std::string& pool) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return complain(common, {Exit::configuration, config.error().lines().front() + "; see hapair check"});
  const auto server = share_server(*config, pool);
  const auto text = read_file(common.config, ccm::kMaxConfigBytes);
  if (!server || !text) return complain(common, server ? Failure{Exit::failed, text.error()} : server.error());
  ConfigText file(*text);
  Json shares = Json::array();
  for (const ShareList& list : server->lists) {
    const ShareEdit edit(file, server->parameters, list);
    for (const std::string& entry : edit.is_open() ? std::vector<std::string>{"*"} : edit.entries()) {
      shares.push_back({{"key", list.key}, {"value", entry}});
      if (!common.json) print(fmt::format("{}={}\n", list.key, agent::printable_line(entry)));
    }
  }
  if (common.json) print_json({{"pool", pool}, {"shares", shares}});
  return Exit::ok;
}

// Returns the settings that were to be removed, but do not exist.
std::expected<std::vector<std::string>, Failure> edit_shares(const ShareServer& server, const ShareOptions& options,
                                                             bool add, ConfigText& file) {
  const auto settings = split_pool_options(options.settings);
  if (!settings) return std::unexpected(Failure{Exit::usage, settings.error()});
  std::string allowed;
  for (const ShareList& list : server.lists) append_item(allowed, fmt::format("{}=", list.key), " or ");
  if (settings->empty()) return std::unexpected(Failure{Exit::usage, not_allowed(options.settings, allowed)});
  std::vector<std::string> absent;
  std::map<std::string, ShareEdit> edits;
  for (const auto& [key, value] : *settings) {
    const auto list = std::ranges::find(server.lists, key, &ShareList::key);
    const Failure unknown{Exit::usage, not_allowed(key.empty() ? value : fmt::format("{}={}", key, value), allowed)};
    if (list == server.lists.end()) return std::unexpected(unknown);
    ShareEdit& edit = edits.try_emplace(key, file, server.parameters, *list).first->second;
    if (edit.split(value).empty()) return std::unexpected(unknown);
    if (add && edit.is_open() && value != "*" && !options.replace)
      return std::unexpected(Failure{Exit::failed, options.pool + " admits every host now, so this would lock out the "
                                                                  "others; name all clients, and add --replace"});
    for (const std::string& entry : edit.split(value)) {
      const std::string lasting = key == "lun" ? with_lasting_name(entry) : entry;
      if (!add && !edit.remove(entry) && !edit.remove(lasting)) absent.push_back(fmt::format("{}={}", key, entry));
      if (const auto added = add ? edit.add(lasting, options.replace) : Checked(); !added)
        return std::unexpected(Failure{Exit::failed, fmt::format("{}={}: {}", key, entry, added.error())});
    }
  }
  for (auto& [key, edit] : edits) edit.save();
  return absent;
}

// An interrupted run may have removed the entries from this node's file only.
bool was_interrupted(const Common& common, const PairContact& pair, const ShareOptions& options) {
  if (has_all_shares(common, options.pool, options.settings)) return true;
  if (options.apply.partner_down) return false;
  Delivery question;
  question.pool = options.pool;
  question.text = options.settings;
  const auto answer = pair.partner.call(ApplyStep::has_shares, question);
  return !answer || *answer != false;
}

Exit change_shares(const Common& common, const ShareOptions& options, bool add) {
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const auto server = share_server(pair->config, options.pool);
  if (!server) return complain(common, server.error());
  ConfigText file(pair->text);
  const auto absent = edit_shares(*server, options, add, file);
  if (!absent) return complain(common, absent.error());
  auto request = request_for(common, *pair, file.text());
  if (request) request->only_removes = !add;
  if (!absent->empty()) {
    const std::string error = fmt::format("{0} has no {1}; see hapair share list {0}", options.pool, joined(*absent));
    if (file.text() != pair->text || !was_interrupted(common, *pair, options))
      return complain(common, {Exit::failed, error});
    if (request) request->error_if_unchanged = error;
  }
  return apply_request(common, *pair, request, options.apply);
}

}  // namespace

bool has_all_shares(const Common& common, const std::string& pool, const std::string& settings) {
  const auto has_them = [&](const agent::AgentConfig& config) {
    const auto server = share_server(config, pool);
    ConfigText file(config.document->dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    const auto absent =
        server ? edit_shares(*server, {{}, pool, settings}, false, file) : std::unexpected(server.error());
    return absent && absent->empty();
  };
  const auto installed = agent::load_agent_config(common.config);
  const auto active = optional_status(common) ? active_config(common, "hapaird") : std::nullopt;
  return (installed && has_them(*installed)) || (active && has_them(*active));
}

void add_share(CommandLine& line) {
  const auto options = std::make_shared<ShareOptions>();
  const arguments::Command group =
      line.add_group("share", {.what = "add, list or remove a pool's exports, shares, disks and allowed clients",
                               .example = "hapair share add pool-a clients=192.0.2.5"});
  const auto add_command = [&](const char* name, Help help, std::function<Exit()> run) {
    arguments::Command command = line.add(name, std::move(help), std::move(run), group);
    command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
    return command;
  };
  const auto add_edit = [&](const char* name, Help help, bool add) {
    arguments::Command command = add_command(
        name, std::move(help), [&line, options, add] { return change_shares(line.common(), *options, add); });
    command.add_option("settings", options->settings, "export=, share=, lun= or clients=, as for hapair pool add")
        .type_name("KEY=VALUE,...")
        .required();
    add_change_options(command, options->apply);
    return command;
  };
  add_edit("add",
           {.what = "add an export, a share, a LUN, a namespace or a client on both nodes",
            .example = "hapair share add pool-b lun=/dev/vg1/logs",
            .endings = apply_endings()},
           true)
      .add_flag("--replace", options->replace,
                "replace an entry of the same name, or close a pool that admits every host");
  add_command("list",
              {.what = "show what a pool offers, and to whom",
               .example = "hapair share list pool-a",
               .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}, {78, "configuration error"}}},
              [&line, options] { return list_shares(line.common(), options->pool); });
  add_edit("remove",
           {.what = "remove one of them on both nodes; its data is kept",
            .example = "hapair share remove pool-a clients=192.0.2.5",
            .endings = apply_endings()},
           false);
}

}  // namespace hapair::cli
