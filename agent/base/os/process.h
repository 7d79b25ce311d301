// Runs external programs, such as resource agents, fence agents and systemctl, without blocking the loop.
//
//   - A child has its own session and process group, only the three standard descriptors, default signals and normal
//     scheduling. Its standard input is a file with the given bytes.
//   - At the timeout the group gets SIGTERM. SIGKILL follows after kKillAfter, or when the leader exits. The result
//     comes when the whole group is gone, because a killed mount can still succeed until then. If the group hangs in
//     the kernel, the result comes after kGiveUpAfter and reports it as left behind.
//   - A child that exits normally may leave daemons running. They are not killed, and nothing waits for them to close
//     its pipes.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/base/os/action_ledger.h"
#include "agent/base/os/event_source.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// The limit for each of stdout and stderr. Half is kept from the start and half from the end.
inline constexpr std::size_t kCaptureBytes = std::size_t{64} * 1024;
inline constexpr Duration kKillAfter = std::chrono::seconds(2);
inline constexpr Duration kGiveUpAfter = std::chrono::seconds(2);
inline constexpr int kLongestPatience = 10;

struct ProcessSpec {
  std::vector<std::string> argv;         // argv[0] is the program's absolute path
  std::vector<std::string> environment;  // "NAME=value"; nothing is inherited
  std::string input;                     // what it reads from its standard input
  Duration timeout{};
  std::string what{};  // "pool-a/fs start", for the ledger
  // Scripts of the administrator that this runs. It is not started if an ordinary account could change one.
  std::vector<std::string> scripts{};
  // Send SIGINT in place of SIGTERM at the timeout, and of SIGKILL on destruction. The program must then exit.
  bool interrupt = false;
  // Time in which the program or a child runs, or waits for a CPU, does not count against the timeout. The program is
  // still ended after kLongestPatience timeouts.
  bool patient = false;
  bool urgent = false;  // it keeps hapaird's raised priority
  // It stays in this process's group and session, so whoever kills this process or waits for it does the same for the
  // program. At the timeout it is killed and not awaited.
  bool attached = false;
  bool whole_output = false;  // it is parsed, so kCaptureBytes does not apply
};

struct ProcessResult {
  enum class End : std::uint8_t {
    exited,           // `code` is the exit code
    signalled,        // `code` is the signal
    timed_out,        // it was killed at its timeout
    could_not_start,  // `code` is the errno; nothing ran
  };
  End end = End::could_not_start;
  int code = 0;
  std::string reason;   // set for timed_out and could_not_start
  int left_behind = 0;  // for timed_out: a process group that survived SIGKILL; 0: none
  std::string out;
  std::string err;
  Instant started_at;
  Duration took{};

  [[nodiscard]] bool succeeded() const { return end == End::exited && code == 0; }
};

// The PATH of a system service and a locale with English messages, followed by `more`.
std::vector<std::string> usual_environment(std::vector<std::string> more = {});

// Why the program failed: its last output, or how it ended. `program` is its name in the message.
std::string objection_of(const ProcessResult& result, std::string_view program);

// A running program. Destruction kills its group at once, and no result is reported.
class RunningProcess {
 public:
  virtual ~RunningProcess() = default;
  RunningProcess(const RunningProcess&) = delete;
  RunningProcess& operator=(const RunningProcess&) = delete;
  // Shortens the timeout, so that it expires within `time` from now.
  virtual void end_within(Duration time) = 0;

 protected:
  RunningProcess() = default;
};

// Implemented by real processes in the daemon, and by scripted answers in the simulator.
class ProcessRunner {
 public:
  using Done = std::function<void(ProcessResult)>;
  // `done` is called once, from the loop and never from within run(). It may destroy the RunningProcess. The caller
  // limits how many run at once.
  virtual std::unique_ptr<RunningProcess> run(ProcessSpec spec, Done done) = 0;

 protected:
  ~ProcessRunner() = default;
};

class SystemProcessRunner final : public ProcessRunner {
 public:
  // `loop` and `clock` must outlive the runner, and the runner must outlive every RunningProcess. Running programs are
  // recorded in `ledger_folder`.
  SystemProcessRunner(sd_event* loop, const Clock& clock, std::string ledger_folder = "");
  SystemProcessRunner(const SystemProcessRunner&) = delete;
  SystemProcessRunner& operator=(const SystemProcessRunner&) = delete;
  ~SystemProcessRunner();
  std::unique_ptr<RunningProcess> run(ProcessSpec spec, Done done) override;

  // Killed children that have not ended yet.
  [[nodiscard]] std::size_t lingering() const { return lingering_.size(); }

 private:
  friend class SystemProcess;
  struct Lingering {
    Fd pidfd;
    EventSource source;
  };
  // Takes over the reaping of a child that was killed.
  void linger(int pid, Fd pidfd);
  static int on_lingering_ended(sd_event_source* source, int fd, std::uint32_t events, void* context);

  sd_event* loop_;
  const Clock* clock_;
  ActionLedger ledger_;
  std::map<int, Lingering> lingering_;  // by pidfd
};

}  // namespace hapair::agent
