// The proof that is required to start a pool. Its constructor is private, so a start without a permit does not compile.
// Each factory checks its evidence, and returns nothing if that is incomplete.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "ccm/base/ids.h"
#include "ccm/wire/ownership_slot.h"
#include "heartbeat/sighting.h"

namespace hapair::agent {

enum class PermitKind : std::uint8_t {
  released,  // the owner has stopped and released the pool, or confirms that it neither holds nor claims it
  fenced,    // a fence device confirmed that the partner is down
  rebooted,  // after the claim was durable, the partner was seen in a new boot, before its storage started
  held,      // no takeover: this node has held it without interruption in this boot
  ordered,   // Pacemaker promoted it here while the partner is unreachable, so it has stopped or fenced the partner
  expired,   // the owner's lease must have expired since this node's claim was decided, or since it had quorum alone
};
std::string_view text_of(PermitKind kind);

// True if the partner, which held the pool according to `durable`, is seen in a new boot before its storage has
// started.
bool rebooted_since(const PoolDurable& durable, const NodeName& partner, const heartbeat::Sighting& seen);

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

  // `durable` is the record on disk, which must have held the claim before the fence was requested. `known` is the
  // partner's highest epoch. If it was switched off, that includes its claims, because it may have taken the pool just
  // before.
  static std::optional<TakeoverPermit> from_fence(const PoolDurable& durable, const FenceReport& report,
                                                  Epoch known = {});

  // `durable` is the record on disk, with the claim and the boot in which the partner held the pool. `seen` is an
  // authenticated page that was read after the claim became durable (`claimed_at`).
  //
  // Why no fence is needed:
  //   1. A new boot ID shows that the kernel which ran the pool is gone, with all that it started. A new incarnation
  //      would not, because ccmd can restart on a serving node.
  //   2. In its new boot the partner holds nothing (from_possession is bound to the boot ID), so it needs a permit.
  //   3. It cannot get one. A release needs this node's offer, but the record names the partner as owner. A disclaimer
  //      needs this node's answer, which Publisher gives only after recording that boot as `partner_boot`; the boot ID
  //      is then no longer new. After a fence, this node would be off. A reboot proof needs an older boot of this node
  //      in the partner's record.
  //   4. This node forgets `partner_boot` when it reboots, so nothing relies on older knowledge.
  //   5. The partner's phase is one in which it may not touch a shared disk. This is a second safeguard; steps 1 to 4
  //      hold in any phase. `unknown` does not qualify.
  //   6. `panicked` qualifies. A crash kernel publishes it under its own boot ID, so the old kernel and its programs no
  //      longer run. Only writes that were queued in an adapter could remain, and the crash kernel has reset the
  //      devices (reset_devices) seconds before. fence_kdump relies on the same. A fence would also destroy the dump.
  static std::optional<TakeoverPermit> from_reboot(const PoolDurable& durable, const NodeName& partner,
                                                   const heartbeat::Sighting& seen, Instant claimed_at);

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

  // `durable` is the record on disk, with the claim and the owner's lease terms. The mailbox disks decided for this
  // node at or before `decided_at`, after the claim was durable. The argument is in agent/core/arbiter/lease.h.
  static std::optional<TakeoverPermit> from_expiry(const PoolDurable& durable, const NodeName& partner,
                                                   const ccm::OwnershipDecision& decided, Instant decided_at,
                                                   Instant now);

  // The same for Corosync's quorum. `durable` was on disk before `quorum_waited` began, and `quorum_waited` was
  // unbroken at its newest check. The argument is in agent/core/arbiter/quorum_lease.h.
  static std::optional<TakeoverPermit> from_quorum(const PoolDurable& durable, const NodeName& partner,
                                                   const QuorumWait& quorum_waited);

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
