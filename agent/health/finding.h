// Builds the findings of `hapair health` from their table, and reads them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/health/finding_table.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// A next step that depends on the case.
struct Advice {
  std::string text{};
  bool passes = false;  // it is to wait
};

// What a check knows beside the code. The table's texts name these.
struct Particulars {
  std::string pool{};
  std::string subject{};  // a link, resource, device or address
  std::string detail{};
  Advice advice{};
};

// `node` is the one with the problem, or the one that has found a problem of the pair.
control::v1::HealthFinding make_finding(const FindingKind& kind, const std::string& node, const std::string& other,
                                        const Particulars& about);

class Findings {
 public:
  explicit Findings(const control::v1::StatusReply& status) : self_(status.node()), partner_(status.partner()) {}

  void add(const FindingCode& code, const std::string& node, const Particulars& about = {}) {
    add(make_finding(code.kind(), node, node == self_ ? partner_ : self_, about));
  }
  // A finding with the same text as an earlier one is dropped. If its node differs, the effect applies to both.
  void add(const control::v1::HealthFinding& finding);
  [[nodiscard]] const std::vector<control::v1::HealthFinding>& all() const { return all_; }

 private:
  std::string self_;
  std::string partner_;
  std::vector<control::v1::HealthFinding> all_;
};

inline bool has_code(const control::v1::HealthFinding& finding, const FindingCode& code) {
  return finding.code() == code.kind().code;
}
// It ends with `hapair drill run acceptance`, so it prevents neither a drill nor the change that brings a new device.
inline bool awaits_acceptance(const control::v1::HealthFinding& finding) {
  return has_code(finding, "watchdog-untested") || has_code(finding, "fence-unconfirmed") ||
         has_code(finding, "no-confirmed-fence");
}
// Nothing for a code that this release does not know.
inline Prevents prevented_by(const control::v1::HealthFinding& finding) {
  const FindingKind* kind = find_kind(finding.code());
  return kind == nullptr ? finding_table::kNothing : kind->prevents;
}

// A next step: "run on beta: hapair prepare". `before` is what to do first; it may be empty.
std::string run_on(std::string_view node, std::string_view command, std::string_view before = {});
// The next step if a fence device of `node` fails. A BMC loses power with its server.
std::string repair_fence_device(const control::v1::StatusReply& status, const std::string& node);
// "TEXT: DETAIL", or only the text if there is no detail.
std::string with_detail(const std::string& text, const std::string& detail);
// The first resource of the pool on this node that has an error. Null if there is none.
const control::v1::ResourceStatus* failed_resource(const control::v1::PoolStatus& pool);
// That resource with its error. Empty if there is no failure.
std::string failure_cause(const control::v1::PoolStatus& pool);

}  // namespace hapair::agent
