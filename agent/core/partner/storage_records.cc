#include "agent/core/partner/storage_records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/storage_messages.h"

namespace hapair::agent {
namespace {

constexpr Duration kSendInterval = std::chrono::milliseconds(250);
constexpr Duration kSaveRetry = std::chrono::seconds(5);

}  // namespace

void StorageRecords::load(Instant now, const Started& started) {
  if (!started.storage) out_.log(now, 0, msg::StorageRecordLost{started.storage.error()});
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    StorageRecord& record = records_[config_.pools[i].name];
    record.lost = !started.storage;
    if (started.storage && started.storage->contains(config_.pools[i].name))
      record = started.storage->at(config_.pools[i].name);
    summaries_[i] = summary_of(record);
  }
  dirty_ = started.storage &&
           std::ranges::any_of(*started.storage, [this](const auto& entry) { return !records_.contains(entry.first); });
}

StorageRecord& StorageRecords::edit(PoolIndex pool) {
  dirty_ = true;
  return records_.at(config_.pools[pool].name);
}

std::uint64_t StorageRecords::first_revision(PoolIndex pool) const {
  constexpr unsigned kCounterBits = 20;
  constexpr std::uint64_t kHighestEpoch = std::uint64_t{1} << 40U;
  return std::min(store_.wanted(pool).epoch.value(), kHighestEpoch) << kCounterBits;
}

void StorageRecords::put(PoolIndex pool, StorageMap storage, bool untried) {
  const std::uint64_t theirs = partners(pool) == nullptr ? 0 : partners(pool)->revision;
  StorageRecord& record = edit(pool);
  record = {.revision = std::max({record.revision, theirs, first_revision(pool)}) + 1,
            .untried = untried || record.untried,
            .storage = std::move(storage)};
  summaries_[pool] = summary_of(record);
  send_again_at_.reset();
}

void StorageRecords::set_tried(PoolIndex pool) {
  if (of(pool).untried) edit(pool).untried = false;
}

void StorageRecords::take_from_partner(PoolIndex pool, const StorageRecord& theirs, bool serves) {
  const StorageSummary offered = summary_of(theirs);
  if (!offered.newer_than(summaries_[pool])) return;
  StorageRecord& record = edit(pool);
  if (serves && !record.storage.empty() && offered.identity != summaries_[pool].identity) {
    record.revision = theirs.revision + 1;
  } else {
    record = {.revision = theirs.revision, .storage = theirs.storage};
  }
  summaries_[pool] = summary_of(record);
}

void StorageRecords::on_saved(Instant now, const StorageRecordsSaved& saved) {
  answered_serial_ = saved.serial;
  const bool failed = !saved.problem.empty();
  if (!std::exchange(failing_, failed) && failed) out_.log(now, 0, msg::StorageRecordNotSaved{saved.problem});
  save_again_at_ = failed ? std::optional(now + kSaveRetry) : std::nullopt;
}

void StorageRecords::run(Instant now) {
  bool any_due = false;
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (of(i).untried && shared(i)) set_tried(i);
    any_due |= is_due_to_partner(i);
  }
  if (std::exchange(dirty_, false) || (save_again_at_ && now >= *save_again_at_)) {
    save_again_at_.reset();
    out_.send(SaveStorageRecords{++serial_, records_});
  }
  if (!any_due) send_again_at_.reset();
  if (!any_due || (send_again_at_ && now < *send_again_at_)) return;
  send_again_at_ = now + kSendInterval;
  SendStorageRecords message;
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (is_due_to_partner(i)) message.records[config_.pools[i].name] = {of(i).revision, false, false, of(i).storage};
  }
  out_.send(std::move(message));
}

void StorageRecords::add_wakeups(Wakeup& wakeup) const {
  wakeup.at(save_again_at_);
  wakeup.at(send_again_at_);
}

const StorageSummary* StorageRecords::partners(PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  return theirs != nullptr && theirs->storage ? &*theirs->storage : nullptr;
}

// Only a rail can carry a record.
bool StorageRecords::is_due_to_partner(PoolIndex pool) const {
  return heartbeat::answers(partner_.verdict()) && partners(pool) != nullptr &&
         summaries_[pool].newer_than(*partners(pool));
}

bool StorageRecords::partner_has_newer(PoolIndex pool) const {
  return partners(pool) != nullptr && partners(pool)->newer_than(summaries_[pool]);
}

bool StorageRecords::outdated(PoolIndex pool) const {
  return partner_has_newer(pool) && partners(pool)->identity != summaries_[pool].identity;
}

bool StorageRecords::needs_new_revision(PoolIndex pool) const {
  const bool partner_has_it = partners(pool) != nullptr && *partners(pool) == summaries_[pool];
  return of(pool).revision == 0 || (of(pool).revision <= first_revision(pool) && !partner_has_it);
}

bool StorageRecords::shared(PoolIndex pool) const {
  return partners(pool) != nullptr && *partners(pool) == summaries_[pool] && partner_.view()->storage_saved;
}

}  // namespace hapair::agent
