#include "ccm/fabric/verbs/device_probe.h"

#include <array>
#include <cstring>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/device.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm::verbs {
namespace {

constexpr std::uint32_t kSoftRoceVendor = 0xffffff;
constexpr std::uint32_t kSoftIwarpVendor = 0x626d74;

}  // namespace

std::expected<ProbedDevice, std::string> probe_device(const std::string& address) {
  const auto local = Endpoint::make(address, 0);
  if (!local) return std::unexpected(local.error());
  const auto channel = open_channel();
  if (!channel) return std::unexpected(channel.error());
  auto anchor = make_bound(**channel, *local, Port::any, address);
  if (!anchor) return std::unexpected(anchor.error());
  alignas(kPageBytes) std::array<std::byte, 2 * kPageBytes> pages{};
  const auto opened =
      Device::open(std::move(*anchor), std::span(pages).first(kPageBytes), std::span(pages).last(kPageBytes));
  if (!opened) return std::unexpected(opened.error());
  const Device& device = **opened;
  ibv_qp_init_attr wanted = Device::pair_attributes(device.operations());
  const Handle<ibv_qp> pair(::ibv_create_qp(device.domain(), &wanted));
  if (!pair) return std::unexpected(errno_text("ibv_create_qp"));
  ibv_device_attr attributes{};
  (void)::ibv_query_device(device.context(), &attributes);
  const std::string name = ::ibv_get_device_name(device.context()->device);
  return ProbedDevice{.name = name,
                      .firmware = {attributes.fw_ver, ::strnlen(attributes.fw_ver, sizeof attributes.fw_ver)},
                      .software = attributes.vendor_id == kSoftRoceVendor || attributes.vendor_id == kSoftIwarpVendor,
                      .port_active = device.port_active(),
                      .capabilities = device.capabilities()};
}

}  // namespace hapair::ccm::verbs
