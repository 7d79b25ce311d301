#include "agent/tools/cli/setup/early_boot_survey.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::cli {
namespace {

class EarlyBootSurvey : public testing::Test {
 protected:
  void add_port(const std::string& name, const std::string& address, const std::string& driver) {
    write(name, "address", address);
    write(name, "mtu", "9000");
    folder_.write("sys/module/" + driver + "/initstate", "live\n");
    std::filesystem::create_directories(folder_ / ("sys/devices/" + name + "/driver"));
    std::filesystem::create_directory_symlink(folder_ / ("sys/module/" + driver),
                                              folder_ / ("sys/devices/" + name + "/driver/module"));
    std::filesystem::create_directory_symlink(folder_ / ("sys/devices/" + name),
                                              folder_ / ("sys/class/net/" + name + "/device"));
  }
  void add_vlan(const std::string& name, const std::string& port) {
    write(name, "uevent", "DEVTYPE=vlan");
    write(name, "mtu", "1500");
    write(name, "lower_" + port, "");
    folder_.write("proc/net/vlan/" + name, name + "  VID: 100\t REORDER_HDR: 1\n");
  }
  void write(const std::string& interface, const std::string& file, const std::string& text) {
    folder_.write("sys/class/net/" + interface + "/" + file, text + "\n");
  }
  std::string surveyed(const std::string& interface) {
    const auto config = survey_early_boot(folder_.path(), interface, 20, "adapter");
    return config ? early_boot_json(*config, true) : config.error();
  }

  test::TempFolder folder_;
};

TEST_F(EarlyBootSurvey, FindsThePortAndTheDriversBelowAVlan) {
  add_port("ens1f0", "52:54:00:12:34:56", "bnxt_en");
  add_vlan("storage", "ens1f0");
  EXPECT_EQ(surveyed("storage"),
            R"({"interface": "mac:52:54:00:12:34:56", "name": "ens1f0", "prefix_length": 20, "mtu": 1500, )"
            R"("vlan": 100, "child_name": "storage", "modules": ["bnxt_en", "bnxt_re"]})");
}

TEST_F(EarlyBootSurvey, FindsAnInfinibandPartition) {
  add_port("ib0", "f4:52:14:03:00:7b:cb:a1", "mlx4_core");
  write("ib0", "pkey", "0xffff");
  write("ib0.8001", "pkey", "0x8001");
  write("ib0.8001", "parent", "ib0");
  write("ib0.8001", "mtu", "2044");
  EXPECT_EQ(surveyed("ib0.8001"),
            R"({"interface": "mac:f4:52:14:03:00:7b:cb:a1", "name": "ib0", "prefix_length": 20, "mtu": 2044, )"
            R"("pkey": "0x8001", "child_name": "ib0.8001", "modules": ["mlx4_core", "mlx4_ib"]})");
}

TEST_F(EarlyBootSurvey, SaysWhyARailStartsLater) {
  write("bond0", "bonding/mode", "active-backup 1");
  add_vlan("bond0.100", "bond0");
  write("br0", "mtu", "1500");
  EXPECT_EQ(surveyed("bond0"), "bond0 is a bond");
  EXPECT_EQ(surveyed("bond0.100"), "bond0 is a bond");
  EXPECT_EQ(surveyed("br0"), "br0 is a virtual interface");
}

}  // namespace
}  // namespace hapair::cli
