#include "ccm/client/direct_fabrics.h"

#include <string>

#include "ccm/fabric/iwarp/iwarp_port_fabric.h"
#include "ccm/fabric/verbs/verbs_port_fabric.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

std::unique_ptr<PortFabric> open_direct_fabric(const RailRoute& route) {
  if (!start_crypto()) return nullptr;
  const std::string address(name_in(route.address));
  const std::string partner_address(name_in(route.partner_address));
  std::unique_ptr<PortFabric> fabric;
  if (route.fabric == RailRoute::Fabric::iwarp) {
    fabric = std::make_unique<IwarpPortFabric>(IwarpSettings{.address = address,
                                                             .partner_address = partner_address,
                                                             .service_port = route.service_port,
                                                             .retry_timeout = Duration(route.retry_timeout_ns),
                                                             .crc = route.crc != 0,
                                                             .stall_timeout = Duration(route.stall_timeout_ns),
                                                             .direct = true});
  } else if (route.fabric == RailRoute::Fabric::verbs) {
    fabric = std::make_unique<VerbsPortFabric>(VerbsSettings{.address = address,
                                                             .partner_address = partner_address,
                                                             .service_port = route.service_port,
                                                             .retry_timeout = Duration(route.retry_timeout_ns),
                                                             .ack_timeout_exponent = route.ack_timeout_exponent,
                                                             .retry_count = route.retry_count,
                                                             .traffic_class = route.traffic_class,
                                                             .direct = true});
  }
  return fabric && fabric->open() ? std::move(fabric) : nullptr;
}

}  // namespace hapair::ccm
