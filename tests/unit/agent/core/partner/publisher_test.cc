#include "agent/core/partner/publisher.h"
#include "tests/unit/agent/core/partner_rig.h"

namespace hapair::agent {
namespace {

class Publishing : public PartnerRig {
 protected:
  // Returns the partner's serial that the publication acknowledges.
  std::optional<std::uint64_t> update() {
    PublishedView view;
    view.pools.resize(1);
    view.pools[0].name = config_.pools[0].name;
    contact_.update(now_);
    publisher_.update(now_, view);
    if (!out_.take().publish) return std::nullopt;
    return read_block(publisher_.block(), {config_.pools[0].name}, publisher_.extension()).value().saw_serial;
  }

  DiskContact contact_{out_, partner_};
  Publisher publisher_{config_, out_, lifecycle_, store_, partner_, contact_};
};

TEST_F(Publishing, AcknowledgesAStatusOnlyOnRequest) {
  publish();
  EXPECT_EQ(update(), serial_);
  publish();
  EXPECT_FALSE(update());
  theirs_.pools[0].request = PoolRequest::answer;
  publish();
  EXPECT_EQ(update(), serial_);
}

}  // namespace
}  // namespace hapair::agent
