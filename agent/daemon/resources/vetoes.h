// Runs a pool's veto programs in turn before a planned move. Exit status 0 allows it. Any other status or a timeout is
// a veto, with the program's last line as the reason.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

class Vetoes {
 public:
  // Receives the objections, each with its program's name.
  using Done = std::function<void(PoolIndex, std::vector<std::string>)>;

  // `loop`, `runner`, `pools` and the names outlive this. `done` is called from the loop, never from inside ask().
  Vetoes(sd_event* loop, ProcessRunner& runner, const std::vector<PoolConfig>& pools, const NodeName& node,
         const NodeName& partner, Done done);

  // Call only for a pool that has veto programs, none of which is running.
  void ask(PoolIndex pool);
  [[nodiscard]] bool idle() const { return rounds_.empty(); }

 private:
  struct Round {
    std::size_t next = 0;
    std::vector<std::string> output_text;
    std::unique_ptr<RunningProcess> running;
  };

  static int on_soon(sd_event_source* source, void* context);
  bool hangs(const std::string& program);
  void run_next(PoolIndex pool);
  void finish(PoolIndex pool);
  void answered(PoolIndex pool, const ProcessResult& result);

  sd_event* loop_;
  ProcessRunner* runner_;
  const std::vector<PoolConfig>* pools_;
  const NodeName* node_;
  const NodeName* partner_;
  Done done_;
  std::map<PoolIndex, Round> rounds_;
  std::map<std::string, int> left_behind_;  // the process groups that survived SIGKILL
  EventSource soon_;
};

}  // namespace hapair::agent
