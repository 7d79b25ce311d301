#include "agent/daemon/node_checks.h"

#include <fmt/core.h>
#include <algorithm>
#include <memory>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/core/model/transitions.h"
#include "agent/health/reachability/frame_probe.h"
#include "agent/types/resource_type.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

struct ProbedLink {
  std::string title;
  std::string address;
  std::string partner_address;
  bool is_rail = false;
};

std::vector<ProbedLink> links_to_probe(const ccm::PairConfig& pair) {
  std::vector<ProbedLink> links;
  links.reserve(pair.rails.size() + pair.networks.size());
  for (const ccm::RailConfig& rail : pair.rails)
    links.push_back({"rail " + rail.name.text(), rail.address, rail.partner_address, true});
  for (const ccm::NetworkConfig& network : pair.networks)
    links.push_back({network.title(), network.address, network.partner_address});
  std::erase_if(links, [](const ProbedLink& link) { return link.address.empty(); });
  return links;
}

std::vector<LocalFacts::LossyLink> probe_links(const std::vector<ProbedLink>& links, const std::stop_token& stop) {
  std::vector<LocalFacts::LossyLink> lossy;
  for (const ProbedLink& link : links) {
    if (const auto loss = probe_frames(link.address, link.partner_address, stop))
      lossy.push_back({link.title, frame_loss_text(*loss), frame_loss_remedy(*loss), link.is_rail});
  }
  return lossy;
}

OwnerFacts facts_in(const control::v1::NodeReport& report, const PoolConfig& pool) {
  OwnerFacts facts;
  for (const control::v1::PoolFact& fact : report.facts()) {
    if (fact.pool() == pool.name.view()) facts[fact.key()] = fact.value();
  }
  return facts;
}

void add_facts(const OwnerFacts& facts, const PoolConfig& pool, control::v1::NodeReport& report) {
  for (const auto& [key, value] : facts) {
    control::v1::PoolFact& fact = *report.add_facts();
    fact.set_pool(pool.name.text());
    fact.set_key(key);
    fact.set_value(value);
  }
}

}  // namespace

NodeChecks::NodeChecks(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                       std::string key_fingerprint, Outputs outputs)
    : loop_(loop),
      config_(config),
      log_event_(std::move(outputs.log_event)),
      files_(std::move(key_fingerprint)),
      readiness_(clock, runner, "/proc/self/exe", std::move(outputs.readiness_changed)),
      spaces_(clock, runner) {}

void NodeChecks::configure() {
  constexpr Duration kProbeInterval = std::chrono::seconds(10);
  readiness_.configure(config_.pools);
  if (auto links = links_to_probe(config_.pair); !link_poll_ && !links.empty()) {
    link_poll_.emplace(
        loop_,
        [links = std::move(links), kProbeInterval](const std::stop_token& stop) {
          return LinkPoll::Round{probe_links(links, stop), kProbeInterval};
        },
        [this](std::vector<LocalFacts::LossyLink> lossy) { lossy_links_ = std::move(lossy); });
  }
  auto guard = std::make_shared<AddressGuard>(config_.pools);
  if (std::exchange(guarded_, guard->addresses()) == guard->addresses()) return;
  conflict_poll_.reset();
  conflicts_.clear();
  if (guarded_.empty()) return;
  conflict_poll_.emplace(
      loop_, [guard](const std::stop_token&) { return guard->poll(); },
      std::bind_front(&NodeChecks::on_conflicts, this));
}

void NodeChecks::poll(const control::v1::StatusReply& status) {
  for (PoolIndex i = 0; const control::v1::PoolStatus& pool : status.pools()) {
    spaces_.poll(i, config_.pools.at(i), pool.state() == PoolState::serving);
    readiness_.set_served(i++, pool.state() == PoolState::serving);
  }
  readiness_.poll();
}

void NodeChecks::on_conflicts(std::vector<AddressConflict> conflicts) {
  for (const AddressConflict& each : conflicts) {
    if (std::ranges::count(conflicts_, each.address, &AddressConflict::address) == 0)
      log_event_(
          Severity::error, "address-conflict",
          fmt::format("the address {} of {} is also used by the host {}", each.address, each.pool, each.other_host));
  }
  for (const AddressConflict& each : conflicts_) {
    if (std::ranges::count(conflicts, each.address, &AddressConflict::address) == 0)
      log_event_(Severity::notice, "address-conflict", fmt::format("the conflict over {} has ended", each.address));
  }
  conflicts_ = std::move(conflicts);
}

void NodeChecks::compare_reports(control::v1::NodeReport& own, const control::v1::NodeReport& partners) {
  constexpr int kMostAccounts = 500;  // so that the report fits into one frame
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    const PoolConfig& pool = config_.pools[i];
    for (const ResourceConfig& resource : pool.resources) {
      for (const std::string& line : type_of(resource).node_accounts(resource)) {
        if (own.accounts_size() == kMostAccounts) break;
        control::v1::PoolAccount& account = *own.add_accounts();
        account.set_pool(pool.name.text());
        account.set_name(line.substr(0, line.find(':')));
        account.set_id(parse_number<std::uint32_t>(line.substr(line.find(':') + 1)).value_or(0));
      }
    }
    std::vector<Need> needs;
    for (const control::v1::PoolAccount& account : partners.accounts()) {
      if (account.pool() == pool.name.view())
        needs.push_back({Need::Kind::account, account.name(), std::to_string(account.id())});
    }
    for (const control::v1::PoolDisk& disk : partners.disks()) {
      if (disk.pool() == pool.name.view()) needs.push_back({Need::Kind::same_disk, disk.path(), disk.identity()});
    }
    readiness_.set_reported(i, std::move(needs), facts_in(partners, pool));
    add_facts(readiness_.facts(i), pool, own);
  }
}

NodeFaults NodeChecks::faults() {
  files_.look(config_);
  return {static_cast<std::uint16_t>(files_.faults() | (readiness_.all_checked() ? 0 : NodeFaults::kUnchecked)),
          readiness_.unready()};
}

LocalFacts NodeChecks::facts() const {
  LocalFacts facts{.file_problem = files_.problem(),
                   .key_replaced = files_.key_replaced(),
                   .file_needs_restart = files_.needs_restart(),
                   .voting_disks = static_cast<int>(deciding_disks(config_.pair).size()),
                   .lossy_links = lossy_links_,
                   .exposures = files_.exposures()};
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) facts.gaps.push_back(readiness_.gaps(i));
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    const std::optional<Space> space = spaces_.space(i);
    if (!space) continue;
    LocalFacts::PoolSpace& entry = facts.spaces.emplace_back();
    entry.space.set_pool(config_.pools[i].name.text());
    entry.space.set_used_bytes(space->used_bytes);
    entry.space.set_free_bytes(space->free_bytes);
    entry.warning_percent = config_.pools[i].space_warning_percent;
    entry.low = entry.warning_percent > 0 && space->used_percent() >= entry.warning_percent;
  }
  for (const AddressConflict& each : conflicts_)
    facts.taken_addresses.push_back({each.pool, each.address, each.other_host});
  return facts;
}

}  // namespace hapair::agent
