#include "agent/tools/cli/setup/pair_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>

#include "agent/config/pair_comparison.h"
#include "agent/tools/render/answer.h"
#include "agent/types/pool_usages.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kFingerprintGroups = 4;  // groups of four digits; enough to tell two keys apart

// Prefers a key file in the configuration's folder, because the partner's file is often copied here with its key.
std::string key_beside(const agent::AgentConfig& config) {
  const std::filesystem::path named = config.pair.key_file;
  const auto beside = std::filesystem::path(config.source.file()).parent_path() / named.filename();
  std::error_code ignored;
  return std::filesystem::exists(beside, ignored) ? beside.string() : named.string();
}

void compare_keys(const agent::AgentConfig& one, const agent::AgentConfig& other, std::vector<std::string>& problems,
                  std::vector<std::string>& remarks) {
  const std::string key = key_beside(one);
  const std::string other_key = key_beside(other);
  for (const auto& [config, file] : {std::pair(&one, &key), std::pair(&other, &other_key)}) {
    if (const auto loaded = ccm::load_keys(*file); !loaded)
      problems.push_back(config->source.place("key_file") + ": " + loaded.error());
  }
  if (!problems.empty()) return;
  std::error_code ignored;
  if (std::filesystem::equivalent(key, other_key, ignored)) {
    remarks.push_back(
        fmt::format("Both files name the key {}, so the keys were not compared. On each node, `hapair check` must show "
                    "the fingerprint {}",
                    key, key_fingerprint(key)));
  } else if (key_fingerprint(key) != key_fingerprint(other_key)) {
    problems.push_back(other.source.remark(
        "key_file",
        fmt::format("found key fingerprint {} ({}); allowed: {}, as in {}. Copy one node's key to the other",
                    key_fingerprint(other_key), other_key, key_fingerprint(key), key)));
  }
}

}  // namespace

std::string key_fingerprint(const std::string& key_file) {
  const auto keys = ccm::load_keys(key_file);
  return keys ? key_fingerprint(keys->current) : "";
}

std::string key_fingerprint(const ccm::Key& key) {
  const std::string digits = ccm::fingerprint_of(key);
  std::string text;
  for (std::size_t i = 0; i < kFingerprintGroups; ++i) text += (i == 0 ? "" : "-") + digits.substr(4 * i, 4);
  return text;
}

std::vector<std::string> key_problems(const agent::AgentConfig& config) {
  const auto key = ccm::load_keys(config.pair.key_file);
  if (key) return {};
  return {config.source.place("key_file") + ": " + key.error()};
}

std::vector<std::string> key_problems_of_refused(const std::string& file) {
  const auto document = ccm::load_document(file);
  if (!document) return {};
  const auto named = document->root->find("key_file");
  const bool given = named != document->root->end();
  // An invalid path has already been reported.
  if (given && (!named->is_string() || !named->get_ref<const std::string&>().starts_with('/'))) return {};
  const auto key = ccm::load_keys(given ? named->get<std::string>() : std::string(ccm::definition_of("key_file").text));
  if (key) return {};
  return {document->problems.source().place("key_file") + ": " + key.error()};
}

CheckFindings compare_sections(const agent::AgentConfig& config) {
  if (!config.shared_file) return {};
  auto document = ccm::load_document(config.source.file(), config.pair.partner.text());
  if (!document) return {document.error().lines(), {}};
  const auto partner = agent::read_agent_config(std::move(*document), config.places);
  if (!partner) return {partner.error().lines(), {}};
  return compare_files(config, *partner);
}

// This node cannot resolve the names of the partner's own disks, so those are compared as text.
CheckFindings compare_files(const agent::AgentConfig& own, const agent::AgentConfig& partner) {
  using Kind = agent::Usage::Kind;
  agent::PairComparison found = compare(own, partner);
  const auto conflicts_by_name = [](const agent::AgentConfig& config) {
    std::vector<agent::Conflict::User> users = agent::users_in(config.pair, config.pools);
    std::erase_if(users,
                  [](const auto& user) { return user.usage.kind != Kind::device && user.usage.kind != Kind::replica; });
    for (agent::Conflict::User& user : users) user.usage.kind = Kind::name;
    return agent::find_conflicts(users);
  };
  if (conflicts_by_name(own).empty()) {
    for (const agent::Conflict& conflict : conflicts_by_name(partner)) found.problems.push_back(conflict.text);
  }
  return {std::move(found.problems), std::move(found.remarks)};
}

Exit check_pair(const Common& common, const std::string& one, const std::string& other) {
  std::vector<std::string> problems;
  std::vector<std::string> remarks;
  const auto first = agent::load_agent_config(one);
  const auto second = agent::load_agent_config(other);
  for (const auto* config : {&first, &second}) {
    if (!*config) std::ranges::copy(config->error().lines(), std::back_inserter(problems));
  }
  if (first && second) {
    CheckFindings found = compare_files(*first, *second);
    problems = std::move(found.problems);
    remarks = std::move(found.warnings);
    compare_keys(*first, *second, problems, remarks);
  }
  if (common.json) {
    print_json({{"files", {one, other}}, {"ok", problems.empty()}, {"problems", problems}, {"warnings", remarks}});
  } else if (problems.empty()) {
    print(fmt::format("{} and {}: ok, the files match\n", one, other));
    for (const std::string& remark : remarks) print("  " + remark + "\n");
    print("Also run `hapair check` on each node to check its devices and programs.\n");
  }
  for (const std::string& problem : problems) print_error(problem);
  return problems.empty() ? Exit::ok : Exit::configuration;
}

}  // namespace hapair::cli
