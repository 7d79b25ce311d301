// What `--wait` waits for, judged from one status. Each returns empty while the outcome is open.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/cli/commands/decision_watch.h"
#include "proto/control.pb.h"

namespace hapair::cli {

using Outcome = DecisionWatch::Outcome;
using Judgement = std::optional<Outcome>;

// An empty `node` is either one.
Judgement judge_served(const control::v1::StatusReply& status, const std::vector<std::string>& pools,
                       const std::string& node);
Judgement judge_stopped(const control::v1::StatusReply& status, const std::string& pool);
Judgement judge_standby(const control::v1::StatusReply& status, const std::string& node, bool on);
// The pool's settings are on disk.
Judgement judge_stored(const control::v1::StatusReply& status, const std::string& pool);

// Something is starting or stopping, so the outcome may still come.
bool anything_moves(const control::v1::StatusReply& status);
// Describes each pool's state.
std::string summary_of(const control::v1::StatusReply& status);
// Null if there is none of that name.
const control::v1::PoolStatus* pool_named(const control::v1::StatusReply& status, const std::string& name);

}  // namespace hapair::cli
