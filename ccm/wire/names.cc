#include "ccm/wire/names.h"

#include <array>
#include <utility>

#include "ccm/base/join.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {
namespace {

constexpr std::array<std::pair<BootPhase, std::string_view>, 9> kPhases{{
    {BootPhase::unknown, "unknown"},
    {BootPhase::early, "early"},
    {BootPhase::root, "root"},
    {BootPhase::awaiting_giveback, "awaiting-giveback"},
    {BootPhase::storage_starting, "storage-starting"},
    {BootPhase::storage_active, "storage-active"},
    {BootPhase::storage_stopping, "storage-stopping"},
    {BootPhase::shutting_down, "shutting-down"},
    {BootPhase::panicked, "panicked"},
}};

}  // namespace

std::string_view text_of(BootPhase phase) {
  for (const auto& [value, text] : kPhases) {
    if (value == phase) return text;
  }
  return "unknown";
}

std::optional<BootPhase> parse_boot_phase(std::string_view text) {
  for (const auto& [value, name] : kPhases) {
    if (name == text) return value;
  }
  return std::nullopt;
}

std::string text_of_trouble(std::uint8_t trouble) {
  std::string text;
  const auto add = [&](std::uint8_t bit, std::string_view what) {
    if ((trouble & bit) != 0) append_item(text, what, ", and ");
  };
  add(kTroubleNoKey, "it has no usable key");
  add(kTroubleRail, "a rail has no usable interface or device");
  add(kTroubleCcmConfig, "ccmd refused the configuration file");
  add(kTroubleAgentConfig, "hapaird refused the configuration file");
  add(kTroubleAgentVersion, "ccmd and hapaird have incompatible versions");
  return text;
}

bool before_storage(BootPhase phase) {
  return phase == BootPhase::early || phase == BootPhase::root || phase == BootPhase::awaiting_giveback;
}

bool ccm_alone(BootPhase phase) { return phase == BootPhase::early || phase == BootPhase::panicked; }

std::string_view text_of(HandshakeState state) {
  switch (state) {
    case HandshakeState::searching:
      return "searching";
    case HandshakeState::greeting:
      return "greeting";
    case HandshakeState::proving:
      return "proving";
    case HandshakeState::confirming:
      return "confirming";
    case HandshakeState::connected:
      return "connected";
    case HandshakeState::refused:
      return "refused";
  }
  return "unknown";
}

std::string_view text_of(FabricError error) {
  switch (error) {
    case FabricError::none:
      return "none";
    case FabricError::not_listening:
      return "not-listening";
    case FabricError::refused:
      return "refused";
    case FabricError::remote_access:
      return "remote-access-error";
    case FabricError::retry_exceeded:
      return "retry-exceeded";
    case FabricError::link_down:
      return "link-down";
    case FabricError::deadline:
      return "deadline-exceeded";
    case FabricError::disconnected:
      return "disconnected";
  }
  return "unknown";
}

bool host_answered(FabricError error) {
  return error == FabricError::not_listening || error == FabricError::refused || error == FabricError::remote_access;
}

std::string_view text_of(ClientState state) {
  switch (state) {
    case ClientState::none:
      return "none";
    case ClientState::registered:
      return "registered";
    case ClientState::gone:
      return "gone";
    case ClientState::left:
      return "left";
  }
  return "unknown";
}

std::string_view text_of(ClientRefusal refusal) {
  switch (refusal) {
    case ClientRefusal::none:
      return "none";
    case ClientRefusal::version:
      return "different protocol version; restart the client after an upgrade";
    case ClientRefusal::no_slot:
      return "ccmd allows 32 consumers, and six of them may use ports, progress reports or the watchdog";
    case ClientRefusal::name_taken:
      return "a client with this name is already registered";
    case ClientRefusal::not_permitted:
      return "only root and ccmd's own user may register";
    case ClientRefusal::malformed:
      return "the packet is malformed";
    case ClientRefusal::phase_backward:
      return "the node is already in a later boot phase";
    case ClientRefusal::port_count:
      return "unsupported number of ports";
    case ClientRefusal::port_memory:
      return "unsupported port memory size";
    case ClientRefusal::key_file:
      return "it cannot use key_file; see its log";
    case ClientRefusal::port_file:
      return "it cannot use the port's file; see its log";
    case ClientRefusal::no_memory:
      return "not enough memory on this machine";
    case ClientRefusal::ports_taken:
      return "this client already has its ports";
  }
  return "unknown";
}

}  // namespace hapair::ccm
