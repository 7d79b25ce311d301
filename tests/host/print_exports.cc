// Prints the exports file that the NFS agent would give to exportfs, for tests with the real mountd.
// usage: print_exports DIRECTORY CLIENTS EXPORTS
#include <cstdio>

#include "agent/types/nfs/export_table.h"
#include "tests/unit/agent/types/files/settings_in.h"

int main(int argc, char** argv) {
  using namespace hapair::files;
  if (argc != 4) return 2;
  const Settings settings = settings_in({{"directory", argv[1]}, {"clients", argv[2]}, {"exports", argv[3]}});
  return std::fputs(exports_file(resolve_exports(settings)).c_str(), stdout) < 0 ? 1 : 0;
}
