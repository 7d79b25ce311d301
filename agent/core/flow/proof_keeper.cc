#include "agent/core/flow/proof_keeper.h"

#include <utility>

namespace hapair::agent {

void ProofKeeper::on_preempted(Instant now) {
  partner_.on_overruled(now);
  give_up_kept();
}

void ProofKeeper::on_shutdown_announced(Instant now) {
  partner_.proof().on_return(now);
  give_up_kept();
}

void ProofKeeper::give_up_kept() {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (store_.kept(i)) store_.give_up(i);
  }
}

void ProofKeeper::update(Instant now) {
  note_tested_signs();
  const std::optional<DownProof>& proof = partner_.proof().get();
  if (proof && view_.signs.refutes(*proof)) partner_.proof().on_return(now);
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    // This node's next status is the consent that the partner asks for.
    const PartnerPool* theirs = partner_.pool(i);
    if (store_.kept(i) && theirs != nullptr &&
        (theirs->request == PoolRequest::answer || view_.ownership.partner_took(i)))
      store_.give_up(i);
    const std::optional<LeaseExpiry> expiry = view_.source().expiry(now, i);
    if (expiry && !partner_.proven_down() && partner_.heard_at() < expiry->began &&
        view_.node_lease.allows_permit(now, i))
      partner_.prove_down({ProofSource::lease, ProofScope::pools, now, expiry->text}, now);
  }
}

void ProofKeeper::note_tested_signs() {
  const std::optional<PartnerView>& theirs = partner_.view();
  if (partner_.too_old() && store_.wanted().pair.signs_tested) store_.edit_pair().signs_tested = false;
  if (!theirs) return;
  bool reserved_pool_served = false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    reserved_pool_served |= view_.config.pools[i].reserves_disks &&
                            (view_.pools[i].in(PoolState::serving) || theirs->pools[i].state == PoolState::serving);
  }
  const PairRecord& pair = store_.wanted().pair;
  const bool tested = pair.signs_tested || (view_.signs.agreed() && reserved_pool_served);
  if (pair.signs_tested != tested) store_.edit_pair().signs_tested = tested;
}

void ProofKeeper::save() {
  BootMemory memory{.contact = partner_.contact().get(), .proof = partner_.proof().get(), .kept = {}};
  memory.power_off_incoming = partner_.incoming_power_off().until() > view_.lifecycle.last_step();
  memory.power_off_outgoing = partner_.outgoing_power_off().until() > view_.lifecycle.last_step();
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (const std::optional<KeptPool>& kept = store_.kept(i)) memory.kept.push_back(*kept);
  }
  if (saved_ == memory) return;
  saved_ = memory;
  out_.send_first(SaveMemory{std::move(memory)});
}

}  // namespace hapair::agent
