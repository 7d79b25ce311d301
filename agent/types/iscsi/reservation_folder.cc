#include "agent/types/iscsi/reservation_folder.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/fanotify.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/types/iscsi/copy_keeper.h"
#include "ccm/base/fd.h"

namespace hapair::block {
namespace {

constexpr std::size_t kLargestFileBytes = std::size_t{1} << 20U;

std::string file_name(const std::string& serial) { return "/aptpl_" + serial; }

// LIO chooses one of these when its module is loaded.
std::string node_folder() {
  const std::string root = value_in("/sys/kernel/config/target/dbroot");
  return (!root.empty() ? root : path_exists("/etc/target") ? "/etc/target" : "/var/target") + "/pr";
}

std::string made_node_folder() {
  std::string folder = node_folder();
  std::error_code ignored;
  std::filesystem::create_directories(folder, ignored);
  return folder;
}

// LIO does not flush its file. A dataset's mount does not show its setting, so health checks that one.
std::string mount_problem(const std::string& path) {
  constexpr long kZfsMagic = 0x2fc12fc1;
  struct stat own{};
  struct stat above{};
  struct statfs mount{};
  if (::stat(path.c_str(), &own) != 0 || ::stat((path + "/..").c_str(), &above) != 0 || own.st_dev == above.st_dev ||
      ::statfs(path.c_str(), &mount) != 0)
    return "the clients' reservations are on " + path + ", which is not mounted";
  if (mount.f_type == kZfsMagic || (mount.f_flags & ST_SYNCHRONOUS) != 0) return {};
  return path + " is mounted without the option sync, so a power loss would undo the clients' reservations";
}

}  // namespace

Outcome ReservationFolder::open() const {
  if (const std::string problem = mount_problem(path_); !problem.empty()) return std::unexpected(problem);
  const std::string current = path_ + "/current";
  const std::string previous = path_ + "/previous";
  for (const std::string& folder : {current, previous}) {
    if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
      return std::unexpected(errno_text("cannot create " + folder));
  }
  return start_copy_keeper(current, previous, lock_);
}

Outcome ReservationFolder::close() const { return stop_copy_keeper(lock_); }

std::expected<Registrations, std::string> ReservationFolder::read(const std::string& serial) const {
  std::string file = path_ + "/current" + file_name(serial);
  const std::string copy = path_ + "/previous" + file_name(serial);
  const auto is_missing = [](const std::string& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; };
  auto text = is_missing(file) ? std::string() : read_file(file, kLargestFileBytes);
  if (text && is_torn(*text)) {
    // The very first registration was not acknowledged.
    if (is_missing(copy) && text->find_first_not_of('\0') == std::string::npos) return {};
    if (!is_missing(copy)) text = read_file(file = copy, kLargestFileBytes);
  }
  auto found = text ? parse_registrations(*text) : std::unexpected(text.error());
  if (found) return found;
  return std::unexpected(fmt::format(
      "the clients' reservations in {} cannot be used: {}. To drop them, stop all fenced clients, and remove {}/*{}",
      file, found.error(), path_, file_name(serial)));
}

Outcome ReservationFolder::keep_only(const std::vector<std::string>& initiators, const std::string& serial) const {
  const std::string path = path_ + "/current" + file_name(serial);
  ::mknod(path.c_str(), S_IFREG | 0600, 0);  // only its copy may be left
  const Fd file = open_in_turn(path);
  if (!file.valid()) return std::unexpected(errno_text("cannot write " + path));
  const auto saved = read(serial);
  if (!saved) return std::unexpected(saved.error());
  const std::string text = file_of(only_those_of(initiators, *saved));
  errno = ENOSPC;  // a short write does not set errno
  if (::ftruncate(file.get(), 0) == 0 && ::write(file.get(), text.data(), text.size()) == std::ssize(text)) return {};
  return std::unexpected(errno_text("cannot write " + path));
}

std::string ReservationFolder::warning() const {
  return is_nearly_full(path_)
             ? path_ + " is nearly full, so a move could undo a client's reservation; free 4 MiB there"
             : "";
}

// If LIO created the file, two first registrations could be written in the wrong order.
void ReservationFolder::link(Configfs& fs, const std::string& serial) const {
  const std::string file = path_ + "/current" + file_name(serial);
  const std::string link = made_node_folder() + file_name(serial);
  if (!path_exists(file) && ::mknod(file.c_str(), S_IFREG | 0600, 0) != 0) fs.fail(errno_text("cannot create " + file));
  std::error_code ignored;
  if (std::filesystem::read_symlink(link, ignored) == file) return;
  fs.remove(link);
  fs.link(file, link);
}

void use_node_folder(const std::string& serial) { ::unlink((made_node_folder() + file_name(serial)).c_str()); }

std::string reservation_link_problem() {
  std::filesystem::path folder = node_folder();
  while (!path_exists(folder)) folder = folder.parent_path();
  if (::access((folder / ".").c_str(), W_OK) != 0)
    return errno_text("LIO needs links in " + node_folder()) + "; make that a writable folder";
  if (Fd(::fanotify_init(FAN_CLASS_CONTENT | FAN_CLOEXEC, O_RDONLY)).valid()) return {};
  return errno_text("the clients' reservations need fanotify") + "; raise fs.fanotify.max_user_groups";
}

}  // namespace hapair::block
