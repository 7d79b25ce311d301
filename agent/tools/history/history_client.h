// Reads the history of either node, through this node's hapaird. All times are on this node's clock.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/tools/client/contact.h"
#include "proto/history.pb.h"

namespace hapair::cli {

enum class AskedNode : std::uint8_t { own, partner };

std::expected<history::v1::NodeHistory, Failure> read_history(const Common& common, AskedNode node,
                                                              history::v1::Query query);

struct PairHistory {
  std::vector<history::v1::NodeHistory> nodes;  // this node's first
  std::vector<std::string> problems;            // a sentence for each part that is missing
};
// Fails only if neither node answers.
std::expected<PairHistory, Failure> read_pair_history(const Common& common, const history::v1::Query& query);

}  // namespace hapair::cli
