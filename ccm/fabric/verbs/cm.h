// Calls to librdmacm that both verbs fabrics use, and the meaning of its events.
#pragma once

#include <infiniband/verbs.h>
#include <rdma/rdma_cma.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/verbs/handles.h"
#include "ccm/wire/names.h"

namespace hapair::ccm::verbs {

// How many reads the two ends of a connection may have outstanding.
struct ReadDepth {
  std::uint8_t partners = 0;
  std::uint8_t own = 0;

  [[nodiscard]] ReadDepth at_most(std::uint8_t limit) const {
    return {std::min(partners, limit), std::min(own, limit)};
  }
};

// A copy of an rdma_cm_event. The original is acknowledged at once, because until then its ID cannot be destroyed.
struct CmEvent {
  rdma_cm_event_type type = RDMA_CM_EVENT_TIMEWAIT_EXIT;
  rdma_cm_id* id = nullptr;
  int status = 0;
  std::array<std::byte, 256> data{};
  std::size_t bytes = 0;
  ReadDepth requested;  // for a connection request
  [[nodiscard]] std::span<const std::byte> private_data() const { return std::span(data).first(bytes); }
};
void set_nonblocking(int fd);
std::expected<Handle<rdma_event_channel>, std::string> open_channel();
// Returns false if no event is pending.
bool next_event(rdma_event_channel& channel, CmEvent& event);

// The error if this event ends the outbound attempt or connection.
std::optional<FabricError> error_of(const CmEvent& event);
// True if the event ends the partner's connection.
bool ends_inbound(const CmEvent& event);
FabricError error_of(ibv_wc_status status);
FabricError error_of_errno(int error);

// make_bound() binds a new rdma_cm_id to the RDMA device at `local`, on the port of `local` or on any free port.
enum class Port : std::uint8_t { own, any };
std::expected<Handle<rdma_cm_id>, std::string> make_bound(rdma_event_channel& channel, const Endpoint& local, Port port,
                                                          const std::string& address);
[[nodiscard]] bool comes_from(rdma_cm_id& request, const Endpoint& host);
std::expected<void, std::string> listen(rdma_cm_id& bound, int backlog, std::uint8_t traffic_class);
// An iWARP adapter shares its TCP ports with the host, which does not know of the adapter's listener. Binding a socket
// keeps the host from using that port. The bind fails harmlessly on soft-iWARP, whose listener is a host socket.
Fd reserve_tcp_port(const Endpoint& local);
// Starts resolving `partner` from `local`. The error is an errno.
std::expected<Handle<rdma_cm_id>, int> begin_to_resolve(rdma_event_channel& channel, const Endpoint& local,
                                                        const Endpoint& partner, Duration wait_limit);
// The next step, once the address is resolved. The error is an errno.
std::expected<void, int> resolve_route(rdma_cm_id& id, std::uint8_t ack_timeout_exponent, std::uint8_t traffic_class,
                                       Duration wait_limit);

}  // namespace hapair::ccm::verbs
