// Listens for the partner's connections and admits them. Its calls may wait for firmware.
//
// A connection request is not authenticated. During a session the partner needs no new connection, so a request is not
// admitted. It is held briefly, in case the partner is reconnecting, which ends the session within a heartbeat. If the
// session lasts, the request is rejected.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/exchange.h"
#include "ccm/fabric/verbs/inbound.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/fabric/verbs/verbs_settings.h"

namespace hapair::ccm::verbs {

class Acceptor {
 public:
  Acceptor(const VerbsSettings& settings, const Endpoint& local, const Endpoint& partner, SlowCalls& slow,
           Exchange& exchange)
      : settings_(settings), local_(local), partner_(partner), slow_(slow), exchange_(exchange) {}

  std::expected<void, std::string> listen(std::shared_ptr<Device> device, Handle<rdma_cm_id> listener);
  // Ends the listener and every connection.
  void close();
  [[nodiscard]] bool listens_on(const rdma_cm_id* id) const { return id == listener_.get(); }

  void take(Instant now, const CmEvent& event);
  void take_completions();
  // Admits or rejects waiting requests. Call it when a session begins, and often while has_waiting().
  void decide(Instant now);
  [[nodiscard]] bool has_waiting() const { return !waiting_.empty(); }
  // The outcome of setting up the last admitted connection. Each outcome is returned once.
  std::optional<std::expected<void, std::string>> take_result() { return std::exchange(result_, std::nullopt); }

 private:
  static constexpr std::size_t kConnections = 4;
  struct Request {
    Handle<rdma_cm_id> id;
    ReadDepth reads;
    Instant since;
  };

  void take_request(Instant now, const CmEvent& event);
  void reject(Handle<rdma_cm_id> id);
  void admit(Request request);
  void keep_newest();
  void note(std::optional<Inbound>& inbound, std::expected<void, std::string> step);
  void end(std::optional<Inbound>& inbound);

  const VerbsSettings& settings_;
  Endpoint local_;
  Endpoint partner_;
  SlowCalls& slow_;
  Exchange& exchange_;
  std::shared_ptr<Device> device_;
  Handle<rdma_cm_id> listener_;
  Fd tcp_port_;
  std::deque<Request> waiting_;
  std::array<std::optional<Inbound>, kConnections> connections_;
  std::uint64_t admitted_ = 0;
  std::optional<std::expected<void, std::string>> result_;
};

}  // namespace hapair::ccm::verbs
