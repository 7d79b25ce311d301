#include "ccm/fabric/verbs/capabilities.h"

#include <algorithm>
#include <cerrno>

#include "ccm/base/fd.h"
#include "ccm/fabric/verbs/handles.h"

namespace hapair::ccm::verbs {
namespace {

constexpr int kMostReads = 16;

std::unexpected<std::string> failed(const char* call, int error) {
  errno = error;
  return std::unexpected(errno_text(call));
}

}  // namespace

std::expected<Capabilities, std::string> capabilities_of(const rdma_cm_id& bound) {
  ibv_device_attr device{};
  if (const int error = ::ibv_query_device(bound.verbs, &device); error != 0) return failed("ibv_query_device", error);
  ibv_port_attr port{};
  if (const int error = ::ibv_query_port(bound.verbs, bound.port_num, &port); error != 0) {
    return failed("ibv_query_port", error);
  }
  const Handle<ibv_pd> domain(::ibv_alloc_pd(bound.verbs));
  if (!domain) return failed("ibv_alloc_pd", errno);
  const int reads = std::min(device.max_qp_rd_atom, device.max_qp_init_rd_atom);
  const bool advertised = (device.device_cap_flags & IBV_DEVICE_MEM_WINDOW_TYPE_2B) != 0 && device.max_mw > 0;
  // The kernel driver advertises windows, but its user-space provider may lack them, as bnxt_re's does.
  const Handle<ibv_mw> window(advertised ? ::ibv_alloc_mw(domain.get(), IBV_MW_TYPE_2) : nullptr);
  return Capabilities{.reads = static_cast<std::uint8_t>(std::clamp(reads, 1, kMostReads)),
                      .windows_advertised = advertised,
                      .windows = window != nullptr,
                      .iwarp = bound.verbs->device->transport_type == IBV_TRANSPORT_IWARP,
                      .infiniband_link = port.link_layer == IBV_LINK_LAYER_INFINIBAND};
}

}  // namespace hapair::ccm::verbs
