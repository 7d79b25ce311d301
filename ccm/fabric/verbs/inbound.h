// The local end of the partner's connection: a queue pair that can only read the status page and write the mailbox
// page. Its traffic does not involve this node's software.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <utility>

#include "ccm/fabric/verbs/device.h"
#include "ccm/fabric/verbs/pair.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/wire/connect_data.h"

namespace hapair::ccm::verbs {

class Inbound {
 public:
  // `id` is the partner's request. Call take_apart() even after an error.
  Inbound(std::shared_ptr<Device> device, Handle<rdma_cm_id> id, ReadDepth requested, std::uint64_t number);
  std::expected<void, std::string> begin();
  // Answers the request once the windows are bound, because the partner's first read may follow the answer at once. The
  // keys go in the answer's private data.
  std::expected<void, std::string> answer_when_bound();

  [[nodiscard]] const rdma_cm_id* id() const { return parts_.id.get(); }
  // A later connection has a higher number.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] bool answered() const { return answered_; }
  // Returns true if the completion is for binding one of this connection's memory windows.
  bool take_bound(const ibv_wc& completion);
  // Moves everything out, for SlowCalls to release.
  Remains take_apart() {
    device_.reset();
    return std::move(parts_);
  }

 private:
  std::shared_ptr<Device> device_;
  ReadDepth reads_;
  std::uint32_t status_key_ = 0;
  std::uint32_t mailbox_key_ = 0;
  int to_bind_ = 0;
  bool answered_ = false;
  // With windows, this class creates the queue pair; otherwise it belongs to the identifier.
  Remains parts_;
  std::uint64_t number_;
};

}  // namespace hapair::ccm::verbs
