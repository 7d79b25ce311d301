#include "agent/types/nfs/client_records.h"

#include <gtest/gtest.h>

#include "agent/types/nfs/nfs_versions.h"

namespace hapair::files {
namespace {

TEST(NfsClientInfo, HasTheBytesOfTheName) {
  const NfsClientInfo client = parse_client_info(
      "clientid: 0x1\nstatus: courtesy\nseconds from last renew: 901\nname: \"a: \\x22\\x00\\xff \"\nminor version: 0\n"
      "Implementation name: \"other\"\n");
  EXPECT_EQ(client.name, std::string("a: \"\0\xff ", 7));
  EXPECT_TRUE(client.is_version_4_0 && client.is_confirmed && client.has_expired);
  EXPECT_EQ(client.silence.count(), 901);
  EXPECT_FALSE(parse_client_info("status: confirmed\nminor version: 2\n").has_expired);
  EXPECT_FALSE(parse_client_info("status: unconfirmed\n").is_confirmed);
}

TEST(NfsVersions, TheOthersAreTurnedOff) {
  using Words = std::vector<std::string>;
  EXPECT_EQ(nfsd_command(""), Words{"rpc.nfsd"});
  EXPECT_EQ(nfsd_command("4.2, 3"), (Words{"rpc.nfsd", "--nfs-version=3", "--nfs-version=4.2", "--no-nfs-version=4.0",
                                           "--no-nfs-version=4.1"}));
  for (const char* wrong : {"4", "2", "4.3", "v3"}) EXPECT_FALSE(parse_nfs_versions(wrong)) << wrong;
}

}  // namespace
}  // namespace hapair::files
