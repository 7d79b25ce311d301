#include "ccm/fabric/verbs/dialer.h"

#include <cerrno>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/fabric/verbs/attempt_timeout.h"
#include "ccm/fabric/verbs/pages.h"

namespace hapair::ccm::verbs {
namespace {

Dialer::Progress failed(FabricError error, std::string call = {}) {
  return std::unexpected(Dialer::Failure{error, std::move(call)});
}

Dialer::Progress call_failed(const char* call, int error) {
  errno = error;
  const FabricError meaning = error_of_errno(error);
  return failed(meaning, meaning == FabricError::link_down ? "" : errno_text(call));
}

Dialer::Progress answer_of(const CmEvent& event) {
  const auto answer = parse_connect_answer(event.private_data());
  if (!answer || answer->service != ConnectService::early_channel || !lies_where_expected(*answer)) {
    return failed(FabricError::refused);
  }
  return *answer;
}

}  // namespace

Dialer::Progress Dialer::begin(rdma_event_channel& channel, std::shared_ptr<Device> device) {
  auto id = begin_to_resolve(channel, local_, partner_, AttemptTimeout(settings_.retry_timeout).shortest());
  if (!id) return call_failed("rdma_resolve_addr", id.error());
  device_ = std::move(device);
  id_ = std::move(*id);
  return std::nullopt;
}

Dialer::Progress Dialer::take(const CmEvent& event) {
  if (event.type == RDMA_CM_EVENT_ADDR_RESOLVED) return find_route();
  if (event.type == RDMA_CM_EVENT_ROUTE_RESOLVED) return make_pair();
  const auto error = error_of(event);
  if (!error && event.type != RDMA_CM_EVENT_ESTABLISHED) return std::nullopt;
  request_ = Request::none;
  return error ? failed(*error) : answer_of(event);
}

Dialer::Progress Dialer::find_route() {
  if (id_->verbs != device_->context()) return failed(FabricError::link_down);
  const auto begun = resolve_route(*id_, settings_.ack_timeout_exponent, settings_.traffic_class,
                                   AttemptTimeout(settings_.retry_timeout).shortest());
  return begun ? std::nullopt : call_failed("rdma_resolve_route", begun.error());
}

Dialer::Progress Dialer::make_pair() {
  ibv_qp_init_attr wanted = Device::pair_attributes(device_->operations());
  if (::rdma_create_qp(id_.get(), device_->domain(), &wanted) != 0) {
    return failed(FabricError::link_down, errno_text("rdma_create_qp"));
  }
  return send_request();
}

Dialer::Progress Dialer::send_request() {
  const ConnectBytes request = encode(ConnectRequest{ConnectService::early_channel, {}});
  rdma_conn_param parameters{};
  parameters.private_data = request.data();
  parameters.private_data_len = request.size();
  parameters.responder_resources = parameters.initiator_depth = device_->capabilities().reads;
  parameters.retry_count = settings_.retry_count;
  parameters.rnr_retry_count = 6;
  if (!device_->capabilities().iwarp) {
    return ::rdma_connect(id_.get(), &parameters) == 0 ? std::nullopt : call_failed("rdma_connect", errno);
  }
  // On iWARP, rdma_connect() may block for the TCP handshake, so SlowCalls runs it, after any earlier call returns.
  request_ = slow_.connecting() ? Request::waiting : Request::sent;
  if (request_ == Request::waiting) {
    slow_.interrupt_abandoned();
  } else {
    slow_.connect(id_.get(), parameters, request);
  }
  return std::nullopt;
}

Dialer::Progress Dialer::check_request() {
  if (request_ == Request::none) return std::nullopt;
  if (request_ == Request::waiting) return send_request();
  const auto error = slow_.take_connect_error(id_.get());
  if (!error) return std::nullopt;
  request_ = Request::none;
  return failed(error_of_errno(*error));
}

void Dialer::end() {
  if (!id_) return;
  request_ = Request::none;
  slow_.interrupt_connect(id_.get());
  slow_.release({.device = std::move(device_), .id = std::move(id_)});
}

}  // namespace hapair::ccm::verbs
