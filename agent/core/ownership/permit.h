// The proof that is required to start a pool. Its constructor is private, so a start without a permit does not compile.
// Each factory checks its evidence, and returns nothing if that is incomplete.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/model/boot_memory.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "ccm/base/ids.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

enum class PermitKind : std::uint8_t {
  released,  // the owner has stopped and released the pool, or confirms that it neither holds nor claims it
  fenced,    // a fence device confirmed that the partner is down
  rebooted,  // the partner was seen in a new boot, before its storage started
  held,      // no takeover: this node has held it without interruption in this boot
  ordered,   // Pacemaker promoted it here while the partner is unreachable, so it has stopped or fenced the partner
  expired,   // the owner's lease must have expired since this node's claim was decided, or since it had quorum alone
};
std::string_view text_of(PermitKind kind);

class TakeoverPermit {
 public:
  // The partner reports that it owns the pool, has stopped it and offers it. The report is from its page or, while no
  // page is read, from `channel` (partner_blocks.h), which is used only in the text. `known` is the highest epoch that
  // this node or its cluster has seen; the new epoch is above it.
  static std::optional<TakeoverPermit> from_release(const PoolDurable& mine, const PartnerPool& partner, Epoch known,
                                                    std::string_view channel = {});

  // The partner has acknowledged publication `asked_serial` of this run of hapaird, and neither owns, claims nor starts
  // the pool. It now knows that this node may have the pool, so it needs a proof of its own to start it.
  static std::optional<TakeoverPermit> from_consent(const PoolDurable& mine, const PartnerPool& partner, Epoch known,
                                                    const PartnerView& view, std::uint64_t own_run_id,
                                                    std::uint64_t asked_serial, std::string_view channel = {});

  // `durable` is the record on disk, with the claim. `known` is the partner's highest epoch. It includes its claims,
  // because it may have taken the pool just before it went down.
  static std::optional<TakeoverPermit> from_proof(const PoolDurable& durable, const DownProof& proof, Epoch known,
                                                  Instant now);

  // The partner has obeyed a poison order, and keeps running. `durable` held the claim before the order was given.
  static std::optional<TakeoverPermit> from_poison(const PoolDurable& durable, const FenceReport& report, Epoch known);

  // For arbiter pacemaker. `durable` is the record on disk, with the claim. `not_heard` is the verdict that prevents
  // asking the partner.
  //
  // This is the only proof that relies on another system. Pacemaker promotes a clone only if no other instance is
  // promoted, and first fences a node whose state it cannot know. That requires fencing to be enabled, which the
  // resource agent checks before it starts. A partner that responds is asked instead (from_consent, from_release),
  // so Pacemaker never overrules it.
  static std::optional<TakeoverPermit> from_order(const PoolDurable& durable, std::string_view not_heard);

  // `durable` shows this node as the owner, and was written in the current boot.
  static std::optional<TakeoverPermit> from_possession(const DurableState& durable, const PoolName& pool,
                                                       const NodeName& self, const BootId& boot_id);

  // The same for a pool that was stopped, and that this node has not given up since (OwnershipStore::keeps).
  static std::optional<TakeoverPermit> from_kept(const PoolDurable& record, const KeptPool& kept, const NodeName& self);

  [[nodiscard]] PermitKind kind() const { return kind_; }
  // The epoch under which the pool may be started, once it is durable.
  [[nodiscard]] Epoch epoch() const { return epoch_; }
  [[nodiscard]] const PoolName& pool() const { return pool_; }
  [[nodiscard]] const std::string& proof() const { return proof_; }  // a description for the operator

 private:
  TakeoverPermit(PermitKind kind, PoolName pool, Epoch epoch, std::string proof)
      : kind_(kind), pool_(pool), epoch_(epoch), proof_(std::move(proof)) {}

  PermitKind kind_;
  PoolName pool_;
  Epoch epoch_;
  std::string proof_;
};

}  // namespace hapair::agent
