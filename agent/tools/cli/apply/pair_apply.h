// Takes one configuration to both nodes.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/pair_lock.h"
#include "agent/tools/cli/apply/pair_node.h"
#include "agent/tools/render/json.h"

namespace hapair::cli {

struct ApplyOptions {
  std::string via;
  bool dry_run = false;
  bool force = false;
  bool partner_down = false;
  bool repair = false;  // whatever else starts or serves the pools' storage is removed, instead of being refused
};

// This node's configuration, and a partner that has answered. Both were read under the locks, unless it is a dry run.
struct PairContact {
  agent::AgentConfig config;
  std::string text;
  NodeIdentity own;
  PairNode partner;
  NodeIdentity theirs;
  std::optional<PairLock> pair_lock{};
  Fd node_lock{};  // see lock_configuration()
};
// With `partner_down`, this demands proof of that instead, and `theirs` is empty.
std::expected<PairContact, Failure> contact_pair(const Common& common, const ApplyOptions& options);

struct ApplyRequest {
  std::string text;                  // a file that describes both nodes
  std::vector<std::string> notes{};  // shown with the plan
  std::string removed_pool{};        // named by the operator
  bool replaces_server = false;
  bool restores = false;
  std::string repeat_with = "repeat the command";
  std::string error_if_unchanged{};  // set if it is a mistake that both nodes have this file already
  bool only_removes = false;
  bool needs_witness = false;                                      // see Delivery
  std::function<std::expected<void, std::string>()> first_step{};  // on another machine, once the plan is accepted
  std::optional<FileAttributes> partner_file{};  // for a partner that has no configuration; empty: as on this node
};
// The file that hapair init wrote for the partner.
std::string partner_file_of(const Common& common, const agent::AgentConfig& config);
// Returns `text` if it describes both nodes. Otherwise merges it with the partner's own file.
std::expected<ApplyRequest, Failure> request_for(const Common& common, const PairContact& pair,
                                                 const std::string& text);
// Merges this node's file with `partner_text`.
ApplyRequest merged_request(const Common& common, const PairContact& pair, const std::string& text,
                            const std::string& partner_text);

struct ApplyOutcome {
  Exit exit = Exit::ok;
  Json json;
};
// Prints the plan, the progress and any error. With --json, the caller prints the outcome's JSON.
ApplyOutcome apply_to_pair(const Common& common, const PairContact& pair, const ApplyRequest& request,
                           const ApplyOptions& options);

}  // namespace hapair::cli
