#include "agent/tools/cli/commands/definitions.h"

#include <unistd.h>

#include <cstring>
#include <optional>

#include "agent/tools/render/answer.h"
#include "agent/tools/render/clients_text.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kName = "hapair-clients";
// The time between two samples: three heartbeats of hapaird at 100 ms, and a margin for a late read.
constexpr Duration kApart = std::chrono::milliseconds(350);
constexpr useconds_t kClientsPollUs = 5'000;

// ccmd's own status, and the partner's newest authenticated page.
struct Look {
  std::optional<ccm::CcmSelfLayout> self;
  std::optional<ccm::StatusPageLayout> page;
};

void look_for(ccm::Client& client, Duration length, Look& look) {
  const SystemClock clock;
  const Instant end = clock.now() + length;
  ccm::ObservationLayout seen{};
  while (true) {
    while (client.next(seen)) {
      const bool page = seen.kind == static_cast<std::uint32_t>(ccm::ObservationKind::page);
      if (!page || seen.proof != static_cast<std::uint8_t>(ccm::PageProof::session)) continue;
      std::memcpy(&look.page.emplace(), seen.page.data(), seen.page.size());
    }
    if (const auto self = client.self(); self && self->beat != 0) look.self = self;
    if (clock.now() >= end) return;
    ::usleep(kClientsPollUs);
  }
}

}  // namespace

Exit show_clients(const Common& common) {
  auto client = ccm_client(common, kName);
  if (!client) return complain(common, client.error());
  Look first;
  Look second;
  look_for(*client, kApart / 3, first);
  look_for(*client, kApart, second);
  client->leave();
  if (!first.self || !second.self) {
    return complain(common,
                    {Exit::failed, "ccmd is not publishing its status and may be hung; run: systemctl status ccmd"});
  }
  const OptionalStatus agent = optional_status(common);
  NodeClients own{.node = agent ? agent->node() : "",
                  .problem = "",
                  .clients = client_rows(first.self->clients, second.self->clients, kApart, kName)};
  add_own_ports(*second.self, own.clients);
  NodeClients partners{.node = agent ? agent->partner() : "", .partner = true, .problem = "", .clients = {}};
  if (first.page && second.page) {
    partners.clients = client_rows(first.page->clients, second.page->clients, kApart, "");
    add_partners_ports(*second.page, *second.self, partners.clients);
    if (agent) add_judgement(*agent, partners.clients);
  } else {
    partners.problem =
        "unknown, because no authenticated status is being received from this partner; run: hapair rails";
  }
  const std::vector<NodeClients> nodes{std::move(own), std::move(partners)};
  if (common.json) {
    print_json(clients_json(nodes));
  } else {
    print(clients_text(nodes, style_of_terminal()));
  }
  return Exit::ok;
}

}  // namespace hapair::cli
