// The partner's state, and the links to it.
#pragma once

#include "agent/health/facts.h"
#include "agent/health/finding.h"

namespace hapair::agent {

// "beta is unreachable"; empty if the partner is alive.
std::string partner_sentence(const control::v1::StatusReply& status, const HealthFacts& facts);
void check_links(const control::v1::StatusReply& status, const HealthFacts& facts, Findings& findings);
// True for a mailbox disk that this node has written to for a while, without ever seeing its running partner there.
bool never_showed_partner(const control::v1::StatusReply& status, const control::v1::NetworkStatus& network);

}  // namespace hapair::agent
