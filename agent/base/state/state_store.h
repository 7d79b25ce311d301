// The node's durable state on its own disk:
//
//   state_dir/lock           held by the running hapaird, with its PID
//   state_dir/state          see state_format.h; replaced atomically
//   state_dir/state.new      the space for the next version; see state_file.h
//   state_dir/state.reserve  deleted to make room when the disk is full
//   state_dir/state.kept-N   copies of unreadable state files, for diagnosis
//
// hapaird never guesses at an unreadable state. It stays offline until an operator decides and reset_state() removes
// the file.
#pragma once

#include <systemd/sd-event.h>

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "agent/base/os/event_source.h"
#include "agent/base/state/state_file.h"
#include "agent/base/state/state_format.h"
#include "agent/core/model/model.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

// Creates `state_dir` (mode 0700) if it is missing, and locks it until this process ends.
std::expected<Fd, std::string> lock_state_dir(const std::string& state_dir, const NodeName& node);

struct StateProblem {
  std::string what;      // the file and what is wrong with it
  std::string kept_at;   // the copy; empty if none could be made
  bool damaged = false;  // see is_damaged_state()
};
// Empty if there is no state file yet.
std::expected<std::optional<DurableState>, StateProblem> load_state(const std::string& state_dir,
                                                                    const StateIdentity& identity);
// Removes the state file durably, and keeps a copy beside it.
std::expected<void, std::string> reset_state(const std::string& state_dir);

// Writes states in a separate thread, so that a stalled disk blocks nothing else. If several wait, only the newest is
// written, because it supersedes the others.
class StateWriter {
 public:
  // The result for all states up to `generation`. Delivered from the loop, in order.
  struct Answer {
    std::uint64_t generation = 0;
    std::string error;       // empty: the states are durable
    bool untouched = false;  // after an error: the previous state is certainly still in place
  };
  using OnAnswer = std::function<void(const Answer&)>;
  // Called from the loop when the health changes, and every few seconds while the disk is unwritable.
  using OnHealth = std::function<void(DiskHealth)>;

  StateWriter(sd_event* loop, std::unique_ptr<StateFile> file, StateIdentity identity, OnAnswer on_answer,
              OnHealth on_health = {});
  StateWriter(const StateWriter&) = delete;
  StateWriter& operator=(const StateWriter&) = delete;
  // Writes any pending state, and waits for the disk.
  ~StateWriter();

  // Never blocks. `generation` must increase with each call.
  void write(std::uint64_t generation, const DurableState& state);
  void write_bytes(std::uint64_t generation, std::vector<std::byte> bytes);

 private:
  void work();
  void wake_loop() const;
  static int on_answers(sd_event_source* source, int fd, std::uint32_t events, void* context);

  std::unique_ptr<StateFile> file_;
  StateIdentity identity_;
  OnAnswer on_answer_;
  OnHealth on_health_;
  Fd answered_;  // eventfd, from the thread to the loop
  EventSource source_;
  std::uint64_t last_generation_ = 0;

  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::optional<std::pair<std::uint64_t, std::vector<std::byte>>> waiting_;
  std::deque<Answer> answers_;
  std::optional<DiskHealth> health_;  // not yet delivered
  bool stopping_ = false;

  std::thread thread_;
};

}  // namespace hapair::agent
