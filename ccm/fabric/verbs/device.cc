#include "ccm/fabric/verbs/device.h"

#include <cstdlib>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/base/fd.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm::verbs {
namespace {

constexpr std::size_t kSlots = OwnConnection::kQueueDepth;
constexpr int kCompletions = 256;              // current operations, and flushed ones of earlier connections
constexpr std::uint32_t kPosted = 2 * kSlots;  // a write may take two work requests

}  // namespace

void Device::FreeBuffers::operator()(std::byte* buffers) const { std::free(buffers); }

std::expected<std::shared_ptr<Device>, std::string> Device::open(Handle<rdma_cm_id> anchor, std::span<std::byte> status,
                                                                 std::span<std::byte> mailbox) {
  std::shared_ptr<Device> device(new Device);
  ibv_context* const context = anchor->verbs;
  device->anchor_ = std::move(anchor);
  const auto capabilities = capabilities_of(*device->anchor_);
  if (!capabilities) return std::unexpected(capabilities.error());
  device->capabilities_ = *capabilities;
  device->domain_.reset(::ibv_alloc_pd(context));
  if (!device->domain_) return std::unexpected(errno_text("ibv_alloc_pd"));
  set_nonblocking(context->async_fd);
  for (Completions* const completions : {&device->operations_, &device->bindings_}) {
    if (const auto opened = completions->open(context, kCompletions); !opened) return std::unexpected(opened.error());
  }
  device->status_ = device->expose(status, 0, IBV_ACCESS_REMOTE_READ);
  // Remote write access requires local write access.
  device->mailbox_ = device->expose(mailbox, IBV_ACCESS_LOCAL_WRITE, IBV_ACCESS_REMOTE_WRITE);
  device->buffers_.reset(static_cast<std::byte*>(std::aligned_alloc(kPageBytes, kSlots * kPageBytes)));
  HAPAIR_CHECK(device->buffers_ != nullptr, "memory for the buffers of operations");
  // On iWARP the answer to a read arrives as a remote write.
  const unsigned int target = IBV_ACCESS_LOCAL_WRITE | (capabilities->iwarp ? unsigned{IBV_ACCESS_REMOTE_WRITE} : 0U);
  device->buffers_region_.reset(::ibv_reg_mr(device->domain(), device->buffers_.get(), kSlots * kPageBytes, target));
  if (!device->status_ || !device->mailbox_ || !device->buffers_region_) {
    return std::unexpected(errno_text("ibv_reg_mr") + " (is the limit of locked memory, ulimit -l, at least 256 KiB?)");
  }
  return device;
}

Handle<ibv_mr> Device::expose(std::span<std::byte> page, unsigned int own_right, unsigned int remote_right) const {
  // With memory windows, the peer gets its access through the window, so the region needs no remote right.
  const unsigned int rights = own_right | (capabilities_.windows ? unsigned{IBV_ACCESS_MW_BIND} : remote_right);
  return Handle<ibv_mr>(::ibv_reg_mr(domain_.get(), page.data(), page.size(), rights));
}

std::span<std::byte> Device::buffer(std::size_t slot) const { return {buffers_.get() + slot * kPageBytes, kPageBytes}; }

ibv_sge Device::piece(std::size_t slot, std::size_t bytes) const {
  return {reinterpret_cast<std::uint64_t>(buffer(slot).data()), static_cast<std::uint32_t>(bytes),
          buffers_region_->lkey};
}

ibv_qp_init_attr Device::pair_attributes(const Completions& completions) {
  ibv_qp_init_attr attributes{};
  attributes.send_cq = attributes.recv_cq = completions.queue();
  attributes.qp_type = IBV_QPT_RC;
  attributes.cap = {
      .max_send_wr = kPosted, .max_recv_wr = 1, .max_send_sge = 1, .max_recv_sge = 1, .max_inline_data = 0};
  return attributes;
}

bool Device::port_active() const {
  ibv_port_attr attributes{};
  return ::ibv_query_port(context(), anchor_->port_num, &attributes) == 0 && attributes.state == IBV_PORT_ACTIVE;
}

}  // namespace hapair::ccm::verbs
