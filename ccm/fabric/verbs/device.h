// One RDMA device as a rail uses it: one protection domain for the peer, the two pages, the buffers of own operations,
// and two completion queues. Made when the device appears, gone with it.
//
// The device's context is the connection manager's, one for all rails of this process that use the device. It closes it
// with the last identifier once the device was removed: hence the anchor.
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

// The pages as the device exposes them: memory windows of type 2 where it has them (IBTA 10.6.7.2), bound to the one
// queue pair that may use them; where not, the registrations themselves, which every queue pair of the domain can use.
class Device {
 public:
  // `anchor` is bound to the device. The pages lie at their predetermined addresses. The error is a sentence.
  static std::expected<std::shared_ptr<Device>, std::string> open(Handle<rdma_cm_id> anchor,
                                                                  std::span<std::byte> status,
                                                                  std::span<std::byte> mailbox);

  [[nodiscard]] ibv_context* context() const { return anchor_->verbs; }
  [[nodiscard]] ibv_pd* domain() const { return domain_.get(); }
  // Of this node's reads and writes; the heartbeat thread polls it.
  [[nodiscard]] const Completions& operations() const { return operations_; }
  // Of the windows of the partner's connections; the connector's thread polls it.
  [[nodiscard]] const Completions& bindings() const { return bindings_; }
  [[nodiscard]] int async_fd() const { return context()->async_fd; }
  [[nodiscard]] const ibv_mr& status() const { return *status_; }
  [[nodiscard]] const ibv_mr& mailbox() const { return *mailbox_; }
  [[nodiscard]] const Capabilities& capabilities() const { return capabilities_; }

  // Memory of the operation in place `slot`, a page long.
  [[nodiscard]] std::span<std::byte> buffer(std::size_t slot) const;
  [[nodiscard]] ibv_sge piece(std::size_t slot, std::size_t bytes) const;
  [[nodiscard]] static ibv_qp_init_attr pair_attributes(const Completions& completions);

  // The port, as the device itself says; true where its state is active.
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
