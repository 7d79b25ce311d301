// The handshake's proofs and the session key. Their inputs have fixed widths: the pair's name, and both nodes' names,
// incarnations, boot IDs and nonces.
#pragma once

#include "ccm/base/ids.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

// One end of a handshake. A new incarnation or nonce is a different end, for which earlier proofs do not count.
struct HandshakeEnd {
  NodeName node;
  Incarnation incarnation;
  BootId boot_id;
  Nonce nonce{};
  bool operator==(const HandshakeEnd&) const = default;
};

// The MAC on the prover's status page. It shows that the prover holds the pair's key and saw the challenger's hello.
Mac proof_of(const Key& pair_key, const PairName& pair, const HandshakeEnd& prover, const HandshakeEnd& challenger);

// Both nodes derive the same key, because the ends are ordered by node name.
Key session_key_of(const Key& pair_key, const PairName& pair, const HandshakeEnd& one, const HandshakeEnd& other);

}  // namespace hapair::ccm
