// Changes the kernel's configfs. After the first error, further changes are skipped.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

namespace hapair::block {

using Outcome = std::expected<void, std::string>;

// The sorted names of the folders, or of the links, in a folder.
std::vector<std::string> folders_in(const std::string& path);
std::vector<std::string> links_in(const std::string& path);

class Configfs {
 public:
  // Each of these succeeds if there is nothing to do.
  void make(const std::string& folder);
  void link(const std::string& target, const std::string& path);
  void set(const std::string& path, const std::string& value);
  // Removes a link, or a folder after its links.
  void remove(const std::string& path);
  // Writes even if the file has this value.
  void write(const std::string& path, const std::string& value);
  void fail(const std::string& why);
  // Runs the work for all items at once, because each waits for the kernel's grace periods or for a disk.
  void in_parallel(const std::vector<std::string>& items,
                   const std::function<void(Configfs&, const std::string&)>& work);

  [[nodiscard]] bool ok() const { return error_.empty(); }
  [[nodiscard]] Outcome outcome() const { return ok() ? Outcome() : std::unexpected(error_); }

 private:
  std::string error_;
};

}  // namespace hapair::block
