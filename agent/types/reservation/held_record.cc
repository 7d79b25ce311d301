#include "agent/types/reservation/held_record.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <sstream>

#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kMaxBytes = std::size_t{1} << 20;
// Separators that no name can contain. Names may have dots, and may be "new".
constexpr char kBetween = '+';
constexpr char kUnfinished = '~';

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

}  // namespace

std::string HeldRecord::path_of(std::string title) const {
  std::ranges::replace(title, '/', kBetween);
  return folder_ + "/" + title;
}

std::expected<void, std::string> HeldRecord::write(const std::string& title,
                                                   const std::vector<std::string>& devices) const {
  if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) return std::unexpected(errno_text(folder_));
  std::string text;
  for (const std::string& device : devices) text += device + "\n";
  return replace_file(path_of(title), text, Durability::until_reboot);
}

void HeldRecord::remove(const std::string& title) const { ::unlink(path_of(title).c_str()); }

std::expected<std::vector<std::vector<std::string>>, std::string> HeldRecord::all() const {
  std::vector<std::vector<std::string>> records;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, error)) {
    if (entry.path().native().back() == kUnfinished) continue;
    const auto text = read_file(entry.path().string(), kMaxBytes);
    if (!text) return std::unexpected(text.error());
    records.push_back(lines_of(*text));
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return std::unexpected(folder_ + ": " + error.message());
  }
  return records;
}

std::expected<std::vector<std::string>, std::string> HeldRecord::devices() const {
  const auto records = all();
  if (!records) return std::unexpected(records.error());
  std::vector<std::string> devices;
  for (const std::vector<std::string>& record : *records) devices.insert(devices.end(), record.begin(), record.end());
  return devices;
}

std::vector<std::string> HeldRecord::devices_of(const std::string& title) const {
  return lines_of(read_file(path_of(title), kMaxBytes).value_or(""));
}

// Uses the absolute difference, because the wall clock may have been set back since the write.
Duration HeldRecord::age_of(const std::string& title) const {
  std::error_code error;
  const auto written = std::filesystem::last_write_time(path_of(title), error);
  return error ? Duration::max() : std::chrono::abs(std::chrono::file_clock::now() - written);
}

}  // namespace hapair::agent
