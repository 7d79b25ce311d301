// Renders one screen of `hapair top`. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct TopView {
  control::v1::StatusReply status;    // hapaird's last answer
  control::v1::RecordsReply records;  // the newest events
  std::string problem;                // why this view is out of date; otherwise empty
};

// At most `rows` lines, within the style's width. The newest events fill the remaining space.
std::vector<std::string> top_lines(const TopView& view, std::size_t rows, const Style& style);

}  // namespace hapair::cli
