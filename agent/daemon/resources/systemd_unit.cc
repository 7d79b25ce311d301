#include "agent/daemon/resources/systemd_unit.h"

#include <fcntl.h>
#include <unistd.h>

#include <sstream>

#include "agent/base/os/printable.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr int kUnitNotLoaded = 5;  // the exit status of `systemctl stop`; see systemctl(1)

std::string with_error(const std::string& sentence, const ProcessResult& result) {
  const std::string error = printable_line(last_line(result.err));
  return error.empty() ? sentence : sentence + ": " + error;
}

// The control group of a stopped unit, which systemd keeps while it has processes that could not be killed. Empty if
// there are none, or the unit leaves them running on purpose.
std::string lasting_group(const std::string& output) {
  const std::string mode = property_in(output, "KillMode");
  return mode == "process" || mode == "none" ? "" : property_in(output, "ControlGroup");
}

// systemctl show prints a line for each command: "ExecStop={ ... ; ignore_errors=no ; ... ; code=exited ; status=1 }".
bool stop_command_failed(const std::string& output) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("ExecStop=") && !line.starts_with("ExecStopPost=")) continue;
    const std::size_t at = line.rfind("; ignore_errors=");
    if (at == std::string::npos) continue;
    const std::string_view outcome = std::string_view(line).substr(at);
    const bool fine = outcome.contains("; code=(null) ;") || outcome.contains("; code=exited ; status=0");
    if (outcome.starts_with("; ignore_errors=no") && !fine) return true;
  }
  return false;
}

}  // namespace

ProcessSpec systemctl_call(const std::vector<std::string>& words, Duration timeout, const ResourcePlaces& places) {
  ProcessSpec spec{.argv = {places.systemctl, "--no-ask-password", "--no-pager"},
                   .environment = usual_environment({"SYSTEMD_COLORS=0"}),
                   .input = "",
                   .timeout = timeout};
  spec.argv.insert(spec.argv.end(), words.begin(), words.end());
  return spec;
}

ProcessSpec unit_call(const ResourceConfig& unit, ResourceAction action, Duration timeout,
                      const ResourcePlaces& places) {
  if (action != ResourceAction::monitor)
    return systemctl_call({std::string(text_of(action)), "--", unit.unit}, timeout, places);
  // Do not use is-active, because it answers "inactive" for a unit that does not exist.
  return systemctl_call({"show",
                         "--property=LoadState,ActiveState,ControlGroup,KillMode,Type,RemainAfterExit,Result,Where,"
                         "ConditionResult,ConditionTimestampMonotonic,ExecStop,ExecStopPost",
                         "--", unit.unit},
                        timeout, places);
}

std::string property_in(const std::string& output, std::string_view name) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    if (line.size() > name.size() && line.starts_with(name) && line[name.size()] == '=') {
      return printable_line(line.substr(name.size() + 1));
    }
  }
  return "";
}

ActionResult unit_meaning(const ResourceConfig& unit, ResourceAction action, const ProcessResult& result) {
  ActionResult out{.outcome = ActionOutcome::failed, .code = result.code, .reason = "", .took = result.took};
  if (action != ResourceAction::monitor) {
    // A unit that is not loaded does not run, so there is nothing to stop.
    const bool nothing_to_stop = action == ResourceAction::stop && result.code == kUnitNotLoaded;
    if (result.code == 0 || nothing_to_stop) {
      out.outcome = ActionOutcome::succeeded;
    } else {
      out.reason = with_error("systemctl " + std::string(text_of(action)) + " " + unit.unit + " exited with code " +
                                  std::to_string(result.code) + " (see: journalctl -u " + unit.unit + ")",
                              result);
    }
    return out;
  }
  const std::string state = property_in(result.out, "ActiveState");
  if (state == "active" || state == "reloading") {
    out.outcome = ActionOutcome::succeeded;
  } else if (state == "inactive" && property_in(result.out, "LoadState") == "not-found") {
    out.outcome = ActionOutcome::not_running;
    out.reason = "systemd has no unit " + unit.unit + " on this node; install it or correct the type";
  } else if (state == "inactive") {
    out.outcome = ActionOutcome::not_running;
  } else if (const std::string group = lasting_group(result.out); state == "failed" && !group.empty()) {
    out.reason = "systemd could not kill all processes of " + unit.unit + " (control group " + group +
                 "); they are usually blocked on an unresponsive disk. Repair it or reset this node";
  } else if (state == "failed") {
    out.outcome = ActionOutcome::not_running;
    out.reason = "systemd reports " + unit.unit + " as failed (see: journalctl -u " + unit.unit + ")";
  } else if (state == "activating" || state == "deactivating") {
    out.reason = "systemd is still " + state + " " + unit.unit + ": it is neither running nor stopped";
  } else {
    out.reason = with_error("systemctl show " + unit.unit + " exited with code " + std::to_string(result.code) +
                                " and reported no known state",
                            result);
  }
  return out;
}

ActionResult after_start(const ResourceConfig& unit, ActionResult started, const ProcessResult& monitor) {
  const ActionResult observed = meaning_of(unit, ResourceAction::monitor, monitor);
  started.took += observed.took;
  if (observed.outcome == ActionOutcome::succeeded) return started;
  const auto is = [&monitor](std::string_view name, std::string_view value) {
    return property_in(monitor.out, name) == value;
  };
  const bool skipped =
      is("Result", "exec-condition") || (is("ConditionResult", "no") && !is("ConditionTimestampMonotonic", "0"));
  // An unmonitored one-shot unit may do its work and end.
  const bool ran_once = is("ActiveState", "inactive") && is("Type", "oneshot") && is("RemainAfterExit", "no") &&
                        unit.monitor_interval == Duration::zero();
  if (ran_once && !skipped) return started;
  started.outcome = ActionOutcome::failed;
  started.reason = !observed.reason.empty() ? observed.reason
                                            : "systemctl start " + unit.unit +
                                                  " succeeded, but the unit is not active: a condition skipped it, "
                                                  "or it ended at once (see: journalctl -u " +
                                                  unit.unit + ")";
  return started;
}

ActionResult after_stop(const ResourceConfig& unit, ActionResult stopped, const ProcessResult& monitor) {
  const ActionResult observed = meaning_of(unit, ResourceAction::monitor, monitor);
  stopped.took += observed.took;
  if (observed.outcome == ActionOutcome::not_running) return stopped;
  stopped.outcome = ActionOutcome::failed;
  stopped.reason = observed.outcome == ActionOutcome::succeeded
                       ? "systemctl stop " + unit.unit +
                             " succeeded, but the unit is active again; disable the timer, socket or unit that starts "
                             "it, because only hapair may do so"
                       : observed.reason;
  return stopped;
}

void check_stop_commands(const ResourceConfig& unit, const ProcessResult& monitor, const ResourcePlaces& places,
                         ActionResult& result) {
  const std::string state = property_in(monitor.out, "ActiveState");
  const std::string marker = places.scratch_dir + "/hapair-stop-failed." + unit.unit;
  if (state != "failed") {
    if (!state.empty()) ::unlink(marker.c_str());
    return;
  }
  if (stop_command_failed(monitor.out)) {
    const Fd created(::open(marker.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  } else if (::access(marker.c_str(), F_OK) != 0) {
    return;
  }
  result.outcome = ActionOutcome::failed;
  result.reason = "a stop command of " + unit.unit + " failed, so what it started may still run (see: journalctl -u " +
                  unit.unit + "); once that is stopped, run: systemctl reset-failed " + unit.unit;
}

}  // namespace hapair::agent
