#include "agent/base/state/state_witness.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/core/ownership/record_merge.h"
#include "ccm/base/crc32c.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kLargestWitnessBytes = std::size_t{1} << 20U;

std::string copy_path(const std::string& run_dir) { return run_dir + "/state"; }
std::string attempts_path(const std::string& run_dir) { return run_dir + "/state.attempts"; }
std::string attempt_line(std::span<const std::byte> bytes) { return "\n" + std::to_string(crc32c(bytes)) + "\n"; }

bool write_plainly(const std::string& path, std::span<const std::byte> bytes, int mode) {
  const Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | mode, 0600));
  return fd.valid() && write_all(fd, bytes, path);
}

// A failure is harmless, because the older copy and state.attempts together still describe what is on the disk.
void save_copy(const std::string& run_dir, std::span<const std::byte> bytes) {
  const std::string fresh = copy_path(run_dir) + ".new";
  if (write_plainly(fresh, bytes, O_TRUNC) && std::rename(fresh.c_str(), copy_path(run_dir).c_str()) == 0)
    ::unlink(attempts_path(run_dir).c_str());
}

class WitnessedStateFile final : public StateFile {
 public:
  WitnessedStateFile(std::unique_ptr<StateFile> file, std::string run_dir)
      : file_(std::move(file)), run_dir_(std::move(run_dir)) {}

  std::expected<void, std::string> replace(std::span<const std::byte> bytes) override {
    // Record each attempt only once, because a failed write is repeated every second.
    if (const std::string line = attempt_line(bytes); std::exchange(last_attempt_, line) != line)
      write_plainly(attempts_path(run_dir_), std::as_bytes(std::span(line)), O_APPEND);
    auto written = file_->replace(bytes);
    if (written) save_copy(run_dir_, bytes);
    return written;
  }
  [[nodiscard]] bool untouched() const override { return file_->untouched(); }
  DiskHealth inspect() override { return file_->inspect(); }

 private:
  std::unique_ptr<StateFile> file_;
  std::string run_dir_;
  std::string last_attempt_;
};

}  // namespace

std::unique_ptr<StateFile> with_witness(std::unique_ptr<StateFile> file, std::string run_dir) {
  return std::make_unique<WitnessedStateFile>(std::move(file), std::move(run_dir));
}

CurrentState load_current_state(const std::string& state_dir, const std::string& run_dir, const StateIdentity& identity,
                                const BootId& boot_id) {
  CurrentState current{load_state(state_dir, identity)};
  if (!current.state && current.state.error().damaged && !path_exists(copy_path(run_dir)) &&
      !path_exists(attempts_path(run_dir)) && reset_state(state_dir))
    return {std::nullopt, false, current.state.error().what};
  // Without a record this node holds nothing, and an operator decides about any other unreadable one.
  if (!current.state || !current.state->has_value()) return current;
  const DurableState& found = **current.state;
  const std::vector<std::byte> bytes = encode_state(identity, found);
  const std::string copy = read_file(copy_path(run_dir), kLargestWitnessBytes).value_or("");
  const auto written = decode_state(identity, std::as_bytes(std::span(copy)));
  const bool attempted =
      read_file(attempts_path(run_dir), kLargestWitnessBytes).value_or("").contains(attempt_line(bytes));
  if (!written || written->boot_id != boot_id || *written == found || attempted) {
    save_copy(run_dir, bytes);
    return current;
  }
  const DurableState merged = merge_records(found, *written);
  if (const auto repaired = with_witness(state_file_in(state_dir), run_dir)->replace(encode_state(identity, merged));
      !repaired) {
    return {std::unexpected(StateProblem{
        state_dir + "/state is not the record that hapaird last wrote, and cannot be repaired: " + repaired.error(),
        ""})};
  }
  return {merged, true};
}

}  // namespace hapair::agent
