#include "agent/cli/commands/commands.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <iterator>
#include <optional>

#include "agent/cli/commands/decision_watch.h"
#include "agent/cli/setup/fence_check.h"
#include "agent/cli/setup/pair_check.h"
#include "agent/cli/setup/quorum_look.h"
#include "agent/cli/setup/reservation_look.h"
#include "agent/client/length.h"
#include "agent/config/agent_config.h"
#include "agent/config/dashboard_config.h"
#include "agent/config/drill_config.h"
#include "agent/config/programs_missing.h"
#include "agent/config/stop_times.h"
#include "agent/render/answer.h"
#include "agent/render/fleet_text.h"
#include "agent/render/forecast_text.h"
#include "agent/render/json.h"
#include "agent/render/otherwise.h"
#include "agent/render/rails_text.h"
#include "agent/render/record_text.h"
#include "agent/render/status_text.h"
#include "agent/render/watchdog_text.h"
#include "ccm/client/client.h"
#include "ccm/config/pair_config.h"
#include "ccm/version/version.h"
#include "ccm/watchdog/configured_watchdog.h"

namespace hapair::cli {
namespace {

using control::v1::Request;

constexpr std::uint32_t kEventsShown = 50;

void print_record(const Common& common, const control::v1::RecordEntry& record, const Style& style) {
  if (common.json) {
    print_json(json_of(record));
  } else {
    print(event_line(record, style));
  }
}

// Waits for the end of a decision; its records are shown as they come.
std::expected<DecisionWatch::Outcome, Failure> wait_for(const Common& common, std::uint64_t decision,
                                                        DecisionWatch::Goal goal) {
  auto client = connect(common);
  if (!client) return std::unexpected(client.error());
  Request request;
  request.mutable_follow()->mutable_filter()->set_decision(decision);
  const auto first = client->ask(request);
  if (!first) return std::unexpected(first.error());
  const Style style = style_of_terminal();
  DecisionWatch watch(goal);
  for (const auto& record : first->records().records()) {
    if (!common.json) print(event_line(record, style));
    watch.add(record);
  }
  while (!watch.outcome()) {
    const auto record = client->next_followed();
    if (!record) return std::unexpected(record.error());
    if (!common.json) print(event_line(*record, style));
    watch.add(*record);
  }
  return *watch.outcome();
}

// Sends a command, says what became of it, and waits for its end where that was asked for.
Exit command(const Common& common, const Request& request, std::optional<DecisionWatch::Goal> wait_goal) {
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  const auto& answer = reply->command();
  Json json{{"accepted", answer.accepted()}, {"reason", answer.reason()}, {"decision", answer.decision()}};
  if (!answer.accepted()) {
    if (common.json) print_json(json);
    std::fprintf(stderr, "hapair: refused: %s\n", answer.reason().c_str());
    return Exit::failed;
  }
  const bool waits = wait_goal && answer.decision() != 0;
  if (!common.json) {
    print(answer.reason().empty() ? "accepted" : answer.reason());
    if (answer.decision() != 0)
      print(fmt::format(" (decision {}; hapair why {})", answer.decision(), answer.decision()));
    print("\n");
    std::fflush(stdout);
  }
  if (!waits) {
    if (common.json) print_json(json);
    return Exit::ok;
  }
  const auto outcome = wait_for(common, answer.decision(), *wait_goal);
  if (!outcome) return complain(common, outcome.error());
  json["succeeded"] = outcome->succeeded;
  json["outcome"] = outcome->text;
  if (common.json) {
    print_json(json);
  } else {
    print(outcome->text + "\n");
  }
  return outcome->succeeded ? Exit::ok : Exit::failed;
}

}  // namespace

Exit show_status(const Common& common) {
  Request request;
  request.mutable_status();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  if (common.json) {
    print_json(json_of(reply->status()));
  } else {
    print(status_text(reply->status(), style_of_terminal()));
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

Exit show_why(const Common& common, std::uint64_t decision) {
  Request request;
  request.mutable_records()->set_decision(0);
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  const auto decisions = decisions_in(reply->records());
  if (decision == 0 && !decisions.empty()) decision = decisions.front();
  const auto chosen = records_of(reply->records(), decision);
  const AgentsWord agent = chosen.empty() ? AgentsWord(std::unexpect, "") : agents_word(common);
  const auto differs = otherwise(chosen, agent ? agent->arbiter() : "");
  const std::string text = why_text(reply->records(), decision, style_of_terminal());
  if (text.empty()) {
    const std::string which = decision == 0 ? "the event log has no decisions yet"
                                            : fmt::format("decision {} is not in the event log", decision);
    return complain(common, {Exit::failed, which + "; hapair events lists what is kept"});
  }
  if (common.json) {
    print_json(why_json(reply->records(), decision, agent ? agent->arbiter() : ""));
    return Exit::ok;
  }
  print(text + otherwise_text(differs, style_of_terminal()));
  constexpr std::size_t kOthersShown = 8;
  std::string others;
  std::size_t shown = 0;
  for (const std::uint64_t other : decisions) {
    if (other != decision && shown++ < kOthersShown) others += (others.empty() ? "" : ", ") + std::to_string(other);
  }
  if (!others.empty()) print(fmt::format("Other decisions, newest first: {} (hapair why N)\n", others));
  return Exit::ok;
}

Exit show_events(const Common& common, const EventsOptions& options) {
  Request request;
  control::v1::RecordsRequest filter;
  const bool chosen = !options.since.empty() || options.decision != 0;
  filter.set_last(options.last != 0 ? options.last : chosen ? 0 : kEventsShown);
  filter.set_decision(options.decision);
  filter.set_pool(options.pool);
  if (!options.since.empty()) {
    const auto ago_us = parse_length_us(options.since);
    if (!ago_us) {
      return complain(common, {Exit::usage, "--since: found \"" + options.since +
                                                "\"; allowed: a number with s, m, h or d, such as 30s, 10m, 2h, 1d"});
    }
    filter.set_since_wall_us(SystemClock().wall_us() - *ago_us);
  }
  auto client = connect(common);
  if (!client) return complain(common, client.error());
  if (options.follow) {
    *request.mutable_follow()->mutable_filter() = filter;
  } else {
    *request.mutable_records() = filter;
  }
  const auto reply = client->ask(request);
  if (!reply) return complain(common, reply.error());
  const Style style = style_of_terminal();
  for (const auto& record : reply->records().records()) print_record(common, record, style);
  if (reply->records().records().empty() && !options.follow) {
    std::fputs("hapair: no matching events\n", stderr);
  }
  while (options.follow) {
    std::fflush(stdout);
    const auto record = client->next_followed();
    if (!record) return complain(common, record.error());
    print_record(common, *record, style);
  }
  return Exit::ok;
}

Exit take_over(const Common& common, const MoveOptions& options) {
  Request request;
  auto& takeover = *request.mutable_takeover();
  for (const std::string& pool : options.pools) takeover.add_pools(pool);
  takeover.set_force(options.force);
  takeover.set_ignore_vetoes(options.ignore_vetoes);
  return command(common, request, options.wait ? std::optional(DecisionWatch::Goal::served_here) : std::nullopt);
}

Exit give_back(const Common& common, const MoveOptions& options) {
  Request request;
  auto& giveback = *request.mutable_giveback();
  for (const std::string& pool : options.pools) giveback.add_pools(pool);
  giveback.set_ignore_vetoes(options.ignore_vetoes);
  return command(common, request, options.wait ? std::optional(DecisionWatch::Goal::served_by_partner) : std::nullopt);
}

Exit inhibit(const Common& common, const InhibitOptions& options) {
  Request request;
  auto& inhibit = *request.mutable_inhibit();
  inhibit.set_what(options.what);
  inhibit.set_reason(options.reason);
  if (!options.length.empty()) {
    constexpr std::int64_t kSecondUs = 1'000'000;
    constexpr std::int64_t kMostSeconds = 3650LL * 86400;
    const auto length_us = parse_length_us(options.length);
    if (!length_us || *length_us < kSecondUs || *length_us / kSecondUs > kMostSeconds) {
      return complain(common, {Exit::usage, "--for: found \"" + options.length +
                                                "\"; allowed: a number with s, m, h or d, such as 30m, 2h, 1d, at most "
                                                "3650d"});
    }
    inhibit.set_seconds(static_cast<std::uint32_t>(*length_us / kSecondUs));
  }
  return command(common, request, std::nullopt);
}

Exit allow(const Common& common, const std::string& what) {
  Request request;
  request.mutable_allow()->set_what(what);
  return command(common, request, std::nullopt);
}

Exit confirm_down(const Common& common, const std::string& partner, bool wait) {
  Request request;
  request.mutable_confirm_down()->set_partner(partner);
  return command(common, request, wait ? std::optional(DecisionWatch::Goal::served_here) : std::nullopt);
}

Exit reset_state(const Common& common, bool certain) {
  if (!certain) {
    return complain(common, {Exit::usage,
                             "this discards the node's record of who owns its pools. First verify which node serves "
                             "them (mount, ip address, hapair status on the partner), then repeat with --yes"});
  }
  Request request;
  request.mutable_reset_state();
  return command(common, request, std::nullopt);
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
  const auto set = client->set_phase(*phase, kPatience);
  client->leave();
  if (!set) return complain(common, {Exit::failed, set.error().text});
  if (common.json) print_json({{"phase", word}});
  return Exit::ok;
}

Exit show_rails(const Common& common) {
  auto client = ccm_client(common, "hapair-rails");
  if (!client) return complain(common, client.error());
  const SystemClock clock;
  const Instant end = clock.now() + kPatience;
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
  const AgentsWord agent = agents_word(common);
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

namespace {

// Of the configured one: what is there, or, where the container does not run yet, what its path says.
std::optional<ccm::WatchdogKind> watchdog_kind_of(const agent::AgentConfig& config) {
  if (!config.pair.watchdog) return std::nullopt;
  if (const auto found = ccm::watchdog_kind_at(config.pair.watchdog->device)) return found;
  return config.pair.watchdog->names_container() ? ccm::WatchdogKind::container : ccm::WatchdogKind::machine;
}

std::string watchdog_limits_text(const agent::AgentConfig& config, const std::string& file, const Style& style) {
  if (watchdog_kind_of(config) != ccm::WatchdogKind::container) return "";
  const ccm::WatchdogConfig& watchdog = *config.pair.watchdog;
  return container_watchdog_text(watchdog.device, watchdog.container_covers_pools ? file : "", style);
}

// A container that is started anew would pass for one that never ended.
void check_boot_id(const agent::AgentConfig& config, std::vector<std::string>& problems) {
  if (watchdog_kind_of(config) != ccm::WatchdogKind::container || config.pair.boot_id_file != ccm::kKernelsBootId)
    return;
  problems.push_back(config.source.place("boot_id_file") +
                     ": boot_id_file is the host kernel's boot ID, which does not change when this container restarts; "
                     "use /run/hapair-boot-id, which hapair-node-init creates at each start");
}

void add_watchdog(const agent::AgentConfig& config, Json& json) {
  const auto kind = watchdog_kind_of(config);
  if (!kind) return;
  const bool container = *kind == ccm::WatchdogKind::container;
  json["watchdog"] = {{"kind", container ? "container" : "machine"},
                      {"fit_for_leases", !container || config.pair.watchdog->container_covers_pools},
                      {"not_covered", container ? container_watchdog_limits() : std::vector<std::string_view>{}}};
}

// What is wrong on this node as it runs now, and may be right in a minute; and what is allowed, and better known.
std::vector<std::string> warnings_of(const agent::AgentConfig& config, const QuorumLook& quorum,
                                     const FenceCheck& fences) {
  std::vector<std::string> warnings = fences.warnings;
  const auto& watchdog = config.pair.watchdog;
  if (watchdog && !watchdog->names_container() && ::access(watchdog->device.c_str(), F_OK) != 0) {
    warnings.push_back(
        fmt::format("the watchdog {} does not exist, so leases are unavailable. Load its driver with modprobe, or "
                    "correct ccm.watchdog.device. softdog is not enough, because it fails with the kernel",
                    watchdog->device));
  }
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    if (network.device.empty() || ::access(network.device.c_str(), F_OK) == 0) continue;
    warnings.push_back(
        fmt::format("the mailbox disk {0} does not exist, so it carries no heartbeats{1}. Connect it, or correct "
                    "ccm.mailbox_disks. Prepare a new disk once for both nodes: hapair mailbox init {0}",
                    network.device, config.arbiter == agent::ArbiterKind::mailbox ? " or leases" : ""));
  }
  if (std::string quorums = quorum_warning(quorum); !quorums.empty()) warnings.push_back(std::move(quorums));
  std::ranges::move(agent::short_stop_bounds(config), std::back_inserter(warnings));
  return warnings;
}

std::string verdict_text(const std::string& file, const std::vector<std::string>& warnings, const Style& style) {
  if (warnings.empty()) return file + ": ok\n";
  std::string text = file + ": ok, with warnings\n";
  for (const std::string& warning : warnings) {
    text += "  " + toned(wrapped(warning, 2, style.width), Tone::bad, style) + "\n";
  }
  return text + "\n";
}

std::string reservations_text(const ReservationLook& look) {
  if (look.disks == 0) return "";
  const std::string disks = std::to_string(look.disks) + (look.disks == 1 ? " reserved disk" : " reserved disks");
  return look.asked ? disks + ": this node can reserve them\n" : disks + ": not checked; run as root\n";
}

}  // namespace

Exit check(const Common& common, const std::string& file) {
  std::vector<std::string> problems;
  ReservationLook reservations;
  FenceCheck fences;
  const Style style = style_of_terminal();
  const auto config = agent::load_agent_config(file);
  if (config) {
    problems = key_problems(*config);
    if (const auto id = ccm::load_boot_id(config->pair.boot_id_file); !id)
      problems.push_back(config->source.place("boot_id_file") + ": " + id.error());
    if (problems.empty()) reservations = look_at_reservations(*config);
    for (std::string& problem : reservations.problems) problems.push_back(problem.insert(0, file + ": "));
    check_boot_id(*config, problems);
    fences = check_fence_devices(*config);
    std::ranges::move(fences.problems, std::back_inserter(problems));
    std::ranges::move(agent::programs_missing(*config), std::back_inserter(problems));
  } else {
    problems = config.error().lines();
    std::ranges::move(key_problems_of_refused(file), std::back_inserter(problems));
  }
  const auto add_new = [&problems](const auto& read) {
    if (read) return;
    for (const std::string& line : read.error().lines()) {
      if (std::ranges::find(problems, line) == problems.end()) problems.push_back(line);
    }
  };
  add_new(agent::load_dashboard_config(file));
  add_new(agent::load_drill_config(file));
  if (common.json) {
    Json json{{"file", file}, {"ok", problems.empty()}, {"problems", problems}};
    if (problems.empty()) json["key_fingerprint"] = key_fingerprint(config->pair.key_file);
    json["reserved_disks"] = {{"count", reservations.disks}, {"asked", reservations.asked}};
    if (problems.empty()) {
      const auto quorum = look_at_quorum(*config);
      json["warnings"] = warnings_of(*config, quorum, fences);
      add_watchdog(*config, json);
      json.update(forecast_json(*config));
      json.update(quorum_json(quorum));
    }
    print_json(json);
  } else if (problems.empty()) {
    const auto quorum = look_at_quorum(*config);
    print(verdict_text(file, warnings_of(*config, quorum, fences), style) +
          "Key fingerprint: " + key_fingerprint(config->pair.key_file) + ". Verify that it matches on the partner.\n" +
          reservations_text(reservations) + watchdog_limits_text(*config, file, style) + forecast_text(*config, style) +
          quorum_text(quorum, style));
  }
  for (const std::string& problem : problems) std::fprintf(stderr, "%s\n", problem.c_str());
  return problems.empty() ? Exit::ok : Exit::configuration;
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
