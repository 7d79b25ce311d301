// A systemd unit as a resource: the calls of systemctl, and what their answers mean.
//
// systemctl's exit status is not enough. A start succeeds if a condition skipped the unit. A stop succeeds if ExecStop
// failed, if processes survived, or if something started the unit again. So the unit's state is checked after each.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/core/model/model.h"
#include "agent/daemon/resources/resource_call.h"
#include "ccm/base/time.h"

namespace hapair::agent {

ProcessSpec systemctl_call(const std::vector<std::string>& words, Duration timeout, const ResourcePlaces& places);
ProcessSpec unit_call(const ResourceConfig& unit, ResourceAction action, Duration timeout,
                      const ResourcePlaces& places);
// Call only if systemctl has exited normally.
ActionResult unit_meaning(const ResourceConfig& unit, ResourceAction action, const ProcessResult& result);

// The value of `name` in the output of systemctl show.
std::string property_in(const std::string& output, std::string_view name);

// These verify a start or stop that systemctl reported as successful, using the `monitor` that followed it.
ActionResult after_start(const ResourceConfig& unit, ActionResult started, const ProcessResult& monitor);
ActionResult after_stop(const ResourceConfig& unit, ActionResult stopped, const ProcessResult& monitor);

// Corrects a monitor's `result` if the unit is failed because a stop command failed. systemd forgets which command
// failed at each daemon-reload, so a file remembers it until the unit leaves that state.
void check_stop_commands(const ResourceConfig& unit, const ProcessResult& monitor, const ResourcePlaces& places,
                         ActionResult& result);

}  // namespace hapair::agent
