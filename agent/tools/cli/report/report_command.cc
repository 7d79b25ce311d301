// `hapair report`: a support archive without keys or passwords.
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/report/redaction.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/status_text.h"
#include "ccm/base/fd.h"
#include "ccm/config/accepted_config.h"
#include "ccm/version/version.h"

namespace hapair::cli {
namespace {

using ReportFiles = std::map<std::string, std::string>;

agent::ProcessResult run_for_report(std::vector<std::string> argv) {
  std::vector<std::string> environment = agent::usual_environment();
  for (const std::string name : {"OCF_ROOT", "HAPAIR_NODE"}) {
    if (const char* value = std::getenv(name.c_str())) environment.push_back(name + "=" + value);
  }
  return agent::run_to_end({.argv = std::move(argv),
                            .environment = std::move(environment),
                            .input = {},
                            .timeout = std::chrono::seconds(60)});
}

std::string output_of(std::vector<std::string> argv) {
  const agent::ProcessResult ran = run_for_report(std::move(argv));
  return ran.out + ran.err + ran.reason;
}

void add_daemon_files(const Common& common, const std::string& prefix, const decltype(&ask) asker, ReportFiles& files) {
  control::v1::Request request;
  request.mutable_status();
  const auto status = asker(common, request);
  files[prefix + "status.txt"] = status ? status_text(status->status(), {}) : status.error().text + "\n";
  if (!status) return;
  files[prefix + "status.json"] = line_of(cli::json_of(status->status()));
  request.mutable_records();
  const control::v1::Reply events = asker(common, request).value_or(control::v1::Reply());
  for (const auto& record : events.records().records()) files[prefix + "events.jsonl"] += line_of(cli::json_of(record));
}

// Returns the redacted secrets, including those of the partner's section and of the active configuration.
std::vector<std::string> add_configuration(const Common& common, ReportFiles& files) {
  const auto document = ccm::load_document(common.config);
  const std::string accepted =
      ccm::AcceptedConfig("hapaird", common.config, ccm::run_dir_named_in(common.config)).path();
  nlohmann::json all = nlohmann::json::object();
  if (document) all["file"] = *document->root;
  if (const auto active = ccm::load_document(accepted)) all["active"] = *active->root;
  if (document && !document->nodes.empty()) {
    if (const auto partner = ccm::load_document(common.config, document->nodes.back())) all["partner"] = *partner->root;
  }
  std::vector<std::string> secrets = redact(all);
  files["configuration.json"] = all.dump(2) + "\n";
  // Include the check's output only for a valid file, because error messages could quote secrets.
  if (agent::load_agent_config(common.config)) {
    std::error_code ignored;
    files["check.txt"] = output_of({std::filesystem::read_symlink("/proc/self/exe", ignored), "check", common.config});
  } else {
    files["check.txt"] = "the file is invalid; run hapair check\n";
  }
  return secrets;
}

ReportFiles gather(const Common& common) {
  ReportFiles files;
  const std::vector<std::string> secrets = add_configuration(common, files);
  add_daemon_files(common, "", ask, files);
  add_daemon_files(common, "partner-", ask_partner_daemon, files);
  files["system.txt"] = version_line("hapair") + "\n" + read_file("/proc/version", 4096).value_or("") +
                        read_file("/etc/os-release", 4096).value_or("");
  files["journal.txt"] = output_of({"/usr/bin/journalctl", "--no-pager", "--output=short-iso-precise", "--lines=400",
                                    "--unit=hapaird", "--unit=ccmd"});
  for (auto& [name, text] : files) {
    if (name != "configuration.json") text = without_secrets(std::move(text), secrets);
  }
  return files;
}

std::expected<void, std::string> write_archive(const ReportFiles& files, const std::string& path) {
  std::error_code ignored;
  std::string folder = std::filesystem::temp_directory_path(ignored) / "hapair-report-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return std::unexpected(errno_text(folder));
  bool written = ::mkdir((folder + "/hapair-report").c_str(), 0700) == 0;
  for (const auto& [name, text] : files)
    written &= (std::ofstream(fmt::format("{}/hapair-report/{}", folder, name)) << text).flush().good();
  const Fd created(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  std::string problem = !created.valid() ? errno_text(path) : written ? "" : "cannot write to " + folder;
  if (problem.empty()) {
    const agent::ProcessResult ran = run_for_report(
        {agent::program_named("tar"), "--force-local", "-czf", folder + "/archive", "-C", folder, "hapair-report"});
    if (!ran.succeeded()) problem = agent::objection_of(ran, "tar");
    // Through the descriptor, because another account may own the folder and replace the name.
    if (problem.empty() &&
        !(std::ofstream("/proc/self/fd/" + std::to_string(created.get())) << std::ifstream(folder + "/archive").rdbuf())
             .flush())
      problem = errno_text(path);
  }
  std::filesystem::remove_all(folder, ignored);
  if (problem.empty()) return {};
  if (created.valid()) ::unlink(path.c_str());
  return std::unexpected(problem);
}

Exit write_report(Common common, const std::string& given) {
  std::error_code ignored;
  common.config = std::filesystem::absolute(common.config, ignored);
  const std::string name =
      given.empty() ? fmt::format("hapair-report-{}.tar.gz", SystemClock().wall_us() / 1'000'000) : given;
  const std::string path = std::filesystem::absolute(name, ignored);
  if (const auto written = write_archive(gather(common), path); !written)
    return complain(common, {Exit::failed, written.error()});
  if (common.json) {
    print_json({{"file", path}});
  } else {
    print("Wrote " + path + ". It has host names and addresses, but no keys or passwords.\n");
  }
  return Exit::ok;
}

}  // namespace

void add_report(CommandLine& line) {
  const auto output = std::make_shared<std::string>();
  line.add("report",
           {.what = "write a support archive with both nodes' status and events",
            .example = "hapair report --output /var/lib/hapair/report.tar.gz",
            .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}}},
           [&line, output] { return write_report(line.common(), *output); })
      .add_option("--output,-o", *output, "the new archive (default: hapair-report-TIME.tar.gz)")
      .type_name("FILE");
}

}  // namespace hapair::cli
