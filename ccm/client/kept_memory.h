// A port's memory in a file of the client's choice. Internal to the library.
//
// A file on tmpfs is the memory itself. A file on a disk has a working copy on tmpfs, beside ccmd's socket, because
// ccmd must never wait for a disk. The file or working copy stays locked until ccmd has closed the port, so no write
// for an earlier registration arrives after the next one has begun.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/client/ports.h"
#include "ccm/wire/memory_label.h"

namespace hapair::ccm {

class KeptMemory {
 public:
  struct Request {
    std::string path;
    std::string run_dir;
    std::string_view consumer;
    std::uint8_t port = 0;
    std::uint64_t memory_bytes = 0;
    Duration patience{};
  };
  // Creates the file if it is missing or empty. Any other file that does not match is refused, and left unchanged.
  static std::expected<KeptMemory, std::string> open(const Request& request);

  [[nodiscard]] const Fd& memory() const { return memory_; }
  [[nodiscard]] PortContents contents() const { return contents_; }
  // Replaces the file on the disk. Does nothing for a file on tmpfs.
  [[nodiscard]] std::expected<void, std::string> save(std::span<const std::byte> memory) const;
  // Saves a file on a disk once ccmd has closed the port, and removes its working copy. Unmap the memory first.
  void close();
  // Undoes open() if the client does not get its ports. The next request then finds the same contents, and may have
  // another size if they were fresh.
  void undo_open() const;

 private:
  std::expected<void, std::string> open_in_memory(const std::string& path, Duration patience);
  std::expected<void, std::string> open_on_disk(const Request& request);
  // The label is empty for an empty file.
  std::expected<std::optional<MemoryLabel>, std::string> open_disk_file(Fd& file) const;
  [[nodiscard]] std::string unfinished_prefix() const;
  void remove_unfinished_saves() const;
  std::expected<void, std::string> lock_working_copy(const Request& request);
  std::expected<void, std::string> fill_working_copy(const Fd& file, const MemoryLabel& saved);
  std::expected<void, std::string> load(const Fd& file, const MemoryLabel& saved);
  [[nodiscard]] std::expected<void, std::string> provide_pages(const std::string& path) const;
  [[nodiscard]] std::expected<void, std::string> write(std::span<const std::byte> memory, std::uint8_t saved) const;

  std::string disk_path_;
  std::string copy_path_;
  MemoryLabel label_;
  Fd memory_;
  std::shared_ptr<void> not_inherited_;
  PortContents contents_ = PortContents::fresh;
};

}  // namespace hapair::ccm
