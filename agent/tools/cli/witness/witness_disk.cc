#include "agent/tools/cli/witness/witness_disk.h"

#include <fmt/format.h>

#include <span>
#include <string_view>

#include "agent/types/setup/plan_text.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kWitnessTargetPrefix = "iqn.2003-01.org.linux-iscsi.hapair:witness.";
constexpr std::string_view kWitnessPathPrefix = "/dev/disk/by-path/ip-";
constexpr std::size_t kWitnessIdDigits = 16;

std::string derived_digits(const ccm::Key& key, std::string_view context, const std::string& subject) {
  const ccm::Key derived = key.derive(context, {std::as_bytes(std::span(subject))});
  return fmt::format("{:02x}", fmt::join(derived.bytes().first(16), ""));
}

}  // namespace

std::string WitnessDisk::target() const { return std::string(kWitnessTargetPrefix) + id; }
std::string WitnessDisk::portal() const { return in_brackets(address) + ":3260"; }
std::string WitnessDisk::device() const {
  return fmt::format("{}{}:3260-iscsi-{}-lun-0", kWitnessPathPrefix, address, target());
}

std::optional<WitnessDisk> witness_disk_at(const std::string& device) {
  const std::size_t port = device.find(":3260-iscsi-");
  const std::size_t target = device.find(kWitnessTargetPrefix);
  if (!device.starts_with(kWitnessPathPrefix) || port == std::string::npos || target == std::string::npos)
    return std::nullopt;
  WitnessDisk disk{device.substr(kWitnessPathPrefix.size(), port - kWitnessPathPrefix.size()),
                   device.substr(target + kWitnessTargetPrefix.size(), kWitnessIdDigits)};
  // Both end up in a unit file and in commands.
  const bool plain = !disk.id.contains(':') && !disk.id.contains('.') && !disk.address.empty() &&
                     (disk.address + disk.id).find_first_not_of("0123456789abcdef.:") == std::string::npos;
  return plain && disk.device() == device ? std::optional(disk) : std::nullopt;
}

std::vector<WitnessDisk> witness_disks_of(const ccm::PairConfig& pair) {
  std::vector<WitnessDisk> disks;
  for (const ccm::NetworkConfig& network : pair.networks) {
    if (const auto disk = witness_disk_at(network.device)) disks.push_back(*disk);
  }
  return disks;
}

WitnessSecrets witness_secrets(const ccm::Key& storage_key, const WitnessDisk& disk) {
  return {derived_digits(storage_key, "witness initiator 1", disk.id),
          derived_digits(storage_key, "witness target 1", disk.id)};
}

std::string witness_owner(const ccm::Key& storage_key) { return derived_digits(storage_key, "witness owner 1", ""); }

}  // namespace hapair::cli
