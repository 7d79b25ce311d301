#include "ccm/ports/direct_orders.h"

#include <utility>

#include "ccm/wire/observation.h"

namespace hapair::ccm {

DirectOrders::DirectOrders(DirectChannel& channel) : channel_(&channel) { store_shared(channel.active, 1); }

void DirectOrders::order(ConnectionOrder order) {
  if (order.exposure == 0 && phase_ == Phase::none) return;
  order.serial = ++serial_;
  phase_ = order.exposure == 0 ? Phase::none : Phase::connecting;
  sequence_write(channel_->order_sequence, channel_->order, order);
  store_shared(channel_->order_serial, serial_);
  wake_ = true;
}

ConnectionNews DirectOrders::take_news() {
  if (phase_ != Phase::none && load_shared(channel_->disconnected) == serial_) {
    phase_ = Phase::none;
    return ConnectionNews::not_connected;
  }
  if (phase_ != Phase::connecting || load_shared(channel_->connected) != serial_) return ConnectionNews::none;
  phase_ = Phase::up;
  return ConnectionNews::connected;
}

void DirectOrders::publish(const MessageCredits& credits) {
  if (credits == published_) return;
  wake_ |= credits.allowed != published_.allowed;
  if (MessageGrants::worth_telling(credits.offered, woken_for_)) {
    woken_for_ = credits.offered;
    wake_ = true;
  }
  published_ = credits;
  sequence_write(channel_->credits_sequence, channel_->credits, credits);
}

bool DirectOrders::take_wake() { return std::exchange(wake_, false); }

SenderTraffic DirectOrders::traffic() const {
  traffic_ = sequence_read(channel_->traffic_sequence, channel_->traffic).value_or(traffic_);
  return traffic_;
}

}  // namespace hapair::ccm
