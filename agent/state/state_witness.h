// Notices an ownership record that has gone back in time, as when a backup or a snapshot of state_dir is restored. A
// record of the current boot proves possession, so an old one could start a pool that the partner has taken since.
//
//   run_dir/state            a copy of the last record that reached the disk in this boot
//   run_dir/state.attempts   the CRC32C of each record whose write has begun since, one in each line
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "agent/state/state_file.h"
#include "agent/state/state_format.h"
#include "agent/state/state_store.h"

namespace hapair::agent {

// Keeps those files up to date with each write.
std::unique_ptr<StateFile> with_witness(std::unique_ptr<StateFile> file, std::string run_dir);

struct CurrentState {
  std::expected<std::optional<DurableState>, StateProblem> state;
  bool repaired = false;  // the file was not the last one written; the merge of both is on disk now
};
// load_state(), compared with the copy. If the repair cannot be written, the state is a problem.
CurrentState load_current_state(const std::string& state_dir, const std::string& run_dir, const StateIdentity& identity,
                                const BootId& boot_id);

}  // namespace hapair::agent
