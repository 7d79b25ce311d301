// Changes files and mounts, and runs programs. After the first error, further changes are skipped.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>
#include "agent/types/files/child.h"

namespace hapair::files {

class Changes {
 public:
  // Also creates the folders above it.
  void make_folder(const std::string& path);
  // In place, because the file may be bound elsewhere.
  void write(const std::string& path, const std::string& content);
  void link(const std::string& target, const std::string& path);
  void mount(const std::string& type, const std::string& point, unsigned long flags = 0, const char* options = nullptr);
  void bind(const std::string& source, const std::string& point, unsigned long flags = 0);
  // Adds flags such as MS_NOEXEC to a mount.
  void restrict(const std::string& point, unsigned long flags);
  void run(std::vector<std::string> words);
  // Waits even after an error.
  void wait(Child& child);
  // For a system call that returns 0 or sets errno.
  void check(int result, const std::string& what);
  template <class Value>
  void check(const std::expected<Value, std::string>& result) {
    if (!result) fail(result.error());
  }
  void fail(const std::string& why);

  [[nodiscard]] bool ok() const { return problem_.empty(); }
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  std::string problem_;
};

// A missing file is empty.
std::string content_of(const std::string& path);
bool is_same_file(const std::string& one, const std::string& other);
bool is_mount_point(const std::string& path);
// For a condition that no event announces. Gives up after about 20 s.
bool eventually(const std::function<bool()>& condition);

}  // namespace hapair::files
