#include "agent/tools/iscsi/session.h"

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#undef static_assert  // libiscsi 1.20 defines it as a macro
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <list>

namespace hapair::iscsi {
namespace {

bool is_connecting(int fd) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  return ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_state == TCP_SYN_SENT;
}

// libiscsi has no name for some keys, and returns a null pointer for them.
std::string sense_text(scsi_sense_key key) {
  if (key == SCSI_SENSE_MEDIUM_ERROR) return "MEDIUM ERROR";
  const char* name = scsi_sense_key_str(key);
  return name != nullptr ? name : "sense key " + std::to_string(key);
}

std::string within(Duration deadline) { return " within " + std::to_string(static_cast<int>(ms_of(deadline))) + " ms"; }

}  // namespace

struct Session::Impl {
  struct Operation {
    Impl* session = nullptr;
    std::uint64_t tag = 0;
    Instant deadline;
    std::span<std::byte> into;  // for a read
    std::uint64_t at_byte = 0;
    std::span<std::byte> data{};  // for a write
    bool durable = false;
  };

  Target target;
  Timeouts wait_limit;
  Done done;
  iscsi_context* iscsi = nullptr;
  State state = State::dialling;
  std::string reason;
  Instant now;
  Instant dialled;
  std::uint64_t capacity = 0;
  int block_bytes = 512;
  std::list<Operation> operations;  // in the order of sending, so the first one's deadline is the earliest
  bool closing = false;
  bool has_answered = false;  // an operation

  void fail(const std::string& why) {
    if (state == State::failed) return;
    state = State::failed;
    const char* error = iscsi != nullptr ? iscsi_get_error(iscsi) : "";
    reason = why + (error != nullptr && *error != '\0' ? std::string(": ") + error : std::string());
  }

  // Omits libiscsi's last error, which is unrelated because libiscsi does not know about this deadline.
  void fail_by_deadline(const std::string& why) {
    if (state == State::failed) return;
    state = State::failed;
    reason = why;
  }

  static void on_connected(iscsi_context* iscsi, int status, void*, void* self) {
    auto* impl = static_cast<Impl*>(self);
    if (impl->closing) return;
    if (status != SCSI_STATUS_GOOD) {
      impl->fail("the login failed");
      return;
    }
    if (iscsi_readcapacity16_task(iscsi, impl->target.lun, on_capacity, self) == nullptr) {
      impl->fail("cannot request the capacity");
    }
  }

  static void on_capacity(iscsi_context*, int status, void* command, void* self) {
    auto* impl = static_cast<Impl*>(self);
    auto* task = static_cast<scsi_task*>(command);
    if (impl->closing) {
      scsi_free_scsi_task(task);
      return;
    }
    const auto* answer =
        status == SCSI_STATUS_GOOD ? static_cast<const scsi_readcapacity16*>(scsi_datain_unmarshall(task)) : nullptr;
    if (answer == nullptr || answer->block_length == 0) {
      impl->fail("the LUN did not report its capacity");
    } else {
      impl->capacity = (answer->returned_lba + 1) * answer->block_length;
      impl->block_bytes = static_cast<int>(answer->block_length);
      impl->state = State::ready;
    }
    scsi_free_scsi_task(task);
  }

  static void on_done(iscsi_context*, int status, void* command, void* private_data) {
    auto* task = static_cast<scsi_task*>(command);
    auto* operation = static_cast<Operation*>(private_data);
    Impl* impl = operation->session;
    const std::uint64_t tag = operation->tag;
    // The target reports a LUN that was added or removed by rejecting one command, which is then sent again.
    constexpr int kReportedLunsChanged = 0x3f0e;
    if (!impl->closing && status == SCSI_STATUS_CHECK_CONDITION && task != nullptr &&
        task->sense.key == SCSI_SENSE_UNIT_ATTENTION && task->sense.ascq == kReportedLunsChanged) {
      scsi_free_scsi_task(task);
      return impl->post(*operation);
    }
    bool ok = status == SCSI_STATUS_GOOD;
    if (!impl->closing && ok && !operation->into.empty()) {
      ok = task->datain.size == static_cast<int>(operation->into.size());
      if (ok) std::memcpy(operation->into.data(), task->datain.data, operation->into.size());
    }
    if (!impl->closing && !ok) {
      impl->fail("an operation failed with SCSI status " + std::to_string(status) + " " +
                 (status == SCSI_STATUS_CHECK_CONDITION && task != nullptr ? sense_text(task->sense.key) : ""));
    }
    scsi_free_scsi_task(task);
    if (impl->closing) return;
    std::erase_if(impl->operations, [&](const Operation& other) { return &other == operation; });
    impl->has_answered = true;
    impl->done(impl->now, tag, ok);
  }

  void post(Operation& operation) {
    const std::uint64_t block = operation.at_byte / static_cast<std::uint64_t>(block_bytes);
    const scsi_task* task =
        operation.data.empty()
            ? iscsi_read16_task(iscsi, target.lun, block, static_cast<std::uint32_t>(operation.into.size()),
                                block_bytes, 0, 0, 0, 0, 0, on_done, &operation)
            : iscsi_write16_task(iscsi, target.lun, block, reinterpret_cast<unsigned char*>(operation.data.data()),
                                 static_cast<std::uint32_t>(operation.data.size()), block_bytes, 0, 0,
                                 operation.durable ? 1 : 0, 0, 0, on_done, &operation);
    if (task == nullptr) fail("an operation could not be sent");
  }
};

Session::Session(const Target& target, const Timeouts& wait_limit, Instant now, Done done)
    : impl_(std::make_unique<Impl>()) {
  impl_->target = target;
  impl_->wait_limit = wait_limit;
  impl_->done = std::move(done);
  impl_->now = now;
  impl_->dialled = now;
  impl_->iscsi = iscsi_create_context(target.initiator.c_str());
  if (impl_->iscsi == nullptr) {
    impl_->fail("no iSCSI context");
    return;
  }
  iscsi_set_noautoreconnect(impl_->iscsi, 1);
  iscsi_set_session_type(impl_->iscsi, ISCSI_SESSION_NORMAL);
  iscsi_set_header_digest(impl_->iscsi, ISCSI_HEADER_DIGEST_NONE);
  iscsi_set_targetname(impl_->iscsi, target.name.c_str());
  if (iscsi_full_connect_async(impl_->iscsi, target.portal.c_str(), target.lun, Impl::on_connected, impl_.get()) != 0) {
    impl_->fail("cannot connect to " + target.portal);
  }
}

Session::~Session() {
  impl_->closing = true;
  if (impl_->iscsi != nullptr) iscsi_destroy_context(impl_->iscsi);  // calls back for all outstanding operations
}

Session::State Session::state() const { return impl_->state; }
const std::string& Session::reason() const { return impl_->reason; }
int Session::fd() const { return impl_->iscsi != nullptr ? iscsi_get_fd(impl_->iscsi) : -1; }
std::uint64_t Session::capacity_bytes() const { return impl_->capacity; }
int Session::block_bytes() const { return impl_->block_bytes; }

Timeouts Session::next_timeouts(const Timeouts& usual) const {
  constexpr Duration kLongest = std::chrono::seconds(10);
  if (impl_->has_answered) return usual;
  Timeouts next = impl_->wait_limit;
  if (!impl_->operations.empty() && impl_->now >= impl_->operations.front().deadline)
    next.operation = std::min(2 * next.operation, kLongest);
  return next;
}

short Session::events() const {
  if (impl_->iscsi == nullptr || impl_->state == State::failed) return 0;
  return static_cast<short>(iscsi_which_events(impl_->iscsi));
}

void Session::service(Instant now, short revents) {
  Impl& impl = *impl_;
  impl.now = now;
  if (impl.state == State::failed) return;
  if (iscsi_service(impl.iscsi, revents) != 0) {
    impl.fail("the connection ended");
    return;
  }
  if (impl.state == State::dialling && now - impl.dialled >= impl.wait_limit.dial) {
    impl.fail_by_deadline("no login" + within(impl.wait_limit.dial));
  } else if (impl.state == State::dialling && now - impl.dialled >= impl.wait_limit.connect &&
             is_connecting(iscsi_get_fd(impl.iscsi))) {
    impl.fail_by_deadline("no connection" + within(impl.wait_limit.connect));
  } else if (!impl.operations.empty() && now >= impl.operations.front().deadline) {
    impl.fail_by_deadline("an operation took longer than " +
                          std::to_string(static_cast<int>(ms_of(impl.wait_limit.operation))) + " ms");
  }
}

void Session::write(Instant now, std::uint64_t tag, std::uint64_t at_byte, std::span<std::byte> data, bool durable) {
  impl_->operations.push_back({impl_.get(), tag, now + impl_->wait_limit.operation, {}, at_byte, data, durable});
  impl_->post(impl_->operations.back());
}

void Session::read(Instant now, std::uint64_t tag, std::uint64_t at_byte, std::span<std::byte> into) {
  impl_->operations.push_back({impl_.get(), tag, now + impl_->wait_limit.operation, into, at_byte});
  impl_->post(impl_->operations.back());
}

}  // namespace hapair::iscsi
