#include "agent/cli/commands/pool_exec_command.h"

#include <unistd.h>
#include <algorithm>
#include <memory>
#include "agent/config/agent_config.h"
#include "agent/os/run_to_end.h"
#include "agent/render/answer.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

struct ExecOptions {
  std::string pool;
  std::vector<std::string> words;
};

Exit exec_in_pool(const Common& common, const ExecOptions& options) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return complain(common, {Exit::configuration, config.error().lines().front()});
  const auto pool =
      std::ranges::find_if(config->pools, [&](const auto& each) { return each.name.view() == options.pool; });
  if (pool == config->pools.end())
    return complain(common, {Exit::failed, "there is no pool " + options.pool + "; see hapair pool list"});
  const auto server = std::ranges::find_if(pool->resources, &agent::ResourceConfig::is_file_server);
  if (server == pool->resources.end())
    return complain(common, {Exit::failed, options.pool + " has no NFS or SMB server"});
  const std::string netns = server->parameter("netns");
  const std::string handle = (server->agent == "smb-server" ? "/run/hapair-smb/" : "/run/hapair-nfs/") + netns;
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

}  // namespace

void add_pool_exec(CommandLine& line, arguments::Command group) {
  const auto options = std::make_shared<ExecOptions>();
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
