// The packet gate: a BPF program that drops a packet if its sender's address has a deadline that has passed. It also
// drops ARP and neighbor advertisements for such an address. agent/core/lease/lease_basis.h has the safety argument.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/types/address/service_links.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class GateProgram {
 public:
  // `earlier` is the ID of a program that is attached already. The new one shares its deadlines. Fails unless a trial
  // shows that the kernel runs the program by this process's clock.
  static std::expected<GateProgram, std::string> load(std::optional<std::uint32_t> earlier, const Clock& clock);

  // Opens the gate for all other addresses. Without a time, an address keeps its deadline, or is closed at once.
  void close_at(const std::vector<AddressBytes>& addresses, std::optional<Instant> until) const;
  // Has the kernel run the program on an Ethernet frame.
  [[nodiscard]] bool drops(const std::vector<std::uint8_t>& frame) const;

  [[nodiscard]] int descriptor() const { return program_.get(); }
  [[nodiscard]] std::uint32_t id() const { return id_; }

 private:
  [[nodiscard]] bool passes_trial(const Clock& clock) const;

  Fd deadlines_;
  Fd program_;
  std::uint32_t id_ = 0;
};

}  // namespace hapair::agent
