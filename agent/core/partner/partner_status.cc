#include "agent/core/partner/partner_status.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

PartnerStatus::PartnerStatus(const EngineConfig& config) : earlier_epochs_(config.pools.size()) {
  for (const PoolPlan& pool : config.pools) pools_.push_back(pool.name);
}

PartnerStatus::News PartnerStatus::take(const PartnerBlock& block) {
  const Publication next{block.block.agent_life, block.block.serial};
  // Ignore an outdated status, which a slower rail can deliver late.
  const bool replaced = next.run_id == replaced_.run_id && next.serial <= replaced_.serial;
  if (is_too_old(block.block, block.extension) && !replaced && !is_set_aside_) {
    if (view_) replaced_ = {view_->run_id, view_->serial};
    keep_epochs();
    view_.reset();
    refused_ = next;
    return News::too_old;
  }
  auto view = read_block(block.block, pools_, block.extension);
  if (!view) return News::ignored;
  if (is_set_aside_) {
    set_aside_ = std::move(view);
    set_aside_boot_id_ = block.boot_id;
    return News::ignored;
  }
  const bool restarted = !view_ || view_->run_id != view->run_id;
  if (replaced || (!restarted && view->serial < view_->serial)) return News::ignored;
  if (restarted && view_) replaced_ = {view_->run_id, view_->serial};
  if (refused_) replaced_ = *std::exchange(refused_, std::nullopt);
  view_ = std::move(view);
  boot_id_ = block.boot_id;
  channel_ = block.channel;
  return restarted ? News::restarted : News::updated;
}

void PartnerStatus::on_boot_seen(const BootId& boot_id) {
  if (view_ && boot_id_.known() && boot_id_ != boot_id) {
    keep_epochs();
    view_.reset();
  }
  if (set_aside_boot_id_.known() && set_aside_boot_id_ != boot_id) set_aside_.reset();
}

void PartnerStatus::set_aside() {
  keep_epochs();
  set_aside_boot_id_ = boot_id_;
  set_aside_ = std::exchange(view_, std::nullopt);
  is_set_aside_ = true;
}

void PartnerStatus::on_signs_of_life(bool answers) {
  if (is_set_aside_ && answers) {
    view_ = set_aside_;
    boot_id_ = set_aside_boot_id_;
    channel_.clear();
  }
  set_aside_.reset();
  is_set_aside_ = false;
}

void PartnerStatus::forget() {
  view_.reset();
  set_aside_.reset();
}

void PartnerStatus::keep_epochs() {
  if (!view_) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    earlier_epochs_[i] = std::max({earlier_epochs_[i], view_->pools[i].epoch, view_->pools[i].claim});
  }
}

}  // namespace hapair::agent
