// The stub for builds without Corosync's libraries.
#include "agent/proof/corosync/quorum_watch.h"

namespace hapair::agent {

struct QuorumWatch::Shared {};

bool QuorumWatch::is_built() { return false; }
QuorumWatch::QuorumWatch(const QuorumWatchSettings& /*settings*/) {}
QuorumWatch::~QuorumWatch() = default;
void QuorumWatch::look() {}
int QuorumWatch::fd() const { return -1; }
QuorumUpdate QuorumWatch::take(Instant /*now*/) { return {}; }

std::expected<QuorumPreview, std::string> preview_quorum(const QuorumSides& /*sides*/, Duration /*patience*/) {
  return std::unexpected("this hapair was built without Corosync's libraries");
}

}  // namespace hapair::agent
