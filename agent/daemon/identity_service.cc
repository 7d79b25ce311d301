#include "agent/daemon/identity_service.h"

#include <sys/stat.h>

#include <cerrno>
#include <span>
#include <tuple>
#include <utility>

#include "agent/base/os/process_table.h"
#include "agent/base/state/storage_format.h"
#include "agent/daemon/identify_call.h"
#include "agent/types/storage_sources.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {

IdentityService::IdentityService(sd_event* loop, ProcessRunner& runner, const AgentConfig& config, Outputs outputs)
    : loop_(loop),
      runner_(runner),
      config_(config),
      outputs_(std::move(outputs)),
      writer_(
          loop, state_file_in(config.state_dir, kStorageRecordFile), {},
          [this](const StateWriter::Answer& answer) {
            outputs_.step(StorageRecordsSaved{answer.generation, answer.error});
          },
          // With this handler, the writer keeps space in reserve. The agent reports the health of the same disk.
          [](DiskHealth) {}) {}

std::expected<StorageRecordSet, std::string> IdentityService::load() const {
  const std::string path = config_.state_dir + "/" + kStorageRecordFile;
  if (struct stat info{}; ::lstat(path.c_str(), &info) != 0 && errno == ENOENT) return {};
  const auto bytes = read_file(path, kMaxStorageRecordBytes);
  if (!bytes) return std::unexpected(bytes.error());
  auto records = decode_storage_records(*bytes);
  if (records) return records;
  std::ignore = replace_file(path + ".kept", *bytes, Durability::on_disk);
  return std::unexpected(path + " cannot be used: " + records.error());
}

// A read that cannot be killed is repeated only for a start, because such processes would fill the memory.
void IdentityService::identify(const IdentifyStorage& command) {
  Look& look = looks_[command.pool];
  look = {.owner = this, .command = command, .blocked_group = look.blocked_group};
  if (!command.urgent && look.blocked_group != 0 && group_exists(look.blocked_group)) {
    look.refusal = call_soon(
        loop_,
        [](sd_event_source*, void* context) {
          const Look& self = *static_cast<Look*>(context);
          self.owner->outputs_.step(StorageIdentified{self.command.pool, self.command.serial, {}, kDiskDoesNotAnswer});
          return 0;
        },
        &look);
    return;
  }
  const PoolConfig& pool = config_.pools[command.pool];
  look.process = runner_.run(identify_call("/proc/self/exe", pool.name, storage_sources(pool), command),
                             [this, &look](const ProcessResult& result) {
                               const std::unique_ptr<RunningProcess> ended = std::move(look.process);
                               look.blocked_group = result.left_behind;
                               outputs_.step(identified_in(result, look.command));
                             });
}

void IdentityService::save(const SaveStorageRecords& command) {
  const std::string encoded = encode_storage_records(command.records);
  const std::span<const std::byte> bytes = std::as_bytes(std::span(encoded));
  writer_.write_bytes(command.serial, {bytes.begin(), bytes.end()});
}

// Opening the port steps the engine, which must not happen in the middle of its commands.
void IdentityService::send(const SendStorageRecords& command) {
  unsent_ = encode_storage_records(command.records);
  sending_ = call_soon(
      loop_,
      [](sd_event_source*, void* context) {
        IdentityService& self = *static_cast<IdentityService*>(context);
        self.outputs_.send_to_partner(std::move(self.unsent_));
        return 0;
      },
      this);
}

void IdentityService::take_from_partner(std::string_view encoded) const {
  if (auto records = decode_storage_records(encoded)) outputs_.step(PartnerStorageRecords{std::move(*records)});
}

}  // namespace hapair::agent
