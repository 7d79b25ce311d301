#include "agent/tools/drills/archive.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <utility>

#include "agent/daemon/control/control_rights.h"
#include "agent/tools/drills/report.h"
#include "ccm/base/fd.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr std::size_t kMaxReportBytes = std::size_t{64} << 20;

bool has_newer_format(const Json& json) {
  const auto format = json.find("format");
  return format != json.end() && *format > kReportFormat;
}

// Checks the members that the report and the dashboard need.
bool is_report(const Json& json) {
  if (!json.is_object() || has_newer_format(json) || !json.contains("drill") || !json.contains("checks")) return false;
  const auto measured = json.find("measured");
  if (measured == json.end() || !measured->is_object()) return false;
  constexpr std::array<const char*, 4> kParts{"figures", "phases", "marks", "outages"};
  return std::ranges::all_of(kParts, [&](const char* key) { return measured->contains(key); });
}

}  // namespace

std::expected<std::string, std::string> Archive::keep(const Json& drill) const {
  std::string folder = folder_ + "/" + drill.at("drill").get<std::string>();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return std::unexpected(folder + ": " + error.message());
  share();
  for (const auto& [name, text] :
       {std::pair{"/junit.xml", report_junit(drill)}, std::pair{"/report.html", report_html(drill)},
        std::pair{"/report.json", drill.dump(1, ' ', false, Json::error_handler_t::replace) + "\n"}}) {
    std::ofstream file(folder + name, std::ios::binary | std::ios::trunc);
    file << text;
    if (!file.flush()) return std::unexpected(errno_text(folder + name));
  }
  return folder;
}

// If the group does not exist, the report is still kept, readable only by root.
void Archive::share() const {
  const auto group = agent::group_named("hapair");
  if (group && ::chown(folder_.c_str(), static_cast<uid_t>(-1), *group) == 0) ::chmod(folder_.c_str(), 0750);
}

std::optional<Json> Archive::read(const std::string& name) const {
  const auto text = read_file(folder_ + "/" + name + "/report.json", kMaxReportBytes);
  if (!text) return std::nullopt;
  Json drill = Json::parse(*text, nullptr, false);
  return is_report(drill) ? std::optional(std::move(drill)) : std::nullopt;
}

bool Archive::is_newer(const std::string& name) const {
  const auto text = read_file(folder_ + "/" + name + "/report.json", kMaxReportBytes);
  return text && has_newer_format(Json::parse(*text, nullptr, false));
}

std::optional<std::string> Archive::page(const std::string& name) const {
  auto text = read_file(folder_ + "/" + name + "/report.html", kMaxReportBytes);
  return text ? std::optional(std::move(*text)) : std::nullopt;
}

std::vector<Json> Archive::all() const {
  std::vector<Json> drills;
  for (const std::string& name : names()) {
    if (auto drill = read(name)) drills.push_back(std::move(*drill));
  }
  return drills;
}

}  // namespace hapair::drills
