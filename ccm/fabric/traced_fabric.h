// Wraps a fabric for `ccmd --trace`, and logs each connection and operation to standard error, with its remote address,
// result and duration. Not real-time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "ccm/base/fixed_ring.h"
#include "ccm/fabric/fabric.h"

namespace hapair::ccm {

class TracedFabric final : public Fabric {
 public:
  // `rail` and `partner` are only labels for the log.
  TracedFabric(std::unique_ptr<Fabric> real, std::string rail, std::string partner);

  std::expected<void, std::string> open() override { return real_->open(); }
  [[nodiscard]] std::span<std::byte> status_memory() override { return real_->status_memory(); }
  [[nodiscard]] std::span<std::byte> mailbox_memory() override { return real_->mailbox_memory(); }
  void connect(Instant now) override;
  void drop(Instant now) override;
  void set_session(bool stands) override { real_->set_session(stands); }
  bool post_read(Instant now, OperationId id, RemotePage page, std::size_t offset, std::span<std::byte> into) override;
  bool post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                  std::span<const std::byte> from) override;
  std::size_t poll(Instant now, std::span<FabricEvent> into) override;
  [[nodiscard]] int poll_fd() const override { return real_->poll_fd(); }
  void wake_for(Wakes what) override { real_->wake_for(what); }
  [[nodiscard]] Duration last_round_trip() const override { return real_->last_round_trip(); }
  [[nodiscard]] std::string_view device() const override { return real_->device(); }
  [[nodiscard]] std::uint64_t turned_away() const override { return real_->turned_away(); }
  [[nodiscard]] std::uint64_t other_versions() const override { return real_->other_versions(); }
  std::optional<Instant> take_look() override { return real_->take_look(); }
  [[nodiscard]] std::string_view kind() const override { return real_->kind(); }
  [[nodiscard]] std::string_view trouble() const override { return real_->trouble(); }
  [[nodiscard]] std::string_view limitation() const override { return real_->limitation(); }
  [[nodiscard]] std::uint64_t remote_address(RemotePage page) const override { return real_->remote_address(page); }

 private:
  struct Operation {
    OperationId id;
    RemotePage page = RemotePage::status;
    std::size_t offset = 0;
    std::size_t bytes = 0;
    std::uint64_t address = 0;  // the page's remote address when it was posted
    Instant when;
    std::span<const std::byte> into{};  // a read's destination
  };
  using Operations = FixedRing<Operation, 64>;  // reads or writes; each kind completes in order

  void tell(Instant now, const std::string& what) const;
  void tell(Instant now, const FabricEvent& event);
  void trace_done(Instant now, const FabricEvent& event, const char* what, Operations& operations);

  std::unique_ptr<Fabric> real_;
  std::string rail_;
  std::string partner_;
  Instant attempt_;
  Operations reads_;
  Operations writes_;
};

}  // namespace hapair::ccm
