// A series of session blocks from the partner, each with the client slots that it refers to.
#include "ccm/session/session.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::ccm;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  Session session("fuzz", Incarnation(1));
  session.client_wants(0, "mirror", 1, {.ports = 2, .rights = kPartnerWrites, .memory_bytes = 4096});
  session.rail(RailId(0), 1);
  session.rail(RailId(1), 1);
  Instant now;
  for (fuzz::Input input(data, size); !input.empty();) {
    StatusPageLayout page{};
    page.incarnation = 1U + input.byte() % 2U;
    input.fill(page.session);
    input.fill(page.clients[0]);
    const SessionBlockLayout before = session.partner_block();
    if (session.partner(page)) {
      FUZZ_CHECK(session_block_is_sound(page.session));
    } else {
      FUZZ_CHECK(session.partner_block() == before);
    }
    now += std::chrono::milliseconds(10 * input.byte());
    const Session::Commands commands = session.advance(now);
    for (const SessionCommand& command : commands) {
      FUZZ_CHECK(command.port.slot == 0 && command.port.index < 2 && command.rail.value() < kMaxRails);
      if (command.kind == SessionCommand::Kind::connect) session.connected(command.port, command.exposure);
    }
  }
  return 0;
}
