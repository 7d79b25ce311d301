// The text of `hapair status`, `hapair pool list` and `hapair pool status`.
#pragma once

#include <string>
#include <vector>
#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

using TableRow = std::vector<std::string>;
// The first row is the heading.
std::string table_text(const std::vector<TableRow>& rows, const Style& style);

std::string summary_text(const control::v1::StatusReply& status, const Style& style);
std::string pool_table(const google::protobuf::RepeatedPtrField<control::v1::PoolSummary>& pools, const Style& style,
                       bool with_space = false);
std::string pool_details_text(const control::v1::PoolDetails& details, const Style& style);

}  // namespace hapair::cli
