#include "ccm/fabric/verbs/acceptor.h"

#include <algorithm>

namespace hapair::ccm::verbs {
namespace {

constexpr int kBacklog = 16;
constexpr std::size_t kMostWaiting = 16;
constexpr int kRetryTimeoutsToWait = 4;

std::uint64_t number_of(const std::optional<Inbound>& place) { return place ? place->number() : 0; }

}  // namespace

std::expected<void, std::string> Acceptor::listen(std::shared_ptr<Device> device, Handle<rdma_cm_id> listener) {
  if (listener->verbs != device->context()) return std::unexpected("the RDMA device changed during setup");
  if (auto listening = verbs::listen(*listener, kBacklog, settings_.traffic_class); !listening) return listening;
  if (device->capabilities().iwarp) tcp_port_ = reserve_tcp_port(local_);
  device_ = std::move(device);
  listener_ = std::move(listener);
  return {};
}

void Acceptor::close() {
  for (; !waiting_.empty(); waiting_.pop_front()) slow_.release({.id = std::move(waiting_.front().id)});
  for (auto& connection : connections_) end(connection);
  if (listener_) slow_.release({.id = std::move(listener_)});
  tcp_port_.reset();
  device_.reset();
}

void Acceptor::take(Instant now, const CmEvent& event) {
  if (event.type == RDMA_CM_EVENT_CONNECT_REQUEST) return take_request(now, event);
  if (!ends_inbound(event)) return;
  for (auto& connection : connections_) {
    if (connection && connection->id() == event.id) end(connection);
  }
  const auto given_up = std::ranges::find(waiting_, event.id, [](const Request& request) { return request.id.get(); });
  if (given_up == waiting_.end()) return;
  slow_.release({.id = std::move(given_up->id)});
  waiting_.erase(given_up);
}

void Acceptor::take_request(Instant now, const CmEvent& event) {
  Handle<rdma_cm_id> id(event.id);
  if (!comes_from(*id, partner_)) return reject(std::move(id));
  const auto request = parse_connect_request(event.private_data());
  if (!request && request.error() == ConnectDataError::version) ++exchange_.other_versions;
  const bool usable = device_ && id->verbs == device_->context() && waiting_.size() < kMostWaiting;
  if (!request || request->service != ConnectService::early_channel || !usable) return reject(std::move(id));
  waiting_.push_back({std::move(id), event.requested, now});
}

void Acceptor::decide(Instant now) {
  const bool session = exchange_.session;
  if (session) keep_newest();
  for (; !waiting_.empty(); waiting_.pop_front()) {
    Request& oldest = waiting_.front();
    if (!session) {
      admit(std::move(oldest));
    } else if (now - oldest.since >= kRetryTimeoutsToWait * settings_.retry_timeout) {
      reject(std::move(oldest.id));
    } else {
      return;
    }
  }
}

void Acceptor::reject(Handle<rdma_cm_id> id) {
  ++exchange_.turned_away;
  (void)::rdma_reject(id.get(), nullptr, 0);
  slow_.release({.id = std::move(id)});
}

// Uses a free slot, or else evicts the oldest connection. The partner uses only one connection at a time.
void Acceptor::admit(Request request) {
  auto& place = *std::ranges::min_element(connections_, {}, number_of);
  end(place);
  place.emplace(device_, std::move(request.id), request.reads, ++admitted_);
  note(place, place->begin());
}

void Acceptor::keep_newest() {
  const auto& newest = *std::ranges::max_element(connections_, {}, number_of);
  for (auto& connection : connections_) {
    if (&connection != &newest) end(connection);
  }
}

void Acceptor::take_completions() {
  if (!device_) return;
  device_->bindings().rearm();
  while (const auto completion = device_->bindings().next()) {
    for (auto& connection : connections_) {
      if (!connection || !connection->take_bound(*completion)) continue;
      if (completion->status == IBV_WC_SUCCESS) {
        note(connection, connection->answer_when_bound());
      } else {
        note(connection, std::unexpected("IBV_WR_BIND_MW: " + std::string(::ibv_wc_status_str(completion->status))));
      }
    }
  }
}

void Acceptor::note(std::optional<Inbound>& inbound, std::expected<void, std::string> step) {
  if (step && !inbound->answered()) return;
  if (!step) {
    ++exchange_.turned_away;
    end(inbound);
  }
  result_ = std::move(step);
}

void Acceptor::end(std::optional<Inbound>& inbound) {
  if (inbound) slow_.release(inbound->take_apart());
  inbound.reset();
}

}  // namespace hapair::ccm::verbs
