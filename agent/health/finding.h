// Builds the findings of `hapair health`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "agent/core/model/health_level.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// What a finding means for a takeover by its node. Health's first line follows from these alone, so use `none` only if
// the takeover works in spite of the finding, or if another check judges the same cause.
enum class Effect : std::uint8_t { none, blocks, endangers };
std::string_view text_of(Effect effect);

struct Finding {
  const char* check;
  std::string node;  // empty: both
  std::string text;
  std::string next_step;
  std::string pool{};
  bool planned = false;
};

class Findings {
 public:
  void warn(Effect effect, Finding finding) { add(HealthLevel::warning, effect, std::move(finding)); }
  void alarm(Effect effect, Finding finding) { add(HealthLevel::critical, effect, std::move(finding)); }
  // A finding with the same text as an earlier one is dropped. If its node differs, the effect applies to both.
  void add(const control::v1::HealthFinding& finding);

  [[nodiscard]] const std::vector<control::v1::HealthFinding>& all() const { return all_; }

 private:
  void add(HealthLevel level, Effect effect, Finding finding);

  std::vector<control::v1::HealthFinding> all_;
};

// A next step: "run on beta: hapair prepare". `before` is what to do first; it may be empty.
std::string run_on(std::string_view node, std::string_view command, std::string_view before = {});

// The next step if the nodes' files differ. Neither node can tell which one is outdated.
inline std::string apply_right_file() { return run_on("", "hapair apply", "go to the node that has the right file"); }

// The next step if a fence device of `node` fails. A BMC loses power with its server.
std::string repair_fence_device(const control::v1::StatusReply& status, const std::string& node);

// "TEXT: DETAIL", or only the text if there is no detail.
std::string with_detail(const std::string& text, const std::string& detail);

// The first failed resource of the pool on this node, with its error. Empty if there is none.
std::string failure_cause(const control::v1::PoolStatus& pool);

}  // namespace hapair::agent
