// Reads the tables and lists that storage programs print. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace hapair::agent {

// Each line, in at least three fields.
std::vector<std::vector<std::string>> rows_in(const std::string& output, char separator);
// Each line, split at its first `separator`.
std::vector<std::pair<std::string, std::string>> pairs_in(const std::string& output, char separator);

struct Signature {
  std::string device;
  std::string type{};
  std::string label{};
  std::string uuid{};
  std::string member_uuid{};
  std::string partition_table{};
};
// Parses `blkid -o export`.
std::vector<Signature> signatures_in(const std::string& output);

}  // namespace hapair::agent
