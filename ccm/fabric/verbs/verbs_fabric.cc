#include "ccm/fabric/verbs/verbs_fabric.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/fabric/verbs/worker_thread.h"

namespace hapair::ccm {
namespace {

using verbs::News;

constexpr Duration kLinkCheckEvery = std::chrono::milliseconds(20);

}  // namespace

VerbsFabric::VerbsFabric(VerbsSettings settings)
    : settings_(std::move(settings)), attempt_timeout_(settings_.retry_timeout) {
  verbs::share_one_heap();
}

std::expected<void, std::string> VerbsFabric::open() {
  HAPAIR_CHECK(!epoll_.valid(), "a fabric is opened once");
  const auto local = Endpoint::make(settings_.address, settings_.service_port);
  const auto partner = Endpoint::make(settings_.partner_address, settings_.service_port);
  if (!local) return std::unexpected(local.error());
  if (!partner) return std::unexpected(partner.error());
  interface_.emplace(*local);
  if (auto mapped = pages_.map(settings_.rail); !mapped) return mapped;
  epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  if (!epoll_.valid() || exchange_.to_heartbeat.fd() < 0 || exchange_.to_connector.fd() < 0) {
    return std::unexpected(errno_text("epoll_create1 or eventfd"));
  }
  watch(exchange_.to_heartbeat.fd());
  connector_.emplace(settings_, *local, *partner, pages_, exchange_);
  take_updates();
  return {};
}

void VerbsFabric::watch(int fd) const {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.fd = fd;
  (void)::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
}

std::string_view VerbsFabric::trouble() const {
  if (device_ == nullptr) return no_device_.view();
  return exchange_.session ? "" : setup_trouble_.view();
}

std::string_view VerbsFabric::limitation() const {
  if (device_ == nullptr || device_->capabilities().windows || !device_->capabilities().windows_advertised) return {};
  return "the device advertises memory windows but cannot allocate one, so all connections share the same memory keys";
}

bool VerbsFabric::link_up() { return device_ != nullptr && !exchange_.port_down && interface_->up(); }

void VerbsFabric::connect(Instant now) {
  HAPAIR_CHECK(epoll_.valid(), "it is open");
  own_.begin(now);
  next_link_check_ = now + kLinkCheckEvery;
  if (device_ == nullptr || !interface_->up()) return end_own(FabricError::link_down);
  exchange_.wanted = ++attempt_;
  exchange_.to_connector.ring();
}

void VerbsFabric::set_session(bool stands) {
  if (exchange_.session.exchange(stands) != stands) exchange_.to_connector.ring();
}

void VerbsFabric::release_connection() {
  pair_ = nullptr;
  reads_.clear();
  if (exchange_.wanted.exchange(0) != 0) exchange_.to_connector.ring();
}

void VerbsFabric::drop(Instant /*now*/) {
  release_connection();
  own_.drop();
}

void VerbsFabric::end_own(FabricError why) {
  if (own_.attempting() && why == FabricError::retry_exceeded) attempt_timeout_.timed_out();
  if (host_answered(why)) attempt_timeout_.answered();
  release_connection();
  own_.end(why);
}

ibv_send_wr VerbsFabric::work_on(RemotePage page, std::size_t offset) const {
  const RemoteRegion& region = answer_.regions.at(page == RemotePage::status ? 0 : 1);
  ibv_send_wr work{};
  work.send_flags = IBV_SEND_SIGNALED;
  work.wr.rdma.remote_addr = region.address + offset;
  work.wr.rdma.rkey = region.key;
  return work;
}

bool VerbsFabric::post(Instant now, OperationId id, ibv_send_wr& work, std::size_t bytes, std::span<std::byte> into) {
  const std::size_t slot = next_work_ % OwnConnection::kQueueDepth;
  ibv_sge piece = device_->piece(slot, bytes);
  work.wr_id = attempt_;
  work.sg_list = &piece;
  work.num_sge = 1;
  // On iWARP a read follows each write, and its response proves that the write was placed.
  ibv_sge probe = device_->piece(slot, sizeof(std::uint64_t));
  ibv_send_wr read = work_on(RemotePage::status, 0);
  if (device_->capabilities().iwarp && into.empty()) {
    work.send_flags = 0;
    work.next = &read;
    read.wr_id = attempt_;
    read.opcode = IBV_WR_RDMA_READ;
    read.send_flags = IBV_SEND_SIGNALED;
    read.sg_list = &probe;
    read.num_sge = 1;
  }
  ibv_send_wr* refused = nullptr;
  if (::ibv_post_send(pair_, &work, &refused) != 0) return false;
  ++next_work_;
  own_.post({id, now, !into.empty()});
  reads_.push({into, slot});
  return true;
}

bool VerbsFabric::post_read(Instant now, OperationId id, RemotePage page, std::size_t offset,
                            std::span<std::byte> into) {
  HAPAIR_CHECK(!into.empty() && offset + into.size() <= kPageBytes, "an operation lies within its page");
  if (!own_.room_for_operation()) return false;
  ibv_send_wr work = work_on(page, offset);
  work.opcode = IBV_WR_RDMA_READ;
  return post(now, id, work, into.size(), into);
}

bool VerbsFabric::post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                             std::span<const std::byte> from) {
  HAPAIR_CHECK(!from.empty() && offset + from.size() <= kPageBytes, "an operation lies within its page");
  if (!own_.room_for_operation()) return false;
  std::ranges::copy(from, device_->buffer(next_work_ % OwnConnection::kQueueDepth).begin());
  ibv_send_wr work = work_on(page, offset);
  work.opcode = IBV_WR_RDMA_WRITE;
  return post(now, id, work, from.size(), {});
}

void VerbsFabric::take_completions(Instant now) {
  while (device_ != nullptr) {
    const auto completion = device_->operations().next();
    if (!completion) return;
    // Ignore completions of an earlier connection.
    if (completion->wr_id != attempt_ || !own_.up() || !own_.outstanding()) continue;
    if (completion->status != IBV_WC_SUCCESS) {
      const FabricError error = verbs::error_of(completion->status);
      end_own(link_up() ? error : FabricError::link_down);
      continue;
    }
    const Read read = reads_.front();
    reads_.pop();
    const auto bytes = device_->buffer(read.slot).first(read.into.size());
    std::ranges::copy(bytes, read.into.begin());
    own_.complete_oldest(now);
  }
}

void VerbsFabric::take_updates() {
  News news;
  while (exchange_.news.pop(news)) {
    switch (news.kind) {
      case News::Kind::device:
        device_ = news.device;
        device_name_ = news.text;
        ++devices_;
        watch(device_->operations().fd());
        break;
      case News::Kind::no_device:
        no_device_ = news.text;
        release_device();
        break;
      case News::Kind::setup_trouble:
        setup_trouble_ = news.text;
        break;
      case News::Kind::established:
      case News::Kind::ended:
        take_attempt_updates(news);
        break;
    }
  }
}

void VerbsFabric::take_attempt_updates(const News& news) {
  if (news.attempt != exchange_.wanted) return;
  if (news.kind == News::Kind::ended) return end_own(news.error);
  pair_ = news.pair;
  answer_ = news.answer;
  attempt_timeout_.answered();
  own_.established();
}

void VerbsFabric::release_device() {
  if (device_ == nullptr) return;
  if (!own_.none()) end_own(FabricError::link_down);
  (void)::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, device_->operations().fd(), nullptr);
  device_ = nullptr;
  exchange_.devices_released = devices_;
  exchange_.to_connector.ring();
}

void VerbsFabric::check_times(Instant now) {
  if (own_.none()) return;
  if (now >= next_link_check_) {
    next_link_check_ = now + kLinkCheckEvery;
    if (!interface_->up()) return end_own(FabricError::link_down);
  }
  const std::optional<Instant> since = own_.waiting_since();
  const Duration allowed = own_.attempting() ? attempt_timeout_.current() : settings_.retry_timeout;
  if (since && now - *since >= allowed) end_own(FabricError::retry_exceeded);
}

void VerbsFabric::take_ready(Instant now) {
  std::array<epoll_event, 2> ready{};
  const int count = ::epoll_wait(epoll_.get(), ready.data(), static_cast<int>(ready.size()), 0);
  for (int i = 0; i < count; ++i) {
    if (ready.at(static_cast<std::size_t>(i)).data.fd == exchange_.to_heartbeat.fd()) {
      exchange_.to_heartbeat.clear();
    } else if (device_ != nullptr) {
      device_->operations().rearm();
    }
  }
  take_updates();
  take_completions(now);
}

std::size_t VerbsFabric::poll(Instant now, std::span<FabricEvent> into) {
  if (std::exchange(polled_at_, now) != now) take_ready(now);
  check_times(now);
  return own_.take(into);
}

}  // namespace hapair::ccm
