#include "heartbeat/partner_watch.h"
#include "tests/unit/heartbeat/watching.h"

namespace hapair::heartbeat {
namespace {

// Several rails.

TEST_F(Watching, takes_one_lost_connection_of_the_whole_rail_for_no_lost_ccm) {
  see_it_alive();
  for (int i = 0; i < 20; ++i) {
    Observation refused;
    refused.rail = RailId(1);
    refused.when = now_;
    refused.kind = ObservationKind::failed;
    refused.error = FabricError::not_listening;
    EXPECT_FALSE(watch_.observe(refused));
    if (i == 10) {
      fails(FabricError::disconnected);
    } else {
      look();
    }
  }
  EXPECT_TRUE(verdicts_.empty());
}

TEST_F(Watching, takes_one_late_answer_of_a_page_of_another_layout_for_no_silence) {
  see_it_alive();
  fails(FabricError::not_listening, 5);  // its CCM is replaced
  verdicts_.clear();
  for (int i = 0; i < 100; ++i) {
    Observation seen;
    seen.kind = i % 10 == 9 ? ObservationKind::pending : ObservationKind::unreadable;
    observe(seen);
  }
  EXPECT_EQ(verdicts_, std::vector{Verdict::unproven});
}

TEST_F(Watching, says_one_thing_of_a_partner_that_refuses_on_one_rail_and_is_strange_on_another) {
  see_it_alive();
  for (int i = 0; i < 50; ++i) {
    fails(FabricError::not_listening);
    Observation strange;
    strange.rail = RailId(1);
    strange.when = now_;
    strange.kind = ObservationKind::unreadable;
    if (const auto changed = watch_.observe(strange)) verdicts_.push_back(changed->verdict);
  }
  EXPECT_EQ(verdict(), Verdict::unproven);
  EXPECT_LE(verdicts_.size(), 2U);
}

TEST_F(Watching, sees_a_death_beside_a_stranger_on_the_other_rail) {
  see_it_alive();
  Observation refused;  // the stranger's CCM was not there yet
  refused.rail = RailId(1);
  refused.when = now_;
  refused.kind = ObservationKind::failed;
  refused.error = FabricError::not_listening;
  EXPECT_FALSE(watch_.observe(refused));
  for (int i = 0; i < 60; ++i) {
    if (i < 20) {
      look();
    } else {
      waits(1);
    }
    Observation strange;
    strange.rail = RailId(1);
    strange.when = now_;
    strange.kind = ObservationKind::unreadable;
    if (const auto changed = watch_.observe(strange)) verdicts_.push_back(changed->verdict);
  }
  EXPECT_EQ(verdicts_, std::vector{Verdict::unreachable});
}

TEST_F(Watching, takes_no_phase_from_a_handshake_while_another_rail_is_in_session) {
  see_it_alive();
  page_.phase = BootPhase::shutting_down;
  for (int i = 0; i < 20; ++i) {
    look();
    Observation other;
    other.rail = RailId(1);
    other.when = now_;
    other.kind = ObservationKind::page;
    other.proof = ccm::PageProof::handshake;
    other.page = page_;
    if (const auto changed = watch_.observe(other)) verdicts_.push_back(changed->verdict);
  }
  EXPECT_EQ(verdicts_, std::vector{Verdict::leaving});
}

TEST_F(Watching, is_never_unreachable_while_a_rail_without_a_session_is_read) {
  see_it_alive();
  for (int i = 0; i < 100; ++i) {
    Observation one_way;
    one_way.rail = RailId(1);
    one_way.when = now_ - milliseconds(2);
    one_way.kind = ObservationKind::page;
    one_way.page = page_;
    if (const auto changed = watch_.observe(one_way)) verdicts_.push_back(changed->verdict);
    if (i < 20) {
      look();
    } else {
      if (ccm_beats_) ++page_.ccm_beat;
      waits(1);
    }
  }
  EXPECT_EQ(verdicts_, std::vector{Verdict::unproven});
}

TEST_F(Watching, is_as_patient_with_a_rail_without_a_session_each_time) {
  see_it_alive();
  for (int i = 0; i < 300; ++i) {
    if (i % 150 == 10) {
      fails(FabricError::disconnected);
    } else {
      look();
    }
    Observation one_way;
    one_way.rail = RailId(1);
    one_way.when = now_;
    one_way.kind = ObservationKind::page;
    one_way.page = page_;
    if (const auto changed = watch_.observe(one_way)) verdicts_.push_back(changed->verdict);
  }
  EXPECT_TRUE(verdicts_.empty());
}

TEST_F(Watching, asks_more_of_a_whole_rail_than_one_late_answer_while_another_loses_packets) {
  for (const FabricError error : {FabricError::retry_exceeded, FabricError::not_listening}) {
    see_it_alive();
    for (int i = 0; i < 50; ++i) {
      Observation lossy;  // no read is answered there, and the partner's writes arrive
      lossy.rail = RailId(1);
      lossy.when = now_;
      lossy.kind = ObservationKind::failed;
      lossy.error = error;
      watch_.observe(lossy);
      lossy.kind = ObservationKind::written;
      watch_.observe(lossy);
      if (i % 5 == 4) {
        waits(1);
      } else {
        look();
      }
    }
    EXPECT_TRUE(verdicts_.empty()) << text_of(error) << ": " << heartbeat::text_of(verdicts_.front());
  }
}

TEST_F(Watching, sees_the_partner_alive_while_one_of_two_rails_shows_it) {
  see_it_alive();
  const auto on = [&](std::uint64_t rail, int times, FabricError error) {
    for (int i = 0; i < times; ++i) {
      look();
      Observation failed;
      failed.rail = RailId(rail);
      failed.kind = ObservationKind::failed;
      failed.error = error;
      failed.when = now_;
      EXPECT_FALSE(watch_.observe(failed));
    }
  };
  on(1, 50, FabricError::retry_exceeded);
  on(1, 50, FabricError::not_listening);
  on(2, 50, FabricError::link_down);
  EXPECT_EQ(verdict(), Verdict::alive);
}

TEST_F(Watching, judges_the_partner_by_all_rails_once_none_shows_it) {
  see_it_alive();
  const auto fail = [&](std::uint64_t rail, FabricError error) {
    Observation failed;
    failed.rail = RailId(rail);
    failed.kind = ObservationKind::failed;
    failed.error = error;
    observe(failed);
  };
  for (int i = 0; i < 20; ++i) {
    fail(0, FabricError::link_down);
    fail(1, FabricError::retry_exceeded);
  }
  EXPECT_EQ(verdict(), Verdict::unreachable);
  EXPECT_FALSE(watch_.assessment().own_link_down) << "the other rail's own port has its link";
  fail(1, FabricError::not_listening);
  EXPECT_EQ(verdict(), Verdict::ccm_gone) << "one rail on which the host answers is enough";
}

TEST_F(Watching, names_the_rail_that_was_answered_last_when_all_are_silent) {
  see_it_alive();
  for (int i = 0; i < 20; ++i) {
    Observation failed;
    failed.rail = RailId(1);
    failed.kind = ObservationKind::failed;
    failed.error = FabricError::retry_exceeded;
    observe(failed);
  }
  EXPECT_EQ(verdict(), Verdict::unreachable);
  EXPECT_NE(because().find("rail ib0: last successful read of the partner's status"), std::string::npos) << because();
}

TEST_F(Watching, does_not_take_a_stranger_on_one_rail_for_the_partner_that_another_proves) {
  see_it_alive();
  for (int i = 0; i < 50; ++i) {
    look();
    Observation strange;
    strange.rail = RailId(1);
    strange.kind = ObservationKind::page;
    strange.when = now_;
    strange.page = page_;
    strange.page->incarnation = Incarnation(77);
    strange.page->phase = BootPhase::panicked;
    EXPECT_FALSE(watch_.observe(strange));
  }
  EXPECT_EQ(verdict(), Verdict::alive);
}

TEST_F(Watching, does_not_count_a_page_that_another_rail_overtook) {
  see_it_alive();
  agent_beats_ = ccm_beats_ = false;
  for (int i = 0; i < 100; ++i) {
    look();
    Observation late;
    late.rail = RailId(1);
    late.kind = ObservationKind::page;
    late.proof = ccm::PageProof::session;
    late.when = now_;
    late.page = page_;
    --late.page->ccm_beat;
    --late.page->clients[0].beat;
    observe(late);
  }
  EXPECT_EQ(verdict(), Verdict::hung) << "an older beat is no life";
}

}  // namespace
}  // namespace hapair::heartbeat
