#include "agent/health/holds/hold_notes.h"

#include <algorithm>
#include <array>
#include <utility>

namespace hapair::agent {

std::string_view text_of(HoldKind kind) {
  constexpr std::array<std::string_view, kHoldKinds> kNames{"stopped", "pinned", "pool-maintenance", "standby"};
  return kNames.at(std::to_underlying(kind));
}

void HoldNotes::set(const HoldKey& key, HoldNote note) {
  HoldNote& kept = notes_[key];
  note.since_wall_us = std::max(note.since_wall_us, kept.since_wall_us + 1);
  kept = std::move(note);
}

bool HoldNotes::take_from_partner(const HoldKey& key, HoldNote note) {
  const auto known = notes_.find(key);
  if (known != notes_.end() && known->second.since_wall_us >= note.since_wall_us) return false;
  notes_[key] = std::move(note);
  return true;
}

bool HoldNotes::keep_only(const std::set<HoldKey>& active) {
  return std::erase_if(notes_, [&active](const auto& note) { return !active.contains(note.first); }) > 0;
}

std::vector<HoldKey> HoldNotes::expired(Instant now) const {
  std::vector<HoldKey> keys;
  for (const auto& [key, note] : notes_) {
    if (note.ends && now >= *note.ends) keys.push_back(key);
  }
  return keys;
}

}  // namespace hapair::agent
