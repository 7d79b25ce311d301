#include "agent/proof/fencing/contract.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <pugixml.hpp>

#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"
#include "ccm/config/document.h"

namespace hapair::agent {
namespace {

constexpr Duration kMsgwaitMargin = std::chrono::seconds(10);

// Fence agents accept both '-' and '_' in option names.
std::string with_underscores(std::string name) {
  std::ranges::replace(name, '-', '_');
  return name;
}

void check_options(const FenceDeviceConfig& device, const pugi::xml_node& agent, FenceContract& contract) {
  std::vector<std::string> known;
  for (const pugi::xml_node& parameter : agent.child("parameters").children("parameter")) {
    const std::string& name = known.emplace_back(with_underscores(parameter.attribute("name").value()));
    if (name != "ipmitool_path" && name != "sbd_path") continue;
    const std::string usual = name == "sbd_path" ? "/usr/sbin/sbd" : "/usr/bin/ipmitool";
    std::string helper =
        fence_option(device, name).value_or(parameter.child("content").attribute("default").as_string(usual.c_str()));
    if (helper.starts_with('/')) contract.helpers.push_back(std::move(helper));
  }
  if (known.empty()) return;
  for (const auto& [name, value] : device.options) {
    if (name == "nodename" || std::ranges::count(known, with_underscores(name)) != 0) continue;
    const std::string nearest = ccm::nearest_word(name, known);
    contract.findings.push_back(
        {.error = !nearest.empty(),
         .key = "options." + name,
         .text = fmt::format("{} has no option \"{}\"; {}", device.program, name,
                             nearest.empty() ? "remove it" : fmt::format("did you mean \"{}\"?", nearest))});
  }
}

void check_actions(const FenceDeviceConfig& device, const pugi::xml_node& actions, FenceContract& contract) {
  if (actions.child("action").empty()) return;
  for (const std::string needed : {"off", "status", "on"}) {
    if (needed == "on" && device.action == FenceAction::off) continue;
    if (!actions.find_child_by_attribute("action", "name", needed.c_str()).empty()) continue;
    if (needed != "on") contract.status = StatusMeaning::unusable;
    contract.findings.push_back(
        {.key = "agent",
         .text = fmt::format("{} has no action \"{}\", so {}", device.program, needed,
                             needed == "on" ? "the partner stays off after fencing"
                                            : "it can never confirm a fence; use another agent")});
  }
}

FenceContract agent_contract(const FenceDeviceConfig& device, std::string_view metadata) {
  pugi::xml_document document;
  if (!document.load_buffer(metadata.data(), metadata.size())) document.reset();
  const pugi::xml_node agent = document.child("resource-agent");
  const pugi::xml_node on = agent.child("actions").find_child_by_attribute("action", "name", "on");
  const auto is = [&](const std::string& name) {
    return device.program.ends_with("/" + name) || name == agent.attribute("name").value();
  };
  // Also use the name in the metadata, because a wrapper script has a different file name.
  const StatusMeaning by_file = proof_of(device);
  FenceContract contract{.status = by_file != StatusMeaning::power ? by_file
                                                                   : proof_of_agent(agent.attribute("name").value())};
  if (on.attribute("on_target").as_bool() || contract.status == StatusMeaning::unusable) {
    contract.status = StatusMeaning::unusable;
    contract.findings.push_back(
        {.key = "agent",
         .text = fmt::format("{} needs unfencing, which hapair does not do, so it proves nothing and is NOT USED; use "
                             "a device of \"type\": \"scsi\"",
                             device.program)});
  } else if (on.attribute("automatic").as_bool() && contract.status == StatusMeaning::power) {
    contract.status = StatusMeaning::access;
  }
  if (is("fence_redfish") && !fence_option(device, "systems_uri") && !fence_option(device, "systems-uri")) {
    contract.findings.push_back({.key = "options",
                                 .text = "without \"systems_uri\", fence_redfish switches the last system that the BMC "
                                         "lists; set it, for example to /redfish/v1/Systems/1"});
  }
  check_actions(device, agent.child("actions"), contract);
  check_options(device, agent, contract);
  return contract;
}

}  // namespace

FenceContract contract_of(const FenceDeviceConfig& device, std::string_view metadata) {
  const FenceTraits traits = type_of(device).traits(device);
  if (traits.has_metadata) return agent_contract(device, metadata);
  FenceContract contract{.status = traits.proves};
  if (needs_trust(traits.proves)) contract.helpers = {device.program};
  return contract;
}

std::optional<Duration> msgwait_in(std::string_view dump) {
  constexpr std::string_view kLabel = "(msgwait)";
  std::optional<Duration> longest;
  for (std::size_t at = dump.find(kLabel); at != std::string_view::npos; at = dump.find(kLabel, at + 1)) {
    const std::string_view rest = dump.substr(std::min(dump.find_first_not_of(" :", at + kLabel.size()), dump.size()));
    std::uint16_t msgwait_s = 0;
    if (std::from_chars(rest.begin(), rest.end(), msgwait_s).ec != std::errc()) continue;
    longest = std::max<Duration>(longest.value_or(Duration{}), std::chrono::seconds(msgwait_s));
  }
  return longest;
}

std::optional<FenceFinding> fit_to_msgwait(FenceDeviceConfig& device, Duration msgwait) {
  const Duration configured = device.timeout;
  device.timeout = std::max(configured, msgwait + kMsgwaitMargin);
  // fence_sbd kills sbd after its own power_timeout, 30 s by default.
  std::erase_if(device.options, [](const auto& option) { return with_underscores(option.first) == "power_timeout"; });
  device.options.emplace_back("power_timeout", std::to_string(device.timeout / std::chrono::seconds(1)));
  if (configured > msgwait) return std::nullopt;
  return FenceFinding{.key = "timeout_ms",
                      .text = fmt::format("timeout_ms ({:.0f}) must exceed the msgwait of the SBD disks ({:.0f} s); "
                                          "hapair uses {:.0f} instead",
                                          ms_of(configured), ms_of(msgwait) / 1000, ms_of(device.timeout))};
}

}  // namespace hapair::agent
