#include "ccm/daemon/startup.h"

#include <array>
#include <string>
#include <vector>

#include "ccm/base/say.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/document.h"
#include "ccm/version/version.h"

namespace hapair::ccm {
namespace {

// hapaird reads and checks these keys.
constexpr std::array kAgentKeys{"state_dir", "heartbeat", "arbiter",  "lease",     "pacemaker",
                                "fencing",   "takeover",  "giveback", "shutdown",  "records",
                                "pools",     "corosync",  "alerts",   "dashboard", "drills"};

// Loads `file` into `startup`, and returns one line per configuration error.
std::vector<std::string> load_config(const std::string& file, Startup& startup) {
  auto document = load_document(file);
  if (!document) return document.error().lines();
  ConfigObject root(document->root.get(), "", document->problems);
  for (const char* key : kAgentKeys) root.leave(key);
  startup.identity.config = read_pair_config(root);
  root.finish();
  startup.usable = document->problems.empty();
  if (startup.usable) startup.document = document->root;
  startup.shared_file = !document->nodes.empty();
  return document->problems.lines();
}

Key random_key(Random& random) {
  std::array<std::byte, kKeyBytes> secret{};
  random.fill(secret);
  return Key::from_secret(secret);
}

}  // namespace

Startup load_startup(const Options& options, Random& random) {
  Startup startup;
  CcmIdentity& identity = startup.identity;
  startup.note.version = full_version();
  startup.note.problems = load_config(options.config, startup);
  startup.note.config =
      startup.document ? fingerprint_of_settings(*startup.document) : fingerprint_of_file(options.config);
  const auto problem = [&](const std::string& what) { startup.note.problems.push_back(options.config + ": " + what); };

  const AcceptedConfig accepted("ccmd", options.config,
                                startup.usable ? identity.config.run_dir : run_dir_named_in(options.config));
  const bool restarts = !options.check && !options.boot_plan && accepted.exists();
  if (!startup.usable && restarts && load_config(accepted.path(), startup).empty()) {
    startup.document.reset();
    identity.trouble |= kTroubleCcmConfig;
    problem("the previous configuration stays active; correct the file, then run: hapair restart");
  }
  if (!startup.usable) return startup;

  if (const auto keys = load_keys(identity.config.key_file)) {
    identity.keys = keys->link();
    startup.note.key = fingerprint_of(identity.keys);
  } else {
    problem(keys.error());
    startup.usable = options.early || options.boot_plan || restarts;
    identity.keys = random_key(random);
    identity.trouble |= kTroubleNoKey;
  }
  if (const auto boot_id = load_boot_id(identity.config.boot_id_file)) {
    identity.boot_id = *boot_id;
  } else {
    problem(boot_id.error());
    startup.usable = false;
  }
  return startup;
}

void save_accepted_config(const Options& options, const Startup& startup) {
  if (!startup.document || options.early) return;
  const auto saved = AcceptedConfig("ccmd", options.config, startup.identity.config.run_dir).save(*startup.document);
  if (!saved) say(4, "ccmd: cannot save the configuration for a restart: " + saved.error());
}

}  // namespace hapair::ccm
