#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>

#include "agent/types/drbd/drbd_events.h"
#include "agent/types/drbd/drbd_settings.h"
#include "agent/types/drbd/handler_calls.h"
#include "agent/types/drbd/link_upkeep.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

using std::chrono::seconds;
using Action = LinkUpkeep::Action;

constexpr std::string_view kProcDrbd = R"(version: 8.4.11 (api:1/proto:86-101)
 1: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s---F-
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
 2: cs:Unconfigured
 3: cs:StandAlone ro:Secondary/Unknown ds:Outdated/DUnknown   r-----
 4: cs:WFConnection ro:Secondary/Unknown ds:Inconsistent/DUnknown C r----s
 5: cs:Connected ro:Secondary/Primary ds:Diskless/UpToDate C r-----
100: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:4
	[>...................] sync'ed:  7.5% (303744/327632)K
)";

DrbdState device(int minor) { return parse_drbd_state(kProcDrbd, minor); }
Instant at(int second) { return Instant(seconds(100 + second)); }

TEST(Drbd, EachDeviceHasItsOwnState) {
  EXPECT_TRUE(device(1).suspended && device(1).primary && !device(1).linked);
  EXPECT_EQ(copy_state_of(device(1)), CopyState::current);
  EXPECT_EQ(device(1).resync_percent, std::nullopt);
  EXPECT_TRUE(device(2).exists && device(2).standalone());
  EXPECT_EQ(copy_state_of(device(2)), CopyState::absent);
  EXPECT_EQ(copy_state_of(device(3)), CopyState::stale);
  EXPECT_FALSE(device(4).suspended);
  EXPECT_EQ(copy_state_of(device(100)), CopyState::sole);
  EXPECT_EQ(device(100).resync_percent, 7.5);
  EXPECT_FALSE(device(10).exists);
}

TEST(Drbd, APartnerThatIsAboutToBeResynchronizedIsNotCurrent) {
  const DrbdState state =
      parse_drbd_state(" 0: cs:WFBitMapS ro:Primary/Secondary ds:UpToDate/Consistent C r-----\n", 0);
  EXPECT_EQ(copy_state_of(state), CopyState::sole);
}

TEST(Drbd, EventsNameTheirResource) {
  const DrbdEvent call = parse_drbd_event("call helper name:r0 conn-name:peer helper:fence-peer");
  EXPECT_EQ(call.kind, DrbdEvent::Kind::handler_called);
  EXPECT_EQ(call.resource, "r0");
  EXPECT_EQ(parse_drbd_event("change connection name:r0 conn-name:peer connection:Connected role:Primary").kind,
            DrbdEvent::Kind::connected);
  EXPECT_EQ(parse_drbd_event("change connection name:r0 conn-name:peer connection:Connecting").kind,
            DrbdEvent::Kind::other);
  EXPECT_EQ(parse_drbd_event("exists -").kind, DrbdEvent::Kind::other);
}

TEST(Drbd, AnotherVersionIsNamed) {
  EXPECT_EQ(version_problem(device(1)), "");
  EXPECT_EQ(version_problem(parse_drbd_state("", 1)), "");
  EXPECT_TRUE(
      version_problem(parse_drbd_state("version: 9.2.8 (api:2/proto:86-122)\n", 1)).contains("has DRBD 9.2.8,"));
}

TEST(Drbd, ANodeWithoutDataConnectsOnlyToACurrentCopy) {
  EXPECT_EQ(LinkUpkeep().next(at(0), device(2), {CopyState::stale}), Action::none);
  EXPECT_EQ(LinkUpkeep().next(at(0), device(2), {CopyState::current}), Action::connect);
  EXPECT_EQ(LinkUpkeep().next(at(0), device(4), {CopyState::none}), Action::disconnect);
  EXPECT_EQ(LinkUpkeep().next(at(0), device(3), {CopyState::none}), Action::connect);
  EXPECT_EQ(LinkUpkeep().next(at(0), device(3), {.split_brain = true}), Action::none);
}

TEST(Drbd, AStandbyWithoutADiskStaysAwayUnlessItsPartnerWaits) {
  LinkUpkeep upkeep;
  EXPECT_EQ(upkeep.next(at(0), device(100), {CopyState::stale}), Action::none);
  EXPECT_EQ(upkeep.next(at(1), device(5), {CopyState::none}), Action::none);
  EXPECT_EQ(upkeep.next(at(2), device(5), {CopyState::sole}), Action::disconnect);
  EXPECT_EQ(upkeep.next(at(3), device(2), {CopyState::current}), Action::none);
  EXPECT_EQ(upkeep.next(at(30), device(2), {CopyState::sole}), Action::none);
  EXPECT_EQ(upkeep.next(at(60), device(2), {CopyState::current}), Action::connect);
}

TEST(Drbd, ALateDiskIsAttached) {
  LinkUpkeep upkeep;
  EXPECT_EQ(upkeep.next(at(0), device(2), {}), Action::none);
  EXPECT_EQ(upkeep.next(at(10), device(2), {}), Action::attach);
  EXPECT_EQ(upkeep.next(at(11), device(2), {}), Action::none);
  EXPECT_EQ(upkeep.next(at(20), device(2), {}), Action::attach);
}

TEST(Drbd, ADeviceThatWasTakenDownIsAttachedAgain) {
  LinkUpkeep upkeep;
  EXPECT_EQ(upkeep.next(at(0), {.exists = true, .linked = true, .disk = "UpToDate"}, {}), Action::none);
  EXPECT_EQ(upkeep.next(at(1), {}, {}), Action::none);
  EXPECT_EQ(upkeep.next(at(11), {}, {}), Action::attach);
}

TEST(Drbd, HeldWritesWithoutAHandlerGetANewOne) {
  LinkUpkeep upkeep;
  EXPECT_EQ(upkeep.next(at(0), device(1), {.handler_runs = true}), Action::none);
  EXPECT_EQ(upkeep.next(at(10), device(1), {}), Action::none);
  EXPECT_EQ(upkeep.next(at(14), device(1), {}), Action::disconnect);
}

Fd start_handler(const std::string& path) {
  EXPECT_EQ(::mkfifo(path.c_str(), 0600), 0);
  return Fd(::open(path.c_str(), O_RDWR | O_NONBLOCK));
}

std::string status_in(const Fd& pipe) {
  std::array<char, 8> text{};
  return ::read(pipe.get(), text.data(), text.size() - 1) > 0 ? text.data() : "";
}

TEST(Drbd, AnAnswerReachesOnlyTheCallsThatItWasMeantFor) {
  const test::TempFolder folder;
  HandlerCalls calls(folder.path(), "r0");
  const Fd other = start_handler(folder.path() + "/r0.call.x.call.1");
  Fd first = start_handler(folder.path() + "/r0.call.1");
  calls.on_called();
  EXPECT_FALSE(calls.scan(at(0)));
  const Fd second = start_handler(folder.path() + "/r0.call.2");
  EXPECT_FALSE(calls.scan(at(0)));
  calls.answer(1, HoldAnswer::partner_off);
  EXPECT_EQ(status_in(first), "7\n");
  EXPECT_EQ(status_in(second), "");
  first.reset();
  EXPECT_TRUE(calls.scan(at(2))) << "no event has announced the second call";
  calls.answer(1, HoldAnswer::partner_off);
  calls.answer(2, HoldAnswer::partner_outdated);
  EXPECT_EQ(status_in(second), "4\n");
  EXPECT_EQ(status_in(other), "");
  EXPECT_NE(::access((folder.path() + "/r0.call.1").c_str(), F_OK), 0);
}

TEST(Drbd, SettingsThatCouldLoseWritesAreRefused) {
  DrbdConfig drbd;
  drbd.program = "/agent";
  const std::string up =
      "drbdsetup-84 new-minor r0 0 0\ndrbdsetup-84 attach 0 /dev/a /dev/a internal --fencing=resource-and-stonith";
  EXPECT_TRUE(unsafe_drbd_settings(drbd, up, "/bin/sh -c /agent\\ fence-peer").empty());
  EXPECT_EQ(unsafe_drbd_settings(drbd, up, "crm-fence-peer.sh").size(), 1U);
  for (const char* more : {" --protocol=A", " --allow-two-primaries", " --after-sb-0pri=discard-zero-changes",
                           " --md-flushes=no", " --fencing=resource-only", "\ndrbdsetup-84 new-minor r0 1 1"})
    EXPECT_EQ(unsafe_drbd_settings(drbd, up + more, "/bin/sh -c /agent\\ fence-peer").size(), 1U) << more;
}

}  // namespace
}  // namespace hapair::agent
