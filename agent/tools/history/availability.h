// Merges both nodes' spans into each pool's periods and outages. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/history.pb.h"

namespace hapair::cli {

struct TimeRange {
  std::int64_t from_us = 0;
  std::int64_t to_us = 0;
};

// The query for the spans that availability_of() needs.
history::v1::Query span_query(TimeRange range);

// Lists `pools` in their order, and then other pools that were observed in `range`. The spans reach at least to
// `now_us`.
history::v1::Availability availability_of(const std::vector<history::v1::NodeHistory>& nodes,
                                          std::vector<std::string> pools, TimeRange range, std::int64_t now_us);

}  // namespace hapair::cli
