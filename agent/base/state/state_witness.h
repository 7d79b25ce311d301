// Notices an ownership record that has gone back in time, as when a backup or a snapshot of state_dir is restored. A
// record from this boot is trusted as proof of ownership, so a stale one could start a pool that the partner now has.
//
//   run_dir/state            a copy of the last record that reached the disk in this boot
//   run_dir/state.attempts   the CRC32C of each record whose write has begun since, one in each line
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "agent/base/state/state_file.h"
#include "agent/base/state/state_format.h"
#include "agent/base/state/state_store.h"

namespace hapair::agent {

// Wraps `file`, so that each write also updates the two files in run_dir.
std::unique_ptr<StateFile> with_witness(std::unique_ptr<StateFile> file, std::string run_dir);

struct CurrentState {
  std::expected<std::optional<DurableState>, StateProblem> state;
  bool repaired = false;    // the state file was stale, and has been merged with the copy in run_dir
  std::string discarded{};  // what was wrong with a damaged file of an earlier boot
};
// Like load_state(), but repairs a stale file from the copy. Returns a StateProblem if the repair cannot be written.
// A damaged file of an earlier boot is set aside, because no record holds a pool through a boot.
CurrentState load_current_state(const std::string& state_dir, const std::string& run_dir, const StateIdentity& identity,
                                const BootId& boot_id);

}  // namespace hapair::agent
