#include "agent/types/reservation/new_disk_watch.h"

#include <filesystem>
#include <string_view>
#include <utility>

namespace hapair::agent {
namespace {

constexpr const char* kDiskNames = "/dev/disk/by-id";

}  // namespace

// Without the folder, the monitors still find the disk.
NewDiskWatch::NewDiskWatch(sd_event* loop, const Clock& clock, std::function<void()> notify)
    : clock_(clock), notify_(std::move(notify)) {
  sd_event_source* source = nullptr;
  ::sd_event_add_inotify(loop, &source, kDiskNames, IN_CREATE | IN_MOVED_TO, on_name, this);
  names_.reset(source);
}

Duration NewDiskWatch::since_last_change() {
  std::error_code error;
  const auto changed = std::filesystem::last_write_time(kDiskNames, error);
  return error ? Duration::max() : std::chrono::abs(std::chrono::file_clock::now() - changed);
}

int NewDiskWatch::on_name(sd_event_source* source, const inotify_event* event, void* self) {
  constexpr Duration kTimeToSettle = std::chrono::milliseconds(500);
  auto& watch = *static_cast<NewDiskWatch*>(self);
  const std::string_view name = event->len == 0 ? "" : event->name;
  if (name.starts_with("wwn-") || name.starts_with("scsi-") || name.starts_with("dm-uuid-mpath-"))
    watch.settling_ =
        call_at(::sd_event_source_get_event(source), watch.clock_.now() + kTimeToSettle, on_settled, self);
  return 0;
}

int NewDiskWatch::on_settled(sd_event_source*, std::uint64_t, void* self) {
  static_cast<NewDiskWatch*>(self)->notify_();
  return 0;
}

}  // namespace hapair::agent
