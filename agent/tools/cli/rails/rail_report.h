// Builds the result of `hapair rails test` from a rail's measurements. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/health/reachability/frame_probe.h"
#include "agent/tools/render/json.h"
#include "ccm/wire/names.h"

namespace hapair::cli {

// What the running ccmd saw on the rail during the test.
struct RailTraffic {
  ccm::HandshakeState furthest = ccm::HandshakeState::searching;
  ccm::HandshakeState last = ccm::HandshakeState::searching;
  ccm::FabricError last_error = ccm::FabricError::none;
  std::uint64_t errors = 0;
  std::vector<std::uint64_t> round_trips_ns{};
};

struct RailFindings {
  std::string name;
  std::string fabric;
  std::map<std::string, std::string> device{};  // from ccmd --probe-rails; empty for other fabrics
  bool port_mapper_runs = false;
  std::optional<RailTraffic> traffic{};  // empty: ccmd does not run this rail
  std::string early_boot{};
  std::optional<agent::FrameLoss> frame_loss{};
};

// See deploy/schema/rails-test.schema.json.
Json rail_report(RailFindings findings);
std::string rail_report_text(const Json& report, std::size_t width);

}  // namespace hapair::cli
