// `hapair top`: what stands on the screen at one moment. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct TopView {
  control::v1::StatusReply status;    // the last that the agent gave
  control::v1::RecordsReply records;  // the newest ones
  std::string problem;                // why there is nothing newer; empty: there is
};

// At most `rows` lines, none wider than the style says: the newest records fill what the rest leaves.
std::vector<std::string> top_lines(const TopView& view, std::size_t rows, const Style& style);

}  // namespace hapair::cli
