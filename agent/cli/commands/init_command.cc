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
#include <iostream>
#include <memory>
#include <span>

#include "agent/cli/commands/definitions.h"
#include "agent/cli/setup/early_boot_survey.h"
#include "agent/cli/setup/node_survey.h"
#include "agent/cli/setup/pair_check.h"
#include "agent/cli/setup/pair_plan.h"
#include "agent/cli/setup/pool_plan.h"
#include "agent/cli/setup/pool_recipe.h"
#include "agent/cli/setup/protection_plan.h"
#include "agent/cli/setup/stack_check.h"
#include "agent/config/pair_comparison.h"
#include "agent/os/secrets.h"
#include "agent/render/answer.h"
#include "agent/render/forecast_text.h"
#include "agent/storage/conflicts.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {
namespace {

struct InitOptions {
  std::string pair;
  std::string node;
  std::string partner;
  std::vector<std::string> links;  // "10.11.0.1=10.11.0.2"
  std::vector<std::string> mailboxes;
  std::string fence;
  std::string partner_fence;
  std::vector<std::string> pools;
  std::vector<std::string> without;
  std::string folder = "/etc/hapair";
  bool force = false;
};

// Prompts if a user can answer. After an invalid answer it shows the error and asks again.
class Dialog {
 public:
  explicit Dialog(bool asks) : asks_(asks) {}
  [[nodiscard]] bool asks() const { return asks_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }

  void say(const std::string& text) const {
    if (asks_) std::fprintf(stderr, "%s\n", text.c_str());
  }
  // `take` parses an answer, and `usual` is the default. Returns empty if the input ends; failure() says why.
  template <class Take>
  auto ask(const std::string& question, const std::string& usual, const Take& take)
      -> std::optional<typename decltype(take(std::string()))::value_type> {
    while (failure_.empty()) {
      std::fprintf(stderr, "%s%s: ", question.c_str(), usual.empty() ? "" : (" [" + usual + "]").c_str());
      std::string line;
      if (!std::getline(std::cin, line)) {
        std::fputc('\n', stderr);
        failure_ = "input ended before the last question; nothing was written";
        break;
      }
      line.erase(0, line.find_first_not_of(" \t"));
      line.erase(line.find_last_not_of(" \t\r") + 1);
      auto taken = take(line.empty() ? usual : line);
      if (taken) return *taken;
      std::fprintf(stderr, "  %s\n", taken.error().c_str());
    }
    return std::nullopt;
  }
  // Uses the flag's value, or asks if it is missing.
  template <class Take>
  auto flag_or_ask(const char* flag, const std::string& given, const std::string& question, const std::string& usual,
                   const Take& take) -> std::optional<typename decltype(take(std::string()))::value_type> {
    if (given.empty() && asks_) return ask(question, usual, take);
    auto taken = take(given.empty() ? usual : given);
    if (taken) return *taken;
    fail(fmt::format("{}: {}", flag, taken.error()));
    return std::nullopt;
  }
  void fail(const std::string& why) {
    if (failure_.empty()) failure_ = why;
  }

 private:
  bool asks_;
  std::string failure_;
};

constexpr std::string_view kNoneAnswer = "none";
bool is_none(const std::string& text) { return text.empty() || text == kNoneAnswer; }

std::expected<void, std::string> take_link(const std::string& given, const NodeSurvey& survey, PairPlan& plan) {
  const std::size_t equals = std::min(given.find('='), given.size());
  const auto own = take_address(given.substr(0, equals));
  const auto partner = take_address(given.substr(std::min(equals + 1, given.size())));
  if (!own || !partner || *own == *partner)
    return std::unexpected("found \"" + given + "\"; allowed: OWN_ADDRESS=PARTNER_ADDRESS, both numeric");
  const auto found = std::ranges::find(survey.interfaces, *own, &FoundInterface::address);
  PlannedLink link{"link" + std::to_string(plan.links.size() + 1), *own, *partner, false, false};
  if (found != survey.interfaces.end()) {
    link.name = found->name;
    link.rdma = !found->rdma.empty();
    link.default_route = found->default_route;
    if (!found->early_boot) {
      link.starts_later = found->early_boot.error();
    } else if (found->default_route) {
      // ifupdown skips the gateway of an interface that already has its address.
      link.starts_later = found->name + " has the default route";
    } else {
      link.early_boot = early_boot_json(*found->early_boot, link.rdma);
    }
  }
  plan.links.push_back(std::move(link));
  return {};
}

void plan_links(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  for (const std::string& given : options.links) {
    if (const auto taken = take_link(given, survey, plan); !taken) dialog.fail("--link: " + taken.error());
  }
  if (options.links.empty() && dialog.asks()) {
    dialog.say(fmt::format("\nEnter {}'s IP address on each network, or press Enter to skip it.", plan.partner));
    for (const FoundInterface& interface : survey.interfaces) {
      const std::string rdma = interface.rdma.empty() ? "" : ", RDMA device " + interface.rdma;
      dialog.ask(fmt::format("  {} ({}{})", interface.name, interface.address, rdma), "",
                 [&](const std::string& answer) -> Taken<bool> {
                   if (is_none(answer)) return false;
                   if (const auto taken = take_address(answer); !taken) return std::unexpected(taken.error());
                   if (answer == interface.address)
                     return std::unexpected("found this node's own address; allowed: " + plan.partner + "'s");
                   if (const auto taken = take_link(interface.address + "=" + answer, survey, plan); !taken)
                     return std::unexpected(taken.error());
                   return true;
                 });
    }
  }
  constexpr std::size_t kMost = 4;
  if (plan.links.empty()) dialog.fail("at least one link is required: --link OWN_ADDRESS=PARTNER_ADDRESS");
  if (plan.links.size() > kMost)
    dialog.fail(fmt::format("found {} links; allowed: at most {}", plan.links.size(), kMost));
}

void plan_fences(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  const auto take = [](const std::string& text) -> Taken<std::optional<PlannedFence>> {
    if (is_none(text)) return std::nullopt;
    auto fence = take_fence(text);
    if (!fence) return std::unexpected(fence.error());
    return std::move(*fence);
  };
  if (options.fence.empty()) {
    const std::string agents = joined(survey.fence_agents);
    dialog.say(
        fmt::format("\n"
                    "How can each node be powered off? Enter \"ipmi\" or a fence agent, with options:\n"
                    "  ipmi ip=10.0.0.12 username=hapair password_file=/etc/hapair/ipmi\n"
                    "  fence_redfish ip=10.0.0.12 username=hapair password_script=/etc/hapair/bmc-password "
                    "systems_uri=/redfish/v1/Systems/1\n"
                    "Installed fence agents: {}.",
                    agents.empty() ? "none (Debian: package fence-agents)" : agents));
  }
  const auto partner = dialog.flag_or_ask("--fence", options.fence, "  " + plan.partner + " is powered off by",
                                          std::string(kNoneAnswer), take);
  if (!partner) return;
  plan.against_partner = *partner;
  // Either both nodes can fence or neither can.
  if (!*partner && !options.partner_fence.empty()) dialog.fail("--partner-fence needs --fence; give both or neither");
  if (!*partner) return;
  const auto node = dialog.flag_or_ask(
      "--partner-fence", options.partner_fence, "  " + plan.node + " is powered off by", "",
      [&take, &plan](const std::string& text) -> Taken<std::optional<PlannedFence>> {
        if (!is_none(text)) return take(text);
        return std::unexpected("found nothing; allowed: a fence device, because " + plan.partner + " has one too");
      });
  if (node) plan.against_node = *node;
}

// Accepts a disk's number in the printed list, or a path.
Taken<std::string> take_disk(const std::string& text, const std::vector<FoundDisk>& disks) {
  const bool number = !text.empty() && text.size() < 4 && text.find_first_not_of("0123456789") == std::string::npos;
  if (!number || disks.empty()) return take_path(text);
  const auto place = static_cast<std::size_t>(std::stoi(text));
  if (place >= 1 && place <= disks.size()) return disks[place - 1].path;
  return std::unexpected(fmt::format("found {}; allowed: a number from 1 to {}, or a path", text, disks.size()));
}

void list_disks(const NodeSurvey& survey, const Dialog& dialog) {
  constexpr double kGiB = 1024.0 * 1024 * 1024;
  dialog.say("\nDisks on this node (choose only ones that the partner can also reach):");
  for (std::size_t i = 0; i < survey.disks.size(); ++i) {
    const FoundDisk& disk = survey.disks[i];
    dialog.say(fmt::format("  {}  {}  {:.1f} GiB{}{}", i + 1, disk.path, static_cast<double>(disk.bytes) / kGiB,
                           disk.file_system.empty() ? "" : "  ", disk.file_system));
  }
  if (survey.disks.empty()) dialog.say("  none found; enter a path that is valid on both nodes");
}

void plan_mailboxes(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  for (const std::string& given : options.mailboxes) {
    const auto path = take_path(given);
    if (!path) dialog.fail("--mailbox: " + path.error());
    plan.mailboxes.push_back(path.value_or(""));
  }
  if (!options.mailboxes.empty() || !dialog.asks()) return;
  const auto path =
      dialog.ask("Mailbox disk: a shared partition of at least 160 KiB, for heartbeats if all networks fail",
                 std::string(kNoneAnswer), [&survey](const std::string& text) -> Taken<std::string> {
                   if (is_none(text)) return "";
                   return take_disk(text, survey.disks);
                 });
  if (path && !path->empty()) plan.mailboxes.push_back(*path);
}

// Returns no pool if the answer is "none".
Taken<std::optional<PlannedPool>> take_storage(const std::string& text, const NodeSurvey& survey,
                                               const PairPlan& plan) {
  if (text == kNoneAnswer && !plan.pools.empty()) return std::nullopt;
  const bool lvm = text.starts_with("lvm=");
  const bool zfs = text.starts_with("zfs=");
  const auto taken = lvm ? take_lvm(text.substr(4)) : zfs ? take_zfs(text.substr(4)) : take_disk(text, survey.disks);
  if (!taken) return std::unexpected(taken.error());
  PlannedPool pool;
  (lvm ? pool.lvm : zfs ? pool.zfs : pool.device) = *taken;
  if (const auto free = check_storage_is_free(pool, plan); !free) return std::unexpected(free.error());
  return pool;
}

void ask_file_system(const NodeSurvey& survey, Dialog& dialog, PlannedPool& pool) {
  pool.directory =
      dialog.ask("  Mount point", pool.zfs.empty() ? "/srv/" + pool.name : "/" + pool.zfs, take_path).value_or("");
  if (!pool.zfs.empty()) return;
  const auto known = std::ranges::find(survey.disks, pool.device, &FoundDisk::path);
  const bool has_type = known != survey.disks.end() && !known->file_system.empty();
  pool.file_system = dialog.ask("  File system type", has_type ? known->file_system : "xfs", take_name).value_or("");
}

void ask_pool(const std::string& home, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  const auto storage =
      dialog.ask(fmt::format("Disk that {} normally serves", home), plan.pools.empty() ? "" : std::string(kNoneAnswer),
                 [&](const std::string& text) { return take_storage(text, survey, plan); });
  if (!storage || !*storage) return;
  PlannedPool pool = **storage;
  pool.home = home;
  pool.name = dialog.ask("  Pool name", plan.pools.empty() ? "pool-a" : "pool-b", take_name).value_or("");
  dialog.ask(
      "  Service (nfs, iscsi or nvme)", std::string(kNoneAnswer), [&pool](const std::string& text) -> Taken<bool> {
        const auto service = take_service(text);
        if (!service) return std::unexpected(service.error());
        pool.service = *service;
        if (!pool.is_block() || pool.zfs.empty() || pool.zfs.contains('/')) return true;
        return std::unexpected("found a service that needs a ZFS volume; allowed for a whole ZFS pool: nfs or none");
      });
  if (!pool.is_block()) ask_file_system(survey, dialog, pool);
  dialog.ask("  Service address for its clients, such as 192.0.2.10/24",
             pool.service == PoolService::none ? std::string(kNoneAnswer) : "",
             [&pool](const std::string& text) -> Taken<bool> {
               pool.address.clear();
               auto taken = is_none(text) ? std::expected<void, std::string>() : take_service_address(text, pool);
               if (taken) taken = check_service_address(pool);
               if (!taken) return std::unexpected(taken.error());
               return true;
             });
  plan.pools.push_back(std::move(pool));
}

void plan_pools(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog, PairPlan& plan) {
  for (const std::string& given : options.pools) {
    auto pool = take_pool(given, plan);
    if (!pool) return dialog.fail("--pool: " + pool.error());
    plan.pools.push_back(std::move(*pool));
  }
  if (options.pools.empty() && dialog.asks()) {
    dialog.say("\nEnter a disk's number or path, lvm=GROUP/VOLUME or zfs=POOL/DATASET. Nothing is formatted.");
    ask_pool(plan.node, survey, dialog, plan);
    if (!plan.pools.empty()) ask_pool(plan.partner, survey, dialog, plan);
  }
  if (plan.pools.empty())
    dialog.fail("at least one pool is required: --pool name=pool-a,home=" + plan.node +
                ",device=/dev/disk/by-id/...,directory=/srv/pool-a");
}

std::expected<PairPlan, std::string> plan_pair(const InitOptions& options, const NodeSurvey& survey, Dialog& dialog) {
  const auto name = [](const std::string& text) { return take_name(text); };
  PairPlan plan;
  plan.key_file = options.folder + "/pair.key";
  plan.pair = dialog.flag_or_ask("--pair", options.pair, "Pair name", "pair", name).value_or("");
  plan.node = dialog.flag_or_ask("--node", options.node, "This node's name", survey.host, name).value_or("");
  plan.partner = dialog
                     .flag_or_ask("--partner", options.partner, "Partner's name", "",
                                  [&](const std::string& text) -> Taken<std::string> {
                                    if (text == plan.node)
                                      return std::unexpected("found this node's name; allowed: the partner's name");
                                    return take_name(text);
                                  })
                     .value_or("");
  if (!dialog.failure().empty()) return std::unexpected(dialog.failure());
  plan_links(options, survey, dialog, plan);
  plan_fences(options, survey, dialog, plan);
  if (dialog.asks() && (options.mailboxes.empty() || options.pools.empty())) list_disks(survey, dialog);
  plan_mailboxes(options, survey, dialog, plan);
  plan_pools(options, survey, dialog, plan);
  if (!dialog.failure().empty()) return std::unexpected(dialog.failure());
  return plan;
}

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
  const Fd fd(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file.mode));
  if (!fd.valid()) return std::unexpected(errno_text(fresh + " cannot be written"));
  const bool written =
      ::fchmod(fd.get(), file.mode) == 0 &&
      ::write(fd.get(), file.content.data(), file.content.size()) == static_cast<ssize_t>(file.content.size()) &&
      ::fsync(fd.get()) == 0;
  const std::string failure = written ? "" : errno_text(fresh + " cannot be written");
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
    return pool.service != PoolService::none || pool.device.empty();
  };
  if (std::ranges::any_of(plan.pools, has_stack))
    next.emplace_back("hapair prepare                      # on both nodes");
  next.emplace_back("hapair check                        # on both nodes");
  next.emplace_back("systemctl enable --now ccmd hapaird # on both nodes");
  if (std::ranges::any_of(plan.links, [](const PlannedLink& link) { return !link.early_boot.empty(); }))
    next.emplace_back("update-initramfs -u                 # optional, with hapair-initramfs: early boot");
  next.emplace_back("hapair status");
  return next;
}

std::vector<std::string> client_commands(const PairPlan& plan) {
  std::vector<std::string> commands;
  for (const PlannedPool& pool : plan.pools) {
    if (pool.service != PoolService::none) commands.push_back(client_command(plan, pool));
  }
  return commands;
}

std::string listed(const std::string& title, const std::vector<std::string>& lines) {
  std::string text = "\n" + title + "\n";
  for (const std::string& line : lines) text += "  " + line + "\n";
  return text;
}

// Validates both files as `hapair check` would, except that agents need not be installed yet.
std::vector<std::string> problems_of(const std::string& one, const std::string& other) {
  std::vector<std::string> problems;
  const auto first = agent::load_agent_config(one);
  const auto second = agent::load_agent_config(other);
  for (const auto* config : {&first, &second}) {
    if (!*config) problems.insert(problems.end(), config->error().lines().begin(), config->error().lines().end());
  }
  if (!first || !second) return problems;
  problems = agent::compare(*first, *second).problems;
  for (const agent::Conflict& conflict : agent::find_conflicts(*first)) problems.push_back(conflict.text);
  std::ranges::move(check_stacks(*first).problems, std::back_inserter(problems));
  return problems;
}

Exit initialise(const Common& common, const InitOptions& options) {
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
  const NodeSurvey survey = survey_node();
  auto plan = plan_pair(options, survey, dialog);
  if (!plan) return complain(common, {Exit::usage, plan.error()});
  const std::vector<std::string> protection = plan_protection(survey, system_probes(), options.without, *plan);
  if (!ccm::start_crypto()) return complain(common, {Exit::failed, "cannot get random data for the key"});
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
  const std::vector<std::string> problems = problems_of(own, files.back().path);
  const auto config = agent::load_agent_config(own);
  if (common.json) {
    print_json({{"written", {files[0].path, files[1].path, files[2].path}},
                {"copy", copies_of(*plan, options.folder)},
                {"next", next_of(*plan)},
                {"connect", client_commands(*plan)},
                {"protection", protection},
                {"uncovered", config ? uncovered_json(*config) : Json::array()},
                {"problems", problems}});
  } else {
    print(listed("Written:", written));
    if (!protection.empty()) print(listed("Protection (--without declines a part):", protection));
    if (config) print(uncovered_text(*config, style_of_terminal()));
    print(listed("Copy to " + plan->partner + ":", copies_of(*plan, options.folder)) + listed("Then:", next_of(*plan)));
    if (const auto commands = client_commands(*plan); !commands.empty()) print(listed("On a client:", commands));
    if (!problems.empty()) print(listed("Correct these problems first (hapair check lists them too):", problems));
  }
  return problems.empty() ? Exit::ok : Exit::configuration;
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
           "service=nfs, iscsi or nvme, with clients= and target=. init never formats a disk."},
      [&line, options] { return initialise(line.common(), *options); });
  const auto add = [&init](const char* name, auto& value, const char* what, const char* type) {
    return init.add_option(name, value, what).type_name(type);
  };
  add("--pair", options->pair, "the pair's name (default: pair)", "NAME");
  add("--node", options->node, "this node's name (default: the host name)", "NAME");
  add("--partner", options->partner, "the partner's name", "NAME");
  add("--link", options->links, "both nodes' addresses on a shared network; repeat for up to 4 links", "OWN=PARTNER");
  add("--fence", options->fence, "the device that powers off the partner: \"ipmi\" or a fence agent, with options",
      "'AGENT NAME=VALUE...'");
  add("--partner-fence", options->partner_fence, "the device that powers off this node, for the partner's file",
      "'AGENT NAME=VALUE...'");
  add("--mailbox", options->mailboxes, "a shared partition for heartbeats, and for leases if there is a watchdog",
      "DEVICE");
  add("--pool", options->pools,
      "storage, its service and its address: name=,home=,device=,directory=,ip=,service=", "KEY=VALUE,...");
  add("--without", options->without, "do not set up reservations, leases, client-heartbeats or power-on; repeatable",
      "PROTECTION")
      .one_of({kProtections.begin(), kProtections.end()});
  add("--dir", options->folder, "the folder to write to", "FILE").show_default();
  init.add_flag("--force", options->force, "replace existing files, keeping backups as FILE~");
}

}  // namespace hapair::cli
