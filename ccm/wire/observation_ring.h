// The lock-free ring of observations, with one writer (ccmd) and any number of readers. A slow reader loses the oldest
// observations and learns how many.
#pragma once

#include <cstdint>

#include "ccm/wire/observation.h"

namespace hapair::ccm {

class ObservationWriter {
 public:
  // `ring` must outlive this, and is initially zero.
  explicit ObservationWriter(ObservationRing& ring);
  // Assigns the serial and publishes the observation.
  void write(ObservationLayout& observation);
  void write_self(const CcmSelfLayout& self);
  [[nodiscard]] std::uint64_t newest() const { return serial_; }  // 0: none yet

 private:
  ObservationRing* ring_;
  std::uint64_t serial_ = 0;
};

class ObservationReader {
 public:
  // Starts after the newest observation.
  explicit ObservationReader(ObservationRing& ring);
  bool next(ObservationLayout& into);
  [[nodiscard]] std::uint64_t missed() const { return missed_; }

 private:
  ObservationRing* ring_;
  std::uint64_t seen_ = 0;
  std::uint64_t missed_ = 0;
};

}  // namespace hapair::ccm
