#include "agent/types/iscsi/registrations.h"

#include <fmt/core.h>
#include <algorithm>
#include <map>
#include <optional>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::block {
namespace {

constexpr std::string_view kNoRegistrations = "No Registrations or Reservations";
constexpr std::string_view kRecordStart = "PR_REG_START:";
constexpr std::string_view kRecordEnd = "PR_REG_END:";

std::vector<std::string> lines_of(std::string_view file) {
  return files::split_trimmed(file.substr(0, file.find('\0')), "\n");
}

// The name becomes a folder in configfs, and a field between commas.
bool is_usable_name(const std::string& name) {
  return !name.empty() && !name.starts_with('.') &&
         std::ranges::none_of(name, [](unsigned char c) { return c < ' ' || c == ',' || c == '/'; });
}

std::optional<Registration> registration_in(std::map<std::string, std::string> fields) {
  constexpr int kHexadecimal = 16;
  constexpr std::size_t kSessionDigits = 12;
  const bool holds = fields["res_holder"] == "1";
  Registration found{
      fields["initiator_node"], fields["initiator_sid"], parse_number<std::uint64_t>(fields["sa_res_key"]).value_or(0),
      holds ? parse_number<unsigned>(fields["res_type"], kHexadecimal).value_or(0) : 0, fields["res_all_tg_pt"] == "1"};
  const bool has_session =
      found.session.size() == kSessionDigits && parse_number<std::uint64_t>(found.session, kHexadecimal);
  const bool has_role = holds ? found.held_type != 0 : fields["res_holder"] == "0";
  if (!is_usable_name(found.initiator) || found.key == 0 || !has_role || !(found.session.empty() || has_session))
    return std::nullopt;
  return found;
}

}  // namespace

// LIO ends the text with a null character.
bool is_complete(std::string_view file) {
  const std::vector<std::string> lines = lines_of(file);
  return file.contains('\0') && !lines.empty() &&
         (lines.back() == kNoRegistrations || lines.back().starts_with(kRecordEnd));
}

bool is_torn(std::string_view file) {
  const std::string_view start = file.substr(0, std::min(file.find('\0'), kRecordStart.size()));
  return !is_complete(file) && (kRecordStart.starts_with(start) || kNoRegistrations.starts_with(start));
}

std::expected<Registrations, std::string> parse_registrations(std::string_view file) {
  if (!is_complete(file)) return std::unexpected("it is incomplete");
  const std::vector<std::string> lines = lines_of(file);
  Registrations found;
  if (lines.size() == 1 && lines.front() == kNoRegistrations) return found;
  std::optional<std::map<std::string, std::string>> fields;
  for (const std::string& line : lines) {
    const std::size_t equals = line.find('=');
    if (!fields && line.starts_with(kRecordStart)) {
      fields.emplace();
    } else if (fields && line.starts_with(kRecordEnd)) {
      const auto registration = registration_in(*fields);
      if (!registration) return std::unexpected(fmt::format("its record {} is not valid", found.size() + 1));
      found.push_back(*registration);
      fields.reset();
    } else if (!fields || equals == line.npos ||
               !fields->emplace(line.substr(0, equals), line.substr(equals + 1)).second) {
      return std::unexpected("it has the unexpected line " + files::shown(line));
    }
  }
  if (std::ranges::count_if(found, [](const Registration& each) { return each.held_type != 0; }) > 1)
    return std::unexpected("it has two holders");
  return found;
}

std::string file_of(const Registrations& registrations) {
  std::string file(registrations.empty() ? kNoRegistrations : "");
  for (std::size_t number = 0; const Registration& each : registrations) {
    file += fmt::format(
        "{0} {2}\ninitiator_node={3}\ninitiator_sid={4}\nsa_res_key={5}\nres_holder={6:d}\nres_type={7:02x}\n"
        "res_all_tg_pt={8:d}\n{1} {2}\n",
        kRecordStart, kRecordEnd, number++, each.initiator, each.session, each.key, each.held_type != 0, each.held_type,
        each.all_ports);
  }
  return file + '\0';
}

Registrations only_those_of(const std::vector<std::string>& initiators, const Registrations& registrations) {
  constexpr unsigned kFirstTypeOfAllRegistrants = 7;
  Registrations kept;
  unsigned ended_type = 0;
  for (const Registration& each : registrations) {
    if (std::ranges::count(initiators, each.initiator) > 0) {
      kept.push_back(each);
    } else {
      ended_type |= each.held_type;
    }
  }
  if (!kept.empty() && ended_type >= kFirstTypeOfAllRegistrants) kept.front().held_type = ended_type;
  return kept;
}

std::string metadata_of(const Registration& registration, const std::string& target, std::uint32_t lun) {
  return fmt::format(
      "initiator_fabric=iSCSI,initiator_node={0},{1}sa_res_key={2},res_holder={3:d},res_type={4},res_all_tg_pt={5:d},"
      "mapped_lun={6},target_fabric=iSCSI,target_node={7},tpgt=1,target_lun={6}",
      registration.initiator, registration.session.empty() ? "" : "initiator_sid=" + registration.session + ",",
      registration.key, registration.held_type != 0, registration.held_type, registration.all_ports, lun, target);
}

}  // namespace hapair::block
