// `hapair clients`: the consumers that are registered with ccmd on both nodes, as seen from this node. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/tools/client/control_client.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"
#include "ccm/wire/observation.h"

namespace hapair::cli {

struct PortRow {
  std::uint32_t index = 0;
  std::string state;  // local: as in `hapair rails`; on the partner: "open" or "closed" to this node
  std::string rail;   // empty: none
  std::uint64_t memory_bytes = 0;
};

struct ClientRow {
  std::string name;
  std::string state;          // registered, gone, left
  std::uint32_t pace_us = 0;  // 0: it sends no heartbeats
  std::uint64_t beat = 0;
  std::optional<bool> beats;  // whether its heartbeat advanced; empty: none was due between the samples
  std::uint64_t completed = 0;
  std::uint32_t outstanding = 0;
  std::uint32_t stall_limit_ms = 0;  // 0: it reports no progress
  // hapaird's assessment of the partner's clients; zero for local ones.
  std::uint64_t silent_after_us = 0;  // for the partner's hapaird: its current heartbeat timeout
  std::uint64_t stands_us = 0;
  std::uint64_t limit_us = 0;
  bool stalled = false;
  std::vector<PortRow> ports;
};

struct NodeClients {
  std::string node;  // empty: unknown, because hapaird does not answer
  bool partner = false;
  std::string problem;  // why the node's clients are unknown; otherwise empty
  std::vector<ClientRow> clients;
};

// One sample of a node's clients.
using ClientSlots = std::array<ccm::ClientSlotLayout, ccm::kMaxClients>;

// Compares two samples, taken `apart` from each other, to see whose heartbeat advances. Omits the client named `self`,
// and read-only clients that have left.
std::vector<ClientRow> client_rows(const ClientSlots& before, const ClientSlots& after, Duration apart,
                                   std::string_view self);
void add_own_ports(const ccm::CcmSelfLayout& ccm, std::vector<ClientRow>& clients);
void add_partners_ports(const ccm::StatusPageLayout& page, const ccm::CcmSelfLayout& ccm,
                        std::vector<ClientRow>& clients);
void add_judgement(const control::v1::StatusReply& agent, std::vector<ClientRow>& clients);

std::string clients_text(const std::vector<NodeClients>& nodes, const Style& style);
Json clients_json(const std::vector<NodeClients>& nodes);

}  // namespace hapair::cli
