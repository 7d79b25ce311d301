#include "agent/tools/cli/apply/node_messages.h"

#include <sodium.h>
#include <ranges>

namespace hapair::cli {
namespace {

constexpr std::string_view kMessageMarker = "hapair-apply ";
// The answer must fit into the output that is captured from the remote shell.
constexpr std::size_t kMostSurveyedDisks = 300;

nlohmann::json early_boot_to_json(const ccm::EarlyBootConfig& config) {
  return nlohmann::json::array({config.interface, config.prefix_length, config.soft_rdma, config.modules, config.name,
                                config.mtu, config.vlan, config.pkey, config.child_name});
}

std::expected<ccm::EarlyBootConfig, std::string> early_boot_from_json(const nlohmann::json& json) {
  if (json.is_string()) return std::unexpected(json.get<std::string>());
  return ccm::EarlyBootConfig{json.at(0), json.at(1), json.at(2), json.at(3).get<std::vector<std::string>>(),
                              json.at(4), json.at(5), json.at(6), json.at(7),
                              json.at(8)};
}

}  // namespace

nlohmann::json survey_to_json(const NodeSurvey& survey) {
  nlohmann::json json{{"host", survey.host},
                      {"fence_agents", survey.fence_agents},
                      {"watchdog", survey.watchdog},
                      {"watchdog_floor_s", survey.watchdog_floor.count()},
                      {"addresses", survey.addresses},
                      {"bmc", survey.bmc},
                      {"interfaces", nlohmann::json::array()},
                      {"disks", nlohmann::json::array()}};
  for (const FoundInterface& each : survey.interfaces) {
    json["interfaces"].push_back(nlohmann::json::array(
        {each.name, each.address, each.rdma, each.default_route,
         each.early_boot ? early_boot_to_json(*each.early_boot) : nlohmann::json(each.early_boot.error()),
         each.prefix_length, each.early_boot_change}));
  }
  for (const FoundDisk& each : survey.disks | std::views::take(kMostSurveyedDisks))
    json["disks"].push_back(nlohmann::json::array({each.path, each.bytes, each.file_system}));
  return json;
}

NodeSurvey survey_from_json(const nlohmann::json& json) {
  NodeSurvey survey;
  json.at("host").get_to(survey.host);
  json.at("fence_agents").get_to(survey.fence_agents);
  json.at("watchdog").get_to(survey.watchdog);
  survey.watchdog_floor = std::chrono::seconds(json.value("watchdog_floor_s", std::uint16_t{0}));
  json.at("addresses").get_to(survey.addresses);
  json.at("bmc").get_to(survey.bmc);
  for (const nlohmann::json& each : json.at("interfaces"))
    survey.interfaces.push_back(
        {each.at(0), each.at(1), each.at(2), each.at(3), early_boot_from_json(each.at(4)), each.at(5), each.at(6)});
  for (const nlohmann::json& each : json.at("disks")) survey.disks.push_back({each.at(0), each.at(1), each.at(2)});
  return survey;
}

// CBOR carries bytes that are not UTF-8, such as a key or a comment in another encoding.
std::string encode_message(const nlohmann::json& message) {
  const std::vector<std::uint8_t> bytes = nlohmann::json::to_cbor(message);
  std::string text(::sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  ::sodium_bin2base64(text.data(), text.size(), bytes.data(), bytes.size(), sodium_base64_VARIANT_ORIGINAL);
  text.back() = '\n';
  return std::string(kMessageMarker) + text;
}

nlohmann::json decode_message(std::string_view text) {
  const std::size_t marker = text.find(kMessageMarker);
  text = marker == std::string_view::npos ? "" : text.substr(marker + kMessageMarker.size());
  text = text.substr(0, text.find_first_of("\r\n"));
  std::vector<std::uint8_t> bytes(text.size() + 1);
  std::size_t size = 0;
  const bool valid = ::sodium_base642bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, nullptr,
                                         sodium_base64_VARIANT_ORIGINAL) == 0;
  bytes.resize(valid ? size : 0);
  return nlohmann::json::from_cbor(bytes, true, false);
}

}  // namespace hapair::cli
