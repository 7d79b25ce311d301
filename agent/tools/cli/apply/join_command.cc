// `hapair join`: replaces the partner by a freshly installed server.
#include <fmt/core.h>
#include <memory>
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/render/answer.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

struct JoinOptions {
  ApplyOptions apply;
  std::string bmc;
  std::string fence;
  std::string partner_fence;
};

using JoinCheck = std::expected<void, std::string>;

// The pair takes the new server's first boot as proof that the partner has stopped. So the old one must be down.
JoinCheck check_partner_is_gone(const Common& common, const PairContact& pair) {
  const std::string& name = pair.partner.name();
  const OptionalStatus status = optional_status(common);
  if (!status) return std::unexpected("hapaird must run on this node; run: systemctl start ccmd hapaird");
  if (pair.theirs.running) {
    if (pair.theirs.pair == pair.own.pair && pair.theirs.node == name) return {};
    return std::unexpected(
        fmt::format("the machine that answers for {} runs as node {} of pair {}; if that is a mistake, "
                    "run there: systemctl stop hapaird ccmd",
                    name, pair.theirs.node, pair.theirs.pair));
  }
  if (const std::string& verdict = status->partner_status().verdict();
      verdict == heartbeat::Verdict::alive || verdict == heartbeat::Verdict::interconnect_lost)
    return std::unexpected(name + " is still running, but another machine answers for it; switch the old server off");
  for (const auto& pool : status->pools()) {
    if (pool.may_run_on_partner())
      return std::unexpected(
          fmt::format("{} may still run on the old {}. Make sure that it has no power, then run: "
                      "hapair confirm-down {}",
                      pool.name(), name, name));
  }
  return {};
}

JoinCheck set_power_device(ConfigText& file, const std::string& node, const char* flag, const std::string& given) {
  const auto fence = take_fence(given);
  const JoinCheck done = fence ? replace_power_device(file, node, *fence) : std::unexpected(fence.error());
  return done ? done : std::unexpected(fmt::format("{}: {}", flag, done.error()));
}

// Uses the address that the new server reports, unless the file has a host name.
JoinCheck update_own_fence(const JoinOptions& options, const std::string& node, const NodeSurvey& theirs,
                           ConfigText& file, ApplyRequest& request) {
  if (!options.fence.empty()) return set_power_device(file, node, "--fence", options.fence);
  const auto path = bmc_address_path(file, node);
  if (!path) return options.bmc.empty() ? JoinCheck() : std::unexpected("--bmc: " + path.error());
  const std::string old = file.value(*path);
  const bool numeric = old.size() > 2 && take_address(old.substr(1, old.size() - 2)).has_value();
  const std::string address = !options.bmc.empty() ? options.bmc : numeric ? theirs.bmc : "";
  if (address.empty() || in_json(address) == old) return {};
  file.set(*path, in_json(address));
  request.notes.push_back(fmt::format("The new server's BMC is {}, in place of {}.", address, old));
  return {};
}

// This node's file does not say how the partner fences this node. The file that init wrote for the partner does.
std::expected<ApplyRequest, std::string> request_from_own_file(const Common& common, const PairContact& pair,
                                                               const JoinOptions& options) {
  ConfigText partner(mirrored_file(pair.text));
  const std::string saved = pair.theirs.running
                                ? pair.theirs.own_text
                                : read_file(partner_file_of(common, pair.config), ccm::kMaxConfigBytes).value_or("");
  if (parse_config_text(saved).contains("fencing") && options.partner_fence.empty()) {
    partner.set({"fencing"}, ConfigText(saved).value({"fencing"}));
  } else if (std::ranges::any_of(pair.config.fencing.devices,
                                 [](const auto& device) { return !device.options.empty(); })) {
    if (options.partner_fence.empty())
      return std::unexpected(
          "only the old server knew how to switch this node off; add --partner-fence, as for hapair init");
    const auto fence = take_fence(options.partner_fence);
    const JoinCheck done = fence ? replace_power_device(partner, "", *fence) : std::unexpected(fence.error());
    if (!done) return std::unexpected("--partner-fence: " + done.error());
  }
  return merged_request(common, pair, pair.text, partner.text());
}

std::expected<ApplyRequest, std::string> join_request(const Common& common, const PairContact& pair,
                                                      const JoinOptions& options) {
  if (auto gone = check_partner_is_gone(common, pair); !gone) return std::unexpected(gone.error());
  const auto theirs = pair.partner.survey();
  if (!theirs) return std::unexpected(pair.partner.name() + ": " + theirs.error());
  auto request = pair.config.shared_file ? ApplyRequest{pair.text} : request_from_own_file(common, pair, options);
  if (!request) return request;
  ConfigText file(request->text);
  for (const std::string& change : adapt_links(file, pair.partner.name(), *theirs))
    request->notes.push_back(fmt::format("On {}, {}.", pair.partner.name(), change));
  JoinCheck done = update_own_fence(options, pair.own.node, *theirs, file, *request);
  if (done && !options.partner_fence.empty() && pair.config.shared_file)
    done = set_power_device(file, pair.partner.name(), "--partner-fence", options.partner_fence);
  if (!done) return std::unexpected(done.error());
  request->text = file.text();
  request->replaces_server = !pair.theirs.running;
  return request;
}

Exit join_partner(const Common& common, const JoinOptions& options) {
  if (!options.bmc.empty() && !options.fence.empty())
    return complain(common, {Exit::usage, "give either --bmc or --fence"});
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const auto request = join_request(common, *pair, options);
  if (!request) return complain(common, {Exit::failed, request.error() + ". Nothing was changed"});
  return apply_request(common, *pair, *request, options.apply);
}

}  // namespace

void add_join(CommandLine& line) {
  const auto options = std::make_shared<JoinOptions>();
  arguments::Command join = line.add(
      "join",
      {.what = "make a freshly installed server this node's partner",
       .example = "hapair join --bmc 10.0.0.13",
       .endings = apply_endings(),
       .notes = "Run it on the surviving node. The new server needs the packages and the old one's link addresses.\n"
                "No pool is stopped. If it is interrupted, run it again."},
      [&line, options] { return join_partner(line.common(), *options); });
  join.add_option("--bmc", options->bmc, "the new server's BMC (default: the address that it reports)")
      .type_name("ADDRESS");
  join.add_option("--fence", options->fence, "another device that powers off the new server")
      .type_name("'AGENT NAME=VALUE...'");
  join.add_option("--partner-fence", options->partner_fence,
                  "the device that powers off this node, if its file lacks that")
      .type_name("'AGENT NAME=VALUE...'");
  add_apply_options(join, options->apply);
}

}  // namespace hapair::cli
