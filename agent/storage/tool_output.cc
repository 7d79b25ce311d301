#include "agent/storage/tool_output.h"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

std::string unescaped(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) plain += text[i] == '\\' && i + 1 < text.size() ? text[++i] : text[i];
  return plain;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> pairs_in(const std::string& output, char separator) {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t at = line.find(separator);
    if (at != std::string::npos) pairs.emplace_back(trimmed(line.substr(0, at)), trimmed(line.substr(at + 1)));
  }
  return pairs;
}

std::vector<std::vector<std::string>> rows_in(const std::string& output, char separator) {
  std::vector<std::vector<std::string>> rows;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    std::vector<std::string>& row = rows.emplace_back();
    std::istringstream fields(line);
    for (std::string field; std::getline(fields, field, separator);) row.emplace_back(trimmed(field));
    row.resize(std::max<std::size_t>(row.size(), 3));
  }
  return rows;
}

std::vector<Signature> signatures_in(const std::string& output) {
  static const std::map<std::string, std::string Signature::*> kFields{{"TYPE", &Signature::type},
                                                                       {"LABEL", &Signature::label},
                                                                       {"UUID", &Signature::uuid},
                                                                       {"UUID_SUB", &Signature::member_uuid},
                                                                       {"PTTYPE", &Signature::partition_table}};
  std::vector<Signature> signatures;
  for (const auto& [name, value] : pairs_in(output, '=')) {
    if (name == "DEVNAME") signatures.push_back({unescaped(value)});
    const auto field = kFields.find(name);
    if (field != kFields.end() && !signatures.empty()) signatures.back().*field->second = unescaped(value);
  }
  return signatures;
}

}  // namespace hapair::agent
