// PID 1 of a node. It boots the node in the order of a real one, supervises it, and shuts it down.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "deploy/demo/init/service.h"
#include "deploy/demo/init/spec.h"

namespace hapair::demo {

// The exit status of PID 1 tells the simulated power supply (main.cc) whether to power off or reboot.
inline constexpr int kPowerOff = 0;
inline constexpr int kReboot = 3;

class Machine {
 public:
  // `status` receives one word a line: "kernel", "ccm", "root", "services", "up", "stopping", "down".
  Machine(NodeSpec spec, Fd status);
  // Runs the node from boot to shutdown. Returns kPowerOff or kReboot.
  int run();

 private:
  // One iteration of the loop: signals, children, notifications and timers.
  void turn();
  void take_signals();
  void reap();
  // Loops until `done` (returns true) or for at most `patience`. With `stop_ends_it`, a shutdown request also ends it.
  bool turn_until(const std::function<bool()>& done, Duration patience, bool stop_ends_it);
  // Runs a command and waits for it. Returns false if it failed or took longer than `patience`.
  bool run_command(const std::vector<std::string>& argv, Duration patience);
  void reached(const std::string& word);

  bool plug_port_in();
  void bring_up();
  void take_down();

  NodeSpec spec_;
  Fd status_;
  Fd signals_;
  SystemClock clock_;
  Instant last_turn_;
  Service ccmd_;
  Service tgtd_;
  Service hapaird_;
  pid_t port_ = 0;     // holds this node's end of the shm rail, which shows that the node is powered on
  pid_t command_ = 0;  // the one command that run_command waits for
  int command_status_ = 0;
  bool stop_asked_ = false;
  int wish_ = kPowerOff;
};

}  // namespace hapair::demo
