#include "agent/core/messages/proof_text.h"

#include <fmt/core.h>

#include "ccm/wire/names.h"

namespace hapair::agent::msg {
namespace {

std::string channel_suffix(std::string_view channel) {
  return channel.empty() ? std::string() : fmt::format(", as reported through {}", channel);
}

}  // namespace

std::string release_proof(Epoch epoch, std::string_view channel) {
  return fmt::format("the partner stopped and released the pool at epoch {}{}", epoch.value(), channel_suffix(channel));
}

std::string consent_proof(std::string_view channel) {
  return "the partner confirmed that it neither holds nor claims the pool" + channel_suffix(channel);
}

std::string fence_proof(const FenceReport& report) {
  if (report.by_operator) {
    return fmt::format("{} confirmed manually that the partner is down, and the partner is silent", report.device);
  }
  if (report.by_partner) {
    return fmt::format("the partner obeyed the poison order from {} and stopped all pools after {:.0f} ms",
                       report.device, ms_of(report.took));
  }
  if (report.by_query) {
    return fmt::format("fence device {} reports that the partner's power is off", report.device);
  }
  return fmt::format("fence device {} confirmed that the partner is down, after {:.0f} ms", report.device,
                     ms_of(report.took));
}

std::string reboot_proof(const BootId& before, const heartbeat::Sighting& seen) {
  if (!before.known())
    return fmt::format("the partner reported boot ID {} from its initramfs, and has not got further",
                       seen.boot_id.text());
  return fmt::format("the partner ran under boot ID {} and then reported boot ID {} in phase {}", before.text(),
                     seen.boot_id.text(), text_of(seen.phase));
}

std::string shutdown_proof() { return "the partner gave up every pool and shut down"; }

std::string earlier_proof(std::string_view proof, Duration age) {
  return fmt::format("the partner has not returned since this proof, {:.0f} s ago: {}", ms_of(age) / 1000, proof);
}

std::string expiry_proof(Duration waited, Duration wait, bool gated) {
  return fmt::format(
      "the claim was committed to the mailbox disks {:.0f} ms ago, and the partner's lease expired within "
      "{:.0f} ms of that, so {}",
      ms_of(waited), ms_of(wait),
      gated ? "its kernel has silenced the pool's addresses" : "it has stopped the pool or was reset by its watchdog");
}

std::string quorum_proof(const QuorumWait& quorum_waited, Duration wait) {
  return fmt::format(
      "this node has had quorum without the partner for {:.0f} ms (Corosync ring {}), and the partner's "
      "lease expired within {:.0f} ms of that, so it has stopped the pool or was reset by its watchdog",
      ms_of(quorum_waited.newest - quorum_waited.since), quorum_waited.ring, ms_of(wait));
}

std::string order_proof(std::string_view verdict) {
  return fmt::format(
      "the cluster promoted the pool here, so it has stopped the pool on the partner (now {}) or fenced that node",
      verdict);
}

std::string possession_proof(Epoch epoch) {
  return fmt::format("this node has held the pool at epoch {} without a reboot or a release", epoch.value());
}

}  // namespace hapair::agent::msg
