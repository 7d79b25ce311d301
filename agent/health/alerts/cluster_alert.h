// An alert as Pacemaker passes it to an alert agent in CRM_alert_* (Pacemaker Administration, "Alert Agents"). It is
// only information, never proof.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "proto/control.pb.h"

namespace hapair::agent {

inline constexpr std::size_t kMaxAlertNameBytes = 255;  // the limit for a node, resource or task
inline constexpr std::size_t kMaxAlertDescBytes = 1000;

struct ClusterAlert {
  enum class Kind : std::uint8_t { node, fencing, resource, attribute };
  Kind kind = Kind::node;
  std::string node{};      // the node that it concerns
  std::string task{};      // fencing and resource alerts: "reboot", "promote"
  std::string desc{};      // node alerts: "member" or "lost"; otherwise a summary
  std::string resource{};  // resource alerts: the ID, with ":N" for a clone instance
  // For fencing, 0 or a Pacemaker error code. For a resource, the OCF exit code.
  std::optional<std::int64_t> rc{};
  // The expected exit code; this field and the next three are for resource alerts only.
  std::optional<std::int64_t> target_rc{};
  std::optional<std::int64_t> status{};       // 0 completed, 1 cancelled, 2 timed out, ...
  std::optional<std::int64_t> interval_ms{};  // 0 unless the action recurs
  std::optional<std::int64_t> exec_time_ms{};
  std::int64_t wall_us = 0;  // when Pacemaker created it, in microseconds since 1970; 0: unknown

  bool operator==(const ClusterAlert&) const = default;
};
std::string_view text_of(ClusterAlert::Kind kind);

// Returns a variable's value, or empty if it is unset.
using AlertVariables = std::function<std::optional<std::string>(const std::string& name)>;

// An error names the variable, what was found and what is allowed.
std::expected<ClusterAlert, std::string> read_alert(const AlertVariables& variables);

// Conversions for the control socket. A received request is untrusted, so it is validated again.
control::v1::ClusterAlertRequest request_of(const ClusterAlert& alert);
std::expected<ClusterAlert, std::string> alert_of(const control::v1::ClusterAlertRequest& request);

// The name of an OCF exit code (OCF Resource Agent API 1.1, "Exit status codes"); empty if it has none.
std::string_view ocf_meaning(std::int64_t code);

}  // namespace hapair::agent
