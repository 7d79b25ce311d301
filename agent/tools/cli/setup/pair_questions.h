// Builds the plan of `hapair init` from its flags, the surveys and the operator's answers.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>
#include "agent/tools/cli/setup/dialog.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

struct InitOptions {
  std::string pair;
  std::string node;
  std::string partner;
  std::vector<std::string> links;  // "10.11.0.1=10.11.0.2"
  std::vector<std::string> mailboxes;
  std::string witness;  // its host
  std::string witness_via;
  std::string fence;
  std::string partner_fence;
  std::vector<std::string> pools;
  std::vector<std::string> without;
  std::string folder = "/etc/hapair";
  bool force = false;
  bool apply = false;
  std::string via;
  std::string fabric = "iwarp";
};

struct PairSurvey {
  NodeSurvey own;
  std::optional<NodeSurvey> partner{};
};
// Keeps only the disks, fence agents and watchdog of `survey.own` that the partner has too.
void keep_common_hardware(PairSurvey& survey);

// Only the names, which are needed to reach the partner.
std::expected<PairPlan, std::string> plan_names(const InitOptions& options, const std::string& host, Dialog& dialog);
std::expected<void, std::string> plan_pair(const InitOptions& options, const PairSurvey& survey, Dialog& dialog,
                                           PairPlan& plan);

}  // namespace hapair::cli
