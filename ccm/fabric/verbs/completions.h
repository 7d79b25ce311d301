// A completion queue with its own notification channel. One thread uses it at a time.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "ccm/fabric/verbs/handles.h"

namespace hapair::ccm::verbs {

class Completions {
 public:
  std::expected<void, std::string> open(ibv_context* context, int entries);

  [[nodiscard]] ibv_cq* queue() const { return queue_.get(); }
  [[nodiscard]] int fd() const { return channel_->fd; }
  // Consumes the notifications on fd(), and asks for the next one.
  void rearm() const;
  [[nodiscard]] std::optional<ibv_wc> next() const;

 private:
  Handle<ibv_comp_channel> channel_;
  Handle<ibv_cq> queue_;
};

}  // namespace hapair::ccm::verbs
