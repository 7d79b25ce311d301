#include "agent/cli/fence_look.h"

#include <fmt/core.h>

#include <chrono>

#include "agent/cli/program_run.h"

namespace hapair::cli {
namespace {

constexpr Duration kMetadataTimeout = std::chrono::seconds(5);

// <action name="status"/>, in either kind of quotes.
bool names_action(std::string_view metadata, std::string_view action) {
  for (const char quote : {'"', '\''}) {
    if (metadata.contains(fmt::format("<action name={}{}{}", quote, action, quote))) return true;
  }
  return false;
}

}  // namespace

std::string actions_missing(std::string_view metadata, agent::FenceAction action) {
  std::string missing;
  if (!metadata.contains("<action name=")) return missing;
  for (const std::string_view needed : {"off", "status", "on"}) {
    if (needed == "on" && action != agent::FenceAction::reboot) continue;
    if (names_action(metadata, needed)) continue;
    missing += missing.empty() ? "" : ", ";
    missing += needed;
  }
  return missing;
}

std::vector<std::string> look_at_fence_agents(const agent::AgentConfig& config) {
  std::vector<std::string> sentences;
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    if (device.kind != agent::FenceKind::agent) continue;
    const auto ran = run_program({device.program, "-o", "metadata"}, Output::words, kMetadataTimeout);
    if (!ran) continue;  // that it can be run was looked at with the configuration
    const std::string missing = actions_missing(ran->said, device.action);
    if (missing.empty()) continue;
    const bool proves = missing != "on";
    sentences.push_back(fmt::format(
        "the agent of fence device {} ({}) does not name the action {} in its metadata: {}", device.name,
        device.program, missing,
        proves ? "a fence is confirmed by \"off\" and a \"status\" that says off, so none by this device ever would "
                 "be; use an agent that has them"
               : "after a reboot by this device the partner would stay off, until somebody switches it on"));
  }
  return sentences;
}

}  // namespace hapair::cli
