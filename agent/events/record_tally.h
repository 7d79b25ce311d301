// Counts what the records tell, so that nobody who wants the counts has to read all records, and none is forgotten with
// the oldest of them. hapaird hands its tally over with its status. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// Kinds of records that say why something was not done.
inline constexpr std::array<std::string_view, 6> kRefusalKinds{"command-refused", "vetoed",         "fence-limit",
                                                               "giveback-limit",  "needs-operator", "held-back"};

// The record is the next after `tally.last_record`. Everything but the steps: whoever follows the records can go on
// with a tally that way. Each fence device is in it: who else confirms a fence is an operator.
void count_record(const control::v1::RecordEntry& record, control::v1::Tally& tally);
// When each pool was last taken without its owner's word. All that is kept of what an earlier hapaird told: counts
// begin anew with each.
void note_failover(const control::v1::RecordEntry& record, control::v1::Tally& tally);

// How long each step took on a pool's way to being served here. Wants every record from hapaird's start on.
class StepTimes {
 public:
  void follow(const control::v1::RecordEntry& record, control::v1::Tally& tally);

 private:
  struct Step {
    std::string name;
    Duration took{};
  };
  struct Way {
    std::string pool;
    std::string state;
    Instant since;  // when it came to that
    std::vector<Step> steps;
  };

  Way& way_of(const std::string& pool);
  void note_verdict(const control::v1::RecordEntry& record);
  void follow_pool(const control::v1::RecordEntry& record);

  std::vector<Way> ways_;
  // Of the newest decision that rests on evidence.
  std::uint64_t seen_decision_ = 0;
  Instant first_evidence_;
  Instant verdict_since_;
};

}  // namespace hapair::agent
