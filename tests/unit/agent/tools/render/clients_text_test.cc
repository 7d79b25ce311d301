#include "agent/tools/render/clients_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "ccm/wire/port_channel.h"

namespace hapair::cli {
namespace {

using std::chrono::milliseconds;
using testing::HasSubstr;

ccm::ClientSlotLayout slot(const char* name, std::uint64_t beat, std::uint32_t pace_us) {
  ccm::ClientSlotLayout out{};
  ccm::put_name(out.name, name);
  out.beat = beat;
  out.life = 1;
  out.pace_us = pace_us;
  out.state = static_cast<std::uint8_t>(ccm::ClientState::registered);
  return out;
}

// hapaird beats, a mirror does not and its work stands, `hapair rails` was there and left.
ClientSlots some_clients(std::uint64_t beat) {
  ClientSlots slots{};
  slots[0] = slot("hapaird", beat, 20'000);
  slots[1] = slot("mirror", 7, 20'000);
  slots[1].completed = 8120;
  slots[1].outstanding = 2;
  slots[1].stall_limit_ms = 5000;
  slots[2] = slot("hapair-rails", 0, 0);
  slots[2].state = static_cast<std::uint8_t>(ccm::ClientState::left);
  slots[3] = slot("hapair-clients", 0, 0);
  return slots;
}

std::vector<ClientRow> rows(Duration apart = milliseconds(150)) {
  return client_rows(some_clients(1), some_clients(2), apart, "hapair-clients");
}

ccm::CcmSelfLayout with_a_port() {
  ccm::CcmSelfLayout self{};
  self.rail_count = 1;
  ccm::put_name(self.rails[0].name, "ib0");
  self.port_count = 1;
  ccm::put_name(self.ports[0].client, "mirror");
  self.ports[0].state = static_cast<std::uint8_t>(ccm::PortStandingState::ready);
  self.ports[0].memory_bytes = 64 << 20;
  return self;
}

TEST(Clients, AreThoseWhoDoMoreThanLook) {
  ASSERT_EQ(rows().size(), 2U);
  EXPECT_EQ(rows()[0].beats, true);
  EXPECT_EQ(rows()[1].beats, false);
}

TEST(Clients, AreNotSaidToStandBeforeABeatWasDueThreeTimes) {
  EXPECT_EQ(rows(milliseconds(50))[0].beats, true);
  EXPECT_EQ(rows(milliseconds(50))[1].beats, std::nullopt);
}

TEST(ClientsText, TellsBeatsWorkAndPortsOfBothNodes) {
  std::vector<ClientRow> own = rows();
  add_own_ports(with_a_port(), own);
  std::vector<ClientRow> partners = rows();
  ccm::StatusPageLayout page{};
  page.clients = some_clients(2);
  page.session.port_count = 1;
  page.session.ports[0] = {.slot = 1,
                           .index = 0,
                           .rail = 0,
                           .rights = 0,
                           .exposure = 3,
                           .reaches = 0,
                           .avoids = 0,
                           .zero = {},
                           .memory_bytes = 4096};
  add_partners_ports(page, with_a_port(), partners);
  control::v1::StatusReply agent;
  auto& limit = *agent.mutable_partner_status()->add_limits();
  limit.set_what("agent");
  limit.set_limit_us(60'000);
  auto& judged = *agent.mutable_partner_status()->add_clients();
  judged.set_name("mirror");
  judged.set_beats(false);
  judged.set_stands_us(6'200'000);
  judged.set_limit_us(5'000'000);
  judged.set_stalled(true);
  add_judgement(agent, partners);
  const std::vector<NodeClients> nodes{{.node = "alpha", .partner = false, .problem = "", .clients = own},
                                       {.node = "beta", .partner = true, .problem = "", .clients = partners}};
  EXPECT_EQ(clients_text(nodes, {}),
            "alpha (this node)\n"
            "  hapaird: registered\n"
            "    heartbeat: every 20 ms\n"
            "    I/O: not reported\n"
            "  mirror: registered\n"
            "    heartbeat: stopped; expected every 20 ms\n"
            "    I/O: 8120 done, 2 outstanding, stall timeout 5.0 s\n"
            "    port 0 ready over ib0, 64 MiB\n"
            "\n"
            "beta (partner)\n"
            "  hapaird: registered\n"
            "    heartbeat: every 20 ms, timeout 60 ms\n"
            "    I/O: not reported\n"
            "  mirror: registered\n"
            "    heartbeat: stopped; expected every 20 ms\n"
            "    I/O: stalled: 8120 done, 2 outstanding, stall timeout 5.0 s, last progress 6.2 s ago\n"
            "    port 0 open over ib0, 4 KiB\n");
  EXPECT_EQ(clients_json(nodes)["nodes"][1]["clients"][1]["stalled"], true);
}

TEST(ClientsText, SaysWhyThePartnersAreNotKnown) {
  const std::string text = clients_text({{.node = "", .partner = false, .problem = "", .clients = {}},
                                         {.node = "", .partner = true, .problem = "no page is read", .clients = {}}},
                                        {});
  EXPECT_EQ(text,
            "this node\n"
            "  no consumer is registered with its CCM\n"
            "\n"
            "partner\n"
            "  no page is read\n");
}

}  // namespace
}  // namespace hapair::cli
