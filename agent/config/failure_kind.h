// The failures whose result `hapair check` predicts. Their names are stable, unlike their descriptions.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair::agent {

enum class FailureKind : std::uint8_t {
  partner_down,
  partner_powered_off,
  partner_reboots,
  partner_shuts_down,
  fence_device_lost,
  poisoned,
  storage_fenced,
  daemon_lost,
  ccmd_lost,
  storage_stalled,
  rails_lost,
  all_links_lost,
  isolated,
  mailbox_minority_lost,
  mailbox_lost,
  partner_and_mailbox_lost,
  quorum_unsafe,
  corosync_stopped,
  quorum_device_lost,
  promotion_conflict,
  no_promotion,
  both_lose_power,
  mains_lost,
  returns_alone,
  stays_off,
  replication_lost,
  standby_copy_lost,
  handover_lost,
};

constexpr std::string_view text_of(FailureKind kind) {
  switch (kind) {
    case FailureKind::partner_down:
      return "partner-down";
    case FailureKind::partner_powered_off:
      return "partner-powered-off";
    case FailureKind::partner_reboots:
      return "partner-reboots";
    case FailureKind::partner_shuts_down:
      return "partner-shuts-down";
    case FailureKind::fence_device_lost:
      return "fence-device-lost";
    case FailureKind::poisoned:
      return "poisoned";
    case FailureKind::storage_fenced:
      return "storage-fenced";
    case FailureKind::daemon_lost:
      return "daemon-lost";
    case FailureKind::ccmd_lost:
      return "ccmd-lost";
    case FailureKind::storage_stalled:
      return "storage-stalled";
    case FailureKind::rails_lost:
      return "rails-lost";
    case FailureKind::all_links_lost:
      return "all-links-lost";
    case FailureKind::isolated:
      return "isolated";
    case FailureKind::mailbox_minority_lost:
      return "mailbox-minority-lost";
    case FailureKind::mailbox_lost:
      return "mailbox-lost";
    case FailureKind::partner_and_mailbox_lost:
      return "partner-and-mailbox-lost";
    case FailureKind::quorum_unsafe:
      return "quorum-unsafe";
    case FailureKind::corosync_stopped:
      return "corosync-stopped";
    case FailureKind::quorum_device_lost:
      return "quorum-device-lost";
    case FailureKind::promotion_conflict:
      return "promotion-conflict";
    case FailureKind::no_promotion:
      return "no-promotion";
    case FailureKind::both_lose_power:
      return "both-lose-power";
    case FailureKind::mains_lost:
      return "mains-lost";
    case FailureKind::returns_alone:
      return "returns-alone";
    case FailureKind::stays_off:
      return "stays-off";
    case FailureKind::replication_lost:
      return "replication-lost";
    case FailureKind::standby_copy_lost:
      return "standby-copy-lost";
    case FailureKind::handover_lost:
      return "handover-lost";
  }
  return "unknown";
}

}  // namespace hapair::agent
