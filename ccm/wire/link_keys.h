// The keys that authenticate traffic between the nodes. A node signs with one, and accepts a second during a rotation.
#pragma once

#include <optional>

#include "ccm/wire/mac.h"

namespace hapair::ccm {

class LinkKeys {
 public:
  LinkKeys(const Key& current, const std::optional<Key>& other = {}) : current_(current), other_(other) {}

  [[nodiscard]] const Key& current() const { return current_; }
  [[nodiscard]] const std::optional<Key>& other() const { return other_; }

  // The accepted key for which `fits` is true, or null.
  template <class Predicate>
  [[nodiscard]] const Key* find(Predicate fits) const {
    if (fits(current_)) return &current_;
    return other_ && fits(*other_) ? &*other_ : nullptr;
  }
  [[nodiscard]] LinkKeys derived(Key (*derive)(const Key&)) const {
    return {derive(current_), other_ ? std::optional(derive(*other_)) : std::nullopt};
  }

 private:
  Key current_;
  std::optional<Key> other_;
};

}  // namespace hapair::ccm
