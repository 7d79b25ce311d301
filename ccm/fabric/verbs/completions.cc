#include "ccm/fabric/verbs/completions.h"

#include "ccm/base/fd.h"
#include "ccm/fabric/verbs/cm.h"

namespace hapair::ccm::verbs {

std::expected<void, std::string> Completions::open(ibv_context* context, int entries) {
  channel_.reset(::ibv_create_comp_channel(context));
  if (!channel_) return std::unexpected(errno_text("ibv_create_comp_channel"));
  set_nonblocking(channel_->fd);
  queue_.reset(::ibv_create_cq(context, entries, nullptr, channel_.get(), 0));
  if (!queue_ || ::ibv_req_notify_cq(queue_.get(), 0) != 0) return std::unexpected(errno_text("ibv_create_cq"));
  return {};
}

void Completions::rearm() const {
  ibv_cq* queue = nullptr;
  void* context = nullptr;
  unsigned int events = 0;
  while (::ibv_get_cq_event(channel_.get(), &queue, &context) == 0) ++events;
  if (events > 0) ::ibv_ack_cq_events(queue_.get(), events);
  (void)::ibv_req_notify_cq(queue_.get(), 0);
}

std::optional<ibv_wc> Completions::next() const {
  ibv_wc completion{};
  if (::ibv_poll_cq(queue_.get(), 1, &completion) != 1) return std::nullopt;
  return completion;
}

}  // namespace hapair::ccm::verbs
