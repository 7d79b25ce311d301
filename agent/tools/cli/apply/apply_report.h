// The output of `hapair apply`, as text and as JSON.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/apply_order.h"
#include "agent/tools/cli/apply/pair_apply.h"

namespace hapair::cli {

class ApplyReport {
 public:
  // `nodes` are indexed by kOwnNode and kPartnerNode.
  ApplyReport(const Common& common, std::array<std::string, 2> nodes, bool dry_run, std::string repeat_with);

  void show_plan(const std::vector<std::string>& notes, const std::array<NodePlan, 2>& plans,
                 const std::vector<OrderedStep>& steps);
  // Steps begin and end in the order of the plan.
  void step_begins(const OrderedStep& step) const;
  void step_done(const OrderedStep& step);
  void waiting_for(const std::string& what) const { say("Waiting for " + what); }
  void add_note(const std::string& note);

  ApplyOutcome refuse(Exit exit, const std::vector<std::string>& problems);
  ApplyOutcome fail(const OrderedStep& step, const std::string& why, const std::array<std::string, 2>& states);
  ApplyOutcome fail(const OrderedStep& step, const std::string& why);
  ApplyOutcome finish(const std::optional<control::v1::Health>& health, const std::string& trouble);

 private:
  void say(const std::string& line, const std::string& indent = "") const;
  ApplyOutcome end_with_error(Exit exit, const std::string& error);

  bool as_json_;
  bool dry_run_;
  std::array<std::string, 2> nodes_;
  std::string repeat_with_;
  std::size_t done_ = 0;
  Json json_;
};

}  // namespace hapair::cli
