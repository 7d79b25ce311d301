#include "ccm/boot/rail_setup.h"

#include <fcntl.h>
#include <net/if.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/base/say.h"
#include "ccm/boot/netlink_links.h"

namespace hapair::ccm {
namespace {

// The kernel starts an IPoIB partition's name with at most this many characters of its parent's name.
constexpr std::size_t kPartitionPrefix = 10;

struct Interface {
  std::string name;
  int index = 0;
};

links::Result add_partition(const std::string& parent, std::uint16_t pkey) {
  const Fd file(::open(("/sys/class/net/" + parent + "/create_child").c_str(), O_WRONLY | O_CLOEXEC));
  const std::string text = "0x" + pkey_digits(pkey);
  if (file.valid() && (::write(file.get(), text.data(), text.size()) > 0 || errno == ENOTUNIQ)) return {};
  return std::unexpected(std::strerror(errno));
}

class RailSetup {
 public:
  explicit RailSetup(const RailConfig& rail) : rail_(rail), early_(*rail.early_boot) {}

  std::vector<std::string> run(Interface port) {
    activate(port, early_.name);
    auto carrier = early_.vlan != 0 || early_.pkey != 0 ? add_child(port) : port;
    const std::string address = rail_.address + "/" + std::to_string(early_.prefix_length);
    if (carrier) {
      note(links::add_address(carrier->index, rail_.address, early_.prefix_length),
           carrier->name + " cannot be given the address " + address,
           "Check ccm.rails[].address and early_boot in the configuration");
    }
    const std::string device = add_soft_device(port);
    if (failures_.empty()) {
      say(5, "ccmd: rail " + rail_.name.text() + ": " + carrier->name + " is up with " + address + device);
    }
    return std::move(failures_);
  }

 private:
  bool note(const links::Result& result, const std::string& what, const std::string& advice) {
    if (result) return true;
    failures_.push_back("rail " + rail_.name.text() + ": " + what + ": " + result.error() + ". " + advice);
    say(4, "ccmd: " + failures_.back());
    return false;
  }

  void activate(Interface& interface, const std::string& final_name) {
    const bool renames = !final_name.empty() && final_name != interface.name;
    if (renames && note(links::rename(interface.index, final_name),
                        interface.name + " cannot be renamed to " + final_name, "Check the names in early_boot")) {
      interface.name = final_name;
    }
    if (early_.mtu != 0) {
      note(links::set_mtu(interface.index, early_.mtu),
           interface.name + " cannot be given the MTU " + std::to_string(early_.mtu), "Check early_boot.mtu");
    }
    note(links::set_up(interface.index), "interface " + interface.name + " cannot be brought up",
         "The system's network configuration may do so later");
  }

  std::optional<Interface> add_child(const Interface& port) {
    const bool vlan = early_.vlan != 0;
    std::string name = vlan ? port.name + "." + std::to_string(early_.vlan)
                            : port.name.substr(0, kPartitionPrefix) + "." + pkey_digits(early_.pkey);
    if (vlan && !early_.child_name.empty()) name = early_.child_name;
    const auto added = vlan ? links::add_vlan(port.index, early_.vlan, name) : add_partition(port.name, early_.pkey);
    if (!note(added, name + " cannot be created", "Check vlan, pkey and child_name in early_boot")) return std::nullopt;
    Interface child{name, static_cast<int>(::if_nametoindex(name.c_str()))};
    activate(child, early_.child_name);
    return child;
  }

  // Adds the device to the physical interface: soft-RoCE refuses a VLAN interface, but serves its parent's VLANs.
  std::string add_soft_device(const Interface& port) {
    const std::string& kind = early_.soft_rdma;
    if (kind.empty()) return "";
    const std::string name = kind + "_" + port.name;
    note(links::add_rdma_device(name, kind, port.name), "no " + kind + " device on " + port.name,
         "Is its kernel module in this image (early_boot.modules)?");
    return ", device " + name;
  }

  const RailConfig& rail_;
  const EarlyBootConfig& early_;
  std::vector<std::string> failures_;
};

}  // namespace

std::vector<std::string> set_up_rail(const RailConfig& rail, const std::string& interface, int index) {
  return RailSetup(rail).run({interface, index});
}

}  // namespace hapair::ccm
