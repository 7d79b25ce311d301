// The conditions that `--wait` waits for. Each function checks one status, and returns empty to keep waiting.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/tools/cli/commands/decision_watch.h"
#include "proto/control.pb.h"

namespace hapair::cli {

using Outcome = DecisionWatch::Outcome;
using Judgement = std::optional<Outcome>;

// An empty `node` means that either node may serve the pools.
Judgement judge_served(const control::v1::StatusReply& status, const std::vector<std::string>& pools,
                       const std::string& node);
Judgement judge_stopped(const control::v1::StatusReply& status, const std::string& pool);
Judgement judge_standby(const control::v1::StatusReply& status, const std::string& node, bool on);
// After `standby off`, if givebacks are automatic.
Judgement judge_returned(const control::v1::StatusReply& status, const std::string& node);
// Succeeds once the pool's directives are stored on disk.
Judgement judge_stored(const control::v1::StatusReply& status, const std::string& pool);

// A failure is not final while the partner may only be pausing.
bool is_final(const control::v1::StatusReply& status, const Outcome& outcome);
// True while a pool or resource is starting or stopping, so that further waiting is useful.
bool anything_moves(const control::v1::StatusReply& status);
std::string summary_of(const control::v1::StatusReply& status);
// Null if there is none of that name.
const control::v1::PoolStatus* pool_named(const control::v1::StatusReply& status, const std::string& name);

}  // namespace hapair::cli
