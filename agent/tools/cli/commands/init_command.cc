// `hapair init`: creates both nodes' configurations and their key from flags and a few questions.

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>

#include "agent/base/os/secrets.h"
#include "agent/config/exposure.h"
#include "agent/config/fence_programs.h"
#include "agent/config/pair_comparison.h"
#include "agent/config/takeover_timeline.h"
#include "agent/rules/config_rules.h"
#include "agent/tools/cli/apply/pair_apply.h"
#include "agent/tools/cli/apply/witness_host.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/setup/lasting_names.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/pair_check.h"
#include "agent/tools/cli/setup/pair_plan.h"
#include "agent/tools/cli/setup/pair_questions.h"
#include "agent/tools/cli/setup/protection_plan.h"
#include "agent/tools/cli/setup/value_check.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/forecast_text.h"
#include "agent/types/drbd/drbd_setup.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"
#include "ccm/base/shell_quoted.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {
namespace {

struct PlannedFile {
  std::string path;
  std::string content;
  mode_t mode;
  std::string what;
};

// If an option looks like a password, only the owner may read the file.
mode_t mode_for(const std::optional<PlannedFence>& fence) {
  const auto secret = [](const auto& option) {
    return agent::names_secret(option.first) && !option.first.ends_with("_script");
  };
  return fence && std::ranges::any_of(fence->options, secret) ? 0600 : 0644;
}

std::string new_key() {
  std::array<std::byte, 32> bytes{};
  ccm::SystemRandom().fill(bytes);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

// Replaces the file atomically, and keeps a backup of the old one.
std::expected<void, std::string> write_file(const PlannedFile& file) {
  const std::string fresh = file.path + ".new";
  ::unlink(fresh.c_str());
  struct stat old{};
  const mode_t mode = ::stat(file.path.c_str(), &old) == 0 ? file.mode & old.st_mode : file.mode;
  const Fd fd(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!fd.valid()) return std::unexpected(errno_text(fresh + " cannot be written"));
  const bool written =
      ::fchmod(fd.get(), mode) == 0 &&
      ::write(fd.get(), file.content.data(), file.content.size()) == static_cast<ssize_t>(file.content.size()) &&
      ::fsync(fd.get()) == 0;
  const std::string failure = written ? "" : errno_text(fresh + " cannot be written");
  if (written && agent::text_has_passwords(read_file(file.path, ccm::kMaxConfigBytes).value_or("")))
    ::chmod(file.path.c_str(), old.st_mode & 0770U);
  if (written && (::rename(file.path.c_str(), (file.path + "~").c_str()) == 0 || errno == ENOENT) &&
      ::rename(fresh.c_str(), file.path.c_str()) == 0)
    return {};
  const std::string why = failure.empty() ? errno_text(file.path + " cannot be written") : failure;
  ::unlink(fresh.c_str());
  return std::unexpected(why);
}

std::vector<PlannedFile> files_of(const PairPlan& plan, const std::string& folder) {
  return {{plan.key_file, new_key(), 0600, "the pair's shared key; keep it secret"},
          {folder + "/hapair.json", configuration_of(plan, Side::node), mode_for(plan.against_partner),
           plan.node + "'s configuration (this node)"},
          {folder + "/hapair." + plan.partner + ".json", configuration_of(plan, Side::partner),
           mode_for(plan.against_node), plan.partner + "'s configuration"}};
}

std::vector<std::string> copies_of(const PairPlan& plan, const std::string& folder) {
  const std::string& partner = plan.partner;
  return {fmt::format("ssh {} mkdir -p {}", partner, folder),
          fmt::format("scp -p {} {}:{}", plan.key_file, partner, plan.key_file),
          fmt::format("scp -p {}/hapair.{}.json {}:{}/hapair.json", folder, partner, partner, folder)};
}

std::vector<std::string> next_of(const PairPlan& plan) {
  std::vector<std::string> next;
  next.reserve(plan.mailboxes.size() + 4);
  for (const std::string& disk : plan.mailboxes)
    next.push_back("hapair mailbox init " + disk + "   # on this node only");
  const auto has_stack = [](const PlannedPool& pool) {
    return !pool.service.empty() || pool.device.empty() || !pool.drbd.empty();
  };
  if (std::ranges::any_of(plan.pools, has_stack))
    next.emplace_back("hapair prepare                      # on both nodes");
  next.emplace_back("hapair check                        # on both nodes");
  next.emplace_back("systemctl enable --now ccmd hapaird # on both nodes");
  if (std::ranges::any_of(plan.links, [](const PlannedLink& link) { return !link.early_boot.json.empty(); }))
    next.emplace_back("update-initramfs -u                 # optional, with hapair-initramfs: early boot");
  next.emplace_back("hapair status");
  return next;
}

// One line for each pool.
std::vector<std::string> client_lines(const agent::AgentConfig& config) {
  std::vector<std::string> lines;
  for (const agent::PoolConfig& pool : config.pools) {
    const auto commands = client_help(pool, agent::longest_takeover(config, pool).client_timeout_s()).commands;
    if (!commands.empty()) lines.push_back(joined(commands, " && "));
  }
  return lines;
}

// With --force, clients must keep seeing the same disks, even if a pool gets another address or home. Returns a warning
// for each pool that is on other storage now, or has another block size.
std::vector<std::string> keep_identities(const std::string& file, PairPlan& plan) {
  const auto old = agent::load_agent_config(file);
  std::vector<std::string> warnings;
  for (PlannedPool& pool : plan.pools) {
    for (std::size_t i = 0; old && i < old->pools.size(); ++i) {
      const PoolConfig& earlier = old->pools[i];
      if (earlier.name.view() != pool.name || keep_identity(earlier, pool) || !pool.option("serial").empty()) continue;
      if (const std::string settings = identity_settings(earlier); !settings.empty())
        warnings.push_back(
            fmt::format("{} is on other storage than before, so it gets a new identity. If it has the "
                        "same data, give it {}",
                        pool.name, settings));
    }
    if (const auto bytes = pool.kept_settings.find("block_size");
        bytes != pool.kept_settings.end() && pool.option_or("block_size", "") != bytes->second)
      warnings.push_back(
          fmt::format("{} had blocks of {} bytes; clients cannot read their partitions with another size", pool.name,
                      bytes->second));
  }
  return warnings;
}

std::string listed(const std::string& title, const std::vector<std::string>& lines) {
  std::string text = "\n" + title + "\n";
  for (const std::string& line : lines) text += "  " + line + "\n";
  return text;
}

// Checks both files as `hapair check` would, except that this node need not be prepared yet.
CheckFindings check_files(const std::string& one, const std::string& other) {
  CheckFindings found;
  const auto first = agent::load_agent_config(one);
  const auto second = agent::load_agent_config(other);
  if (first) {
    const agent::ToolReports reports = agent::ask_tools(agent::usages_in(first->pools));
    found = agent::check_rules(*first, {.depth = ReviewDepth::planned, .members = reports.members, .caches = reports})
                .found;
    for (const agent::Exposure& each : agent::exposures_of(*first))
      found.problems.push_back(each.text + "; " + each.remedy);
  }
  for (const auto* config : {&first, &second}) {
    if (!*config) std::ranges::copy(config->error().lines(), std::back_inserter(found.problems));
  }
  if (first && second) std::ranges::move(compare_files(*first, *second).problems, std::back_inserter(found.problems));
  return found;
}

// Scripts copy the files themselves, so the partner is contacted only on request or for the questions.
std::expected<std::optional<NodeSurvey>, std::string> survey_partner(const Common& common, const InitOptions& options,
                                                                     const PairPlan& plan, const Dialog& dialog) {
  const bool has_questions =
      options.links.empty() || options.pools.empty() || options.fence.empty() || dialog.has_asked();
  const bool usual_place = common.config == kUsualConfig || !options.via.empty();
  if (!options.apply && !(dialog.asks() && has_questions && usual_place)) return std::nullopt;
  dialog.say("Contacting " + plan.partner + "...");
  const PairNode partner(common, plan.partner, PartnerShell(common, options.via, plan.partner));
  const auto identity = partner.identify();
  if (identity && !identity->file_fingerprint.empty() && (identity->running || !options.force)) {
    return std::unexpected(
        fmt::format("{0} already has a configuration. To replace a server of its pair by this one, run on "
                    "{0}: hapair join. For a new pair, stop its daemons and add --force",
                    plan.partner));
  }
  auto survey = identity ? partner.survey() : std::unexpected(identity.error());
  if (survey) return std::move(*survey);
  if (options.apply) return std::unexpected(plan.partner + ": " + survey.error());
  dialog.say(plan.partner + ": " + survey.error() + ". You will have to copy its files.");
  return std::nullopt;
}

void name_replicas(const Common& common, const InitOptions& options, const PairSurvey& survey, PairPlan& plan) {
  const auto on_partner = [&](const std::string& path) {
    if (!survey.partner) return path;
    return PairNode(common, plan.partner, PartnerShell(common, options.via, plan.partner)).lasting_path(path);
  };
  for (PlannedPool& pool : plan.pools) use_lasting_replica_names(plan.node, plan.partner, on_partner, pool);
}

ProtectionProbes probes_for(const PairSurvey& survey) {
  ProtectionProbes probes = system_probes();
  if (!survey.partner) return probes;
  std::vector<std::string> addresses;
  for (const FoundInterface& interface : survey.partner->interfaces) addresses.push_back(interface.address);
  probes.addresses_of = [addresses](const std::string&) { return addresses; };
  return probes;
}

Taken<bool> take_yes_or_no(const std::string& answer) {
  if (answer == "yes" || answer == "y" || answer == "no" || answer == "n") return answer.starts_with('y');
  return std::unexpected("allowed: yes or no");
}

// Empty if each node can prove that the other has stopped, or the operator accepts a pair without that.
std::string refuse_without_proof(const InitOptions& options, const PairPlan& plan, Dialog& dialog) {
  const auto is_usable = [](const std::optional<PlannedFence>& fence) {
    return fence &&
           agent::proof_of_agent(fence->agent.substr(fence->agent.rfind('/') + 1)) != agent::StatusMeaning::unusable;
  };
  const bool has_proof =
      (is_usable(plan.against_partner) && is_usable(plan.against_node)) || plan.fences_by_disks || plan.leases;
  if (has_proof || std::ranges::count(options.without, "fencing") > 0) return {};
  if (dialog.has_asked() &&
      dialog.ask("Without a fence device, no takeover is automatic. Go on", "no", take_yes_or_no).value_or(false))
    return {};
  return "no takeover would be automatic, because nothing could prove that a failed node has stopped. Give --fence and "
         "--partner-fence, disks that can be reserved, --mailbox or --witness; or accept it with --without fencing. "
         "Nothing was "
         "written";
}

bool wants_apply(const InitOptions& options, const PairSurvey& survey, Dialog& dialog) {
  if (options.apply || !survey.partner) return options.apply;
  std::fflush(stdout);
  return dialog.ask("\nSet up and start both nodes now", "yes", take_yes_or_no).value_or(false);
}

std::string apply_command(const InitOptions& options) {
  if (options.witness.empty()) return "hapair apply";
  return "hapair witness add " + shell_quoted(options.witness) +
         (options.witness_via.empty() ? "" : " --witness-via " + shell_quoted(options.witness_via));
}

// Also tests the login, before anything is written.
std::expected<WitnessDisk, std::string> plan_witness(const InitOptions& options, const PairSurvey& survey) {
  if (!options.mailboxes.empty()) return std::unexpected("it is the mailbox disk, so leave out --mailbox");
  auto disk = new_witness_disk(options.witness, {survey.own, survey.partner.value_or(NodeSurvey())}, {});
  if (!disk) return disk;
  const auto reached = WitnessHost(options.witness, options.witness_via).has({}, *disk);
  return reached ? disk : std::unexpected(reached.error());
}

// The partner is new or was to be replaced, so the file that was just written for it counts, and not one that it has.
ApplyOutcome apply_new_pair(const Common& common, const InitOptions& options, const std::vector<PlannedFile>& files) {
  const auto pair = contact_pair(common, {.via = options.via});
  if (!pair) {
    print_error("hapair: " + pair.error().text + "; then run: " + apply_command(options));
    return {pair.error().exit, {{"error", pair.error().text}}};
  }
  ApplyRequest request = merged_request(common, *pair, pair->text, files.back().content);
  request.notes.clear();
  request.replaces_server = options.force;
  request.repeat_with = "run: " + apply_command(options);
  const std::vector<WitnessDisk> disks = witness_disks_of(pair->config.pair);
  const auto offer = [&]() -> std::expected<void, std::string> {
    const auto keys = ccm::load_keys(pair->config.pair.key_file);
    if (!keys) return std::unexpected(keys.error());
    return WitnessHost(options.witness, options.witness_via).offer(keys->storage, disks.front());
  };
  request.needs_witness = !options.witness.empty() && !disks.empty();
  if (request.needs_witness) request.first_step = offer;
  return apply_to_pair(common, *pair, request, {.via = options.via});
}

Exit initialise(Common common, InitOptions options) {
  if (!options.folder.starts_with('/'))
    return complain(common, {Exit::usage, "--dir: found \"" + options.folder + "\"; allowed: an absolute path"});
  const std::string own = options.folder + "/hapair.json";
  const auto refuse_existing = [&](const std::vector<std::string>& paths) -> std::string {
    std::string there;
    for (const std::string& path : paths) {
      if (!options.force && ::access(path.c_str(), F_OK) == 0) append_item(there, path);
    }
    if (there.empty()) return "";
    return there + " already exists; nothing was written. Use --force to replace it and keep a backup as FILE~";
  };
  // Check this before asking, or the answers would be lost.
  if (const std::string there = refuse_existing({own, options.folder + "/pair.key"}); !there.empty())
    return complain(common, {Exit::failed, there});
  Dialog dialog(::isatty(STDIN_FILENO) == 1);
  common.config = own;
  if (options.apply && optional_status(common))
    return complain(common,
                    {Exit::failed, "hapaird is running here; stop it first, or change the pair with hapair apply"});
  PairSurvey survey{survey_node()};
  auto plan = plan_names(options, survey.own.host, dialog);
  if (!plan) return complain(common, {Exit::usage, plan.error()});
  auto partner = survey_partner(common, options, *plan, dialog);
  if (!partner) return complain(common, {Exit::failed, partner.error() + ". Nothing was written"});
  survey.partner = std::move(*partner);
  if (survey.partner) survey.own.bmc = own_bmc_address();
  keep_common_hardware(survey);
  if (!ccm::start_crypto()) return complain(common, {Exit::failed, "cannot get random data for the key"});
  if (!options.witness.empty()) {
    const auto disk = plan_witness(options, survey);
    if (!disk) return complain(common, {Exit::failed, "--witness: " + disk.error() + ". Nothing was written"});
    options.mailboxes = {disk->device()};
  }
  if (const auto planned = plan_pair(options, survey, dialog, *plan); !planned)
    return complain(common, {Exit::usage, planned.error()});
  name_replicas(common, options, survey, *plan);
  const std::vector<std::string> protection = plan_protection(survey.own, probes_for(survey), options.without, *plan);
  if (const std::string refusal = refuse_without_proof(options, *plan, dialog); !refusal.empty())
    return complain(common, {Exit::usage, refusal});
  const std::vector<std::string> new_identities = keep_identities(own, *plan);
  const std::vector<PlannedFile> files = files_of(*plan, options.folder);
  if (const std::string there = refuse_existing({files.back().path}); !there.empty())
    return complain(common, {Exit::failed, there});
  std::error_code error;
  std::filesystem::create_directories(options.folder, error);
  std::vector<std::string> written;
  for (const PlannedFile& file : files) {
    if (const auto done = write_file(file); !done) return complain(common, {Exit::failed, done.error()});
    written.push_back(fmt::format("{}   {}", file.path, file.what));
  }
  CheckFindings reviewed = check_files(own, files.back().path);
  reviewed.warnings.insert(reviewed.warnings.end(), new_identities.begin(), new_identities.end());
  const std::vector<std::string>& problems = reviewed.problems;
  const auto config = agent::load_agent_config(own);
  const std::vector<std::string> connect = config ? client_lines(*config) : std::vector<std::string>();
  Json json{{"written", {files[0].path, files[1].path, files[2].path}},
            {"copy", copies_of(*plan, options.folder)},
            {"next", next_of(*plan)},
            {"drbd", first_copy_commands(plan->pools)},
            {"connect", connect},
            {"protection", protection},
            {"setup", config ? setup_json(*config) : Json()},
            {"access", reviewed.access},
            {"warnings", reviewed.warnings},
            {"uncovered", config ? uncovered_json(*config) : Json::array()},
            {"problems", problems}};
  const auto show = [&common](const std::string& title, const std::vector<std::string>& lines) {
    if (!common.json && !lines.empty()) print(listed(title, lines));
  };
  show("Written:", written);
  show("Protection (--without declines a part):", protection);
  if (config && !common.json) print("\n" + setup_text(*config, style_of_terminal()));
  show("Access:", reviewed.access);
  show("Warnings:", reviewed.warnings);
  if (config && !common.json) print(uncovered_text(*config, style_of_terminal()));
  Exit exit = problems.empty() ? Exit::ok : Exit::configuration;
  if (problems.empty() && wants_apply(options, survey, dialog)) {
    if (!common.json) print("\n");
    ApplyOutcome outcome = apply_new_pair(common, options, files);
    exit = outcome.exit;
    json["apply"] = std::move(outcome.json);
    json["copy"] = json["next"] = Json::array();
  } else if (survey.partner || !options.witness.empty()) {
    show("To set up and start both nodes:", {apply_command(options)});
    if (!options.witness.empty()) json.update({{"copy", Json::array()}, {"next", {apply_command(options)}}});
  } else {
    show("Copy to " + plan->partner + ":", copies_of(*plan, options.folder));
    show("Then:", next_of(*plan));
    show("Instead, if ssh reaches " + plan->partner + " as root:",
         {"hapair apply   # here, for a new pair",
          "hapair join    # on " + plan->partner + ", if it already serves this pair. Never replace its key."});
  }
  show("For the pools on DRBD, after that:", first_copy_commands(plan->pools));
  show("On a client:", connect);
  show("Last, test the devices that the pair relies on. Each node needs ssh to the other as root:",
       {"hapair drill run acceptance"});
  show("Correct these problems first (hapair check lists them too):", problems);
  if (common.json) print_json(json);
  return exit;
}

}  // namespace

void add_init(CommandLine& line) {
  const auto options = std::make_shared<InitOptions>();
  arguments::Command init = line.add(
      "init",
      {.what = "create both nodes' configurations and the shared key",
       .example = "hapair init --node alpha --partner beta --link 10.11.0.1=10.11.0.2 --mailbox "
                  "/dev/disk/by-partlabel/hapair",
       .endings = {{0, "success"},
                   {1, "refused or failed"},
                   {2, "usage error"},
                   {78, "the files were written, but have problems to correct"}},
       .notes =
           "At a terminal, init asks for missing values. Options for fence devices and a pool:\n"
           "  --fence 'ipmi ip=10.0.0.12 username=hapair password_file=/etc/hapair/ipmi-password'\n"
           "  --partner-fence 'ipmi ip=10.0.0.11 username=hapair password_file=/etc/hapair/ipmi-password'\n"
           "  --pool "
           "name=pool-a,home=alpha,device=/dev/disk/by-id/wwn-0x5000c500a1b2c3d4,directory=/srv/a,ip=192.0.2.10/24\n"
           "A pool can be on lvm=GROUP/VOLUME or zfs=POOL/DATASET instead of a device, and can have\n"
           "service=nfs, smb, iscsi or nvme. A service needs clients=, and admits only those. init never formats a "
           "disk.\n"
           "Without a shared disk, drbd=NODE=DISK, once for each node, replicates their local disks.\n"
           "A name such as /dev/sdb is written as the disk's name in /dev/disk/by-id. For a disk of the partner,\n"
           "that needs --apply."},
      [&line, options] { return initialise(line.common(), *options); });
  const auto add = [&init](const char* name, auto& value, const char* what, const char* type) {
    return init.add_option(name, value, what).type_name(type);
  };
  add("--pair", options->pair, "the pair's name (default: pair)", "NAME");
  add("--node", options->node, "this node's name (default: the host name)", "NAME");
  add("--partner", options->partner, "the partner's name", "NAME");
  add("--link", options->links, "both nodes' addresses on a shared network; repeat for up to 4 links", "OWN=PARTNER");
  add("--fabric", options->fabric, "iwarp works on any network; verbs uses the links' RDMA adapters", "FABRIC")
      .one_of({"iwarp", "verbs"})
      .show_default();
  add("--fence", options->fence, "the device that powers off the partner: \"ipmi\" or a fence agent, with options",
      "'AGENT NAME=VALUE...'");
  add("--partner-fence", options->partner_fence, "the device that powers off this node, for the partner's file",
      "'AGENT NAME=VALUE...'");
  add("--mailbox", options->mailboxes, "a shared partition for heartbeats, and for leases if there is a watchdog",
      "DEVICE");
  add("--witness", options->witness, "a third Debian machine, which is set up over ssh to offer the mailbox disk",
      "HOST");
  add("--witness-via", options->witness_via, kWitnessViaHelp, "COMMAND");
  add("--pool", options->pools,
      "storage, its service and its address: name=,home=,device=,directory=,ip=,service=,clients=", "KEY=VALUE,...");
  add("--without", options->without,
      "do without reservations, leases, client-heartbeats, power-on, suspend-safety or fencing; repeatable",
      "PROTECTION")
      .one_of({kProtections.begin(), kProtections.end()});
  add("--dir", options->folder, "the folder to write to", "FILE").show_default();
  init.add_flag("--apply", options->apply, "survey the partner through ssh, then set up and start both nodes");
  add("--via", options->via, kViaHelp, "COMMAND");
  init.add_flag("--force", options->force, "replace existing files, keeping backups as FILE~");
}

}  // namespace hapair::cli
