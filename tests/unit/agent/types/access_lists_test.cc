// Lists of clients, exports and shares never grant more than their plain reading.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "agent/types/access_change.h"
#include "agent/types/block/target_settings.h"
#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/smb/smb_settings.h"
#include "tests/unit/agent/types/files/settings_in.h"

namespace hapair::files {
namespace {

constexpr unsigned kSeeds = 2000;

class Draw {
 public:
  explicit Draw(unsigned seed) : random_(seed) {}
  bool chance() { return random_() % 2 == 0; }
  std::size_t count() { return 1 + random_() % 4; }
  std::string one_of(std::initializer_list<const char*> texts) { return *(texts.begin() + random_() % texts.size()); }

 private:
  std::mt19937 random_;
};

NfsExports parse_clients(const std::string& clients) {
  return parse_exports(settings_in({{"directory", "/d"}, {"clients", clients}}));
}

TEST(AccessLists, NfsClientsGetAtMostWhatWasMeant) {
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    Draw draw(seed);
    const bool in_line = draw.chance();
    std::map<std::string, bool> meant;  // whether each host may write
    std::string text = in_line ? draw.one_of({"/d ", "/d -rw "}) : "";
    for (std::size_t i = draw.count(); i > 0; --i) {
      const std::string host =
          fmt::format(fmt::runtime(draw.one_of({"10.1.0.{}", "10.{}.0.0/16", "host{}", "@group{}", "fd00::{}"})), i);
      meant[host] = draw.chance();
      text += host +
              (meant[host]
                   ? draw.one_of({"(rw)", "(ro,rw)", " rw", ""})
                   : draw.one_of({"(ro)", " (ro)", " -ro ", " ro", ",ro", " RO", "(rw,ro)", " read-only", "( ro )"}));
      text += in_line ? " " : draw.one_of({" ", ", ", "\n", " # 10.9.9.9(rw)\n"});
    }
    const NfsExports parsed =
        in_line ? parse_exports(settings_in({{"directory", "/d"}, {"exports", text}})) : parse_clients(text);
    const std::vector<NfsClient> clients =
        parsed.exports.empty() ? std::vector<NfsClient>() : parsed.exports[0].clients;
    ASSERT_TRUE(clients.size() == meant.size() || !parsed.problems.empty()) << text;
    for (const NfsClient& client : clients) {
      ASSERT_TRUE(meant.contains(client.host.text)) << text;
      ASSERT_TRUE(meant[client.host.text] || !client.may_write()) << text;
      ASSERT_FALSE(client.may_be_root()) << text;
    }
  }
}

TEST(AccessLists, SharesGetAtMostWhatWasMeant) {
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    Draw draw(seed);
    const std::string name = draw.one_of({"docs", "Old Files", "docs:office/docs"});
    const std::string option = draw.one_of({"ro", "RO", "ro,hidden", "read-only", "user=alice", "user = alice"});
    const std::string text =
        name +
        fmt::format(fmt::runtime(draw.one_of({"({})", " ({})", " {}", ",{}", "[{}]", " ( {} )", "({}"})), option);
    const SmbServer server = parse_smb_server(settings_in({{"directory", "/d"}, {"name", "n"}, {"shares", text}}));
    const bool restricted = !server.shares.empty() && (server.shares[0].read_only || !server.shares[0].users.empty());
    ASSERT_TRUE(restricted || !server.problems.empty()) << text;
  }
}

TEST(AccessLists, ATargetIsOpenOnlyWithoutAListOrForAStar) {
  for (unsigned seed = 0; seed < kSeeds; ++seed) {
    Draw draw(seed);
    std::string text;
    std::vector<std::string> words;
    for (std::size_t i = draw.count(); i > 0; --i) {
      text += words.emplace_back(draw.one_of({"iqn.2026-01.a:b", "nqn.2026-01.a:b", "none", "*", "#", "10.0.0.1"}));
      text += draw.one_of({" ", ",", "\n"});
    }
    const Settings settings = settings_in({{"initiators", text}, {"hosts", text}});
    ASSERT_EQ(block::parse_iscsi_target(settings).open, words == std::vector<std::string>{"*"}) << text;
    ASSERT_EQ(block::parse_nvme_target(settings).open, words == std::vector<std::string>{"*"}) << text;
  }
}

TEST(AccessLists, MisspellingsOfEarlierReleasesKeepTheirClients) {
  for (const auto& [clients, expected] : std::map<std::string, std::string>{{"10.1.0.0/24 ro", "10.1.0.0/24 reads;"},
                                                                            {"a b ro c", "a reads;b reads;c writes;"},
                                                                            {"ro a b", "a reads;b reads;"},
                                                                            {"a no_root_squash", "a writes;"},
                                                                            {"10.1.0.*", "10.1.0.0/24 writes;"},
                                                                            {"10.1.*(ro)", "10.1.0.0/16 reads;"}}) {
    const NfsExports parsed = parse_clients(clients);
    std::string text;
    for (const NfsClient& client : parsed.exports.at(0).clients)
      text += client.host.text + (client.may_be_root() ? " is root;" : client.may_write() ? " writes;" : " reads;");
    EXPECT_EQ(text, expected);
    EXPECT_TRUE(parsed.problems.at(0).tolerated) << clients;
  }
  EXPECT_EQ(parse_clients("10.1.0.5  # backup\n10.1.0.6").exports.at(0).clients.size(), 2U);
}

TEST(AccessLists, AReloadCannotEmptyAList) {
  const auto pools = [](const char* type, const char* parameter, const char* list) {
    agent::PoolList all(1);
    agent::ResourceConfig& resource = all[0].resources.emplace_back();
    resource.provider = "hapair";
    resource.agent = type;
    if (list != nullptr) resource.parameters = {{parameter, list}};
    return all;
  };
  for (const auto& [type, key] :
       {std::pair{"iscsi-target", "initiators"}, {"nvme-target", "hosts"}, {"smb-server", "clients"}}) {
    for (const char* empty : {static_cast<const char*>(nullptr), "", " ,"}) {
      EXPECT_EQ(agent::access_change(pools(type, key, "one"), pools(type, key, empty)).refusals.size(), 1U);
      EXPECT_TRUE(agent::access_change(pools(type, key, "*"), pools(type, key, empty)).refusals.empty());
    }
    EXPECT_TRUE(agent::access_change(pools(type, key, "one"), pools(type, key, "*")).refusals.empty());
  }
}

}  // namespace
}  // namespace hapair::files
