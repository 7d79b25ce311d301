// The newest valid status that the partner's hapaird published.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"

namespace hapair::agent {

class PartnerStatus {
 public:
  enum class News : std::uint8_t { ignored, updated, restarted, too_old };

  explicit PartnerStatus(const EngineConfig& config);

  News take(const PartnerBlock& block);
  // A status from another boot is discarded, but its epochs still count.
  void on_boot_seen(const BootId& boot_id);
  // After a confirmed fence, the status is set aside until the partner shows signs of life.
  void set_aside();
  // Ends that. If the partner's hapaird `answers`, the status that was set aside is restored.
  void on_signs_of_life(bool answers);
  void forget();

  [[nodiscard]] const std::optional<PartnerView>& view() const { return view_; }
  // The newest status is from a release before kOldestPartner. There is no view then, so nothing is asked of that
  // partner or promised to it.
  [[nodiscard]] bool too_old() const { return refused_.has_value(); }
  [[nodiscard]] const BootId& boot_id() const { return boot_id_; }
  // How the status arrived; empty for a rail.
  [[nodiscard]] const std::string& channel() const { return channel_; }
  [[nodiscard]] bool is_set_aside() const { return is_set_aside_; }
  // The highest epoch or claim in a status that no longer counts.
  [[nodiscard]] Epoch earlier_epoch(PoolIndex pool) const { return earlier_epochs_[pool]; }

 private:
  struct Publication {
    std::uint64_t run_id = 0;
    std::uint64_t serial = 0;
  };

  void keep_epochs();

  std::vector<PoolName> pools_;
  std::optional<PartnerView> view_;
  BootId boot_id_;
  std::string channel_;
  std::optional<PartnerView> set_aside_;
  BootId set_aside_boot_id_;
  Publication replaced_;  // the last one of the previous hapaird, whose reads may arrive late
  std::optional<Publication> refused_;
  std::vector<Epoch> earlier_epochs_;
  bool is_set_aside_ = false;
};

}  // namespace hapair::agent
