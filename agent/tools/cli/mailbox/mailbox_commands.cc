#include "agent/tools/cli/mailbox/mailbox_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "agent/config/agent_config.h"
#include "agent/storage/disk_names.h"
#include "agent/tools/cli/mailbox/mailbox_disk.h"
#include "agent/tools/cli/mailbox/mailbox_observation.h"
#include "agent/tools/cli/mailbox/mailbox_pools.h"
#include "agent/tools/client/contact.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "ccm/config/pair_config.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

// How long to watch a heartbeat before calling it stopped: five of the disk's intervals, with a minimum.
Duration timeout_of(const ccm::NetworkConfig& disk) {
  return std::max<Duration>(5 * disk.pace, std::chrono::milliseconds(500));
}
// A busy partner must not fail the check.
constexpr Duration kCheckPatience = std::chrono::seconds(2);
// ccmd reads twice and writes once for each heartbeat.
constexpr int kAccessesABeat = 3;

struct Chosen {
  ccm::PairConfig pair;
  std::vector<PoolName> pools;
  std::vector<ccm::NetworkConfig> disks;

  [[nodiscard]] std::uint8_t number_of(const ccm::NetworkConfig& disk) const {
    const auto found = std::ranges::find(pair.networks, disk.device, &ccm::NetworkConfig::device);
    return static_cast<std::uint8_t>(found - pair.networks.begin());
  }
  [[nodiscard]] MailboxObservation look(const ccm::NetworkConfig& disk, const ccm::PairKeys& keys,
                                        Duration least = {}) const {
    return observe_mailbox(disk.device, of(), number_of(disk), keys.link(), std::max(least, timeout_of(disk)));
  }
  // Empty if the disk is unreadable or does not vote.
  [[nodiscard]] std::optional<PoolsOnDisk> check_ownership(const ccm::NetworkConfig& disk,
                                                           const MailboxObservation& observed,
                                                           const ccm::Key& key) const {
    const auto deciding = agent::deciding_disks(pair);
    const auto place = std::ranges::find(deciding, disk.device);
    if (!observed.whole() || place == deciding.end()) return std::nullopt;
    return observe_pools(disk.device, of(), pools, static_cast<std::size_t>(place - deciding.begin()), deciding.size(),
                         key);
  }
  [[nodiscard]] ccm::DiskPair of() const { return {pair.pair, pair.node, pair.partner}; }
};

// The configured disks, or the named ones among them. Any other name is refused, because that disk may hold data.
std::expected<Chosen, Exit> choose(const Common& common, const std::vector<std::string>& devices) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) {
    if (common.json) print_json({{"error", config.error().lines().front()}});
    for (const std::string& problem : config.error().lines()) std::fprintf(stderr, "%s\n", problem.c_str());
    return std::unexpected(Exit::configuration);
  }
  Chosen chosen{config->pair, {}, {}};
  for (const agent::PoolConfig& pool : config->pools) chosen.pools.push_back(pool.name);
  std::string known;
  for (const ccm::NetworkConfig& network : chosen.pair.networks) {
    if (network.device.empty()) continue;
    append_item(known, network.device);
    const bool named = devices.empty() || std::ranges::find(devices, network.device) != devices.end();
    if (named) chosen.disks.push_back(network);
  }
  for (const std::string& device : devices) {
    if (std::ranges::find(chosen.disks, device, &ccm::NetworkConfig::device) != chosen.disks.end()) continue;
    return std::unexpected(
        complain(common, {Exit::failed, device + " is not a mailbox disk in " + common.config + ", which lists " +
                                            (known.empty() ? "none (ccm.mailbox_disks)" : known)}));
  }
  if (chosen.disks.empty()) {
    return std::unexpected(
        complain(common, {Exit::failed, common.config + " has no mailbox disk (ccm.mailbox_disks)"}));
  }
  return chosen;
}

// Describes the disk's problem and its remedy; empty if there is no problem.
std::string trouble_of(const ccm::NetworkConfig& disk, const MailboxObservation& observed) {
  if (observed.not_ours) {
    return disk.device + ": " + std::string(text_of(*observed.not_ours)) +
           ". To prepare it for this pair, run: hapair mailbox init " + disk.device +
           std::string(init_option(*observed.not_ours));
  }
  switch (observed.error) {
    case 0:
      return {};
    case EINVAL:
      return disk.device + ": direct I/O is not supported here; use a block device or a file on a disk";
    case EIO:
      return disk.device + ": read error, or the disk is too small; check the disk and its path";
    case EACCES:
      return disk.device + ": " + std::strerror(EACCES) + "; run as root";
    default:
      return disk.device + ": " + std::strerror(observed.error);
  }
}

std::string sentence_of(const BlockObservation& block, Duration span) {
  const auto beat_text = [&] {
    return fmt::format("heartbeat {} of incarnation {}, phase {}, hapaird {}", block.last->sequence,
                       block.last->incarnation.value(), ccm::text_of(block.last->news.phase),
                       ccm::text_of(block.last->news.agent_state));
  };
  switch (block.state) {
    case BlockObservation::State::blank:
      return "no heartbeat written yet";
    case BlockObservation::State::garbage:
      return "its block does not hold a heartbeat of this node";
    case BlockObservation::State::forged:
      return "its block failed authentication; compare the two key files. After a key change this lasts until the node "
             "writes its next heartbeat";
    case BlockObservation::State::version:
      return "its heartbeat has a different format version; install the same hapair version on both nodes";
    case BlockObservation::State::misdirected:
      return "its heartbeat belongs to another disk or network; list ccm.networks and ccm.mailbox_disks in the same "
             "order on both nodes";
    case BlockObservation::State::beats:
      return fmt::format("active: {}", beat_text());
    case BlockObservation::State::stands:
      return fmt::format("no change for at least {:.0f} ms: {}", ms_of(span), beat_text());
  }
  return {};
}

std::string reads_text(const std::vector<Duration>& reads) {
  if (reads.empty()) return "none";
  return fmt::format("{:.2f} / {:.2f} / {:.2f} ms (min / median / max of {})", ms_of(reads.front()),
                     ms_of(reads[reads.size() / 2]), ms_of(reads.back()), reads.size());
}

Json json_of(const ccm::NetworkConfig& disk, const MailboxObservation& observed,
             const std::optional<PoolsOnDisk>& pools) {
  Json out{{"name", disk.name.text()}, {"device", disk.device}, {"ours", !observed.not_ours && observed.error == 0}};
  out["problem"] = trouble_of(disk, observed);
  out["looked_ms"] = ms_of(observed.span);
  Json nodes = Json::array();
  for (const BlockObservation& block : observed.blocks) {
    if (!observed.whole()) break;
    Json node{{"node", block.node.text()}, {"state", std::string(text_of(block.state))}};
    if (block.last) {
      node["incarnation"] = block.last->incarnation.value();
      node["boot_id"] = block.last->boot_id.text();
      node["sequence"] = block.last->sequence;
      node["moved_by"] = block.moved_by;
      node["phase"] = std::string(ccm::text_of(block.last->news.phase));
      node["agent"] = std::string(ccm::text_of(block.last->news.agent_state));
    }
    nodes.push_back(std::move(node));
  }
  out["nodes"] = std::move(nodes);
  out["pools"] = pools ? json_of(*pools) : Json::array();
  Json reads{{"n", observed.reads.size()}};
  if (!observed.reads.empty()) {
    reads["min_ms"] = ms_of(observed.reads.front());
    reads["median_ms"] = ms_of(observed.reads[observed.reads.size() / 2]);
    reads["max_ms"] = ms_of(observed.reads.back());
  }
  out["reads"] = std::move(reads);
  return out;
}

void print_observation(const Chosen& chosen, const ccm::NetworkConfig& disk, const MailboxObservation& observed,
                       const std::optional<PoolsOnDisk>& pools) {
  if (const std::string trouble = trouble_of(disk, observed); !trouble.empty()) {
    print(fmt::format("  {}\n", trouble));
    return;
  }
  print(fmt::format("  mailbox area of pair {}, version {}, {} blocks of {} bytes\n", chosen.pair.pair.view(),
                    ccm::kDiskVersion, ccm::kDiskBlocks, ccm::kDiskBlockBytes));
  const std::size_t columns = std::max(chosen.pair.node.view().size(), chosen.pair.partner.view().size());
  for (const BlockObservation& block : observed.blocks) {
    print(fmt::format("  {}  {}\n", padded(block.node.view(), columns), sentence_of(block, observed.span)));
  }
  print(pools ? text_of(*pools) : "  not used for arbitration, because the number of disks is even\n");
  print(fmt::format("  a direct read takes {}\n", reads_text(observed.reads)));
}

std::vector<std::string> problems_of(const ccm::NetworkConfig& disk, const MailboxObservation& observed) {
  std::vector<std::string> problems = problems_of_device(disk.device);
  if (const std::string trouble = trouble_of(disk, observed); !trouble.empty() && observed.error != ENOENT) {
    problems.push_back(trouble);
  }
  const Duration usual = observed.reads.empty() ? Duration{} : observed.reads[observed.reads.size() / 2];
  if (kAccessesABeat * usual > disk.pace) {
    problems.push_back(
        fmt::format("{}: the median read takes {:.1f} ms, a heartbeat needs {} accesses, and pace_ms is {:g}; raise "
                    "pace_ms or use a faster path",
                    disk.device, ms_of(usual), kAccessesABeat, ms_of(disk.pace)));
  }
  for (const BlockObservation& block : observed.blocks) {
    const bool right = block.state == BlockObservation::State::blank || block.state == BlockObservation::State::beats ||
                       block.state == BlockObservation::State::stands;
    if (observed.whole() && !right) {
      problems.push_back(fmt::format("{}: {}: {}", disk.device, block.node.view(), sentence_of(block, observed.span)));
    }
  }
  return problems;
}

bool is_silent(const BlockObservation& block) {
  return block.state == BlockObservation::State::blank || block.state == BlockObservation::State::stands;
}

// Only a heartbeat that advances shows a shared disk. A copy has the same area ID, and the partner's last heartbeat.
std::string not_shown_shared(const Common& common, const std::string& partner) {
  const OptionalStatus status = optional_status(common);
  if (status && status->partner_status().verdict() == heartbeat::Verdict::alive)
    return fmt::format(
        "{0} runs, but its heartbeats do not appear here, so the disk is not shared, or {0} cannot write to it; run "
        "hapair mailbox check there, and use a disk that both nodes reach",
        partner);
  return fmt::format(
      "not shown yet to be shared, because no heartbeat of {0} advances here; check again while ccmd runs on {0}",
      partner);
}

std::expected<ccm::PairKeys, Exit> key_of(const Common& common, const ccm::PairConfig& pair) {
  auto key = ccm::load_keys(pair.key_file);
  if (key) return *key;
  return std::unexpected(complain(common, {Exit::configuration, key.error()}));
}

}  // namespace

Exit init_mailbox(const Common& common, const std::string& device, bool overwrite) {
  const auto chosen = choose(common, {device});
  if (!chosen) return chosen.error();
  const auto made = make_mailbox_area(device, chosen->of(), overwrite);
  if (!made) return complain(common, {Exit::failed, made.error()});
  const bool was_there = *made == MadeArea::was_there;
  if (common.json) {
    print_json({{"device", device}, {"made", !was_there}});
  } else {
    print(device +
          (was_there ? " already belongs to this pair; nothing was changed\n"
           : *made == MadeArea::recreated
               ? " was reinitialized, and its record of pool owners is erased. Restart hapaird on both nodes, one at a "
                 "time; until then the disk does not count for leases\n"
               : " is now a mailbox disk of pair " + chosen->pair.pair.text() +
                     "; ccmd on both nodes starts using it automatically. If it replaces a disk that was in use, "
                     "restart hapaird on both nodes, one at a time; until then it does not count for leases\n"));
  }
  return Exit::ok;
}

Exit show_mailboxes(const Common& common, const std::vector<std::string>& devices) {
  const auto chosen = choose(common, devices);
  if (!chosen) return chosen.error();
  const auto key = key_of(common, chosen->pair);
  if (!key) return key.error();
  Exit exit = Exit::ok;
  Json shown = Json::array();
  for (const ccm::NetworkConfig& disk : chosen->disks) {
    if (!common.json) {
      print(fmt::format("{}: {}\n", disk.title(), disk.device));
      std::fflush(stdout);  // a hung disk may block this program
    }
    const MailboxObservation observed = chosen->look(disk, *key);
    const auto pools = chosen->check_ownership(disk, observed, key->storage);
    if (!observed.whole() || (pools && pools->error != 0)) exit = Exit::failed;
    if (common.json) {
      shown.push_back(json_of(disk, observed, pools));
    } else {
      print_observation(*chosen, disk, observed, pools);
    }
  }
  if (common.json) print_json({{"disks", shown}});
  return exit;
}

Exit check_mailboxes(const Common& common, const std::vector<std::string>& devices) {
  const auto chosen = choose(common, devices);
  if (!chosen) return chosen.error();
  const auto key = key_of(common, chosen->pair);
  if (!key) return key.error();
  std::vector<std::string> problems;
  for (std::size_t i = 0; i < chosen->disks.size(); ++i) {
    const ccm::NetworkConfig& disk = chosen->disks[i];
    const MailboxObservation observed = chosen->look(disk, *key, kCheckPatience);
    std::vector<std::string> found = problems_of(disk, observed);
    if (const auto pools = chosen->check_ownership(disk, observed, key->storage)) {
      const std::vector<std::string> unusable = problems_of(*pools);
      for (const std::string& problem : unusable) found.push_back(disk.device + ": " + problem);
    }
    for (std::size_t other = 0; other < i; ++other) {
      if (!same_disk(disk.device, chosen->disks[other].device)) continue;
      found.push_back(disk.device + " and " + chosen->disks[other].device +
                      " are the same disk, so they fail together");
    }
    if (agent::is_kernel_name(disk.device))
      found.push_back(disk.device + " can be another disk after a boot; hapair check shows the name to use");
    if (const BlockObservation& partner = observed.blocks[1]; observed.whole() && is_silent(partner))
      found.push_back(disk.device + ": " + not_shown_shared(common, partner.node.text()));
    problems.insert(problems.end(), found.begin(), found.end());
    if (!common.json && found.empty()) {
      print(fmt::format("{}: ok; a direct read takes {}\n", disk.device, reads_text(observed.reads)));
    }
  }
  if (common.json) print_json({{"ok", problems.empty()}, {"problems", problems}, {"notes", Json::array()}});
  for (const std::string& problem : problems) std::fprintf(stderr, "%s\n", problem.c_str());
  return problems.empty() ? Exit::ok : Exit::failed;
}

}  // namespace hapair::cli
