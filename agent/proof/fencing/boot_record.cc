#include "agent/proof/fencing/boot_record.h"

#include <unistd.h>

#include <array>
#include <bit>
#include <cstdint>
#include <fstream>
#include <optional>
#include <span>
#include <utility>

#include "ccm/base/crc32c.h"
#include "ccm/base/replace_file.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {
namespace {

using std::chrono::milliseconds;

static_assert(std::endian::native == std::endian::little);

struct TurnsLayout {
  std::int64_t began_ns = 0;
  std::int64_t own_wait_ms = 0;
  std::int64_t own_acting_ms = 0;
  std::int64_t partner_wait_ms = 0;
  std::int64_t partner_acting_ms = 0;
};

struct SplitLayout {
  std::uint16_t version = 1;
  std::uint16_t own_link_down = 0;
  std::uint32_t checksum = 0;  // CRC32C of the record, with this field at zero
  BootId boot{};
  TurnsLayout turns{};
};
static_assert(sizeof(SplitLayout) == 64);

struct KeptLayout {
  std::array<char, ccm::kNameBytes> pool{};  // all zero: the entry is unused
  std::uint64_t epoch = 0;
};

struct MemoryLayout {
  static constexpr std::uint16_t kContact = 1;
  static constexpr std::uint16_t kContactEnded = 2;
  static constexpr std::uint16_t kOwnLinkDown = 4;
  static constexpr std::uint16_t kProof = 8;
  static constexpr std::uint16_t kWaivesLease = 16;
  static constexpr std::uint16_t kVouchesForCopies = 32;
  static constexpr std::uint16_t kPowerOffIncoming = 64;  // since 0.6.0, as is the next
  static constexpr std::uint16_t kPowerOffOutgoing = 128;

  std::uint16_t version = 1;
  std::uint16_t flags = 0;
  std::uint32_t checksum = 0;  // as above
  BootId boot{};
  BootId partner_boot{};
  TurnsLayout turns{};
  std::int64_t proof_at_ns = 0;
  std::uint8_t proof_source = 0;
  std::uint8_t proof_scope = 0;
  std::array<char, 294> proof_text{};  // cut to fit, and padded with zeros
  std::array<KeptLayout, ccm::kMaxPools> kept{};

  [[nodiscard]] bool has(std::uint16_t flag) const { return (flags & flag) != 0; }
  void set(std::uint16_t flag, bool on) { flags |= on ? flag : std::uint16_t{0}; }
};
static_assert(sizeof(MemoryLayout) == 1024);

template <class Layout>
std::uint32_t checksum_of(Layout layout) {
  layout.checksum = 0;
  return crc32c(std::as_bytes(std::span(&layout, 1)));
}

template <class Layout>
std::optional<Layout> read_layout(const std::string& path) {
  std::array<char, sizeof(Layout)> bytes{};
  const bool whole = std::ifstream(path, std::ios::binary).read(bytes.data(), bytes.size()).good();
  const auto layout = std::bit_cast<Layout>(bytes);
  if (!whole || layout.version != Layout{}.version || layout.checksum != checksum_of(layout)) return std::nullopt;
  return layout;
}

std::unexpected<std::string> damaged(const std::string& path) {
  return std::unexpected(path + " is damaged, or from a later version");
}

Contact contact_of(const TurnsLayout& turns, const BootId& partner_boot, bool ended, bool own_link_down) {
  return {.partner_boot = partner_boot,
          .own = {milliseconds(turns.own_wait_ms), milliseconds(turns.own_acting_ms)},
          .partner = {milliseconds(turns.partner_wait_ms), milliseconds(turns.partner_acting_ms)},
          .ended_at = ended ? std::optional(instant_of_ns(turns.began_ns)) : std::nullopt,
          .own_link_down = own_link_down};
}

}  // namespace

std::expected<BootMemory, std::string> BootRecord::load_split() const {
  if (::access(split_path_.c_str(), F_OK) != 0) return BootMemory{};
  const auto layout = read_layout<SplitLayout>(split_path_);
  if (!layout) return damaged(split_path_);
  BootMemory memory;
  if (layout->boot == boot_) memory.contact = contact_of(layout->turns, BootId(), true, layout->own_link_down != 0);
  return memory;
}

std::expected<BootMemory, std::string> BootRecord::load() const {
  if (::access(path_.c_str(), F_OK) != 0 || ::access(split_path_.c_str(), F_OK) == 0) return load_split();
  const auto layout = read_layout<MemoryLayout>(path_);
  if (!layout || layout->proof_source > std::to_underlying(ProofSource::reservation) ||
      layout->proof_scope > std::to_underlying(ProofScope::node) || layout->proof_text.back() != '\0')
    return damaged(path_);
  BootMemory memory;
  if (layout->boot != boot_) return memory;
  memory.power_off_incoming = layout->has(MemoryLayout::kPowerOffIncoming);
  memory.power_off_outgoing = layout->has(MemoryLayout::kPowerOffOutgoing);
  if (layout->has(MemoryLayout::kContact)) {
    memory.contact = contact_of(layout->turns, layout->partner_boot, layout->has(MemoryLayout::kContactEnded),
                                layout->has(MemoryLayout::kOwnLinkDown));
  }
  if (layout->has(MemoryLayout::kProof)) {
    memory.proof = {.source = ProofSource{layout->proof_source},
                    .scope = ProofScope{layout->proof_scope},
                    .at = instant_of_ns(layout->proof_at_ns),
                    .text = layout->proof_text.data(),
                    .waives_lease = layout->has(MemoryLayout::kWaivesLease),
                    .vouches_for_copies = layout->has(MemoryLayout::kVouchesForCopies)};
  }
  for (const KeptLayout& kept : layout->kept) {
    if (const auto pool = PoolName::parse(ccm::name_in(kept.pool))) memory.kept.push_back({*pool, Epoch(kept.epoch)});
  }
  return memory;
}

std::expected<void, std::string> BootRecord::save(const BootMemory& memory) const {
  MemoryLayout layout{.boot = boot_};
  layout.set(MemoryLayout::kPowerOffIncoming, memory.power_off_incoming);
  layout.set(MemoryLayout::kPowerOffOutgoing, memory.power_off_outgoing);
  if (const std::optional<Contact>& contact = memory.contact) {
    layout.set(MemoryLayout::kContact, true);
    layout.set(MemoryLayout::kContactEnded, contact->ended_at.has_value());
    layout.set(MemoryLayout::kOwnLinkDown, contact->own_link_down);
    layout.partner_boot = contact->partner_boot;
    layout.turns = {ns_of(contact->ended_at.value_or(Instant())), contact->own.wait.count(),
                    contact->own.acting.count(), contact->partner.wait.count(), contact->partner.acting.count()};
  }
  if (const std::optional<DownProof>& proof = memory.proof) {
    layout.set(MemoryLayout::kProof, true);
    layout.set(MemoryLayout::kWaivesLease, proof->waives_lease);
    layout.set(MemoryLayout::kVouchesForCopies, proof->vouches_for_copies);
    layout.proof_at_ns = ns_of(proof->at);
    layout.proof_source = std::to_underlying(proof->source);
    layout.proof_scope = std::to_underlying(proof->scope);
    proof->text.copy(layout.proof_text.data(), layout.proof_text.size() - 1);
  }
  for (std::size_t i = 0; i < memory.kept.size(); ++i) {
    ccm::put_name(layout.kept.at(i).pool, memory.kept[i].pool.view());
    layout.kept.at(i).epoch = memory.kept[i].epoch.value();
  }
  layout.checksum = checksum_of(layout);
  const auto bytes = std::bit_cast<std::array<char, sizeof layout>>(layout);
  ::unlink(split_path_.c_str());
  auto saved = replace_file(path_, std::string_view(bytes.data(), bytes.size()), Durability::until_reboot);
  if (!saved) ::unlink(path_.c_str());
  return saved;
}

}  // namespace hapair::agent
