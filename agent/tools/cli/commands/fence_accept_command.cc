// `hapair fence accept` and `forget`: record the result of a test of a power device.
#include <systemd/sd-event.h>

#include <memory>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/proof/fencing/device_tests.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/outcome.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

using Recorded = std::expected<std::string, std::string>;

Recorded record_without_daemon(const Common& common, const std::string& name, bool passed) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return std::unexpected(config.error().lines().front());
  const auto lock = agent::lock_state_dir(config->state_dir, config->pair.node);
  if (!lock) return std::unexpected(lock.error());
  sd_event* created = nullptr;
  if (::sd_event_new(&created) < 0) return std::unexpected("cannot create an event loop");
  const std::unique_ptr<sd_event, decltype(&::sd_event_unref)> loop(created, ::sd_event_unref);
  // A store writes its file before it ends, and the next one reads that back.
  const auto open = [&] {
    return std::make_unique<agent::TrustStore>(loop.get(), config->state_dir, config->pair.partner, print_error);
  };
  Recorded recorded = agent::record_device_test(*open(), config->fencing.devices, {name, passed});
  const auto stored = open();
  for (const agent::FenceDeviceConfig& device : config->fencing.devices) {
    if (agent::switches_power(device) && (name.empty() || device.name == name) && stored->tested(device) != passed)
      return std::unexpected("cannot write to " + config->state_dir);
  }
  return recorded;
}

Exit record_test(const Common& common, const std::string& name, bool passed) {
  control::v1::Request request;
  request.mutable_fence_test()->set_device(name);
  request.mutable_fence_test()->set_passed(passed);
  const auto reply = ask(common, request);
  if (reply) return report_command(common, reply->command(), {});
  if (reply.error().exit != Exit::not_running || !common.socket.empty()) return complain(common, reply.error());
  const Recorded recorded = record_without_daemon(common, name, passed);
  control::v1::CommandReply answer;
  answer.set_accepted(recorded.has_value());
  answer.set_reason(recorded ? *recorded : recorded.error());
  return report_command(common, answer, {});
}

}  // namespace

void add_fence_results(CommandLine& line, arguments::Command fence) {
  const auto name = std::make_shared<std::string>();
  line.add(
          "accept",
          {.what = "record that you have seen a device power the partner off, so that it is used",
           .example = "hapair fence accept",
           .notes = "hapair drill run acceptance tests the devices and records that for you.\n"
                    "If the device controls another machine, hapair switches that off, and both nodes write to one "
                    "disk."},
          [&line, name] { return record_test(line.common(), *name, true); }, fence)
      .add_option("device", *name, "the power device (default: all)")
      .type_name("NAME");
  line.add(
          "forget", {.what = "treat a power device as untested again", .example = "hapair fence forget"},
          [&line, name] { return record_test(line.common(), *name, false); }, fence)
      .add_option("device", *name, "the power device (default: all)")
      .type_name("NAME");
}

}  // namespace hapair::cli
