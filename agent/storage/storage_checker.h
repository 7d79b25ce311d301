// Runs `hapaird --check-storage` for the engine, one check for each pool at a time.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

class StorageChecker {
 public:
  // `holder` is empty if the storage is free. If the check fails, `holder` gives the reason, so it counts as in use.
  using Done = std::function<void(std::string holder)>;

  // `loop` and `runner` outlive this.
  StorageChecker(sd_event* loop, ProcessRunner& runner, std::string daemon_program);

  // Replaces any running check of the pool. See find_holder() for `items`. `done` is called from the loop.
  void check(const PoolName& pool, const std::vector<std::string>& items, Done done);
  // The check's `done` is not called.
  void cancel(const PoolName& pool) { checks_.erase(pool.text()); }

 private:
  struct Check {
    StorageChecker* owner = nullptr;
    std::string pool;
    Done done;
    std::string holder{};  // the result, if the check needs no process
    EventSource answer{};
    std::unique_ptr<RunningProcess> process{};
  };

  void finish(const std::string& pool, std::string holder);

  sd_event* loop_;
  ProcessRunner& runner_;
  std::string daemon_program_;
  std::map<std::string, Check> checks_;  // by pool
  std::map<std::string, int> blocked_;   // by pool: the process group of a check that hangs in the kernel
};

}  // namespace hapair::agent
