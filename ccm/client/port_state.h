// The client's end of one port's shared memory. Internal to the library.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/fixed_ring.h"
#include "ccm/client/direct_path.h"
#include "ccm/client/kept_memory.h"
#include "ccm/client/ports.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

struct Port::State {
  // Fails if the memory has another layout version.
  static std::expected<std::unique_ptr<State>, std::string> map(const Fd& memory, const Fd& channel);
  static Port port_of(std::unique_ptr<State> state) { return Port(std::move(state)); }

  [[nodiscard]] PortChannel& channel() const { return *reinterpret_cast<PortChannel*>(control.bytes().data()); }
  // The CCM's address for these bytes; empty if they are outside the port's memory.
  [[nodiscard]] std::optional<std::uint64_t> address_of(std::span<const std::byte> local) const;
  std::expected<void, PostError> post(PortSubmission submission);
  std::expected<void, PostError> reach(PortOperation operation, std::uint64_t id, std::span<const std::byte> local,
                                       std::uint64_t remote, bool allowed);

  // `path` is null unless the port is direct.
  std::size_t dispatch(std::size_t number, PortHandler& handler, DirectPath* path);
  std::size_t take_direct_results(std::size_t number, PortHandler& handler);
  void take_message(std::size_t number, const PortCompletion& completion, PortHandler& handler);
  void take_operation(std::size_t number, const PortDone& done, PortHandler& handler);
  void take_standing(std::size_t number, const PortCompletion& completion, PortHandler& handler);
  // ccmd has ended.
  std::size_t end(std::size_t number, PortHandler& handler);

  static constexpr std::uint32_t kNoSlot = 0xffff'ffff;
  struct Posted {
    std::uint64_t id = 0;
    std::uint32_t slot = kNoSlot;
  };

  Mapping memory;
  Mapping control;
  std::span<std::byte> staging;
  std::optional<KeptMemory> kept;
  DirectPort* direct = nullptr;
  PartnerPort partner;
  std::uint32_t standing = 0;         // the serial of the newest dispatched port state
  std::uint64_t last_ready_life = 0;  // identifies the partner's client that was last ready
  std::uint32_t submitted = 0;
  std::uint32_t consumed = 0;
  std::uint32_t released = 0;
  FixedRing<Posted, kSubmissionSlots> outstanding;
  std::array<bool, kMessageSlots> slot_used{};
  bool needs_kick = false;
  bool ended = false;
};

}  // namespace hapair::ccm
