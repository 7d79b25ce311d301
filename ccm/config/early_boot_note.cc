#include "ccm/config/early_boot_note.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <span>

#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/document.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kMaxNoteBytes = 65536;

std::string note_path(const std::string& run_dir) { return run_dir + "/early-boot.json"; }

std::string hexadecimal(std::span<const std::uint8_t> bytes) {
  std::string text;
  for (const std::uint8_t byte : bytes) {
    std::array<char, 3> digits{};
    std::snprintf(digits.data(), digits.size(), "%02x", byte);
    text += digits.data();
  }
  return text;
}

}  // namespace

std::optional<EarlyBootNote> read_early_boot_note(const std::string& run_dir) {
  const auto content = read_file(note_path(run_dir), kMaxNoteBytes);
  if (!content) return std::nullopt;
  const nlohmann::json json = nlohmann::json::parse(*content, nullptr, false);
  if (!json.is_object()) return std::nullopt;
  try {
    EarlyBootNote note;
    note.pid = json.at("pid").get<pid_t>();
    note.version = json.at("version").get<std::string>();
    note.config = json.at("config").get<std::string>();
    note.key = json.at("key").get<std::string>();
    note.problems = json.at("problems").get<std::vector<std::string>>();
    return note;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::expected<void, std::string> write_early_boot_note(const std::string& run_dir, const EarlyBootNote& note) {
  const nlohmann::json json{{"pid", note.pid},
                            {"version", note.version},
                            {"config", note.config},
                            {"key", note.key},
                            {"problems", note.problems}};
  return replace_file(note_path(run_dir), json.dump(2) + "\n", Durability::until_reboot);
}

std::string fingerprint_of_file(const std::string& file) {
  const auto content = read_file(file, kMaxConfigBytes);
  if (!content) return "";
  return hexadecimal(mac_of(Key(), {std::as_bytes(std::span(*content))}));
}

std::string fingerprint_of_settings(const nlohmann::json& document) {
  std::string text;
  for (const char* key : {"pair", "node", "partner", "key_file", "run_dir", "boot_id_file", "ccm"})
    text += (document.contains(key) ? document[key].dump() : "") + "\n";
  return hexadecimal(mac_of(Key(), {std::as_bytes(std::span(text))}));
}

std::string fingerprint_of(const Key& key) { return hexadecimal(key.derive("fingerprint", {}).bytes()); }

std::string fingerprint_of(const LinkKeys& keys) {
  return fingerprint_of(keys.current()) + (keys.other() ? fingerprint_of(*keys.other()) : "");
}

}  // namespace hapair::ccm
