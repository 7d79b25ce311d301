#include "agent/tools/cli/commands/definitions.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <memory>
#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/config/takeover_timeline.h"
#include "agent/tools/render/answer.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/escape.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

struct ExecOptions {
  std::string pool;
  std::vector<std::string> words;
  std::string client{};
};

using LoadedConfig = decltype(agent::load_agent_config(""));

std::expected<agent::PoolConfig, Failure> configured_pool(const LoadedConfig& config, const std::string& name) {
  if (!config) return std::unexpected(Failure{Exit::configuration, config.error().lines().front()});
  const auto pool = std::ranges::find_if(config->pools, [&name](const auto& each) { return each.name.view() == name; });
  if (pool != config->pools.end()) return *pool;
  return std::unexpected(Failure{Exit::failed, "there is no pool " + name + "; see hapair pool list"});
}

Exit show_client_guide(const Common& common, const agent::AgentConfig& config, const agent::PoolConfig& pool,
                       const std::string& client) {
  const agent::LongestTakeover longest = agent::longest_takeover(config, pool);
  const auto kind = static_cast<ClientKind>(std::ranges::find(kClientKinds, client) - kClientKinds.begin());
  ClientGuide guide = client_guide(pool, kind, longest.client_timeout_s());
  if (guide.steps.empty()) return complain(common, {Exit::failed, joined(guide.warnings, ". Also, ")});
  if (!longest.unknown.empty()) guide.warnings.push_back("add the wait for " + longest.unknown + " to each timeout");
  print(fmt::format("# A takeover of {} takes at most {} s{}. Clients should wait {} s.\n", pool.name.view(),
                    longest.seconds(), longest.unknown.empty() ? "" : ", beside the wait for " + longest.unknown,
                    longest.client_timeout_s()));
  for (const std::string& warning : guide.warnings) print("# Warning: " + escaped(warning) + ".\n");
  for (const std::string& step : guide.steps) print(escaped(step) + "\n");
  return Exit::ok;
}

Exit show_client_commands(const Common& common, const ExecOptions& options) {
  const LoadedConfig config = agent::load_agent_config(common.config);
  const auto pool = configured_pool(config, options.pool);
  if (!pool) return complain(common, pool.error());
  const auto [commands, advice] = client_help(*pool, agent::longest_takeover(*config, *pool).client_timeout_s());
  if (commands.empty())
    return complain(common, {Exit::failed, options.pool + " has no NFS, SMB, iSCSI or NVMe service"});
  if (!options.client.empty()) return show_client_guide(common, *config, *pool, options.client);
  print(escaped(joined(commands, "\n"), "\n") + "\n" + advice);
  return Exit::ok;
}

Exit exec_in_pool(const Common& common, const ExecOptions& options) {
  if (::geteuid() != 0) return complain(common, {Exit::failed, "only root can enter a pool's file server; use sudo"});
  const auto pool = configured_pool(agent::load_agent_config(common.config), options.pool);
  if (!pool) return complain(common, pool.error());
  const auto folder_of = [](const ResourceConfig& each) {
    return std::string(agent::type_of(each).traits.namespace_folder);
  };
  const auto server = std::ranges::find_if(pool->resources, [&](const auto& each) { return !folder_of(each).empty(); });
  if (server == pool->resources.end())
    return complain(common, {Exit::failed, options.pool + " has no NFS or SMB server"});
  const std::string netns = server->parameter("netns");
  const std::string handle = folder_of(*server) + netns;
  if (::access((handle + ".mnt").c_str(), F_OK) != 0)
    return complain(common, {Exit::failed, options.pool + " does not run on this node; see hapair pool list"});
  std::vector<std::string> words{agent::program_named("nsenter"), "--net=/run/netns/" + netns,
                                 "--uts=" + handle + ".uts", "--mount=" + handle + ".mnt", "--"};
  words.insert(words.end(), options.words.begin(), options.words.end());
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  ::execv(argv.front(), argv.data());
  return complain(common, {Exit::failed, errno_text("cannot run nsenter")});
}

// `words` follow the name of hapair-files.
Exit change_users(const Common& common, const std::string& pool, std::vector<std::string> words) {
  words.insert(words.begin(), agent::program_named("hapair-files"));
  if (words.front().empty()) return complain(common, {Exit::failed, "hapair-files is not installed"});
  return exec_in_pool(common, {pool, std::move(words)});
}

void add_user_command(CommandLine& line, arguments::Command group) {
  struct Options {
    std::string pool;
    std::string user;
    std::vector<std::string> groups;
  };
  const auto options = std::make_shared<Options>();
  const auto run = [&line, options] {
    std::vector<std::string> words{"add-user", options->pool, options->user};
    words.insert(words.end(), options->groups.begin(), options->groups.end());
    return change_users(line.common(), options->pool, std::move(words));
  };
  arguments::Command command = line.add(
      "add-user",
      {.what = "create an SMB user whose account moves with the pool",
       .example = "hapair pool add-user office alice --group sales",
       .endings = {{0, "success"},
                   {1, "the name is taken, or the pool has no SMB server on this node"},
                   {2, "usage error"},
                   {78, "configuration error"}},
       .json = false,
       .notes = "Run it as root on the node that serves the pool. It asks for the password, or reads it twice from "
                "standard input. For an existing user, it replaces the password and the groups, and ends the user's "
                "connections."},
      run, group);
  command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  command.add_option("user", options->user, "the user's name").type_name("USER").required();
  command.add_option("--group", options->groups, "a group on the pool, which is created if needed; may be repeated")
      .type_name("GROUP");
}

void add_remove_user_command(CommandLine& line, arguments::Command group) {
  struct Options {
    std::string pool;
    std::string user;
  };
  const auto options = std::make_shared<Options>();
  arguments::Command command = line.add(
      "remove-user",
      {.what = "remove an SMB user, and end the user's connections",
       .example = "hapair pool remove-user office alice",
       .endings = {{0, "success"},
                   {1, "there is no such user, or the pool has no SMB server on this node"},
                   {2, "usage error"},
                   {78, "configuration error"}},
       .json = false,
       .notes = "Run it as root on the node that serves the pool. The user's files stay, and keep their owner."},
      [&line, options] {
        return change_users(line.common(), options->pool, {"remove-user", options->pool, options->user});
      },
      group);
  command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  command.add_option("user", options->user, "the user's name").type_name("USER").required();
}

}  // namespace

void add_pool_tools(CommandLine& line, arguments::Command group) {
  const auto options = std::make_shared<ExecOptions>();
  arguments::Command connect = line.add(
      "connect",
      {.what = "print the commands with which a client uses a pool",
       .example = "hapair pool connect luns --for proxmox",
       .endings = {{0, "success"},
                   {1, "the pool has no service that this client can use"},
                   {2, "usage error"},
                   {78, "configuration error"}},
       .json = false,
       .notes =
           "With --for, the timeouts follow from this pair's longest takeover, and warnings say where the pool does "
           "not suit the client."},
      [&line, options] { return show_client_commands(line.common(), *options); }, group);
  connect.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  connect.add_option("--for", options->client, "proxmox, libvirt, esxi or windows (default: plain Linux)")
      .type_name("CLIENT")
      .one_of({kClientKinds.begin(), kClientKinds.end()});
  add_user_command(line, group);
  add_remove_user_command(line, group);
  line.add(
          "list-users",
          {.what = "list a pool's SMB users and their groups",
           .example = "hapair pool list-users office",
           .endings = {{0, "success"},
                       {1, "the pool has no SMB server on this node"},
                       {2, "usage error"},
                       {78, "configuration error"}},
           .json = false,
           .notes = "Run it as root on the node that serves the pool. A domain's users are not listed."},
          [&line, options] { return change_users(line.common(), options->pool, {"list-users"}); }, group)
      .add_option("pool", options->pool, "the pool's name")
      .type_name("POOL")
      .required();
  arguments::Command command = line.add(
      "exec",
      {.what = "run a tool such as smbpasswd or nfsstat for a pool's file server",
       .example = "hapair pool exec office -- smbpasswd -a alice",
       .endings = {{0, "the program has succeeded; otherwise its own status"},
                   {1, "the pool has no file server on this node"},
                   {2, "usage error"},
                   {78, "configuration error"}},
       .json = false,
       .notes = "Run it as root on the node that serves the pool. The program is killed when the pool stops."},
      [&line, options] { return exec_in_pool(line.common(), *options); }, group);
  command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  command.add_option("command", options->words, "the program and its arguments, after --").type_name("WORD").required();
}

}  // namespace hapair::cli
