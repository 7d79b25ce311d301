// One text as a list of NFS clients, of exports, of SMB shares and clients, and of initiators.
#include "agent/types/block/target_settings.h"
#include "agent/types/nfs/nested_exports.h"
#include "agent/types/smb/smb_settings.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/agent/types/files/settings_in.h"

using namespace hapair;
using namespace hapair::files;

namespace {

NfsExports parse(const char* parameter, const std::string& text) {
  return parse_exports(settings_in({{"directory", "/d"}, {"options", "ro"}, {parameter, text}}));
}

// A right appears only if the text asks for it, and exportfs is given the same rights.
void check_exports(const char* parameter, const std::string& text) {
  const NfsExports parsed = parse(parameter, text);
  export_warnings(parsed.exports);
  const NestedExports nested(parsed.exports, {});
  for (const NfsExport& entry : parsed.exports) {
    for (const Bypass& bypass : nested.bypasses_of(entry)) FUZZ_CHECK(lies_in(entry.path, bypass.above->path));
    FUZZ_CHECK(lies_in(entry.path, "/d") && !entry.path.starts_with("/d/.hapair-"));
    for (const NfsClient& client : entry.clients) {
      FUZZ_CHECK(!client.may_write() || text.contains("rw"));
      FUZZ_CHECK(!client.may_be_root() || text.contains("no_root_squash") || text.contains("anonuid"));
      FUZZ_CHECK(client.host.kind != ClientHost::Kind::anyone || text.contains('*'));
    }
    const std::string line = export_text(entry);
    FUZZ_CHECK(!line.contains('\n'));
    for (const NfsExport& again : parse("exports", line).exports) {
      for (const NfsClient& client : again.clients) {
        const auto before = std::ranges::find(entry.clients, client.host, &NfsClient::host);
        FUZZ_CHECK(again.path == entry.path && before != entry.clients.end() &&
                   before->may_write() == client.may_write());
      }
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(fuzz::Input(data, size).text(size));
  check_exports("clients", text);
  check_exports("exports", text);
  const bool has_list = !split_trimmed(text, " ,\t\r\n").empty();
  const SmbServer server =
      parse_smb_server(settings_in({{"directory", "/d"}, {"name", "n"}, {"shares", text}, {"clients", text}}));
  FUZZ_CHECK(!has_list || !server.clients.empty() ||
             std::ranges::count(server.problems, "clients", &SettingProblem::parameter) > 0);
  for (const SmbShare& share : server.shares) {
    FUZZ_CHECK(!share_text(share, "/d").contains('\n') && !("/" + share.folder).contains("/."));
    FUZZ_CHECK(share.writers.empty() || text.contains("writer="));
  }
  FUZZ_CHECK(!block::parse_iscsi_target(settings_in({{"initiators", text}})).open || !has_list || text.contains('*'));
  return 0;
}
