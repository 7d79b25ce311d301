// What the commands that change both nodes have in common.
#pragma once

#include <expected>
#include <vector>
#include "agent/tools/cli/apply/pair_apply.h"
#include "agent/tools/cli/parser/command_line.h"

namespace hapair::cli {

void add_apply_options(arguments::Command command, ApplyOptions& options);
// Also adds --partner-down.
void add_change_options(arguments::Command command, ApplyOptions& options);
std::vector<Ending> apply_endings();
Exit apply_request(const Common& common, const PairContact& pair, const std::expected<ApplyRequest, Failure>& request,
                   const ApplyOptions& options);

void add_apply(CommandLine& line);
void add_join(CommandLine& line);
void add_share(CommandLine& line);
void add_job(CommandLine& line);
void add_dashboard(CommandLine& line);
void add_witness(CommandLine& line);
void add_backup(CommandLine& line);
void add_restore(CommandLine& line);
// Adds `sanoid` and `restic` to the group `hapair job`.
void add_backup_jobs(CommandLine& line, arguments::Command group);
// These add `grow`, and `add` and `remove`, to the group `hapair pool`.
void add_pool_grow(CommandLine& line, arguments::Command group);
void add_pool_edits(CommandLine& line, arguments::Command group);

}  // namespace hapair::cli
