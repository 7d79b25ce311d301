// The actions of an agent that runs one pool's file server in its own namespaces.
#pragma once

#include <string>
#include "agent/types/files/dataset_sync.h"
#include "agent/types/files/ocf_result.h"
#include "agent/types/files/server_names.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

// What an action works with. Create it on the node.
struct ServerContext {
  // `given.directory` is taken from the settings.
  ServerContext(Settings parameters, std::string instance, ServerPlaces given);
  ServerContext(const ServerContext&) = delete;
  ServerContext& operator=(const ServerContext&) = delete;

  const Settings settings;
  const std::string resource;  // "POOL.RESOURCE", or empty
  const ServerPlaces places;
  const ServerNamespaces namespaces;
  const ServerNames names;
};

// What differs between NFS and SMB.
class PoolServer {
 public:
  // These run on the node.
  [[nodiscard]] virtual std::string parameter_problem() const = 0;
  [[nodiscard]] virtual std::string installation_problem() const = 0;
  // Tries the steps of a start that do not need the pool.
  [[nodiscard]] virtual std::string start_problem() const = 0;
  // What it needs of the ZFS datasets that it serves.
  [[nodiscard]] virtual DatasetSync dataset_sync() const { return DatasetSync::standard; }
  // After a start or a monitor, saves what hapaird needs to know.
  virtual void publish() const {}

  // These run in the namespaces. update() gives a running server new parameters, or returns not_running.
  virtual OcfResult start() = 0;
  virtual OcfResult update() = 0;
  virtual OcfResult monitor() = 0;
  virtual void stop(Changes& changes) = 0;

 protected:
  ~PoolServer() = default;
};

OcfResult run_server_action(const std::string& action, const ServerContext& context, PoolServer& server);

// In the following, a text is a result of exports_file() or samba_config().

// The first comment of this kind, or an empty string.
std::string remark_in(const std::string& text, const std::string& kind);
// What `wanted` asks for in vain, and `applied` did not. A reload then fails, so that hapair undoes it.
std::string new_refusal(const std::string& applied, const std::string& wanted);
// Ends a monitor. `loss` says what it means that the state is only in memory.
OcfResult remarks_on(const std::string& text, const ServerPlaces& places, const std::string& loss);

}  // namespace hapair::files
