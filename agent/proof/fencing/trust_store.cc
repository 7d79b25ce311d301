#include "agent/proof/fencing/trust_store.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "agent/config/fence_type.h"
#include "ccm/base/crc32c.h"

namespace hapair::agent {
namespace {

constexpr const char* kTrustFile = "fence-trust";
constexpr std::size_t kMaxTrustEntries = 64;
constexpr std::size_t kMaxTrustBytes = 4096;

struct TrustHeader {
  std::array<char, 8> magic{'H', 'A', 'P', 'F', 'E', 'N', 'C', 'E'};
  std::uint32_t version = 1;
  std::uint32_t count = 0;
};
static_assert(sizeof(TrustHeader) == 16 && std::endian::native == std::endian::little);

template <class T>
void append_raw(std::vector<std::byte>& bytes, const T& value) {
  for (const std::byte byte : std::as_bytes(std::span(&value, 1))) bytes.push_back(byte);
}

ccm::Digest digest_of_text(const std::string& text) { return ccm::digest_of(std::as_bytes(std::span(text))); }

std::string options_text(const FenceDeviceConfig& device) {
  std::string text = device.program + "\n";
  for (const auto& [name, value] : device.options) text += fmt::format("{}={}\n", name, value);
  return text;
}

}  // namespace

// A new password does not make it another BMC.
std::string target_text(const FenceDeviceConfig& device) {
  const std::string target = type_of(device).target(device);
  return target.empty() ? options_text(device) : target;
}

std::vector<std::byte> encode_trust(const std::vector<TrustEntry>& entries) {
  std::vector<std::byte> bytes;
  append_raw(bytes, TrustHeader{.count = static_cast<std::uint32_t>(entries.size())});
  for (const TrustEntry& entry : entries) append_raw(bytes, entry);
  append_raw(bytes, crc32c(bytes));
  return bytes;
}

std::expected<std::vector<TrustEntry>, std::string> decode_trust(std::span<const std::byte> bytes) {
  TrustHeader header;
  if (bytes.size() < sizeof header) return std::unexpected("it is truncated");
  std::memcpy(&header, bytes.data(), sizeof header);
  if (header.version != TrustHeader{}.version)
    return std::unexpected(fmt::format("version {} is unknown", header.version));
  if (header.count > kMaxTrustEntries || bytes.size() < sizeof header + header.count * sizeof(TrustEntry)) {
    return std::unexpected("it is truncated");
  }
  std::vector<TrustEntry> entries(header.count);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    std::memcpy(&entries[i], &bytes[sizeof header + i * sizeof(TrustEntry)], sizeof(TrustEntry));
    if (entries[i].trust > Trust::untrusted) return std::unexpected("it is damaged");
  }
  if (!std::ranges::equal(encode_trust(entries), bytes)) return std::unexpected("it is damaged");
  return entries;
}

TrustStore::TrustStore(sd_event* loop, const std::string& state_dir, const NodeName& partner, OnProblem on_problem)
    : partner_(partner),
      on_problem_(std::move(on_problem)),
      writer_(loop, state_file_in(state_dir, kTrustFile), {}, [this](const StateWriter::Answer& answer) {
        const bool failed_before = std::exchange(write_failed_, !answer.error.empty());
        if (write_failed_ && !failed_before) on_problem_(answer.error + "; the write is retried after the next query");
      }) {
  const std::string path = state_dir + "/" + kTrustFile;
  if (::access(path.c_str(), F_OK) != 0) return;
  const auto content = read_file(path, kMaxTrustBytes);
  auto entries = content ? decode_trust(std::as_bytes(std::span(*content))) : std::unexpected(content.error());
  if (entries) {
    entries_ = std::move(*entries);
    from_last_release_ = std::ranges::count(entries_, Trust::trusted, &TrustEntry::trust) > 0;
  } else {
    on_problem_(fmt::format("{} is ignored: {}. The fence devices are verified again", path, entries.error()));
  }
}

std::uint16_t stored_time(Duration time) {
  return static_cast<std::uint16_t>(std::max<std::int64_t>((time + kStoredOffUnit - Duration(1)) / kStoredOffUnit, 1));
}

ccm::Digest TrustStore::identity_of(const FenceDeviceConfig& device) const {
  return digest_of_text(partner_.text() + "\n" + options_text(device));
}

TrustEntry TrustStore::target_entry(const FenceDeviceConfig& device) const {
  return get(digest_of_text("target\n" + target_text(device)));
}

TrustEntry TrustStore::get(const ccm::Digest& identity) const {
  const auto entry = std::ranges::find(entries_, identity, &TrustEntry::device);
  return entry == entries_.end() ? TrustEntry{.device = identity} : *entry;
}

DeviceTarget TrustStore::target_of(const FenceDeviceConfig& device) const {
  return std::min(static_cast<DeviceTarget>(target_entry(device).shared), DeviceTarget::stranger);
}

void TrustStore::set_target(const FenceDeviceConfig& device, DeviceTarget target) {
  TrustEntry entry = target_entry(device);
  entry.shared = std::to_underlying(target);
  put(entry);
}

bool TrustStore::tested(const FenceDeviceConfig& device) const { return target_entry(device).off_10ms != 0; }

void TrustStore::set_tested(const FenceDeviceConfig& device, bool tested) {
  TrustEntry entry = target_entry(device);
  entry.off_10ms = tested ? 1 : 0;
  put(entry);
}

KnownPartner TrustStore::partner() const {
  const TrustEntry entry = get(digest_of_text("partner"));
  return {.tests_devices = entry.shared == 0 ? !from_last_release_ : entry.shared == 2, .machine = entry.off_10ms};
}

void TrustStore::set_partner(const KnownPartner& partner) {
  put({.device = digest_of_text("partner"),
       .shared = static_cast<std::uint8_t>(partner.tests_devices ? 2 : 1),
       .off_10ms = partner.machine});
}

void TrustStore::set(const FenceDeviceConfig& device, const DeviceState& state) {
  const std::optional<Duration>& off = state.plan().measured_off;
  put({identity_of(device), state.trust().trust(), state.shared(), off ? stored_time(*off) : std::uint16_t{0}});
}

void TrustStore::put(const TrustEntry& next) {
  if (next == get(next.device) && !write_failed_) return;
  std::erase_if(entries_, [&](const TrustEntry& entry) { return entry.device == next.device; });
  if (entries_.size() == kMaxTrustEntries) entries_.erase(entries_.begin());
  entries_.push_back(next);
  writer_.write_bytes(++generation_, encode_trust(entries_));
}

}  // namespace hapair::agent
