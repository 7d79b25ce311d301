// What has happened in the world, as far as a node could have witnessed it. The judge's facts come from here.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::world {

class History {
 public:
  static constexpr std::size_t kPools = 3;

  // The state of the world after an event.
  struct Moment {
    Instant now;
    bool in_touch = false;        // both nodes work, and a rail joins them
    bool can_talk = false;        // both daemons run, and some link or disk joins them
    bool fit_for_leases = false;  // in touch, and both reach the arbiter and can write their records
    bool signs_work = false;
    std::array<bool, 2> ccm_runs{};
    std::array<bool, 2> reaches_devices{};
  };

  void observe(const Moment& moment);
  void on_power_off(std::size_t node);
  void on_fenced(Instant now, std::size_t asker);
  void on_started(std::size_t node, std::size_t pool, bool partner_off);
  void on_action_failed(Instant now, std::size_t node, std::size_t pool, bool stop);
  void on_disks_lost(std::size_t node, std::size_t pool) { boots_.at(node).served.at(pool) = false; }
  // The partner is no longer certain to be gone.
  void on_boot(std::size_t node) { boots_.at(1 - node).saw_partner_end = false; }
  // The node has lost its disks, its lease or its record, so what it has witnessed no longer counts.
  void on_overruled(std::size_t node);
  void on_record_lost() { leases_agreed_ = signs_tested_ = false; }

  [[nodiscard]] bool has_met_partner(std::size_t node) const { return boots_.at(node).met; }
  [[nodiscard]] bool saw_split_begin(std::size_t node) const { return boots_.at(node).saw_split_begin; }
  [[nodiscard]] bool served_last(std::size_t node, std::size_t pool) const { return boots_.at(node).served.at(pool); }
  [[nodiscard]] bool saw_partner_end(std::size_t node) const { return boots_.at(node).saw_partner_end; }
  [[nodiscard]] bool stop_has_failed(std::size_t node) const { return boots_.at(node).stop_failed; }
  [[nodiscard]] bool failed_since(std::size_t node, std::size_t pool, Instant since) const {
    return boots_.at(node).failed_at.at(pool) >= since;
  }
  [[nodiscard]] bool devices_verified(std::size_t node) const { return devices_verified_.at(node); }
  [[nodiscard]] Instant together_at() const { return together_at_; }
  [[nodiscard]] bool leases_agreed() const { return leases_agreed_; }
  [[nodiscard]] bool signs_tested() const { return signs_tested_; }
  [[nodiscard]] std::ptrdiff_t fences_since(std::size_t node, Instant since) const;

 private:
  struct Boot {
    bool met = false;
    bool saw_split_begin = false;
    bool saw_partner_end = false;
    bool stop_failed = false;
    std::array<bool, kPools> served{};
    std::array<std::optional<Instant>, kPools> failed_at{};
  };

  std::array<Boot, 2> boots_;
  std::array<std::optional<std::size_t>, kPools> last_server_{};
  std::array<std::vector<Instant>, 2> fences_;
  std::array<Instant, 2> devices_unproven_at_{};
  std::array<bool, 2> devices_verified_{};
  Instant apart_at_;
  Instant together_at_;
  Instant unfit_at_;
  Instant signs_untested_at_;
  bool had_leases_ = false;
  bool can_talk_ = false;
  bool leases_agreed_ = false;
  bool signs_tested_ = false;
};

}  // namespace hapair::world
