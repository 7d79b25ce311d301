// The queue pair of a connection that the partner opened, and the memory windows that are bound to it.
#pragma once

#include <infiniband/verbs.h>
#include <rdma/rdma_cma.h>

#include <cstdint>
#include <expected>
#include <string>

#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/handles.h"

namespace hapair::ccm::verbs {

// The ID of work requests that bind windows. No operation uses it.
inline constexpr std::uint64_t kBindWork = ~std::uint64_t{0};

struct PairNeeds {
  ibv_pd* domain = nullptr;
  ibv_qp_init_attr attributes{};
  ReadDepth reads;
  bool infiniband_link = false;
};

// Creates a queue pair in the ready-to-send state for the request `id`. librdmacm would do that only in rdma_accept(),
// which is too late for binding windows.
std::expected<Handle<ibv_qp>, std::string> make_ready_pair(rdma_cm_id& id, const PairNeeds& needs);

// Binds a type 2 window (IBTA 10.6.7.2) over all of `region` to `pair`. The returned key is valid once the work request
// kBindWork has completed.
std::expected<std::uint32_t, std::string> bind_window(ibv_qp& pair, const ibv_mr& region, unsigned int right,
                                                      Handle<ibv_mw>& window);

}  // namespace hapair::ccm::verbs
