#include "agent/daemon/partner_problem.h"

#include "agent/core/model/partner_view.h"

namespace hapair::agent {

std::string partner_problem(const heartbeat::PartnerWatch& watch) {
  if (watch.other_version()) return "it runs an incompatible version of hapair; install compatible versions";
  const auto& page = watch.proven_page();
  if (!page) return {};
  if (const std::uint8_t trouble = page->trouble & ccm::kDaemonTroubles; trouble != 0) {
    return ccm::text_of_trouble(trouble) + "; run hapair check there, then hapair restart";
  }
  if (page->agent.serial != 0 && !is_too_old(page->agent, page->extension) &&
      !read_block(page->agent, {}, page->extension)) {
    return "its hapaird reports a state that this version does not know; upgrade this node";
  }
  return {};
}

}  // namespace hapair::agent
