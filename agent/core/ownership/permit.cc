#include "agent/core/ownership/permit.h"

#include <algorithm>
#include <chrono>

#include "agent/core/arbiter/lease.h"
#include "agent/core/messages/proof_text.h"

namespace hapair::agent {
namespace {

// Returns an epoch above all that either node has seen for the pool.
Epoch next_epoch(const PoolDurable& mine, const PartnerPool& partner, Epoch known) {
  return std::max({mine.epoch, mine.claim, partner.epoch, partner.claim, known}).next();
}

Epoch epoch_of_claim(const PoolDurable& durable, Epoch known) {
  return known < durable.claim ? durable.claim : known.next();
}

PermitKind kind_of(ProofSource source) {
  switch (source) {
    case ProofSource::reboot:
      return PermitKind::rebooted;
    case ProofSource::shutdown:
      return PermitKind::released;
    case ProofSource::lease:
      return PermitKind::expired;
    case ProofSource::fence:
    case ProofSource::operator_:
    case ProofSource::access:
    case ProofSource::reservation:
      break;
  }
  return PermitKind::fenced;
}

}  // namespace

std::string_view text_of(PermitKind kind) {
  switch (kind) {
    case PermitKind::released:
      return "released";
    case PermitKind::fenced:
      return "fenced";
    case PermitKind::rebooted:
      return "rebooted";
    case PermitKind::held:
      return "held";
    case PermitKind::ordered:
      return "ordered";
    case PermitKind::expired:
      return "expired";
  }
  return "unknown";
}

std::optional<TakeoverPermit> TakeoverPermit::from_release(const PoolDurable& mine, const PartnerPool& partner,
                                                           Epoch known, std::string_view channel) {
  const bool offered =
      partner.owner == PoolOwner::publisher && partner.released && partner.state == PoolState::released;
  // An offer below an epoch that this node has held is stale.
  const bool current = mine.owner.empty() || partner.epoch >= mine.epoch;
  if (!offered || !current) return std::nullopt;
  return TakeoverPermit(PermitKind::released, mine.pool, next_epoch(mine, partner, known),
                        msg::release_proof(partner.epoch, channel));
}

std::optional<TakeoverPermit> TakeoverPermit::from_consent(const PoolDurable& mine, const PartnerPool& partner,
                                                           Epoch known, const PartnerView& view,
                                                           std::uint64_t own_run_id, std::uint64_t asked_serial,
                                                           std::string_view channel) {
  const bool answered = view.saw_run_id == own_run_id && asked_serial != 0 && view.saw_serial >= asked_serial;
  if (!answered || !holds_nothing(partner)) return std::nullopt;
  return TakeoverPermit(PermitKind::released, mine.pool, next_epoch(mine, partner, known), msg::consent_proof(channel));
}

std::optional<TakeoverPermit> TakeoverPermit::from_proof(const PoolDurable& durable, const DownProof& proof,
                                                         Epoch known, Instant now) {
  if (durable.claim.value() == 0) return std::nullopt;
  const bool recent = now - proof.at < std::chrono::seconds(1);
  return TakeoverPermit(kind_of(proof.source), durable.pool, epoch_of_claim(durable, known),
                        recent ? proof.text : msg::earlier_proof(proof.text, now - proof.at));
}

std::optional<TakeoverPermit> TakeoverPermit::from_poison(const PoolDurable& durable, const FenceReport& report,
                                                          Epoch known) {
  if (report.result != FenceResult::confirmed || !report.by_partner || durable.claim.value() == 0) return std::nullopt;
  return TakeoverPermit(PermitKind::fenced, durable.pool, epoch_of_claim(durable, known), msg::fence_proof(report));
}

std::optional<TakeoverPermit> TakeoverPermit::from_kept(const PoolDurable& record, const KeptPool& kept,
                                                        const NodeName& self) {
  if (kept != KeptPool{record.pool, record.epoch} || record.owner != self || record.released || record.earlier_boot)
    return std::nullopt;
  return TakeoverPermit(PermitKind::held, record.pool, record.epoch, msg::possession_proof(record.epoch));
}

std::optional<TakeoverPermit> TakeoverPermit::from_order(const PoolDurable& durable, std::string_view not_heard) {
  if (durable.claim.value() == 0) return std::nullopt;
  return TakeoverPermit(PermitKind::ordered, durable.pool, durable.claim, msg::order_proof(not_heard));
}

std::optional<TakeoverPermit> TakeoverPermit::from_possession(const DurableState& durable, const PoolName& pool,
                                                              const NodeName& self, const BootId& boot_id) {
  if (!boot_id.known() || durable.boot_id != boot_id) return std::nullopt;
  const auto it = std::ranges::find(durable.pools, pool, &PoolDurable::pool);
  if (it == durable.pools.end() || it->owner != self || !it->held || it->released) return std::nullopt;
  return TakeoverPermit(PermitKind::held, pool, it->epoch, msg::possession_proof(it->epoch));
}

}  // namespace hapair::agent
