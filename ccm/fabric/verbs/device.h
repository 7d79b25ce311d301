// One RDMA device as a rail uses it: a protection domain, the two pages, the operation buffers and two completion
// queues. It exists while the device does.
//
// librdmacm owns the device context and shares it among all rails. After a removal it closes the context with the last
// identifier, so this class holds an identifier (the anchor) to keep the context open.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>

#include "ccm/fabric/own_connection.h"
#include "ccm/fabric/verbs/capabilities.h"
#include "ccm/fabric/verbs/completions.h"
#include "ccm/fabric/verbs/handles.h"
#include "ccm/wire/connect_data.h"

namespace hapair::ccm::verbs {

// The pages are exposed through type 2 memory windows (IBTA 10.6.7.2), each bound to one queue pair, if the device has
// them. Otherwise every queue pair of the domain can use the registrations.
class Device {
 public:
  // `anchor` is bound to the device. The pages are at their fixed addresses.
  static std::expected<std::shared_ptr<Device>, std::string> open(Handle<rdma_cm_id> anchor,
                                                                  std::span<std::byte> status,
                                                                  std::span<std::byte> mailbox);

  [[nodiscard]] ibv_context* context() const { return anchor_->verbs; }
  [[nodiscard]] ibv_pd* domain() const { return domain_.get(); }
  // For this node's reads and writes. The heartbeat thread polls it.
  [[nodiscard]] const Completions& operations() const { return operations_; }
  // For binding the windows of inbound connections. The connector's thread polls it.
  [[nodiscard]] const Completions& bindings() const { return bindings_; }
  [[nodiscard]] int async_fd() const { return context()->async_fd; }
  [[nodiscard]] const ibv_mr& status() const { return *status_; }
  [[nodiscard]] const ibv_mr& mailbox() const { return *mailbox_; }
  [[nodiscard]] const Capabilities& capabilities() const { return capabilities_; }

  // The buffer of the operation in `slot`, one page long.
  [[nodiscard]] std::span<std::byte> buffer(std::size_t slot) const;
  [[nodiscard]] ibv_sge piece(std::size_t slot, std::size_t bytes) const;
  [[nodiscard]] static ibv_qp_init_attr pair_attributes(const Completions& completions);

  // Queries the device for the port's state.
  [[nodiscard]] bool port_active() const;

 private:
  Device() = default;
  [[nodiscard]] Handle<ibv_mr> expose(std::span<std::byte> page, unsigned int own_right,
                                      unsigned int remote_right) const;

  struct FreeBuffers {
    void operator()(std::byte* buffers) const;
  };

  Handle<rdma_cm_id> anchor_;  // released last
  Capabilities capabilities_;
  std::unique_ptr<std::byte[], FreeBuffers> buffers_;
  Handle<ibv_pd> domain_;
  Completions operations_;
  Completions bindings_;
  Handle<ibv_mr> status_;
  Handle<ibv_mr> mailbox_;
  Handle<ibv_mr> buffers_region_;
};

}  // namespace hapair::ccm::verbs
