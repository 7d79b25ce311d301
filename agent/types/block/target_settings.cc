#include "agent/types/block/target_settings.h"

#include <algorithm>
#include <cctype>
#include <expected>
#include <optional>
#include <set>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/files/client_host.h"
#include "agent/types/files/stable_hash.h"

namespace hapair::block {
namespace {

using files::shown;
using files::split_trimmed;

constexpr std::size_t kLongestName = 223;
constexpr std::size_t kMostDisks = 1024;
constexpr std::string_view kListSeparators = " ,\t\r\n";

struct DiskRules {
  const char* parameter;
  std::uint32_t lowest;
  std::uint32_t highest;
  bool is_lun;
};
constexpr DiskRules kLunRules{"luns", 0, 16383, true};
constexpr DiskRules kNamespaceRules{"namespaces", 1, 1024, false};

std::optional<std::uint32_t> number_in(std::string_view text, std::uint32_t lowest, std::uint32_t highest) {
  const auto number = parse_number<std::uint32_t>(text);
  return number >= lowest && number <= highest ? number : std::nullopt;
}

bool is_uuid(const std::string& text) {
  constexpr std::string_view kForm = "00000000-0000-0000-0000-000000000000";
  return std::ranges::equal(text, kForm,
                            [](unsigned char c, char form) { return form == '-' ? c == '-' : std::isxdigit(c) != 0; });
}

// LIO makes a disk's WWID of the first 25 hexadecimal digits in its serial number.
std::string wwid_digits(std::string serial) {
  constexpr std::size_t kUsedDigits = 25;
  std::erase_if(serial, [](unsigned char c) { return std::isxdigit(c) == 0; });
  serial.resize(kUsedDigits, '0');
  return in_lower_case(serial);
}

std::expected<void, std::string> apply_disk_option(const std::string& word, bool is_lun, Disk& disk) {
  constexpr std::size_t kLongestSerial = 253;
  constexpr std::size_t kLongestModel = 16;
  const std::string value = word.substr(word.find('=') + 1);
  if (is_lun && word.starts_with("serial=") && letters_and(value, "._:-") && value.size() <= kLongestSerial) {
    disk.identity = value;
  } else if (is_lun && word.starts_with("model=") && letters_and(value, "._:-")) {
    disk.model = value.substr(0, kLongestModel);
  } else if (is_lun && word.starts_with("block_size=")) {
    if (!is_block_size(value)) return std::unexpected("block_size must be 512, 1024, 2048 or 4096");
    disk.block_bytes = parse_number<std::uint32_t>(value).value_or(0);
  } else if (!is_lun && word.starts_with("uuid=") && is_uuid(value)) {
    disk.identity = in_lower_case(value);
  } else {
    return std::unexpected(
        shown(word) + (is_lun ? " is not serial=TEXT or model=TEXT, of letters, digits and . _ : -, or block_size=BYTES"
                              : " is not uuid=UUID"));
  }
  return {};
}

std::expected<Disk, std::string> parse_disk(const std::string& entry, const std::string& name, const DiskRules& rules) {
  const std::vector<std::string> words = split_trimmed(entry, " \t");
  const auto number = number_in(words.front(), rules.lowest, rules.highest);
  if (!number || words.size() < 2 || !words[1].starts_with('/') || !letters_and(words[1], "/._:+@#=-"))
    return std::unexpected("write a number from " + std::to_string(rules.lowest) + " to " +
                           std::to_string(rules.highest) + " and a block device, as in \"1 /dev/vg0/data\"");
  const std::string uuid = uuid_for(name + " " + std::to_string(*number));
  Disk disk{*number, words[1], uuid, rules.is_lun ? "hapair" : ""};
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (const auto applied = apply_disk_option(words[i], rules.is_lun, disk); !applied)
      return std::unexpected(applied.error());
  }
  disk.identity_given = entry.contains(rules.is_lun ? "serial=" : "uuid=");
  return disk;
}

void parse_disks(const Settings& settings, const DiskRules& rules, Target& target) {
  const std::vector<std::string> entries = files::entries_of(settings(rules.parameter));
  if (entries.empty() || entries.size() > kMostDisks)
    return target.problems.push_back({rules.parameter, "list 1 to 1024 disks, as in \"1 /dev/vg0/data\""});
  for (const std::string& line : split_trimmed(settings(rules.parameter), "\n")) {
    if (!line.starts_with(kRemovedMark)) continue;
    if (auto disk = parse_disk(line.substr(kRemovedMark.size()), target.name, rules))
      target.removed_disks.push_back(std::move(*disk));
  }
  std::set<std::string> taken;
  for (const std::string& entry : entries) {
    auto disk = parse_disk(entry, target.name, rules);
    if (disk && !taken.insert(std::to_string(disk->number)).second) disk = std::unexpected("its number is used twice");
    if (disk && !taken.insert(disk->device).second) disk = std::unexpected("its device is used twice");
    if (disk && !taken.insert("id " + (rules.is_lun ? wwid_digits(disk->identity) : disk->identity)).second)
      disk = std::unexpected("clients would take it for an earlier disk of the list; remove its serial= or uuid=");
    if (disk) {
      target.disks.push_back(std::move(*disk));
    } else {
      target.problems.push_back({rules.parameter, shown(entry) + ": " + disk.error()});
    }
  }
}

bool is_iscsi_name(const std::string& name) {
  return (name.starts_with("iqn.") || name.starts_with("eui.") || name.starts_with("naa.")) && name.size() > 4 &&
         name.size() <= kLongestName && letters_and(name, ".:_-");
}

// The name becomes a folder in configfs.
bool is_nvme_name(const std::string& name) {
  return name.size() <= kLongestName && letters_and(name, ".:_-") && !name.starts_with('.');
}

std::optional<std::string> address_in(std::string_view text) {
  const auto host = files::parse_client_host(text);
  return host && host->kind == files::ClientHost::Kind::address ? std::optional(host->text) : std::nullopt;
}

std::optional<std::string> portal_in(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const bool has_port = colon != std::string::npos && (text.find(':') == colon || text[colon - 1] == ']');
  const auto address = address_in(has_port ? text.substr(0, colon) : text);
  const auto port = has_port ? number_in(text.substr(colon + 1), 1, UINT16_MAX) : 3260;
  if (!address || !port) return std::nullopt;
  return (address->contains(':') ? "[" + *address + "]" : *address) + ":" + std::to_string(*port);
}

SettingProblem refusal(const char* parameter, const std::string& found, const char* allowed) {
  return {parameter, "found " + shown(found) + "; allowed: " + allowed};
}

void add_once(std::vector<std::string>& list, const std::string& item) {
  if (std::ranges::count(list, item) == 0) list.push_back(item);
}

// The whole list may be "*" or "none". Without it, the target is open too.
std::vector<std::string> host_names(const std::string& list, Target& target) {
  std::vector<std::string> names = split_trimmed(list, kListSeparators);
  if (names.size() == 1 && names.front() == "none") return {};
  target.open = names.empty() || (names.size() == 1 && names.front() == "*");
  return target.open ? std::vector<std::string>() : names;
}

void parse_durable(const std::string& given, Target& target) {
  target.durable = given != "false";
  if (target.durable && !given.empty() && given != "true")
    target.problems.push_back(refusal("durable", given, "true or false"));
}

// The serial number becomes part of a file name.
void parse_reservations(const std::string& given, Target& target) {
  constexpr std::size_t kLongestSerial = 200;
  target.refuses_reservations = given == "none";
  if (given.empty() || target.refuses_reservations) return;
  if (!given.starts_with('/') || given.ends_with('/') || !letters_and(given, "/._-"))
    return target.problems.push_back(refusal("reservations", given, "none, or a mount point such as /srv/luns-state"));
  if (std::ranges::any_of(target.disks, [](const Disk& disk) { return disk.identity.size() > kLongestSerial; }))
    target.problems.push_back({"luns", "with reservations, a serial number has at most 200 characters"});
  target.reservation_folder = given;
}

}  // namespace

bool is_block_size(const std::string& text) {
  return text == "512" || text == "1024" || text == "2048" || text == "4096";
}

std::string digits_for(const std::string& text) { return files::stable_hash(text + "; hapair's disk identity"); }

// Version 8 of RFC 9562.
std::string uuid_for(const std::string& text) {
  const std::string digits = digits_for(text);
  return digits.substr(0, 8) + "-" + digits.substr(8, 4) + "-8" + digits.substr(13, 3) + "-a" + digits.substr(17, 3) +
         "-" + digits.substr(20);
}

Target parse_iscsi_target(const Settings& settings) {
  Target target{.name = settings("iqn"), .disks = {}, .hosts = {}, .chap_file = settings("chap_file")};
  if (!is_iscsi_name(target.name))
    target.problems.push_back(refusal("iqn", target.name, "a name such as iqn.2026-01.org.example:pool-a"));
  parse_disks(settings, kLunRules, target);
  for (const std::string& name : host_names(settings("initiators"), target)) {
    add_once(target.hosts, in_lower_case(name));  // as LIO does with the name in a login
    if (!is_iscsi_name(in_lower_case(name)))
      target.problems.push_back(refusal(
          "initiators", name, "names from /etc/iscsi/initiatorname.iscsi; LIO cannot select clients by address"));
  }
  for (const std::string& text : split_trimmed(settings("portals"), kListSeparators)) {
    if (const auto portal = portal_in(text)) {
      add_once(target.portals, *portal);
    } else {
      target.problems.push_back(refusal("portals", text, "192.0.2.10, 192.0.2.10:3260 or [2001:db8::10]:3260"));
    }
  }
  if (split_trimmed(settings("portals"), kListSeparators).empty())
    target.problems.push_back(refusal("portals", "", "the pool's addresses"));
  if (!target.chap_file.empty() && !target.chap_file.starts_with('/'))
    target.problems.push_back(refusal("chap_file", target.chap_file, "an absolute path"));
  parse_reservations(settings("reservations"), target);
  parse_durable(settings("durable"), target);
  return target;
}

Target parse_nvme_target(const Settings& settings) {
  constexpr std::size_t kLongestSerial = 20;
  Target target{.name = settings("nqn"), .disks = {}, .hosts = {}, .serial = settings("serial")};
  if (!is_nvme_name(target.name))
    target.problems.push_back(refusal("nqn", target.name, "a name such as nqn.2026-01.org.example:pool-a"));
  if (target.serial.empty()) target.serial = digits_for(target.name).substr(0, 16);
  if (!letters_and(target.serial, "._-") || target.serial.size() > kLongestSerial)
    target.problems.push_back(refusal("serial", target.serial, "1 to 20 letters and digits"));
  parse_durable(settings("durable"), target);
  parse_disks(settings, kNamespaceRules, target);
  for (const std::string& name : host_names(settings("hosts"), target)) {
    add_once(target.hosts, name);
    if (!is_nvme_name(name) || !name.starts_with("nqn."))
      target.problems.push_back(
          refusal("hosts", name, "names from /etc/nvme/hostnqn; nvmet cannot select clients by address"));
  }
  return target;
}

NvmePort parse_nvme_port(const Settings& settings) {
  NvmePort port{settings("nqn"), address_in(settings("ip")).value_or(""),
                settings("port").empty() ? "4420" : settings("port"),
                settings("transport").empty() ? "tcp" : settings("transport")};
  if (!is_nvme_name(port.nqn)) port.problems.push_back(refusal("nqn", port.nqn, "the name of the pool's nvme-target"));
  if (port.ip.empty()) port.problems.push_back(refusal("ip", settings("ip"), "an address of the pool"));
  if (!number_in(port.port, 1, UINT16_MAX)) port.problems.push_back(refusal("port", port.port, "1 to 65535"));
  if (port.transport != "tcp" && port.transport != "rdma")
    port.problems.push_back(refusal("transport", port.transport, "tcp or rdma"));
  return port;
}

}  // namespace hapair::block
