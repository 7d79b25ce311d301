// Sets up and ends this node's connection to the partner. Its calls may wait for firmware.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/device.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/fabric/verbs/verbs_settings.h"
#include "ccm/wire/connect_data.h"

namespace hapair::ccm::verbs {

class Dialer {
 public:
  struct Failure {
    FabricError error = FabricError::none;
    std::string call{};  // the local call that failed, if the cause is on this node
  };
  // The partner's answer or a failure; empty if nothing has changed.
  using Progress = std::optional<std::expected<ConnectAnswer, Failure>>;

  Dialer(const VerbsSettings& settings, const Endpoint& local, const Endpoint& partner, SlowCalls& slow)
      : settings_(settings), local_(local), partner_(partner), slow_(slow) {}

  Progress begin(rdma_event_channel& channel, std::shared_ptr<Device> device);
  Progress take(const CmEvent& event);
  // On iWARP another thread sends the request. Call check_request() often while requesting().
  [[nodiscard]] bool requesting() const { return request_ != Request::none; }
  Progress check_request();
  void end();

  [[nodiscard]] bool active() const { return id_ != nullptr; }
  [[nodiscard]] bool owns(const rdma_cm_id* id) const { return active() && id == id_.get(); }
  [[nodiscard]] ibv_qp* pair() const { return id_->qp; }

 private:
  enum class Request : std::uint8_t { none, waiting, sent };

  Progress find_route();
  Progress make_pair();
  Progress send_request();

  const VerbsSettings& settings_;
  Endpoint local_;
  Endpoint partner_;
  SlowCalls& slow_;
  std::shared_ptr<Device> device_;
  Handle<rdma_cm_id> id_;
  Request request_ = Request::none;
};

}  // namespace hapair::ccm::verbs
