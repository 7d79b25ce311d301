// Who set a pool's or a node's hold, why, and for how long. The hold itself is a Directive in the ownership record,
// which has no room for these. Each node keeps the notes of all holds, so that either can end one on time. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "agent/core/model/inhibition.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// The numbers are disk format.
enum class HoldKind : std::uint8_t { stopped = 0, pinned = 1, pool_maintenance = 2, standby = 3 };
inline constexpr std::uint8_t kHoldKinds = 4;
std::string_view text_of(HoldKind kind);

struct HoldKey {
  HoldKind kind = HoldKind::stopped;
  std::string subject;  // a pool; a node for `standby`

  auto operator<=>(const HoldKey&) const = default;
};

struct HoldNote {
  std::string by;
  std::string reason;
  std::int64_t since_wall_us = 0;  // of two notes for one hold, the later one counts
  std::optional<Instant> ends{};
  HoldCause cause = HoldCause::operator_;

  bool operator==(const HoldNote&) const = default;
};
using HoldNoteMap = std::map<HoldKey, HoldNote>;

// The functions that return a bool return true if the notes have changed.
class HoldNotes {
 public:
  explicit HoldNotes(HoldNoteMap stored = {}) : notes_(std::move(stored)) {}

  // The note replaces an earlier one, even if that came from a clock that is ahead.
  void set(const HoldKey& key, HoldNote note);
  void erase(const HoldKey& key) { notes_.erase(key); }
  bool take_from_partner(const HoldKey& key, HoldNote note);
  // Forgets the notes of holds that have ended, so that a time limit never applies to a later hold.
  bool keep_only(const std::set<HoldKey>& active);

  [[nodiscard]] std::vector<HoldKey> expired(Instant now) const;
  [[nodiscard]] const HoldNoteMap& all() const { return notes_; }

 private:
  HoldNoteMap notes_;
};

}  // namespace hapair::agent
