#include "agent/daemon/resources/resource_call.h"

#include <array>
#include <cerrno>
#include <string>
#include <string_view>
#include <vector>

#include "agent/base/os/printable.h"
#include "agent/base/os/secrets.h"
#include "agent/base/os/text.h"
#include "agent/config/reservation_config.h"
#include "agent/daemon/resources/io_check.h"
#include "agent/daemon/resources/systemd_unit.h"
#include "agent/types/resource_type.h"
#include "agent/types/type_name.h"

namespace hapair::agent {
namespace {

struct OcfCode {
  int code;
  std::string_view name;
  std::string_view meaning;
};
// OCF Resource Agent API 1.1, "Exit status codes".
constexpr std::array<OcfCode, 12> kOcfCodes{{
    {0, "OCF_SUCCESS", "the resource is running"},
    {1, "OCF_ERR_GENERIC", ""},
    {2, "OCF_ERR_ARGS", "a parameter is invalid"},
    {3, "OCF_ERR_UNIMPLEMENTED", "the agent does not support this action"},
    {4, "OCF_ERR_PERM", "the agent lacks permission"},
    {5, "OCF_ERR_INSTALLED", "a required program or device is missing on this node"},
    {6, "OCF_ERR_CONFIGURED", "the resource is misconfigured"},
    {7, "OCF_NOT_RUNNING", "the resource is not running"},
    {8, "OCF_RUNNING_PROMOTED", "hapair does not support promoted resources"},
    {9, "OCF_FAILED_PROMOTED", "hapair does not support promoted resources"},
    {190, "OCF_DEGRADED", "running, but the agent expects a failure"},
    {191, "OCF_DEGRADED_PROMOTED", "hapair does not support promoted resources"},
}};
constexpr int kOcfErrArgs = 2;
constexpr int kOcfErrConfigured = 6;
constexpr int kOcfNotRunning = 7;
constexpr int kOcfDegraded = 190;

Duration timeout_of(const ResourceConfig& resource, ResourceAction action) {
  switch (action) {
    case ResourceAction::start:
      return resource.start_timeout;
    case ResourceAction::stop:
      return resource.stop_timeout;
    case ResourceAction::monitor:
      return resource.monitor_timeout;
  }
  return resource.monitor_timeout;
}

ProcessSpec ocf_call(const PoolConfig& pool, const ResourceConfig& resource, ResourceAction action, Duration interval,
                     const ResourcePlaces& places) {
  ProcessSpec spec;
  spec.timeout = timeout_of(resource, action);
  spec.argv = {ocf_program(places.ocf_root, resource), std::string(text_of(action))};
  spec.environment = usual_environment({
      "OCF_ROOT=" + places.ocf_root,
      "OCF_RA_VERSION_MAJOR=1",
      "OCF_RA_VERSION_MINOR=1",
      "OCF_RESOURCE_TYPE=" + resource.agent,
      "OCF_RESOURCE_PROVIDER=" + resource.provider,
      "OCF_RESOURCE_INSTANCE=" + pool.name.text() + "." + resource.name,
      "OCF_RESKEY_CRM_meta_timeout=" + whole_ms(spec.timeout),
      "OCF_RESKEY_CRM_meta_interval=" + whole_ms(interval),
      "HA_RSCTMP=" + places.scratch_dir,
      "HA_LOGFACILITY=none",
      "HA_debug=0",
  });
  for (const auto& [name, value] : resource.parameters)
    spec.environment.push_back(std::string("OCF_RESKEY_").append(name).append("=").append(value));
  return spec;
}

ProcessSpec reserve_call(const PoolConfig& pool, const ResourceConfig& resource, ResourceAction action,
                         const ResourcePlaces& places) {
  ProcessSpec spec{.argv = {places.reserve_program, std::string(text_of(action))},
                   .environment = usual_environment(),
                   .input = "",
                   .timeout = timeout_of(resource, action)};
  spec.argv.insert(spec.argv.end(), places.reserve_identity.begin(), places.reserve_identity.end());
  const std::vector<std::string> followed = follow_arguments(pool, resource);
  spec.argv.insert(spec.argv.end(), followed.begin(), followed.end());
  if (resource.max_missing_disks > 0)
    spec.argv.insert(spec.argv.end(), {"--max-missing", std::to_string(resource.max_missing_disks)});
  spec.argv.insert(spec.argv.end(), {"--title", title_of(pool, resource), "--command-timeout-ms",
                                     whole_ms(resource.command_timeout), "--"});
  spec.argv.insert(spec.argv.end(), resource.devices.begin(), resource.devices.end());
  return spec;
}

ProcessSpec address_call(const ResourceConfig& resource, ResourceAction action, const ResourcePlaces& places) {
  return {.argv = {places.daemon_program, "--address", std::string(text_of(action)), resource.parameter("ip"),
                   resource.parameter("cidr_netmask"), resource.parameter("nic"), resource.parameter("netns"),
                   resource.parameter("gateway"), resource.parameter("create_netns"), places.run_dir},
          .environment = {"LC_ALL=C"},
          .input = action == ResourceAction::start && places.connections_to ? places.connections_to(resource) : "",
          .timeout = timeout_of(resource, action)};
}

// The agent's own message: its last OCF exit reason, or else its last line.
std::string words_of(const ProcessResult& result) {
  constexpr std::string_view kMark = "ocf-exit-reason:";
  const std::size_t at = result.err.rfind(kMark);
  if (at != std::string::npos) {
    const std::string_view rest = std::string_view(result.err).substr(at + kMark.size());
    return printable_line(rest.substr(0, rest.find('\n')));
  }
  const std::string line = printable_line(last_line(result.err));
  return line.empty() ? printable_line(last_line(result.out)) : line;
}

std::string with_output(const std::string& sentence, const ProcessResult& result) {
  const std::string words = words_of(result);
  return words.empty() ? sentence : sentence + ": " + words;
}

std::string ocf_sentence(const ResourceConfig& resource, ResourceAction action, const ProcessResult& result) {
  std::string sentence = resource.type + " " + std::string(text_of(action)) + " returned ";
  for (const OcfCode& known : kOcfCodes) {
    if (known.code != result.code) continue;
    sentence += std::string(known.name) + " (" + std::to_string(known.code);
    if (!known.meaning.empty()) sentence += ", " + std::string(known.meaning);
    return with_output(sentence + ")", result);
  }
  return with_output(sentence + "exit code " + std::to_string(result.code) + ", which is not an OCF exit code", result);
}

ActionResult ocf_meaning(const ResourceConfig& resource, ResourceAction action, const ProcessResult& result) {
  ActionResult out{.outcome = ActionOutcome::succeeded, .code = result.code, .reason = "", .took = result.took};
  if (result.code == 0) return out;
  out.reason = ocf_sentence(resource, action, result);
  if (action == ResourceAction::monitor && result.code == kOcfNotRunning) {
    out.outcome = ActionOutcome::not_running;
    out.reason.clear();
  } else if (action == ResourceAction::monitor && result.code == kOcfDegraded) {
    out.output = words_of(result).empty() ? out.reason : words_of(result);
  } else {
    out.outcome = ActionOutcome::failed;
    out.unusable = result.code >= kOcfErrArgs && result.code <= kOcfErrConfigured;
  }
  return out;
}

// For hapair-reserve (agent/types/reservation/orders.h), which uses OCF exit codes.
ActionResult reserve_meaning(ResourceAction action, const ProcessResult& result) {
  ActionResult out{
      .outcome = ActionOutcome::failed, .code = result.code, .reason = words_of(result), .took = result.took};
  const bool monitor = action == ResourceAction::monitor;
  if (result.code == 0 || (monitor && result.code == kOcfDegraded)) {
    out.outcome = ActionOutcome::succeeded;
  } else if (monitor && result.code == kOcfNotRunning) {
    out.outcome = ActionOutcome::not_running;
  } else if (out.reason.empty()) {
    out.reason = "hapair-reserve exited with code " + std::to_string(result.code);
  }
  return out;
}

ActionResult meaning_without_output(const ResourceConfig& resource, ResourceAction action,
                                    const ProcessResult& result) {
  ActionResult out{.outcome = ActionOutcome::failed, .code = result.code, .reason = "", .took = result.took};
  switch (result.end) {
    case ProcessResult::End::could_not_start:
      out.reason = result.reason;
      out.unusable = result.code == ENOENT || result.code == EACCES || result.code == ENOEXEC;
      return out;
    case ProcessResult::End::timed_out:
      out.outcome = ActionOutcome::timed_out;
      out.reason = with_output(resource.type + " " + std::string(text_of(action)) + ": " + result.reason, result);
      return out;
    case ProcessResult::End::signalled:
      out.reason = with_output(
          resource.type + " " + std::string(text_of(action)) + " was killed by " + signal_name(result.code), result);
      return out;
    case ProcessResult::End::exited:
      break;
  }
  switch (resource.kind) {
    case ResourceKind::ocf:
    case ResourceKind::address:
      return ocf_meaning(resource, action, result);
    case ResourceKind::systemd:
      return unit_meaning(resource, action, result);
    case ResourceKind::reservation:
      return reserve_meaning(action, result);
  }
  return out;
}

}  // namespace

std::string title_of(const PoolConfig& pool, const ResourceConfig& resource) {
  return pool.name.text() + "/" + resource.name;
}

ProcessSpec call_of(const PoolConfig& pool, const ResourceConfig& resource, ResourceAction action, Duration interval,
                    const ResourcePlaces& places, DiskCare care) {
  ProcessSpec spec;
  switch (resource.kind) {
    case ResourceKind::ocf:
      spec = ocf_call(pool, resource, action, interval, places);
      break;
    case ResourceKind::systemd:
      spec = unit_call(resource, action, timeout_of(resource, action), places);
      break;
    case ResourceKind::address:
      spec = address_call(resource, action, places);
      break;
    case ResourceKind::reservation:
      spec = reserve_call(pool, resource, action, places);
      if (care != DiskCare::none)
        spec.argv.insert(spec.argv.begin() + 2, care == DiskCare::keep_fence ? "--keep" : "--no-preempt");
      if (interval > Duration::zero()) spec.argv.insert(spec.argv.begin() + 2, "--register-paths");
      if (action == ResourceAction::monitor) spec.argv.insert(spec.argv.begin() + 2, "--wait");
      break;
  }
  spec.what = title_of(pool, resource) + " " + std::string(text_of(action));
  return spec;
}

ProcessSpec metadata_call(const ResourceConfig& resource, const ResourcePlaces& places) {
  return {.argv = {ocf_program(places.ocf_root, resource), "meta-data"},
          .environment = usual_environment({"OCF_ROOT=" + places.ocf_root, "OCF_RA_VERSION_MAJOR=1",
                                            "OCF_RA_VERSION_MINOR=1", "OCF_RESOURCE_TYPE=" + resource.agent}),
          .input = "",
          .timeout = std::chrono::seconds(20),
          .what = resource.type + " meta-data"};
}

ProcessSpec io_check_call(const std::string& directory, Duration timeout, const ResourcePlaces& places) {
  return {.argv = {places.daemon_program, "--check-io=" + directory},
          .environment = {"LC_ALL=C"},
          .input = "",
          .timeout = timeout};
}

std::optional<ProcessSpec> thaw_call(const PoolConfig& pool, const ResourcePlaces& places) {
  ProcessSpec call{.argv = {places.daemon_program, "--thaw"},
                   .environment = {"LC_ALL=C"},
                   .input = "",
                   .timeout = std::chrono::seconds(1)};
  const std::size_t without_folders = call.argv.size();
  for (const ResourceConfig& resource : pool.resources) {
    const std::string folder = resource.parameter(type_of(resource).traits.mount_parameter);
    if (folder.starts_with('/') && resource.parameter("device").starts_with('/')) call.argv.push_back(folder);
  }
  if (places.daemon_program.empty() || call.argv.size() == without_folders) return std::nullopt;
  return call;
}

ActionResult meaning_of(const ResourceConfig& resource, ResourceAction action, const ProcessResult& result) {
  // Redact OCF agents' output, because they print failed commands with passwords. Other output is parsed, so leave it.
  const ProcessResult safe =
      resource.kind == ResourceKind::ocf ? without_secrets(result, secrets_among(resource.parameters)) : result;
  ActionResult out = meaning_without_output(resource, action, safe);
  if (out.outcome != ActionOutcome::failed && out.outcome != ActionOutcome::timed_out) return out;
  out.output = last_lines(safe.err);
  // Omit output of a single line, which the reason already contains.
  if (out.output == printable_line(last_line(safe.err))) out.output.clear();
  return out;
}

ActionResult after_io_check(ActionResult monitored, const ProcessResult& check) {
  monitored.took += check.took;
  if (check.end == ProcessResult::End::timed_out) {
    monitored.outcome = ActionOutcome::timed_out;
    monitored.reason = "the file system did not answer a read in time";
  } else if (check.end == ProcessResult::End::exited && check.code == kIoCheckFailed) {
    monitored.outcome = ActionOutcome::failed;
    monitored.reason = words_of(check);
  }
  return monitored;
}

}  // namespace hapair::agent
