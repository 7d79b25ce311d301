// One port's device resources: the exposed memory, copy buffers, completions, and a separate protection domain, so that
// one port's key is useless on another.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "ccm/fabric/port_fabric.h"
#include "ccm/fabric/verbs/capabilities.h"
#include "ccm/fabric/verbs/handles.h"

namespace hapair::ccm::verbs {

// The RDMA device, shared by all ports of a fabric.
struct PortDevice : Capabilities {
  // `anchor` is bound to the device and keeps it open (see device.h).
  static std::expected<std::shared_ptr<PortDevice>, std::string> open(Handle<rdma_cm_id> anchor);

  [[nodiscard]] ibv_context* context() const { return anchor->verbs; }

  Handle<rdma_cm_id> anchor;
  Handle<ibv_comp_channel> channel;
};

class PortMemory {
 public:
  static constexpr std::size_t kPieceBytes = std::size_t{32} * 1024;
  static constexpr std::size_t kPieces = 32;  // in flight
  static constexpr std::size_t kReceives = PortFabric::kMaxReceives;

  static std::expected<std::shared_ptr<PortMemory>, std::string> make(std::shared_ptr<PortDevice> device,
                                                                      const PortExposure& exposure);

  [[nodiscard]] const PortDevice& device() const { return *device_; }
  [[nodiscard]] ibv_pd* domain() const { return domain_.get(); }
  [[nodiscard]] const ibv_mr* exposed() const { return exposed_.get(); }  // null if nothing is exposed
  [[nodiscard]] const ibv_mr& control() const { return *control_region_; }
  [[nodiscard]] unsigned int partners_rights() const { return partners_rights_; }

  // The buffers for an operation's piece and for a received message.
  [[nodiscard]] std::span<std::byte> piece(std::size_t slot) const;
  [[nodiscard]] std::span<std::byte> receive(std::size_t slot) const;
  [[nodiscard]] ibv_sge in_buffers(std::span<const std::byte> bytes) const;
  // Returns a scatter/gather entry if `bytes` are in registered memory, and so need no copy. On iWARP a read's target
  // never qualifies, because it would have to be remotely writable.
  [[nodiscard]] std::optional<ibv_sge> in_registered(std::span<const std::byte> bytes, bool as_target) const;

  [[nodiscard]] ibv_qp_init_attr pair_attributes() const;
  std::optional<ibv_wc> next_completion() const;
  [[nodiscard]] ibv_cq* completions() const { return completions_.get(); }

 private:
  PortMemory() = default;
  struct FreeBuffers {
    void operator()(std::byte* buffers) const;
  };

  std::shared_ptr<PortDevice> device_;
  std::unique_ptr<std::byte[], FreeBuffers> buffers_;
  unsigned int partners_rights_ = 0;
  Handle<ibv_pd> domain_;
  Handle<ibv_cq> completions_;
  Handle<ibv_mr> buffers_region_;
  Handle<ibv_mr> control_region_;
  Handle<ibv_mr> exposed_;
  std::array<Handle<ibv_mr>, 2> local_;
};

}  // namespace hapair::ccm::verbs
