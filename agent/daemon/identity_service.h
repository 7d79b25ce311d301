// Carries out the engine's commands about the records of the pools' storage: it reads the disks, and stores and sends
// the records.
#pragma once

#include <systemd/sd-event.h>

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/base/state/state_store.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"

namespace hapair::agent {

class IdentityService {
 public:
  struct Outputs {
    std::function<void(const Event&)> step;
    std::function<void(std::string)> send_to_partner;
  };

  // The references outlive this.
  IdentityService(sd_event* loop, ProcessRunner& runner, const AgentConfig& config, Outputs outputs);

  [[nodiscard]] std::expected<StorageRecordSet, std::string> load() const;
  void identify(const IdentifyStorage& command);
  void save(const SaveStorageRecords& command);
  void send(const SendStorageRecords& command);
  void take_from_partner(std::string_view encoded) const;

 private:
  struct Look {
    IdentityService* owner = nullptr;
    IdentifyStorage command{};
    std::unique_ptr<RunningProcess> process{};
    EventSource refusal{};
    int blocked_group = 0;  // of an earlier look that hangs in the kernel
  };

  sd_event* loop_;
  ProcessRunner& runner_;
  const AgentConfig& config_;
  Outputs outputs_;
  std::map<PoolIndex, Look> looks_;
  std::string unsent_;
  EventSource sending_;
  StateWriter writer_;
};

}  // namespace hapair::agent
