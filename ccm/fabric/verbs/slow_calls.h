// Runs the rdma-core calls that may block, one at a time, on a separate thread.
//
// Destroying a queue pair or an identifier can take many seconds: a device waits for its firmware, and soft-RoCE for
// packets on a dead link (50 s were measured). Soft-iWARP makes its TCP connection inside rdma_connect(), which takes
// 67 s without an answer.
#pragma once

#include <pthread.h>

#include <array>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>

#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/handles.h"
#include "ccm/wire/connect_data.h"

namespace hapair::ccm::verbs {

// RDMA objects that wait to be destroyed, in reverse order of declaration. The device must outlive everything created
// on it. A window must be destroyed before its queue pair, or soft-RoCE waits 50 s.
struct Remains {
  std::shared_ptr<const void> device{};
  Handle<rdma_cm_id> id{};
  Handle<ibv_qp> pair{};
  std::array<Handle<ibv_mw>, 2> windows{};
  // The device was removed, and these are its last objects, so librdmacm may release it too. With some drivers, the
  // kernel delays the removal until then.
  bool removed = false;
};

// Stops the queue pair from serving the peer.
void disable(ibv_qp& pair);
inline void disable(rdma_cm_id& id) {
  if (id.qp != nullptr) disable(*id.qp);
}

class SlowCalls {
 public:
  SlowCalls();
  // Waits until all queued objects are destroyed.
  ~SlowCalls();
  SlowCalls(const SlowCalls&) = delete;
  SlowCalls& operator=(const SlowCalls&) = delete;

  // Disables the queue pair at once, and queues the objects for destruction on the worker thread.
  void release(Remains remains);
  // Holds all releases while the link is down. Otherwise the disconnect request cannot be sent, and soft-RoCE (Linux
  // 6.1) then never sends another connection manager message.
  void hold(bool without_link);
  // False while too many objects wait for destruction. New connection events are then left unread.
  [[nodiscard]] bool has_room();
  // The next event, if there is one and has_room(). librdmacm modifies an identifier's queue pair while it fetches an
  // event, so that must not coincide with the queue pair's release.
  bool next_event(rdma_event_channel& channel, CmEvent& event);

  // Runs rdma_connect() on the worker thread, one call at a time. A release() of `id` takes effect after the call.
  void connect(rdma_cm_id* id, const rdma_conn_param& parameters, const ConnectBytes& data);
  [[nodiscard]] bool connecting();
  // The errno of the last connect for `id`, if it has failed.
  std::optional<int> take_connect_error(const rdma_cm_id* id);
  // Abandons the connect for `id`.
  void interrupt_connect(const rdma_cm_id* id);
  // Signals an abandoned rdma_connect(). Repeat while connecting(), because a signal just before the call is lost.
  void interrupt_abandoned();

 private:
  static constexpr std::size_t kMostWaiting = 64;
  struct Connect {
    rdma_cm_id* id = nullptr;
    rdma_conn_param parameters{};
    ConnectBytes data{};
  };
  static void* run(void* self);
  void work_until_closed();
  void make_connect(std::unique_lock<std::mutex>& lock);
  void separate_pair(Remains& remains);

  std::mutex fetching_;  // held while an event is fetched
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Remains> waiting_;
  std::optional<Connect> connect_;  // the queued or running rdma_connect()
  bool abandoned_ = false;
  const rdma_cm_id* failed_ = nullptr;  // the identifier that connect_error_ belongs to
  std::optional<int> connect_error_;
  bool held_ = false;
  bool closed_ = false;
  pthread_t thread_;  // declared last, because the thread uses the other members at once
};

}  // namespace hapair::ccm::verbs
