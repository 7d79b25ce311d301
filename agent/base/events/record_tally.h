// Counts the events as they are logged, so that the totals survive the log's rotation. hapaird includes them in its
// status. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// The kinds of event that report a refused action.
inline constexpr std::array<std::string_view, 6> kRefusalKinds{"command-refused", "vetoed",         "fence-limit",
                                                               "giveback-limit",  "needs-operator", "held-back"};

// Counts the event that follows `tally.last_record`, except for step times. A client that follows the events can keep a
// tally current this way. A fence by a device that the tally does not list is counted as an operator's confirmation.
void count_record(const control::v1::RecordEntry& record, control::v1::Tally& tally);
// Notes each pool's last failover. It is the only figure that survives a restart of hapaird.
void note_failover(const control::v1::RecordEntry& record, control::v1::Tally& tally);

// Measures each step of a takeover by this node. It needs every event since hapaird started.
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
    Instant since;  // when it entered that state
    std::vector<Step> steps;
  };

  Way& way_of(const std::string& pool);
  void note_verdict(const control::v1::RecordEntry& record);
  void follow_pool(const control::v1::RecordEntry& record);

  std::vector<Way> ways_;
  // The newest decision that had evidence.
  std::uint64_t seen_decision_ = 0;
  Instant first_evidence_;
  Instant verdict_since_;
};

}  // namespace hapair::agent
