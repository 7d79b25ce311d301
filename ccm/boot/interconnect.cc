#include "ccm/boot/interconnect.h"

#include <net/if.h>

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <thread>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/base/join.h"
#include "ccm/base/say.h"
#include "ccm/base/time.h"
#include "ccm/boot/rail_setup.h"

namespace hapair::ccm {
namespace {

constexpr const char* kInterfaces = "/sys/class/net";
constexpr std::chrono::seconds kWaitLimit{120};
constexpr std::chrono::seconds kHurry{10};
constexpr std::chrono::seconds kUdevTimeout{10};

// An IPoIB address has 20 bytes. Only the last 8, the port's GUID, stay the same from boot to boot.
std::string_view lasting_part(std::string_view address) {
  constexpr std::size_t kIpoibLength = 20 * 3 - 1;
  constexpr std::size_t kGuidLength = 8 * 3 - 1;
  return address.size() == kIpoibLength ? address.substr(kIpoibLength - kGuidLength) : address;
}

bool same_address(std::string_view one, std::string_view other) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c; };
  return std::ranges::equal(lasting_part(one), lasting_part(other), {}, lower, lower);
}

bool is_meant(const std::filesystem::path& interface, std::string_view how, std::string_view what) {
  std::error_code ignored;
  if (how == "name") return interface.filename() == what;
  // Bonds and VLANs show their port's address too, so only interfaces with a device count.
  const auto device = std::filesystem::canonical(interface / "device", ignored);
  // An IPoIB partition shares its parent's device and address.
  if (ignored || std::filesystem::exists(interface / "parent", ignored)) return false;
  if (how == "mac") {
    const auto address = read_file(interface / "address", 64);
    return address && same_address(std::string_view(*address).substr(0, address->find('\n')), what);
  }
  if (how != "path") return false;
  constexpr std::string_view kBus = "pci-";
  if (const std::size_t bus = what.find(kBus); bus != std::string_view::npos) what.remove_prefix(bus + kBus.size());
  return std::ranges::find(device, std::filesystem::path(what)) != device.end();
}

}  // namespace

std::optional<std::string> find_interface(const std::string& sysfs, const std::string& interface) {
  const std::string_view word = interface;
  const std::size_t colon = word.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(sysfs, ignored)) {
    if (is_meant(entry.path(), word.substr(0, colon), word.substr(colon + 1))) return entry.path().filename();
  }
  return std::nullopt;
}

bool udev_may_rename(const std::string& root, const std::string& interface, int index) {
  if (read_file(root + "/proc/cmdline", 1 << 16).value_or("").contains("net.ifnames=0")) return false;
  // NET_NAME_PREDICTABLE, NET_NAME_USER and NET_NAME_RENAMED. udev keeps such names.
  const std::string origin = read_file(root + kInterfaces + "/" + interface + "/name_assign_type", 8).value_or("");
  if (origin == "2\n" || origin == "3\n" || origin == "4\n") return false;
  const auto record = read_file(root + "/run/udev/data/n" + std::to_string(index), 1 << 16);
  return !record || record->contains("ID_RENAMING");
}

Interconnect::Interconnect(std::span<const RailConfig> rails) {
  for (const RailConfig& rail : rails) {
    if (rail.early_boot) waiting_.push_back(&rail);
  }
}

void Interconnect::bring_up() {
  std::erase_if(waiting_, [this](const RailConfig* rail) {
    const auto interface = find_interface(kInterfaces, rail->early_boot->interface);
    if (!interface) return false;
    const int index = static_cast<int>(::if_nametoindex(interface->c_str()));
    if (index == 0) return false;  // udev has just renamed it
    const EarlyBootConfig& early = *rail->early_boot;
    const bool named = !early.name.empty() || early.interface.starts_with("name:");
    if (!named && SystemClock().now() - created_ < kUdevTimeout && udev_may_rename("", *interface, index)) return false;
    for (std::string& text : set_up_rail(*rail, *interface, index)) failures_.push_back(std::move(text));
    return true;
  });
}

std::vector<std::string> Interconnect::problems() const {
  std::vector<std::string> all = failures_;
  for (const RailConfig* rail : waiting_) {
    all.push_back("rail " + rail->name.text() + ": its interface (" + rail->early_boot->interface +
                  ") did not appear in the initramfs, so the rail was unavailable during early boot. Check that the "
                  "driver is in the image (early_boot.modules) and that early_boot.interface is correct. A rail on a "
                  "bond starts later, with the system's network; remove its early_boot");
  }
  return all;
}

std::string Interconnect::waiting_names() const {
  std::string names;
  for (const RailConfig* rail : waiting_) append_item(names, rail->name.text());
  return names;
}

void Interconnect::wait_for_rest(const std::function<bool()>& in_initramfs) {
  using namespace std::chrono_literals;
  const SystemClock clock;
  const Instant begin = clock.now();
  while (!waiting_.empty()) {
    const Duration waited = clock.now() - begin;
    if (!in_initramfs()) {
      say(5, "ccmd: left the initramfs; the interfaces for " + waiting_names() +
                 " did not appear. The system's network configuration must bring them up");
      return;
    }
    if (waited >= kWaitLimit) {
      say(4, "ccmd: after " + std::to_string(kWaitLimit.count()) + " s no interface for " + waiting_names() +
                 " has appeared. Check that the driver is in this image (early_boot.modules), and that "
                 "early_boot.interface uses mac:, path: or the kernel's name from before udev renames it");
      return;
    }
    std::this_thread::sleep_for(waited < kHurry ? 200ms : 1000ms);
    bring_up();
  }
}

}  // namespace hapair::ccm
