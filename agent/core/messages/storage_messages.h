// Messages about the identity of a pool's storage.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/storage_match.h"

namespace hapair::agent::msg {

struct WrongStorage {
  const StorageRefusal& refusal;
  [[nodiscard]] NodeReason render(const Names& names) const;
};

struct StartRefused {
  const StorageRefusal& refusal;
  [[nodiscard]] std::string render(const Names& names) const;
};

// A periodic check has another result than before.
struct StorageCompared {
  const StorageRefusal* refusal = nullptr;
  [[nodiscard]] Message render(const Names& names) const;
};

struct StorageRecordLost {
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct StorageRecordNotSaved {
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct AcceptRequested {
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct CannotAccept {
  enum class Cause : std::uint8_t { no_storage, served_by_partner, served_here, nothing_found };
  Cause cause{};
  std::string_view detail{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct AcceptEnded {
  std::string_view problem{};  // empty: it is accepted
  bool partner_answers = true;
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
