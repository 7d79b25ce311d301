#include "agent/tools/cli/commands/commands.h"

#include <unistd.h>

#include <optional>

#include "agent/core/model/hold_cause.h"
#include "agent/tools/cli/commands/outcome.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/fleet_text.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/rails_text.h"
#include "agent/tools/render/status_text.h"
#include "agent/tools/render/summary_text.h"
#include "ccm/version/version.h"

namespace hapair::cli {
using control::v1::Request;

Exit show_status(const Common& common, bool verbose) {
  Request request;
  request.mutable_status();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  if (common.json) {
    print_json(json_of(reply->status()));
  } else {
    print((verbose ? status_text : summary_text)(reply->status(), style_of_terminal()));
  }
  return Exit::ok;
}

Exit show_fleet(const Common& common) {
  Request request;
  request.mutable_fleet();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  if (common.json) {
    print_json(json_of(reply->fleet()));
  } else {
    print(fleet_text(reply->fleet(), style_of_terminal()));
  }
  return Exit::ok;
}

Exit take_over(const Common& common, const MoveOptions& options) {
  Request request;
  auto& takeover = *request.mutable_takeover();
  for (const std::string& pool : options.pools) takeover.add_pools(pool);
  takeover.set_force(options.force);
  takeover.set_reason(options.reason);
  takeover.set_ignore_vetoes(options.ignore_vetoes);
  return run_command(common, request, options.wait ? wait_for_move(DecisionWatch::Goal::served_here) : Wait());
}

Exit give_back(const Common& common, const MoveOptions& options) {
  Request request;
  auto& giveback = *request.mutable_giveback();
  for (const std::string& pool : options.pools) giveback.add_pools(pool);
  giveback.set_reason(options.reason);
  giveback.set_ignore_vetoes(options.ignore_vetoes);
  return run_command(common, request, options.wait ? wait_for_move(DecisionWatch::Goal::served_by_partner) : Wait());
}

Exit inhibit(const Common& common, const InhibitOptions& options) {
  Request request;
  auto& inhibit = *request.mutable_inhibit();
  inhibit.set_what(options.what);
  inhibit.set_reason(options.hold.reason);
  agent::set_cause(inhibit, agent::HoldCause::operator_);
  const auto seconds = options.hold.seconds();
  if (!seconds) return complain(common, seconds.error());
  inhibit.set_seconds(*seconds);
  inhibit.set_shorten(options.hold.shorten);
  return run_command(common, request);
}

Exit allow(const Common& common, const std::string& what) {
  Request request;
  request.mutable_allow()->set_what(what);
  return run_command(common, request);
}

Exit confirm_down(const Common& common, const std::string& partner, const MoveOptions& options) {
  Request request;
  request.mutable_confirm_down()->set_partner(partner);
  request.mutable_confirm_down()->set_force(options.force);
  return run_command(common, request, options.wait ? wait_for_move(DecisionWatch::Goal::served_here) : Wait());
}

Exit reset_state(const Common& common, bool certain) {
  if (!certain) {
    return complain(common, {Exit::usage,
                             "this discards the node's record of who owns its pools. First verify which node serves "
                             "them (mount, ip address, hapair status on the partner), then repeat with --yes"});
  }
  Request request;
  request.mutable_reset_state();
  return run_command(common, request);
}

Exit set_phase(const Common& common, const std::string& word) {
  const auto phase = ccm::parse_boot_phase(word);
  if (!phase) {
    return complain(common, {Exit::usage, "found phase \"" + word +
                                              "\"; allowed: early, root, awaiting-giveback, storage-starting, "
                                              "storage-active, storage-stopping, shutting-down"});
  }
  auto client = ccm_client(common, "hapair-phase");
  if (!client) return complain(common, client.error());
  const auto set = client->set_phase(*phase, kWaitLimit);
  client->leave();
  if (!set) return complain(common, {Exit::failed, set.error().text});
  if (common.json) print_json({{"phase", word}});
  return Exit::ok;
}

Exit show_rails(const Common& common) {
  auto client = ccm_client(common, "hapair-rails");
  if (!client) return complain(common, client.error());
  const SystemClock clock;
  const Instant end = clock.now() + kWaitLimit;
  auto self = client->self();
  while ((!self || self->beat == 0) && clock.now() < end) {
    ::usleep(5'000);
    self = client->self();
  }
  client->leave();
  if (!self)
    return complain(common,
                    {Exit::failed, "ccmd is not publishing its status and may be hung; run: systemctl status ccmd"});
  const Instant now = clock.now();
  const OptionalStatus agent = optional_status(common);
  if (common.json) {
    Json json = rails_json(*self, now);
    json.update(judgement_json(agent));
    print_json(json);
  } else {
    const Style style = style_of_terminal();
    print(rails_text(*self, now, style) + judgement_text(agent, style));
  }
  return Exit::ok;
}

Exit show_version(const Common& common) {
  if (common.json) {
    print_json({{"version", version()}, {"build", build_id()}, {"control_protocol", control::kControlProtocol}});
  } else {
    print(version_line("hapair") + "\n");
  }
  return Exit::ok;
}

}  // namespace hapair::cli
