// The rings that a client shares with ccmd: submissions and counters, in any order and with any values.
#include <cstring>
#include <vector>

#include "ccm/ports/hosted_port.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::ccm;

namespace {

constexpr std::uint32_t kMemoryBytes = 4096;

// Carries nothing, and checks that each operation stays within both ends' memory.
class CheckingFabric final : public PortFabric {
 public:
  explicit CheckingFabric(const PortMemory& memory) : memory_(memory) {}

  std::expected<void, std::string> open() override { return {}; }
  std::expected<void, std::string> add(PortId, const PortToken&, const PortExposure&) override { return {}; }
  void remove(Instant, PortId) override {}
  void connect(Instant, PortId, const PortToken&) override {}
  void drop(Instant, PortId) override {}
  bool post_write(Instant, PortId, OperationId id, std::uint64_t offset, std::span<const std::byte> from) override {
    return check(id, offset, from);
  }
  bool post_read(Instant, PortId, OperationId id, std::uint64_t offset, std::span<std::byte> into) override {
    return check(id, offset, into);
  }
  bool post_send(Instant, PortId, OperationId id, std::span<const std::byte> message) override {
    FUZZ_CHECK(message.size() <= kMaxMessage);
    posted.push_back(id);
    return true;
  }
  bool post_receive(PortId, OperationId, std::span<std::byte>) override { return true; }
  std::size_t poll(Instant, std::span<PortEvent>) override { return 0; }
  [[nodiscard]] int poll_fd() const override { return -1; }
  [[nodiscard]] const PortFabricCounters& counters() const override { return counters_; }
  [[nodiscard]] std::string_view kind() const override { return "fuzz"; }

  std::vector<OperationId> posted;

 private:
  bool check(OperationId id, std::uint64_t offset, std::span<const std::byte> local) {
    const auto within = [&](std::span<const std::byte> whole) {
      return local.data() >= whole.data() && local.data() + local.size() <= whole.data() + whole.size();
    };
    FUZZ_CHECK(local.empty() || within(memory_.memory()) || within(memory_.control().subspan(kStagingOffset)));
    FUZZ_CHECK(offset <= kMemoryBytes && local.size() <= kMemoryBytes - offset);
    posted.push_back(id);
    return true;
  }

  const PortMemory& memory_;
  PortFabricCounters counters_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto memory = PortMemory::make(kMemoryBytes, kMemoryBytes);
  FUZZ_CHECK(memory.has_value());
  HostedPort port({}, 1, kPartnerReads | kPartnerWrites, std::move(*memory));
  CheckingFabric fabric(port.memory());
  const PortId way(2);
  const Instant now;
  FUZZ_CHECK(port.expose({&fabric, PortId(1), 1}, 1, {}).has_value());
  FUZZ_CHECK(port.connect(now, fabric, way, {}, {.exposure = 1, .route = {}}).has_value());
  port.work(now);
  (void)port.take(now, {.kind = PortEvent::Kind::connected, .port = way, .operation = {}, .bytes = kMemoryBytes});
  port.tell({.state = PortStandingState::ready,
             .rail = {},
             .exposure = 1,
             .partner_life = 1,
             .partner_memory = kMemoryBytes,
             .partner_rights = kPartnerReads | kPartnerWrites});
  PortChannel& channel = port.memory().channel();
  const MessageHeader grant{static_cast<std::uint32_t>(MessageKind::grant), 1, 1000, 0};
  std::memcpy(channel.received[0].data(), &grant, sizeof grant);
  (void)port.take(now, {.kind = PortEvent::Kind::received, .port = PortId(1), .operation = {}, .bytes = sizeof grant});
  for (fuzz::Input input(data, size); !input.empty() && !port.broken();) {
    const std::uint8_t step = input.byte() % 5;
    if (step == 0) input.fill(channel.submissions.at(channel.submitted++ % kSubmissionSlots));
    if (step == 1) channel.submitted += input.byte() - 64U;
    if (step == 2) channel.consumed += input.byte() - 64U;
    if (step == 3) channel.released += input.byte() - 64U;
    if (step == 4) {
      for (const OperationId id : std::exchange(fabric.posted, {})) {
        (void)port.take(now, {.kind = PortEvent::Kind::done, .port = way, .operation = id});
      }
    }
    port.work(now);
  }
  return 0;
}
