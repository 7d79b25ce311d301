// The partner and this node's permits, as ccmd and hapaird see them.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/wire/pair_view.h"

namespace hapair::ccm {

class PairWatchHandler {
 public:
  // Anything but the heartbeat has changed.
  virtual void partner_changed(const PairViewLayout& view) = 0;
  virtual void permit_changed(const PoolPermitLayout& permit) = 0;

 protected:
  ~PairWatchHandler() = default;
};

class PairWatch {
 public:
  // Readable when dispatch() has something to report.
  [[nodiscard]] int event_fd() const { return epoll_.get(); }
  // Reports what differs from the last call, so a change that was undone meanwhile is not reported. Returns the number
  // of callbacks. When ccmd has ended, the partner's state and all permits are unknown.
  std::size_t dispatch(PairWatchHandler& handler);
  // These are current, whether or not a change has been dispatched.
  const PairViewLayout& view();
  PoolPermitLayout permit(std::string_view pool);

 private:
  friend class Client;
  // `socket` is the client's.
  static std::expected<PairWatch, std::string> make(Mapping memory, Fd wake, int socket);

  Mapping memory_;
  Fd wake_;
  Fd epoll_;
  int socket_ = -1;
  bool ended_ = false;
  PairViewLayout view_;
  PairViewLayout reported_;
};

}  // namespace hapair::ccm
