// Reloads the configuration. Settings apply at once. A change of the pools goes through the engine first
// (agent/core/flow/pool_changer.h), and hapaird restarts in place if the list of pools or their homes change.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/background_poll.h"
#include "agent/base/os/event_source.h"
#include "agent/config/agent_config.h"
#include "agent/config/reload_rules.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/pool_services.h"
#include "agent/daemon/startup.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class Reloader {
 public:
  struct Hooks {
    std::function<void(const Event&)> step;
    std::function<void(Record)> log;
    std::function<std::string()> busy;  // the activity that prevents new settings; empty if there is none
    std::function<bool()> turns_fixed;  // see FenceRules
    std::function<void(AgentConfig, const ConfigChange&)> take_settings;
    std::function<void(bool)> set_refused;  // tells the partner that the file was refused at the start
    std::function<void()> expect_delay;     // with many disks, the checks block the event loop
    std::function<void()> restart;
  };

  // The references outlive this. `key_fingerprint` is of the storage key in use.
  Reloader(sd_event* loop, const Clock& clock, AgentConfig& config, PoolServices& pools, std::string key_fingerprint,
           Hooks hooks);

  void start(const StartNotes& notes);
  CommandReply reload(const std::string& by);
  [[nodiscard]] CommandReply plan() const;
  // The engine's commands.
  void swap_resources();
  void check_storage(const CheckStorage& command);
  void on_pools_changed(const PoolsChanged& result);
  // Called every second. `settled`: no pool is being probed.
  void poll(bool settled);
  void describe(control::v1::ConfigurationStatus& status) const;

 private:
  struct Pending {
    AgentConfig next;  // after swap_resources(), this holds the previous resources
    ConfigChange change;
    std::string by;
    std::vector<std::string> steps;
    std::vector<std::string> notes;
    bool restarts = false;
    bool swapped = false;
    std::optional<Refused> outcome{};  // set when the engine has finished: its error, or empty
  };

  [[nodiscard]] std::expected<Pending, Refused> prepare(const std::string& by) const;
  void finish();
  CommandReply apply(Pending pending);
  CommandReply refuse(const std::string& by, const Refused& refusal, bool changed = false);
  void log(Severity severity, const std::string& kind, const std::string& text, const std::string& by = {}) const;
  void save(const AgentConfig& config) const;
  void record_disks_in_background();

  sd_event* loop_;
  const Clock& clock_;
  AgentConfig& config_;
  PoolServices& pools_;
  std::string key_fingerprint_;
  Hooks hooks_;
  std::optional<Pending> pending_;
  EventSource finishing_;
  bool due_ = false;  // a reload is due, because hapaird started with the previous pools
  bool restarting_ = false;
  std::int64_t read_wall_us_;
  std::string refused_;
  bool refusal_passes_ = false;
  bool partly_applied_ = false;
  std::int64_t refused_wall_us_ = 0;
  std::optional<BackgroundPoll<std::string>> recording_;
};

}  // namespace hapair::agent
