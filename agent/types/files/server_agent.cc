#include "agent/types/files/server_agent.h"

#include <sched.h>
#include <sys/stat.h>
#include <filesystem>
#include <functional>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/server_processes.h"
#include "agent/types/files/state_folder.h"

namespace hapair::files {
namespace {

// The mount table has the resolved path.
ServerPlaces with_directory(ServerPlaces places, const std::string& given) {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(given, error);
  places.directory = error ? given : real;
  places.directory.erase(places.directory.find_last_not_of('/') + 1);
  return places;
}

class ServerAgent {
 public:
  ServerAgent(const ServerContext& context, PoolServer& server) : context_(context), server_(server) {}

  [[nodiscard]] std::string place_problem() const {
    const std::string netns = context_.settings("netns");
    if (!letters_and(netns, "._-") || netns.find_first_of("._-") == 0)
      return "netns must be a name of letters, digits, '.', '_' and '-'";
    return context_.places.directory.starts_with('/') && context_.settings("directory").starts_with('/')
               ? ""
               : "directory must be the absolute path of a mount point";
  }

  // If the server runs already, it only takes the new parameters.
  OcfResult start() {
    if (const auto kept = keep_writes(SyncCaller::start); !kept) return result_of(kept.error());
    if (context_.namespaces.exist()) {
      if (!is_owner()) return {};
      if (OcfResult updated = inside([this] { return server_.update(); }); updated.code != OcfCode::not_running)
        return updated;
      if (OcfResult stopped = stop(); !stopped.ok()) return stopped;
    }
    if (OcfResult found = result_of(server_.installation_problem(), OcfCode::not_installed); !found.ok()) return found;
    if (!is_mount_point(context_.places.directory))
      return result_of(context_.places.directory +
                       " is not a mount point; if it is an encrypted dataset, check its key");
    Changes changes;
    context_.namespaces.create(context_.resource, changes);
    return changes.ok() ? inside([this] { return server_.start(); }) : result_of(changes.problem());
  }

  // The namespaces end with this process.
  [[nodiscard]] OcfResult rehearse() const {
    if (context_.namespaces.exist()) return {};
    if (const std::string step = server_.installation_problem(); !step.empty())
      return result_of("the server is not fully installed; " + step);
    if (OcfResult ready = result_of(server_.start_problem()); !ready.ok()) return ready;
    if (::unshare(CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWUTS) == 0) return {};
    return result_of(errno_text("cannot create the server's namespaces") + "; raise the limits in /proc/sys/user");
  }

  OcfResult stop() {
    if (context_.namespaces.exist()) {
      if (!is_owner()) return {};
      if (OcfResult usable = result_of(zfs_problem()); !usable.ok()) return usable;
      if (OcfResult stopped = inside([this] { return stop_inside(); }); !stopped.ok()) return stopped;
    }
    context_.namespaces.remove();
    return {};
  }

  OcfResult monitor() {
    if (!context_.namespaces.exist()) return {OcfCode::not_running};
    if (!is_owner())
      return {OcfCode::degraded, "another resource has the namespace " + context_.settings("netns") +
                                     ", so this one serves nothing; see hapair check"};
    OcfResult result = inside([this] { return server_.monitor(); });
    if (!result.ok() && result.code != OcfCode::degraded) return result;
    const auto kept = keep_writes(SyncCaller::monitor);
    return kept ? result : OcfResult{OcfCode::degraded, kept.error()};
  }

 private:
  [[nodiscard]] std::expected<void, std::string> keep_writes(SyncCaller caller) const {
    return ensure_dataset_sync({}, context_.places.directory, server_.dataset_sync(), caller);
  }

  // A second resource with the same namespace must not stop the first one's server.
  [[nodiscard]] bool is_owner() const {
    const std::string owner = context_.namespaces.owner();
    return owner.empty() || context_.resource.empty() || owner == context_.resource;
  }

  OcfResult inside(const std::function<OcfResult()>& work) const {
    Changes changes;
    context_.namespaces.enter(changes);
    OcfResult result = changes.ok() ? work() : OcfResult();
    context_.namespaces.leave(changes);
    return changes.ok() ? result : result_of(changes.problem());
  }

  // A stop would wait for such a pool until its timeout.
  [[nodiscard]] std::string zfs_problem() const {
    for (const agent::MountEntry& mount : agent::read_mount_table()) {
      if (mount.point != context_.places.directory || mount.type != "zfs") continue;
      const std::string pool = mount.source.substr(0, mount.source.find('/'));
      if (value_in("/proc/spl/kstat/zfs/" + pool + "/state") == "SUSPENDED")
        return "the ZFS pool " + pool + " is suspended, so the server cannot stop";
    }
    return {};
  }

  // Samba starts helpers on demand, so every process in the namespace is ended.
  OcfResult stop_inside() {
    Changes changes;
    server_.stop(changes);
    if (!changes.ok()) return result_of(changes.problem());
    if (!end_processes({kRelayName}) || !end_processes_with_these_mounts())
      return result_of("a process of the server does not end");
    unlock_state(context_.places);
    const bool released = eventually([this] { return release_mounts(context_.places); });
    return result_of(released ? "" : context_.places.directory + " is still in use by the server");
  }

  const ServerContext& context_;
  PoolServer& server_;
};

}  // namespace

ServerContext::ServerContext(Settings parameters, std::string instance, ServerPlaces given)
    : settings(std::move(parameters)),
      resource(std::move(instance)),
      places(with_directory(std::move(given), settings("directory"))),
      namespaces(places.kind, settings("netns")),
      names(places, namespaces) {}

OcfResult run_server_action(const std::string& action, const ServerContext& context, PoolServer& server) {
  const bool starts = action == "start" || action == "reload-agent";
  if (!starts && action != "stop" && action != "monitor" && action != "validate-all" && action != "rehearse")
    return {OcfCode::unimplemented, "the action must be start, stop, monitor, reload-agent or validate-all"};
  ServerAgent agent(context, server);
  std::string problem = agent.place_problem();
  if (problem.empty() && action != "stop") problem = server.parameter_problem();
  if (!problem.empty()) return {OcfCode::misconfigured, problem};
  ::umask(022);
  if (action == "rehearse") return agent.rehearse();
  if (action == "validate-all") return result_of(server.installation_problem(), OcfCode::not_installed);
  if (action == "stop") return agent.stop();
  OcfResult result = starts ? agent.start() : agent.monitor();
  server.publish();
  return result;
}

std::string remark_in(const std::string& text, const std::string& kind) {
  const std::string prefix = "# " + kind + ": ";
  const std::size_t found = text.find(prefix);
  if (found == std::string::npos) return {};
  return text.substr(found + prefix.size(), text.find('\n', found) - found - prefix.size());
}

std::string new_refusal(const std::string& applied, const std::string& wanted) {
  for (const std::string& line : split_trimmed(wanted, "\n")) {
    if (line.starts_with("# refused: ") && !applied.contains(line + "\n")) return remark_in(line + "\n", "refused");
  }
  return {};
}

OcfResult remarks_on(const std::string& text, const ServerPlaces& places, const std::string& loss) {
  std::string remark = remark_in(text, "refused");
  if (remark.empty()) remark = remark_in(text, "unresolved");
  if (remark.empty() && is_state_in_memory())
    remark = places.directory + " was full at the start, so " + loss + "; free some space, and restart this resource";
  return result_of(remark, OcfCode::degraded);
}

}  // namespace hapair::files
